import fc from 'fast-check';
import { describe, expect, it } from 'vitest';

import { verifyChain } from '../../../core/backup/catalog.js';
import {
  backupIdOf,
  encodeManifest,
  parseManifest,
  partName,
  withChecksum,
} from '../../../core/backup/manifest.js';
import { nodeId } from '../../../core/index.js';
import { sha256 } from '../../../core/collections/sha256.js';
import { utf8Bytes } from '../../../core/data/utf8.js';
import { finishTask, memoryHost } from '../../../sim/store/backups/memory-host.js';
import { restoreAndStart } from '../../../sim/store/backups/restored.js';
import { addBackup, idOf, keyRecords, refusalOf, version } from './made-up.js';

const manifest = addBackup(new Map(), 10);
const { id } = manifest;
const KEY = utf8Bytes('k'.repeat(32));
const textOf = (key?: Uint8Array): string => Buffer.from(encodeManifest(manifest, key)).toString();

describe('a manifest', () => {
  it('is the same with other line ends, indentation or order of fields', () => {
    const reversed = Object.fromEntries(Object.entries(JSON.parse(textOf(KEY)) as object).reverse());

    for (const text of [textOf(KEY).replaceAll('\n', '\r\n'), JSON.stringify(reversed)])
      expect(parseManifest(id, text, KEY)).toEqual(manifest);
  });

  it.each([
    ['cut short', textOf().slice(0, 100), /^CorruptArtifact: .*manifest.json is cut short/],
    [
      'changed',
      textOf().replace('"timeMs": 10', '"timeMs": 11'),
      /^CorruptArtifact: .*checksum does not match/,
    ],
    ['without a field', textOf().replace('"parts"', '"parks"'), /^CorruptArtifact: .*no valid "parts"/],
    [
      'of a newer format',
      textOf().replace('"format": 1', '"format": 99'),
      /^UnsupportedFormat: .*has format 99/,
    ],
    ['of another program', '{"formatVersion":1}', /^UnsupportedFormat: .*no manifest of a Wavetank backup/],
  ])('is refused when it is %s', (_, text, expected) => {
    expect(refusalOf(() => parseManifest(id, text, undefined))).toMatch(expected);
  });

  it('is refused under the id of another backup', () => {
    expect(refusalOf(() => parseManifest(idOf(11), textOf(), undefined))).toContain(
      `is that of the backup ${id}`,
    );
  });

  it('needs the signature of the key, if there is a key', () => {
    expect(refusalOf(() => parseManifest(id, textOf(), KEY))).toContain('is not signed');
    expect(refusalOf(() => parseManifest(id, textOf(utf8Bytes('other')), KEY))).toContain(
      'not signed with this',
    );
    expect(parseManifest(id, textOf(KEY), undefined)).toEqual(manifest);
  });

  it('with any value in any field is refused, or is unchanged', () => {
    const fields = JSON.parse(textOf()) as object;
    fc.assert(
      fc.property(fc.constantFrom(...Object.keys(fields)), fc.jsonValue({ maxDepth: 2 }), (name, value) => {
        const text = JSON.stringify({ ...fields, [name]: value });

        const told = refusalOf(() => parseManifest(id, text, undefined));

        expect(told).toMatch(
          text === JSON.stringify(fields) ? /^nothing/ : /^(CorruptArtifact|UnsupportedFormat)/,
        );
      }),
    );
  });
});

it('an id may have capitals and lack its dashes, and is never a path', () => {
  const guid = '0b6d0f7e-7d0d-4d0c-9a5e-0b9f5f0c1a11';

  expect([guid.toUpperCase(), guid.replaceAll('-', ''), `../${guid}`, ''].map(backupIdOf)).toEqual([
    guid,
    guid,
    undefined,
    undefined,
  ]);
});

describe('a part whose digest is right', () => {
  it.each([
    ['keys', [...keyRecords('b', [version(0, 1)]), ...keyRecords('a', [version(0, 1)])]],
    ['versions', keyRecords('a', [version(1, 2), version(0, 1)])],
    ['partitions', [{ type: 'Partition', number: 2 } as const]],
  ])('is refused when its %s are out of order', (_, records) => {
    const files = new Map<string, Uint8Array>();
    const backup = addBackup(files, 10, null, records);

    expect(refusalOf(() => finishTask(memoryHost(files), verifyChain([backup])))).toContain('out of order');
  });

  it('is refused as corrupt, or restored, whatever bytes are changed in it', () => {
    const good = new Map<string, Uint8Array>();
    const records = [
      ...keyRecords('a', [version(0, 1), version(1, 2)]),
      { type: 'Lock', name: 'l', fencingToken: 3 } as const,
    ];
    const backup = addBackup(good, 10, null, records);
    const whole = Buffer.concat(backup.parts.map((_, i) => good.get(partName(id, i)) as Uint8Array));
    fc.assert(
      fc.property(fc.nat(whole.length - 1), fc.nat(255), fc.nat(3), (at, byte, cut) => {
        const bytes = Uint8Array.from(whole)
          .fill(byte, at, at + 1)
          .subarray(0, whole.length - cut);
        const files = new Map([[partName(id, 0), bytes]]);
        const chain = [
          withChecksum({ ...backup, parts: [{ bytes: bytes.length, sha256: sha256(bytes) }] }),
        ] as const;

        const told = refusalOf(() =>
          restoreAndStart(files, { chain, timeMs: 10, voters: [nodeId(1)], lockWaitMs: 0 }),
        );

        expect(told).toMatch(/^(nothing|Corrupt|ExactCheckpointUnavailable)/);
      }),
    );
  });
});
