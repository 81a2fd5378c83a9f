/**
 * The events of an entity after a revision. They are in its records, so any node can answer, and a subscriber that asks again misses
 * nothing. The host of a node and the simulator perform the reads.
 */

import type { EventPage } from '../entities/event-page.js';
import { isDestroyed, type EntityRecord } from '../entities/record.js';
import { assert } from '../machine/assert.js';
import { revision as asRevision } from '../machine/units.js';
import type { GetOperation, KeyValueOutcome } from '../operations/key-value-command.js';
import { MAX_HISTORY } from '../partition/key-entry.js';
import { decodeEntityRecord } from '../wire/records/entity-record.js';

/**
 * A generator that yields reads that may run concurrently, and takes their outcomes in the same order. One of several reads that is
 * refused has the outcome undefined. If a single read is refused, the request fails.
 */
export type Reading<Result> = Generator<
  readonly GetOperation[],
  Result,
  readonly (KeyValueOutcome | undefined)[]
>;

/** Limits of one answer. */
const MAX_REVISIONS = 256;
const MAX_BYTES = 1 << 20;
/** The objects of small events take far more memory than their bytes. The last revision of a page may exceed it. */
export const MAX_EVENTS: number = 4_096;
const READS_AT_ONCE = 16;
/** A value of `after` that asks for all events since the entity was created, or last created again after a `destroy`. */
export const FROM_THE_START: number = -1;

interface Found {
  readonly revision: number;
  /** Undefined for a revision that is gone, and for an entity without a record. */
  readonly value: Uint8Array | undefined;
}

/**
 * A page whose records are still encoded. Thousands of subscribers may read at the same time, and they share those bytes. So no
 * decoded record is kept while a reading waits.
 */
export interface StoredPage extends Omit<EventPage, 'events'> {
  /** The revisions that have events. */
  readonly records: readonly StoredRecord[];
}

export interface StoredRecord {
  readonly revision: number;
  readonly value: Uint8Array;
  /** The number of its events, and their size. */
  readonly count: number;
  readonly bytes: number;
}

/**
 * One page of the entity's events after the revision `wanted`.
 *
 * @param wanted a revision, `FROM_THE_START`, or undefined for the newest revision.
 * @param isBusy ends the page early, because many subscribers with long pages would fill the heap.
 */
export function* pageAfter(
  key: string,
  wanted: number | undefined,
  isBusy?: () => boolean,
): Reading<StoredPage> {
  const newest = yield* readOne(key, undefined);
  const exists = newest.value !== undefined && !summaryOf(newest.value).isLast;
  if (wanted === undefined || (wanted === FROM_THE_START && !exists))
    return { records: [], revision: exists ? newest.revision : FROM_THE_START };
  const revision = wanted === FROM_THE_START ? yield* beforeFirst(key, newest) : wanted;
  if (revision > newest.revision)
    return { records: [], revision, lost: `the entity has no revision ${revision}` };
  if (revision === newest.revision) return { records: [], revision, ...(!exists && { isEnded: true }) };
  return yield* pageFrom(key, revision, { newest, isReusable: exists && wanted !== FROM_THE_START, isBusy });
}

interface PageReading {
  readonly newest: Found;
  /** False after a search for the start: that search may have seen a removal that came after the read of `newest`. */
  readonly isReusable: boolean;
  readonly isBusy: (() => boolean) | undefined;
}

function* pageFrom(key: string, after: number, reading: PageReading): Reading<StoredPage> {
  const { newest, isReusable, isBusy } = reading;
  let revision = after;
  const records: StoredRecord[] = [];
  const last = Math.min(newest.revision, revision + MAX_REVISIONS);
  for (let [bytes, count] = [0, 0]; revision < last && bytes < MAX_BYTES;) {
    const numbers = Array.from(
      { length: Math.min(READS_AT_ONCE, last - revision) },
      (_, i) => revision + 1 + i,
    );
    const isKnown = isReusable && numbers.at(-1) === newest.revision;
    const found = isKnown ? [...(yield* read(key, numbers.slice(0, -1))), newest] : yield* read(key, numbers);
    for (const { value } of found) {
      if (value === undefined) {
        const next = yield* afterJump(key, revision, newest);
        if (next !== undefined)
          return records.length === 0 ? yield* pageFrom(key, next - 1, reading) : { records, revision };
        return {
          records,
          revision,
          lost: `revision ${revision + 1} is removed: read the state, and subscribe from its revision`,
        };
      }
      revision += 1;
      const { isLast, ...size } = summaryOf(value);
      if (size.count > 0) records.push({ revision, value, ...size });
      bytes += size.bytes;
      count += size.count;
      if (isLast) return { records, revision, isEnded: true };
      if (count >= MAX_EVENTS) return { records, revision };
    }
    if (isBusy?.() === true) break;
  }
  return { records, revision };
}

/**
 * The revision that follows `revision` across the jump of a restore or a recovery; undefined if none does. A binary search finds
 * a revision that comes after a missing one, and its record says which one it follows.
 */
function* afterJump(key: string, revision: number, newest: Found): Reading<number | undefined> {
  for (let high = newest; high.value !== undefined;) {
    for (let low = revision + 1; high.revision - low > 1;) {
      const middle = low + Math.floor((high.revision - low) / 2);
      const found = yield* readOne(key, middle);
      if (found.value === undefined) low = middle;
      else high = found;
    }
    const follows = high.value && recordOf(high.value).follows;
    if (follows === revision) return high.revision;
    if (follows === undefined || follows < revision) break;
    high = yield* readOne(key, follows);
  }
  return undefined;
}

/** Decodes the records of a page. The events stay encoded. */
export function withEvents({ records, ...page }: StoredPage): EventPage<Uint8Array> {
  const events = records.flatMap(({ revision, value }) =>
    (recordOf(value).events ?? []).map(({ bytes }) => ({ revision, event: bytes })),
  );
  return { events, ...page };
}

/** @returns with `isLast` if the revision has destroyed the entity. */
function summaryOf(value: Uint8Array): Pick<StoredRecord, 'count' | 'bytes'> & { readonly isLast: boolean } {
  const record = recordOf(value);
  const { events = [] } = record;
  const bytes = events.reduce((sum, event) => sum + event.bytes.length, 0);
  return { count: events.length, bytes, isLast: isDestroyed(record) };
}

/**
 * The revision before the entity's first one since its last `destroy`; `FROM_THE_START` if there is no such border. Records
 * before cluster version 9 do not say it, so they need a search. Retention always keeps the newest `MAX_HISTORY` revisions of a live
 * key, so a missing one among those means that the key was removed.
 */
function* beforeFirst(key: string, newest: Found): Reading<number> {
  const createdAfter = newest.value && recordOf(newest.value).createdAfter;
  if (createdAfter !== undefined) return createdAfter;
  let later = newest;
  for (let back = 1; back <= MAX_REVISIONS; back += 1) {
    const revision = (later.value && recordOf(later.value).follows) ?? later.revision - 1;
    if (revision < 0) break;
    later = yield* readOne(key, revision);
    if (later.value === undefined) return back <= MAX_HISTORY ? revision : revision - 1;
    if (summaryOf(later.value).isLast) return revision;
  }
  return FROM_THE_START;
}

function* readOne(key: string, revision: number | undefined): Reading<Found> {
  return (yield* read(key, [revision]))[0] as Found;
}

/**
 * Reads the entity's record at each of these revisions.
 *
 * @param revisions an undefined element reads the newest revision.
 */
function* read(key: string, revisions: readonly (number | undefined)[]): Reading<readonly Found[]> {
  if (revisions.length === 0) return [];
  const outcomes = yield revisions.map((revision): GetOperation =>
    revision === undefined
      ? { type: 'Get', key, tombstone: true }
      : { type: 'Get', key, revision: asRevision(revision) },
  );
  const found: Found[] = [];
  for (const [place, outcome] of outcomes.entries()) {
    // A busy node may never take all reads at once, so a refused one is repeated alone.
    found.push(outcome === undefined ? yield* readOne(key, revisions[place]) : foundIn(outcome));
  }
  return found;
}

function foundIn({ value, revision }: KeyValueOutcome): Found {
  return { revision, value: value ?? undefined };
}

function recordOf(value: Uint8Array): EntityRecord {
  const record = decodeEntityRecord(value);
  assert(record.ok, () => (record.ok ? '' : record.reason));
  return record.value;
}
