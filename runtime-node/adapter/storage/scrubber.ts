/**
 * The scrubber checks an open data folder for damage, repeatedly and at a bounded rate (`scrub-pass.ts`), and replaces damaged
 * files.
 *
 * It cannot repair a record itself. It reports the damaged keys, and the state machine writes them again. The file is then
 * replaced by a copy of its live records.
 */

import { setTimeout as sleep } from 'node:timers/promises';

import { correctFile } from './bit-correction.js';
import { liveRecordsIn } from './file-cleaning.js';
import { segmentName } from './log-folder.js';
import { RECORDS_FOLDER } from './record-files.js';
import { machineKey, unsealRecord } from './record.js';
import { scrubPass, type Scrubbed } from './scrub-pass.js';
import type { Shrinking } from './shrinking.js';

export interface Scrubber {
  /** Checks the whole folder once. */
  pass(bytesPerSecond: number): Promise<void>;
  /**
   * Checks the known damage again, and repairs the parts that need no help from the state machine. Calls must not overlap.
   *
   * @returns some of the machine's keys whose records are still damaged. The next call checks the other damaged keys first.
   */
  heal(): Promise<readonly string[]>;
  status(): ScrubStatus;
  close(): Promise<void>;
}

export interface ScrubStatus {
  readonly damagedRecords: number;
  readonly damagedFiles: readonly string[];
  /**
   * Counts since the node's start: the damaged records and files that were repaired or removed, the bytes that were checked, and
   * the complete passes.
   */
  readonly repaired: number;
  readonly checkedBytes: number;
  readonly passes: number;
}

/** The numbers of records and of files that one call of `heal` examines. */
const RECORDS_AT_ONCE = 512;
const FILES_AT_ONCE = 4;
const [SHORTEST_PAUSE_MS, LONGEST_PAUSE_MS] = [10, 2 ** 31 - 1];

export function createScrubber(
  scrubbed: Scrubbed,
  shrinking: Pick<Shrinking, 'replaceFile' | 'replaceLog'>,
): Scrubber {
  const { folder, records, log, damage, identityFile, level } = scrubbed;
  const closing = new AbortController();
  const { signal } = closing;
  const counts = { repaired: 0, checkedBytes: 0, passes: 0 };
  const running = new Set<Promise<unknown>>();
  /** The segments of the log before this one are being emptied. */
  let retiredBefore = 0;

  async function pass(bytesPerSecond: number): Promise<void> {
    const pace = paced(bytesPerSecond, (ms) => sleep(ms, undefined, { signal, ref: false }));
    for await (const bytes of scrubPass(scrubbed)) {
      signal.throwIfAborted();
      counts.checkedBytes += bytes;
      await pace(bytes);
    }
    counts.passes += 1;
  }

  async function heal(): Promise<readonly string[]> {
    await forSome(damage.files, FILES_AT_ONCE, healFile);
    const keys = await forSome(damage.records, RECORDS_AT_ONCE, isReadable);
    await damage.save();
    return [...keys.map(machineKey), ...log.unreadable().slice(0, RECORDS_AT_ONCE)];
  }

  /**
   * Checks the first `count` names of the set. Names that are no longer damaged are removed. The others are moved to the set's
   * end, and are returned.
   */
  async function forSome(
    names: Set<string>,
    count: number,
    isGood: (name: string) => Promise<boolean>,
  ): Promise<readonly string[]> {
    const left: string[] = [];
    for (const name of [...names].slice(0, count)) {
      signal.throwIfAborted();
      const isRepaired = await isGood(name).catch(() => false);
      names.delete(name);
      if (isRepaired) counts.repaired += 1;
      else {
        names.add(name);
        left.push(name);
      }
    }
    return left;
  }

  async function isReadable(key: string): Promise<boolean> {
    const sealed = await records.get(key);
    return sealed === undefined || unsealRecord(key, sealed) !== undefined;
  }

  /** Returns whether the file is good or gone. */
  async function healFile(name: string): Promise<boolean> {
    if (name.startsWith(RECORDS_FOLDER)) return healRecordFile(name.slice(RECORDS_FOLDER.length + 1));
    if (name.endsWith('.wal')) return healSegment(name);
    const cached = [identityFile, level?.current].find((file) => file?.name === name);
    if (cached !== undefined) return cached.restore().then(() => cached.isWhole());
    if (level === undefined) return true;
    await correctFile(folder, name);
    // A manifest from before the last start is no longer used.
    if (name.startsWith('MANIFEST')) return name !== level.manifest || level.isManifestWhole();
    return !(await level.checkTable(Number.parseInt(name, 10))).isDamaged;
  }

  async function healSegment(name: string): Promise<boolean> {
    const segments = log.segments();
    const segment = segments.find(({ number }) => segmentName(number) === name);
    if (segment === undefined) return true;
    const beginsSegment = segment.number >= retiredBefore;
    if (beginsSegment) retiredBefore = (segments.at(-1)?.number ?? 0) + 1;
    await shrinking.replaceLog(beginsSegment);
    return false;
  }

  async function healRecordFile(file: string): Promise<boolean> {
    if (!records.uses.has(file)) return true;
    // Stops appending to the damaged file, so that the repaired records go into another one.
    await records.giveUp(file, () => false);
    let isWhole = true;
    for (const { key, ...place } of await liveRecordsIn(records, file)) {
      const sealed = damage.records.has(key)
        ? undefined
        : await records.files.read(place).catch(() => undefined);
      if (sealed !== undefined && unsealRecord(key, sealed) !== undefined) continue;
      isWhole = false;
      damage.noteRecord(key);
    }
    if (isWhole) await shrinking.replaceFile(file);
    return !records.uses.has(file);
  }

  /** Restores the files that the next start needs, while their contents are still in memory. That start reports the damage. */
  async function restoreCachedFiles(): Promise<void> {
    for (const file of [identityFile, level?.current]) {
      if (file === undefined || (await file.isWhole())) continue;
      // If the manifest differs too, another folder may be at this path now.
      if ((await level?.isManifestWhole()) !== true) return;
      damage.files.add(file.name);
      await file.restore();
    }
  }

  function track<Result>(work: Promise<Result>): Promise<Result> {
    running.add(work);
    return work.finally(() => running.delete(work));
  }

  return {
    pass: (bytesPerSecond) => track(pass(bytesPerSecond)),
    heal: () => track(heal()),
    status: () => ({
      ...counts,
      damagedRecords: damage.records.size + log.unreadable().length,
      damagedFiles: [...damage.files],
    }),
    async close() {
      closing.abort();
      await Promise.allSettled(running);
      // Errors are ignored, so that a failed disk cannot keep the folder open. The next start or pass finds the damage again.
      await restoreCachedFiles().catch(() => undefined);
      await damage.save().catch(() => undefined);
    },
  };
}

/** Returns a function that pauses in proportion to the bytes that were read. Short pauses are combined. */
export function paced(
  bytesPerSecond: number,
  pause: (ms: number) => Promise<void>,
): (bytes: number) => Promise<void> {
  let owedMs = 0;
  return async (bytes) => {
    owedMs += (1_000 * bytes) / bytesPerSecond;
    if (owedMs < SHORTEST_PAUSE_MS) return;
    await pause(Math.min(Math.ceil(owedMs), LONGEST_PAUSE_MS));
    owedMs = 0;
  };
}
