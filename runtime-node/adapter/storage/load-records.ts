/**
 * Reads the records of a data folder. A start, a conversion and a recovery all get them from `loadRecords`.
 *
 * The folder's own order means nothing: the log copies the live records of a retired file behind newer ones.
 */

import { assert } from '../../../core/machine/assert.js';
import type { StoredRecord } from '../../../core/machine/machine.js';
import { inKeyOrder } from '../../../core/machine/record-order.js';
import type { RecoveredLog } from '../../../core/wal/recovery.js';
import { decodeSafely, type Codec, type Decoded } from '../host/codec.js';
import type { DamageList } from './damage-list.js';
import { damagedFolder } from './damage.js';
import { rowsIn, type Database } from './database.js';
import { RowDamaged } from './file-index.js';
import type { FiledRecords } from './filed-records.js';
import { machineKey, unsealRecord, WARM_RANGES } from './record.js';

/** Where a folder keeps records. One of the first release has only the database. */
export interface RecordStores {
  readonly folder: string;
  readonly database: Database;
  readonly filed?: FiledRecords;
  /** Loading frees the bytes of its records, so it can be loaded only once. */
  readonly log?: RecoveredLog;
}

/**
 * All records except the cold ones, in ascending order of keys.
 *
 * @param damage collects the keys of damaged records of the state, which are then left out. Without it, they refuse the start.
 * @throws FolderDamaged
 */
export async function loadRecords<Stored>(
  stores: RecordStores,
  codec: Codec<Stored>,
  damage?: DamageList,
): Promise<readonly StoredRecord<Stored>[]> {
  const state = await loadState(stores, codec, damage);
  const logged = stores.log === undefined ? [] : takeLogged(stores.log, stores.folder, codec);
  return inKeyOrder([...state, ...logged]);
}

function takeLogged<Stored>(
  { live }: RecoveredLog,
  folder: string,
  codec: Codec<Stored>,
): readonly StoredRecord<Stored>[] {
  const records: StoredRecord<Stored>[] = [];
  live.forEach((key, { value }) => {
    assert(value !== undefined, () => 'the storage was loaded twice');
    // Copy the value: the decoded record may refer to its bytes, and would keep a whole file of the log in memory.
    records.push(recordOf(folder, key, decodeSafely(codec, new Uint8Array(value))));
  });
  live.forgetValues();
  return records;
}

async function loadState<Stored>(
  { folder, database, filed }: RecordStores,
  codec: Codec<Stored>,
  damage: DamageList | undefined,
): Promise<StoredRecord<Stored>[]> {
  const records: StoredRecord<Stored>[] = [];
  const take = (key: string, sealed: Uint8Array): void => {
    const record = recordIn(codec, key, sealed);
    if (!record.ok && damage !== undefined) damage.noteRecord(key);
    else records.push(recordOf(folder, machineKey(key), record));
  };
  try {
    for (const range of WARM_RANGES) {
      for await (const rows of rowsIn(database, range)) for (const [key, sealed] of rows) take(key, sealed);
      for await (const [key, sealed] of filed?.recordsIn(range) ?? []) take(key, sealed);
    }
  } catch (error) {
    throw error instanceof RowDamaged ? damagedFolder(folder, error.message) : error;
  }
  return records;
}

export function recordIn<Stored>(codec: Codec<Stored>, stored: string, sealed: Uint8Array): Decoded<Stored> {
  const bytes = unsealRecord(stored, sealed);
  return bytes === undefined
    ? { ok: false, reason: 'its checksum does not match' }
    : decodeSafely(codec, bytes);
}

function recordOf<Stored>(folder: string, key: string, decoded: Decoded<Stored>): StoredRecord<Stored> {
  if (decoded.ok) return { key, value: decoded.value };
  throw damagedFolder(folder, `the record "${key}" cannot be read (${decoded.reason})`);
}
