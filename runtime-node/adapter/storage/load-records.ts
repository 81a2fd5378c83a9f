/** Reads the records that a machine gets at its start, from the state store and from the log. */

import { assert } from '../../../core/machine/assert.js';
import type { StoredRecord } from '../../../core/machine/machine.js';
import type { RecoveredLog } from '../../../core/wal/recovery.js';
import { decodeSafely, type Codec, type Decoded } from '../host/codec.js';
import type { DamageList } from './damage-list.js';
import { damagedFolder } from './damage.js';
import { rowsIn } from './database.js';
import { RowDamaged } from './file-index.js';
import type { FiledRecords } from './filed-records.js';
import { machineKey, unsealRecord, WARM_RANGES } from './record.js';

/** The live records that the start has read from the log files. It frees their bytes, so it can be called only once. */
export function takeLogged<Stored>(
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

/** @param damage collects the keys of damaged records, which are then left out. Without it, a damaged record refuses the start. */
export async function loadState<Stored>(
  filed: FiledRecords,
  folder: string,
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
      for await (const rows of rowsIn(filed.database, range))
        for (const [key, sealed] of rows) take(key, sealed);
      for await (const [key, sealed] of filed.recordsIn(range)) take(key, sealed);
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

export function recordOf<Stored>(
  folder: string,
  key: string,
  decoded: Decoded<Stored>,
): StoredRecord<Stored> {
  if (decoded.ok) return { key, value: decoded.value };
  throw damagedFolder(folder, `the record "${key}" cannot be read (${decoded.reason})`);
}
