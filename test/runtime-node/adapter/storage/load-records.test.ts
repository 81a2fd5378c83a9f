import { readdir } from 'node:fs/promises';
import { describe, expect, it } from 'vitest';

import type { StoredRecord } from '../../../../core/machine/machine.js';
import {
  CLUSTER_VERSION,
  CLUSTER_VERSION_RECORD,
  CLUSTER_VERSIONS,
  type KnownVersion,
} from '../../../../core/versions/cluster-version.js';
import { formatFileOf } from '../../../../runtime-node/adapter/storage/format-file.js';
import type { FolderIdentity } from '../../../../runtime-node/adapter/storage/identity.js';
import { LEVELDB } from '../../../../runtime-node/adapter/storage/leveldb.js';
import { cacheLogIdentity, logFolder } from '../../../../runtime-node/adapter/storage/log-folder.js';
import { openStorage, type StorageOptions } from '../../../../runtime-node/adapter/storage/open.js';
import { temporaryFolder } from '../support/temporary-folder.js';
import { FILED, put, startWriting } from './filed-storage.js';

/** Records in the log, in LevelDB (`table/`) and in a record file (`state/`). */
const KEYS = ['Z', 'a', 'log/1', 'log/2', 'log/3', 'state/1', 'state/2', 'table/1', 'z'];
const OPTIONS: Omit<StorageOptions<unknown>, 'folder'> = {
  identity: FILED.identity,
  fileKindOf: (key) => FILED.fileKindOf?.(key),
  codec: {
    encode: (value) => Buffer.from(JSON.stringify(value)),
    decode: (bytes) => ({ ok: true, value: JSON.parse(Buffer.from(bytes).toString()) as unknown }),
  },
  isState: (key) => /^(state|table)\//.test(key),
};

const keysOf = (records: readonly StoredRecord<unknown>[]): readonly string[] =>
  records.map(({ key }) => key);

/** A folder in the format of a version. It got its records in descending order, and its log has retired a file. */
async function usedFolder(version: KnownVersion): Promise<string> {
  const folder = await temporaryFolder();
  const storage = await openStorage({ ...OPTIONS, folder });
  const write = startWriting(storage);
  for (const key of KEYS.toReversed()) await write(put(key, key));
  await storage.compact?.();
  await storage.close();
  expect(await readdir(logFolder(folder))).not.toContain('0000000001.wal');
  const { dataFormat } = CLUSTER_VERSIONS[version];
  const database = await LEVELDB.open(folder, false);
  const formatFile = formatFileOf(
    database,
    await cacheLogIdentity(folder),
    storage.identity as FolderIdentity,
  );
  await formatFile.raise(dataFormat).finally(() => database.close());
  return folder;
}

describe('the records of a used folder are in the order of their keys', () => {
  it('at a start', async () => {
    const storage = await openStorage({ ...OPTIONS, folder: await usedFolder(CLUSTER_VERSION) });

    const loaded = await storage.load().finally(() => storage.close());

    expect(keysOf(loaded)).toEqual(KEYS);
  });

  it('before its conversion, and after it with the new record', async () => {
    const folder = await usedFolder(7);
    let before: readonly StoredRecord<unknown>[] = [];

    const storage = await openStorage({
      ...OPTIONS,
      folder,
      storesVersion: true,
      beforeConversion(records) {
        before = records;
        return Promise.resolve();
      },
    });
    const loaded = await storage.load().finally(() => storage.close());

    expect(keysOf(before)).toEqual(KEYS);
    expect(keysOf(loaded)).toEqual(KEYS.toSpliced(2, 0, CLUSTER_VERSION_RECORD));
  });
});
