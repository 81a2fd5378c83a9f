/**
 * Gives back the space of removed records in files, and moves the records of an earlier format out of LevelDB.
 *
 * A file without live records is removed. When a large part of all bytes is dead, the live records of the emptiest files are appended to
 * new ones. So the bytes that are copied stay in proportion to those that are freed, and a store that removes nothing copies nothing.
 */

import { DEAD_PART, MIN_DEAD_BYTES } from './dead-space.js';
import { batchPrefix, rangeUnder, unsealRow } from './file-index.js';
import type { Changes, FiledRecords } from './filed-records.js';
import { rowsIn } from './database.js';
import { RECORDS_FOLDER, type Place } from './record-files.js';
import { DATA_PREFIX } from './record.js';

export interface FileCleaning {
  /** Does what is worth it now. */
  cleanIfDue(): Promise<void>;
  /** Rewrites every file that has a removed record. */
  cleanAll(): Promise<void>;
}

/** Bytes that one write copies, unless a record is larger. The writes of the node wait for it. */
const STEP_BYTES = 1 << 20;
/** Bytes of LevelDB that one call of `cleanIfDue` looks through for records of an earlier format. */
const MIGRATION_BYTES = 64 << 20;

interface Located extends Place {
  readonly key: string;
}

/** @param isPinned a pinned state may refer to any file that was there when it was pinned. */
export function createFileCleaning(
  records: FiledRecords,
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
    for (const step of inSteps(await liveIn(file))) {
      if (signal.aborted) return;
      await copy(step);
    }
    await records.giveUp(file, mayRemove);
  }

  async function liveIn(file: string): Promise<readonly Located[]> {
    const live = new Map<string, Located>();
    for await (const rows of rowsIn(database, rangeUnder(batchPrefix(file)))) {
      const keys = rows.flatMap(([row, sealed]) => unsealRow(row, sealed) as string[]);
      const places = await records.placesOf(keys);
      keys.forEach((key, i) => {
        const place = places[i];
        if (place?.file === file) live.set(key, { ...place, key });
      });
    }
    return [...live.values()].sort((a, b) => a.offset - b.offset);
  }

  async function copy({ whole, located }: Step): Promise<void> {
    const bytes = await files.read(whole);
    if (bytes.length < whole.length) throw new Error(`the file ${RECORDS_FOLDER}/${whole.file} is cut off`);
    await records.rewrite(async () => {
      const places = await records.placesOf(located.map(({ key }) => key));
      const still = located.filter((_, i) => places[i]?.file === whole.file);
      return new Map(
        still.map(({ key, offset, length }) => [
          key,
          bytes.subarray(offset - whole.offset).subarray(0, length),
        ]),
      );
    });
  }

  async function stillInDatabase(keys: readonly string[]): Promise<Changes> {
    const found: readonly (Uint8Array | undefined)[] = await database.getMany([...keys]);
    return new Map(keys.flatMap((key, i) => (found[i] === undefined ? [] : [[key, found[i]] as const])));
  }

  /** Each part is compacted at once, so the migration needs little free space. */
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
    async cleanIfDue() {
      if (!records.isEnabled()) return;
      if (records.hasUnfiled()) await migrate();
      const all = emptiestFirst();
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
      // No record is copied into a file that is cleaned next.
      for (const { file } of dirty) await records.giveUp(file, () => false);
      for (const { file } of dirty) if (!signal.aborted) await clean(file);
    },
  };
}

/** Neighbouring records of a file, and the part of it that has them all. */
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
