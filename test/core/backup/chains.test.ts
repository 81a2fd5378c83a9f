import { describe, expect, it } from 'vitest';

import {
  chainOf,
  chooseParent,
  leafOf,
  MAX_CHAIN_LENGTH,
  verifyChain,
} from '../../../core/backup/catalog.js';
import { chooseChain } from '../../../core/backup/choose-chain.js';
import { manifestName, partName, type Manifest } from '../../../core/backup/manifest.js';
import { BackupError } from '../../../core/backup/outcome.js';
import { findGarbage, ORPHAN_AGE_MS, type RetentionPolicy } from '../../../core/backup/retention.js';
import { catalogOf, finishTask, memoryHost } from '../../../sim/store/backups/memory-host.js';
import { addBackup, idOf, OWN, refusalOf } from './made-up.js';

type Files = Map<string, Uint8Array>;

/** Chains whose backups have these times. */
function storeOf(...chains: readonly (readonly number[])[]): Files {
  const files: Files = new Map();
  for (const times of chains)
    times.reduce<Manifest | null>((parent, ms) => addBackup(files, ms, parent), null);
  return files;
}

describe('a chain of three', () => {
  const part = partName(idOf(20), 0);
  const verify = (files: Files, leaf: number): string =>
    refusalOf(() => finishTask(memoryHost(files), verifyChain(chainOf(catalogOf(files), idOf(leaf)))));

  it.each<[string, (bytes: Uint8Array) => Uint8Array | undefined]>([
    ['is missing', () => undefined],
    ['is truncated', (bytes) => bytes.subarray(1)],
    ['is too long', (bytes) => Uint8Array.of(...bytes, 0)],
    ['was changed', (bytes) => bytes.with(9, (bytes[9] as number) ^ 1)],
  ])('names the part that %s, and the backup that is still good', (what, damage) => {
    const files = storeOf([10, 20, 30]);
    const damaged = damage(files.get(part) as Uint8Array);
    if (damaged === undefined) files.delete(part);
    else files.set(part, damaged);

    expect(verify(files, 30)).toMatch(
      new RegExp(`^CorruptArtifact: ${part} ${what}.*backup 2 of 3.*use ${idOf(10)}`),
    );
    expect(verify(files, 10)).toBe('nothing was refused');
  });

  it('names a missing link', () => {
    const files = storeOf([10, 20, 30]);
    files.delete(manifestName(idOf(20)));

    expect(verify(files, 30)).toContain(
      `CorruptChain: ${manifestName(idOf(20))} is missing, and ${idOf(30)} builds on it`,
    );
  });

  it.each([
    [{ keys: 7 }, 'is not the backup'],
    [{ clusterId: 'c2' }, 'is of the cluster "test" (id c2)'],
  ])('refuses another backup in the place of a link: %o', (other, why) => {
    const files = storeOf([10, 20, 30]);
    addBackup(files, 10, null, undefined, other);

    expect(verify(files, 30)).toContain(`CorruptChain: ${idOf(10)} ${why}`);
  });
});

describe('the parent of an incremental backup', () => {
  it('is the newest backup of this cluster, unless one is named', () => {
    const files = storeOf([10, 20]);
    addBackup(files, 30, null, undefined, { clusterId: 'c2' });

    const parents = [undefined, idOf(10)].map(
      (wanted) => chooseParent(catalogOf(files), OWN, wanted).parent?.timeMs,
    );

    expect(parents).toEqual([20, 10]);
    expect(refusalOf(() => chooseParent(catalogOf(files), OWN, idOf(30)))).toMatch(
      /^CorruptChain: .*\(id c2\), but this is/,
    );
    expect(refusalOf(() => chooseParent(catalogOf(files), OWN, idOf(40)))).toMatch(/^ParentMissing/);
  });

  it('is none if the chain is damaged or full', () => {
    const damaged = storeOf([10, 20]);
    damaged.delete(partName(idOf(10), 0));
    const full = storeOf(Array.from({ length: MAX_CHAIN_LENGTH }, (_, i) => i + 1));

    expect([damaged, full].map((files) => chooseParent(catalogOf(files), OWN, undefined))).toEqual([
      { parent: undefined, substitution: expect.stringContaining('is missing') as string },
      { parent: undefined, substitution: 'a chain has at most 100 backups' },
    ]);
    expect(refusalOf(() => chooseParent(catalogOf(damaged), OWN, idOf(20)))).toMatch(/^NeedsFull/);
  });
});

describe('a restore without an id', () => {
  const files = storeOf([10, 20, 30], [50, 60]);

  it('takes the newest backup, or the first that covers the time', () => {
    const times = [undefined, 10, 11, 20, 21, 50].map(
      (ms) => leafOf(chooseChain(catalogOf(files), undefined, ms, String)).timeMs,
    );

    expect(times).toEqual([60, 10, 20, 20, 30, 50]);
  });

  it.each([9, 31, 49, 61])('refuses the time %i, which no chain covers', (ms) => {
    expect(refusalOf(() => chooseChain(catalogOf(files), undefined, ms, String))).toMatch(
      /^TargetOutsideCoverage/,
    );
  });

  it('does not guess between clusters, nor pass over a manifest that cannot be read', () => {
    const mixed = new Map(files);
    addBackup(mixed, 5, null, undefined, { clusterId: 'c2' });
    const problem = new BackupError('CorruptArtifact', 'it is cut short');
    const withUnreadable = (modifiedMs: number, names: readonly string[]) =>
      new Map(catalogOf(files)).set(idOf(70), {
        id: idOf(70),
        files: names.map((name) => ({ name, bytes: 1, modifiedMs })),
        manifest: undefined,
        problem,
      });
    const names = [manifestName(idOf(70)), partName(idOf(70), 0)];
    const unreadable = withUnreadable(1, names);

    // An older one, and a manifest of another program.
    for (const catalog of [withUnreadable(-1, names), withUnreadable(1, names.slice(0, 1))])
      expect(leafOf(chooseChain(catalog, undefined, undefined, String)).timeMs).toBe(60);
    for (const catalog of [catalogOf(mixed), unreadable])
      expect(refusalOf(() => chooseChain(catalog, undefined, undefined, String))).toContain(
        'Give the id of a backup: `wavetank restore ID …`. `wavetank backup list --backup-store STORE`',
      );
    expect(refusalOf(() => chooseChain(catalogOf(mixed), undefined, undefined, String))).toMatch(
      /^SeveralClusters: .* The newest is [\da-f-]{36}, /,
    );
  });
});

describe('retention', () => {
  const deleted = (files: Files, policy: RetentionPolicy, nowMs = 100): readonly number[] =>
    findGarbage(catalogOf(files), OWN, policy, nowMs).backups.map(({ manifest }) => manifest.timeMs);

  it.each<[RetentionPolicy, readonly number[]]>([
    [{}, []],
    [{ maxChains: 2 }, [20, 10]],
    [{ maxChains: 1 }, [40, 30, 20, 10]],
    [{ maxAgeMs: 60 }, [20, 10]],
    [{ maxAgeMs: 1 }, [40, 30, 20, 10]],
    [{ maxBytes: 1 }, [40, 30, 20, 10]],
  ])('with %o deletes whole chains, children first, and never the newest', (policy, expected) => {
    expect(deleted(storeOf([10, 20], [30, 40], [50, 60]), policy)).toEqual(expected);
  });

  it('keeps an old full backup on which the newest one builds', () => {
    expect(deleted(storeOf([10, 90], [50]), { maxChains: 1 })).toEqual([50]);
  });

  it('counts no damaged chain, and leaves other clusters alone', () => {
    const files = storeOf([10], [30], [50]);
    files.delete(partName(idOf(50), 0));
    addBackup(files, 5, null, undefined, { clusterId: 'c2' });

    expect(deleted(files, { maxChains: 1 })).toEqual([10]);
  });

  it('deletes parts without a manifest after an hour, unless a backup builds on them', () => {
    const files = storeOf([10, 20], [30]).set('notes/part-000001', Uint8Array.of(1));
    for (const ms of [10, 30]) files.delete(manifestName(idOf(ms)));
    const orphans = (nowMs: number): readonly string[] =>
      findGarbage(catalogOf(files), OWN, {}, nowMs).orphans.map(({ id }) => id);

    expect([orphans(ORPHAN_AGE_MS), orphans(ORPHAN_AGE_MS + 1)]).toEqual([[], [idOf(30)]]);
  });
});
