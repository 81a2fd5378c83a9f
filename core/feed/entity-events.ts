/**
 * The events of an entity after a revision. They are in its records, so any node can answer, and a subscriber that asks again misses
 * nothing. The host of a node and the simulator perform the reads.
 */

import type { EventPage, PublishedEvent } from '../entities/event-page.js';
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
const READS_AT_ONCE = 16;
/** A value of `after` that asks for all events since the entity was created, or last created again after a `destroy`. */
export const FROM_THE_START: number = -1;

interface Found {
  readonly revision: number;
  /** Undefined for a revision that is gone, and for an entity without a record. */
  readonly record: EntityRecord | undefined;
}

/**
 * One page of the entity's events after the revision `wanted`.
 *
 * @param wanted a revision, `FROM_THE_START`, or undefined for the newest revision.
 */
export function* pageAfter(key: string, wanted: number | undefined): Reading<EventPage<Uint8Array>> {
  const newest = yield* readOne(key, undefined);
  const exists = newest.record !== undefined && !isDestroyed(newest.record);
  if (wanted === undefined || (wanted === FROM_THE_START && !exists))
    return { events: [], revision: exists ? newest.revision : FROM_THE_START };
  let revision = wanted === FROM_THE_START ? yield* beforeFirst(key, newest.revision) : wanted;
  if (revision > newest.revision)
    return { events: [], revision, lost: `the entity has no revision ${revision}` };
  if (revision === newest.revision) return { events: [], revision, ...(!exists && { isEnded: true }) };
  const events: PublishedEvent<Uint8Array>[] = [];
  const last = Math.min(newest.revision, revision + MAX_REVISIONS);
  for (let bytes = 0; revision < last && bytes < MAX_BYTES;) {
    const numbers = Array.from(
      { length: Math.min(READS_AT_ONCE, last - revision) },
      (_, i) => revision + 1 + i,
    );
    // Reuse the first read for the newest revision, but not after a search for the start: that search may have seen a removal
    // that came after the first read.
    const isKnown = exists && wanted !== FROM_THE_START && numbers.at(-1) === newest.revision;
    const found = isKnown ? [...(yield* read(key, numbers.slice(0, -1))), newest] : yield* read(key, numbers);
    for (const { record } of found) {
      if (record === undefined)
        return {
          events,
          revision,
          lost: `revision ${revision + 1} is removed: read the state, and subscribe from its revision`,
        };
      revision += 1;
      for (const event of record.events ?? []) {
        events.push({ revision, event: event.bytes });
        bytes += event.bytes.length;
      }
      if (isDestroyed(record)) return { events, revision, isEnded: true };
    }
  }
  return { events, revision };
}

/**
 * The revision before the entity's first one since its last `destroy`; `FROM_THE_START` if the search finds no such border.
 * Retention always keeps the newest `MAX_HISTORY` revisions of a live key, so a missing one among those means that the key was
 * removed.
 */
function* beforeFirst(key: string, newest: number): Reading<number> {
  for (let revision = newest - 1; revision >= Math.max(0, newest - MAX_REVISIONS); revision -= 1) {
    const { record } = yield* readOne(key, revision);
    if (record === undefined) return newest - revision <= MAX_HISTORY ? revision : revision - 1;
    if (isDestroyed(record)) return revision;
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
  if (value === null) return { revision, record: undefined };
  const record = decodeEntityRecord(value);
  assert(record.ok, () => (record.ok ? '' : record.reason));
  return { revision, record: record.value };
}
