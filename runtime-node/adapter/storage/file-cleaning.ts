/**
 * Frees the disk space of removed records in the record files. It also moves the records of an earlier format from LevelDB into
 * such files.
 *
 * A file without live records is deleted. When removed records are a large part of all bytes, the live records of the emptiest
 * files are copied to new files. So the bytes that are copied stay in proportion to the bytes that are freed, and a store that
 * removes nothing copies nothing.
 */

import type { DamageList } from './damage-list.js';
import { DEAD_PART, MIN_DEAD_BYTES } from './dead-space.js';
import { batchPrefix, PLACE_PREFIX, rangeUnder, readableRow } from './file-index.js';
import { readablePlace, type Changes, type FiledRecords } from './filed-records.js';
import { rowsIn } from './database.js';
import { RECORDS_FOLDER, type Place } from './record-files.js';
import { DATA_PREFIX, unsealRecord } from './record.js';

export interface FileCleaning {
  /** Rewrites the emptiest files if removed records take enough space. */
  cleanIfDue(): Promise<void>;
  /** Rewrites every file that has a removed record. */
  cleanAll(): Promise<void>;
  clean(file: string): Promise<void>;
}

/**
 * The number of bytes that one step of the cleaning copies, unless a single record is larger. It is small, because the node's
 * other writes of state wait for the step.
 */
const STEP_BYTES = 1 << 20;
/** Bytes of LevelDB that one call of `cleanIfDue` looks through for records of an earlier format. */
const MIGRATION_BYTES = 64 << 20;

interface Located extends Place {
  readonly key: string;
}

/**
 * @param isPinned whether a snapshot of the storage is open, as during a backup. No file is deleted then, because the snapshot
 * may refer to it.
 */
export function createFileCleaning(
  records: FiledRecords,
  damage: DamageList,
  isPinned: () => boolean,
  signal: AbortSignal,
): FileCleaning {
  const { database, files, uses } = records;
  const unfiled = { ...rangeUnder(DATA_PREFIX) };
  const mayRemove = (): boolean => !isPinned();

  function emptiestFirst(): { file: string; size: number; deadBytes: number }[] {
    const all = [...uses].map(([file, { end, liveBytes }]) => {
      const size = files.sizes.get(file) ?? end;
      return { file, size, deadBytes: size - liveBytes };
    });
    return all.sort((a, b) => b.deadBytes / b.size - a.deadBytes / a.size);
  }

  async function clean(file: string): Promise<void> {
    await records.giveUp(file, mayRemove);
    if (!uses.has(file)) return;
    for (const step of inSteps(await liveRecordsIn(records, file))) {
      if (signal.aborted) return;
      await copy(step);
    }
    // A file that still counts live bytes after its records were copied may have a wrong count. That is not assumed while a
    // LevelDB table is damaged, because the table may hide the rows that point into this file.
    const isMiscounted =
      uses.get(file)?.liveBytes !== 0 && ![...damage.files].some((name) => name.endsWith('.ldb'));
    if (isMiscounted && (await searchPlaces(records, file))?.length === 0) records.noteEmpty(file);
    await records.giveUp(file, mayRemove);
  }

  /**
   * Copies live records to a new file. A record with a wrong checksum is copied unchanged, so that its old file can be deleted
   * with the removed records in it. A truncated record is not copied.
   */
  async function copy({ whole, located }: Step): Promise<void> {
    const bytes = await files.read(whole);
    await records.rewrite(async () => {
      const places = await records.placesOf(located.map(({ key }) => key));
      const changes = new Map<string, Uint8Array>();
      for (const { key, offset, length } of located.filter((_, i) => places[i]?.file === whole.file)) {
        const sealed =
          bytes.length < whole.length
            ? await files.read({ file: whole.file, offset, length })
            : bytes.subarray(offset - whole.offset).subarray(0, length);
        const isKnown = unsealRecord(key, sealed) !== undefined || damage.noteRecord(key);
        if (isKnown && sealed.length === length) changes.set(key, sealed);
        else damage.files.add(`${RECORDS_FOLDER}/${whole.file}`);
      }
      // Save the damage list first, because the checksum of the new file will not show the damage.
      if (damage.records.size > 0) await damage.save();
      return changes;
    });
  }

  async function stillInDatabase(keys: readonly string[]): Promise<Changes> {
    const found: readonly (Uint8Array | undefined)[] = await database.getMany([...keys]);
    return new Map(keys.flatMap((key, i) => (found[i] === undefined ? [] : [[key, found[i]] as const])));
  }

  /**
   * Moves the next part of the old records from LevelDB into record files. The part's key range is compacted at once, so the
   * migration needs little free space.
   */
  async function migrate(): Promise<void> {
    const from = unfiled.gte;
    let seenBytes = 0;
    let hasMoved = false;
    for await (const rows of rowsIn(database, unfiled)) {
      const keys = rows.map(([key]) => key).filter((key) => records.kindOf(key) !== undefined);
      await records.rewrite(() => stillInDatabase(keys));
      hasMoved ||= keys.length > 0;
      for (const [key, { length }] of rows) {
        seenBytes += length;
        unfiled.gte = `${key}\x00`;
      }
      if (signal.aborted) return;
      if (seenBytes >= MIGRATION_BYTES) break;
    }
    if (hasMoved) await database.compactRange(from, unfiled.gte);
    if (seenBytes < MIGRATION_BYTES) await records.noteAllFiled();
  }

  return {
    clean,
    async cleanIfDue() {
      if (!records.isEnabled) return;
      if (records.hasUnfiled()) await migrate();
      const all = emptiestFirst().filter(({ file }) => !damage.files.has(`${RECORDS_FOLDER}/${file}`));
      let deadBytes = all.reduce((sum, one) => sum + one.deadBytes, 0);
      let total = all.reduce((sum, { size }) => sum + size, 0);
      for (const one of all) {
        const isDue = one.deadBytes === one.size || deadBytes >= Math.max(MIN_DEAD_BYTES, DEAD_PART * total);
        if (!isDue || signal.aborted || isPinned()) return;
        await clean(one.file);
        deadBytes -= one.deadBytes;
        total -= one.deadBytes;
      }
    },
    async cleanAll() {
      const dirty = emptiestFirst().filter(({ deadBytes }) => deadBytes > 0);
      // Stop appending to these files first, so that no record is copied into a file that is cleaned next.
      for (const { file } of dirty) await records.giveUp(file, () => false);
      for (const { file } of dirty) if (!signal.aborted) await clean(file);
    },
  };
}

/** The live records of a file, in the order of their offsets. */
export async function liveRecordsIn(records: FiledRecords, file: string): Promise<readonly Located[]> {
  const live = new Map<string, Located>();
  for await (const rows of rowsIn(records.database, rangeUnder(batchPrefix(file)))) {
    const batches = rows.map(([row, sealed]) => readableRow(row, sealed) as string[] | undefined);
    if (batches.includes(undefined)) return (await searchPlaces(records, file)) ?? [];
    const keys = batches.flatMap((batch) => batch ?? []);
    const places = await records.placesOf(keys);
    keys.forEach((key, i) => {
      const place = places[i];
      if (place?.file === file) live.set(key, { ...place, key });
    });
  }
  return [...live.values()].sort((a, b) => a.offset - b.offset);
}

/** Like `liveRecordsIn`, but scans the location rows of all records, which is slow. Returns undefined if any of those rows is damaged. */
async function searchPlaces(
  { database }: FiledRecords,
  file: string,
): Promise<readonly Located[] | undefined> {
  const live: Located[] = [];
  for await (const rows of rowsIn(database, rangeUnder(PLACE_PREFIX))) {
    for (const [row, sealed] of rows) {
      const key = row.slice(PLACE_PREFIX.length);
      const place = readablePlace(key, sealed);
      if (place === undefined) return undefined;
      if (place.file === file) live.push({ ...place, key });
    }
  }
  return live.sort((a, b) => a.offset - b.offset);
}

/** One step of copying: neighbouring live records of a file (`located`), and the byte range that contains them all (`whole`). */
interface Step {
  whole: Place;
  readonly located: Located[];
}

function inSteps(all: readonly Located[]): readonly Step[] {
  const steps: Step[] = [];
  for (const one of all) {
    const step = steps.at(-1);
    const length = one.offset + one.length - (step?.whole.offset ?? 0);
    if (step === undefined || length > STEP_BYTES) steps.push({ whole: one, located: [one] });
    else {
      step.whole = { ...step.whole, length };
      step.located.push(one);
    }
  }
  return steps;
}
