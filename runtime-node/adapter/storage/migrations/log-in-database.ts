/**
 * Release 0.1.0 (commit d69ba8f) kept the log in LevelDB. One batch stores the new cluster version together with the format, so no
 * earlier release opens the folder afterwards. The log is then copied to its own files. A last batch deletes the old log and names
 * the new one, so after a crash before it, the next start copies the log again.
 */

import type { StoredRecord } from '../../../../core/machine/machine.js';
import { CLUSTER_VERSION_RECORD } from '../../../../core/versions/cluster-version.js';
import type { LogChange } from '../../../../core/wal/record.js';
import type { Codec } from '../../host/codec.js';
import type { Database } from '../database.js';
import { encodeIdentity, encodeIdentityWithoutLog, type FolderIdentity } from '../identity.js';
import { loadRecords } from '../load-records.js';
import { createLogWriter } from '../log-writer.js';
import { newLog, readNewLog, type Claimed } from '../new-log.js';
import { IDENTITY_KEY, sealRecord, storageKey, unsealRecord } from '../record.js';
import type { VersionOptions } from '../versions.js';
import { agreedVersion, CONVERTED_FORMAT } from './older-version.js';

/** The approximate number of bytes of the old log that go into one record of the new one. */
const RECORD_BYTES = 1 << 20;

interface Options<Stored> extends VersionOptions<Stored> {
  readonly codec: Codec<Stored>;
  readonly isState: (key: string) => boolean;
}

export async function moveLogToFiles<Stored>(
  database: Database,
  folder: string,
  old: FolderIdentity,
  options: Options<Stored>,
): Promise<Claimed> {
  const { stored, logged } = await readDatabase(database, folder, options);
  const version = await agreedVersion(old, stored, options);
  const format = Math.max(old.format, CONVERTED_FORMAT);
  if (version !== undefined && options.storesVersion === true) {
    const key = storageKey(CLUSTER_VERSION_RECORD);
    const bytes = options.codec.encode(version as Stored);
    await database
      .batch()
      .put(key, sealRecord(key, bytes))
      .put(IDENTITY_KEY, encodeIdentityWithoutLog(old, format))
      .write({ sync: true });
    logged.set(CLUSTER_VERSION_RECORD, bytes);
  }

  const { identity, log } = await newLog(folder, old, format);
  const id = identity.folder;
  const writer = await createLogWriter({ folder, id, recovered: log, settle: () => Promise.resolve() });
  try {
    for (const changes of inRecords(logged)) await writer.append(changes, 0);
  } finally {
    await writer.close();
  }
  const batch = database.batch().put(IDENTITY_KEY, encodeIdentity(identity, id, format));
  for (const key of logged.keys()) batch.del(storageKey(key));
  await batch.write({ sync: true });
  return { identity, log: await readNewLog(folder, id) };
}

/** `logged` has the bytes of the records that belong into the log. */
async function readDatabase<Stored>(
  database: Database,
  folder: string,
  { codec, isState }: Options<Stored>,
): Promise<{ readonly stored: readonly StoredRecord<Stored>[]; readonly logged: Map<string, Uint8Array> }> {
  const stored = await loadRecords({ folder, database }, codec);
  const keys = stored.map(({ key }) => key).filter((key) => !isState(key));
  const rows = await database.getMany(keys.map(storageKey));
  // `loadRecords` has just verified these rows.
  const logged = new Map(
    keys.map((key, at) => [key, unsealRecord(storageKey(key), rows[at] as Uint8Array) as Uint8Array]),
  );
  return { stored, logged };
}

function* inRecords(logged: ReadonlyMap<string, Uint8Array>): Generator<readonly LogChange[]> {
  let changes: LogChange[] = [];
  let bytes = 0;
  for (const [key, value] of logged) {
    changes.push({ type: 'Put', key, value });
    bytes += value.length;
    if (bytes < RECORD_BYTES) continue;
    yield changes;
    changes = [];
    bytes = 0;
  }
  if (changes.length > 0) yield changes;
}
