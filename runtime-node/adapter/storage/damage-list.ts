/**
 * The known damage in an open data folder, and the position of the scrubber (the background check of its files). One row of
 * LevelDB keeps both across restarts.
 */

import type { Database } from './database.js';
import { readableRow, sealRow } from './file-index.js';

const ROW = 'scrub';
/**
 * The maximum number of listed damaged records. If there are more, their files stay listed as damaged, so the scrubber finds
 * those records again later.
 */
export const MAX_DAMAGED_RECORDS = 10_000;

export interface DamageList {
  /** Keys of LevelDB whose records cannot be read. */
  readonly records: Set<string>;
  /** The damaged files, as paths below the data folder. */
  readonly files: Set<string>;
  /** The name of the last record file that the scrubber's current pass has checked; empty if there is none yet. */
  position: string;
  /** Adds the key of a damaged record. Returns false if the list is full. */
  noteRecord(key: string): boolean;
  /** Writes the row if something has changed. */
  save(): Promise<void>;
}

interface Row {
  readonly records: readonly string[];
  readonly files: readonly string[];
  readonly position: string;
}

export async function openDamageList(database: Database): Promise<DamageList> {
  const row = readableRow(ROW, await database.get(ROW)) as Row | undefined;
  const [records, files] = [new Set(row?.records), new Set(row?.files)];
  const rowNow = (): Uint8Array =>
    sealRow(ROW, { records: [...records].sort(), files: [...files], position: list.position } satisfies Row);
  const list: DamageList = {
    records,
    files,
    position: row?.position ?? '',
    noteRecord(key) {
      if (records.size < MAX_DAMAGED_RECORDS) records.add(key);
      return records.has(key);
    },
    async save() {
      const next = rowNow();
      if (Buffer.compare(next, saved) === 0) return;
      await database.put(ROW, next, { sync: true });
      saved = next;
    },
  };
  let saved = rowNow();
  return list;
}
