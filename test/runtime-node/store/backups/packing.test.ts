import { readdir, readFile } from 'node:fs/promises';
import { join } from 'node:path';
import fc from 'fast-check';
import { expect, it } from 'vitest';

import { BackupError } from '../../../../core/backup/outcome.js';
import { pack, unpack } from '../../../../runtime-node/store/backups/packing.js';
import { backedUp, restored } from './backed-up.js';

const [OLD, NEW] = ['o', 'n'].map((letter) => Buffer.from(letter.repeat(32))) as [Buffer, Buffer];
const BOTH = { compression: 'gzip', encryptionKeys: [OLD] } as const;

it('a compressed and encrypted chain is small, shows no key or value, and is restored', async () => {
  const node = await backedUp(BOTH);
  await node.client.keys.set('private-key', 'private-value'.repeat(10_000));
  await node.rest('backups/full', {});
  await node.client.keys.set('private-too', 'later');
  const { backupId } = (await node.rest('backups/incremental', {})).body;

  const entries = await readdir(join(node.folder, 'store'), { recursive: true, withFileTypes: true });
  const files = entries.filter((entry) => entry.isFile() && entry.name !== '.gitignore');
  const stored = Buffer.concat(
    await Promise.all(files.map(({ parentPath, name }) => readFile(join(parentPath, name)))),
  );
  const client = await restored(node, backupId);

  expect([files.length, stored.includes('private'), stored.length < 5_000]).toEqual([4, false, true]);
  expect((await client.keys.getText('private-key'))?.length).toBe(130_000);
  expect(await client.keys.getText('private-too')).toBe('later');
});

it('an older key still decrypts, and a missing one is named', async () => {
  const packed = await pack('p', Buffer.from('data'), { encryptionKeys: [OLD] });

  expect(String(await unpack('p', packed, { encryptionKeys: [NEW, OLD] }))).toBe('data');
  await expect(unpack('p', packed, { encryptionKeys: [NEW] })).rejects.toThrow('encrypted with another key');
  await expect(unpack('p', packed, {})).rejects.toThrow('give its key with --backup-encryption-key-file');
  await expect(unpack('another part', packed, BOTH)).rejects.toThrow('cannot be unpacked');
});

it('a part that is changed or cut anywhere is refused', async () => {
  const packed = await pack('p', Buffer.from('data'), BOTH);

  for (let at = 0; at < packed.length; at += 1) {
    for (const damaged of [packed.subarray(0, at), packed.with(at, Number(packed[at]) ^ 1)])
      await expect(unpack('p', damaged, BOTH)).rejects.toThrow(BackupError);
  }
});

it('any bytes come back', () =>
  fc.assert(
    fc.asyncProperty(
      fc.uint8Array(),
      fc.constantFrom(BOTH, { compression: 'gzip' as const }),
      async (bytes, packing) => {
        expect([...(await unpack('p', await pack('p', bytes, packing), packing))]).toEqual([...bytes]);
      },
    ),
    { seed: 1 },
  ));
