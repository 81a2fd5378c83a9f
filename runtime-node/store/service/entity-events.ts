/**
 * One request of a subscription: the events of an entity after a revision. They are in its records, so any node can answer, and a client
 * that asks again misses nothing. If there are none, the request waits a little for the next revision.
 */

import { isDestroyed, type EntityRecord } from '../../../core/entities/record.js';
import { revision as asRevision } from '../../../core/machine/units.js';
import type { ClientAnswer, ClientCall } from '../../../core/operations/command.js';
import { KeyValueCode, type KeyValueOutcome } from '../../../core/operations/key-value-command.js';
import { MAX_HISTORY } from '../../../core/partition/key-entry.js';
import { decodeEntityRecord } from '../../../core/wire/records/entity-record.js';
import type { EventPage, PublishedEvent } from '../../protocol/entity-pages.js';
import { BadRequest } from '../../support/problem.js';
import type { EntityChanges } from '../watches/entity-changes.js';

export type Request = (call: ClientCall) => Promise<ClientAnswer>;

/** Limits of one answer. */
const MAX_REVISIONS = 256;
const MAX_BYTES = 1 << 20;
const READS_AT_ONCE = 16;
/** Stands for the first revision of the entity, after any `destroy`. */
const FROM_THE_START = -1;

interface Found {
  readonly revision: number;
  /** Undefined for a revision that is gone, and for an entity without a record. */
  readonly record: EntityRecord | undefined;
}

/** @param after undefined for the newest revision. @throws BadRequest with status 503 when the client should ask again. */
export async function readEvents(
  request: Request,
  changes: EntityChanges | undefined,
  key: string,
  after: number | undefined,
): Promise<EventPage<Uint8Array>> {
  const read = (revision?: number): Promise<Found> => readRecord(request, key, revision);
  // Before the read, so that no change comes between the two.
  const change = changes?.awaitChange(key);
  if (change === undefined) throw new BadRequest('this node is stopping, or has too many subscribers', 503);
  try {
    const page = await pageAfter(read, after);
    if (page.revision !== after || page.lost !== undefined || page.isEnded) return page;
    await change.come;
    return await pageAfter(read, after);
  } finally {
    change.end();
  }
}

type Read = (revision?: number) => Promise<Found>;

async function pageAfter(read: Read, wanted: number | undefined): Promise<EventPage<Uint8Array>> {
  const newest = await read();
  const exists = newest.record !== undefined && !isDestroyed(newest.record);
  if (wanted === undefined || (wanted === FROM_THE_START && !exists))
    return { events: [], revision: exists ? newest.revision : FROM_THE_START };
  let revision = wanted === FROM_THE_START ? await beforeFirst(read, newest.revision) : wanted;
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
    const reads = numbers.map(async (number) =>
      number === newest.revision && exists ? newest : read(number),
    );
    for (const { record } of await Promise.all(reads)) {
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

/** The revision before the first one of the entity's present life. Retention always leaves the newest revisions of a living key. */
async function beforeFirst(read: Read, newest: number): Promise<number> {
  for (let revision = newest - 1; revision >= Math.max(0, newest - MAX_REVISIONS); revision -= 1) {
    const { record } = await read(revision);
    if (record === undefined) return newest - revision <= MAX_HISTORY ? revision : revision - 1;
    if (isDestroyed(record)) return revision;
  }
  return FROM_THE_START;
}

async function readRecord(request: Request, key: string, revision: number | undefined): Promise<Found> {
  const wanted = revision === undefined ? { tombstone: true as const } : { revision: asRevision(revision) };
  const answer = await request({ operation: { type: 'Get', key, ...wanted } });
  refuseUnanswered(answer);
  const { value, revision: found } = answer as KeyValueOutcome;
  if (value === null) return { revision: found, record: undefined };
  const record = decodeEntityRecord(value);
  if (!record.ok) throw new Error(record.reason);
  return { revision: found, record: record.value };
}

/** @throws BadRequest */
export function refuseUnanswered({ code, reason = 'try again' }: ClientAnswer): void {
  if (code === KeyValueCode.invalidInput) throw new BadRequest(reason);
  if (code === KeyValueCode.mustRetry) throw new BadRequest(reason, 503);
}
