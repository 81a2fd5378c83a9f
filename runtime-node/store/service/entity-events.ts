/** Reads the pages of one subscription. Each page is authorized separately, so a subscriber gets no event after losing access. */

import { toBase64 } from '../../../core/data/base64.js';
import { decodeOrThrow } from '../../../core/data/codec.js';
import type { EventPage } from '../../../core/entities/event-page.js';
import { pageAfter, withEvents } from '../../../core/feed/entity-events.js';
import { entityKey } from '../../../core/operations/entity-command.js';
import { RECORD_BYTES } from '../../../core/watches/change.js';
import { BadRequest } from '../../adapter/support/problem.js';
import type { AwaitedChange } from '../watches/entity-changes.js';
import { hostedEntity, type EntityNode } from './entity-node.js';
import { createEntityReads } from './entity-reads.js';

/** A read counts as this many bytes of a turn. So subscribers that catch up leave most of `maxRequestsUnderWay` to other clients. */
const READ_BYTES = 16 << 10;

export interface Subscription {
  readonly name: string;
  readonly id: string;
  /** Events after this revision are wanted; -1 for all. Undefined starts at the newest revision. */
  readonly after: number | undefined;
  /** If true, events are not decoded, and are sent as base64 of their stored bytes. */
  readonly isEncoded?: boolean;
}

/**
 * Reads the next page of a subscription's events. If the entity has no new revision, it waits a few seconds for one. @throws
 * BadRequest with status 503 when the client should ask again.
 */
export async function awaitPage(node: EntityNode, wanted: Subscription): Promise<EventPage> {
  const change = awaitChange(node, wanted);
  try {
    const page = await readPage(node, wanted);
    if (isNews(page, wanted)) return page;
    await change.come;
    return await readPage(node, wanted);
  } finally {
    change.end();
  }
}

/**
 * Starts waiting for the entity's next change. Call it before reading the entity, so that a change during the read is not missed.
 * @throws BadRequest
 */
export function awaitChange({ changes }: EntityNode, { name, id }: Subscription): AwaitedChange {
  const change = changes?.awaitChange(entityKey(name, id));
  if (change === undefined) throw new BadRequest('this node is stopping, or has too many subscribers', 503);
  return change;
}

export function isNews({ revision, lost, isEnded }: EventPage, { after }: Subscription): boolean {
  return revision !== after || lost !== undefined || isEnded === true;
}

/** @throws BadRequest */
export async function readPage(
  node: EntityNode,
  { name, id, after, isEncoded }: Subscription,
): Promise<EventPage> {
  node.requireRead(`${name}/${id}`);
  const { codec } = hostedEntity(node.entities, name);
  const reads = createEntityReads(node.request, entityKey(name, id));
  let hasWaited = false;
  const reading = pageAfter(reads.key, after, () => hasWaited);
  let next = reading.next();
  while (next.done !== true) {
    const asked = next.value.map((read) => reads.get(read));
    const outcomes = await Promise.all(
      asked.length === 1 ? asked : asked.map((one) => one.catch(() => undefined)),
    );
    hasWaited ||= node.fanOut?.hasRoom() === false;
    await node.fanOut?.admit(outcomes.reduce((sum, one) => sum + READ_BYTES + (one?.value?.length ?? 0), 0));
    next = reading.next(outcomes);
  }
  const page = next.value;
  // A page never continues past the entity's destruction, so authorizing one of its revisions covers all of them.
  await node.access.requireRevision(
    'subscribe',
    reads,
    page.isEnded ? page.revision : page.records.at(-1)?.revision,
  );
  // One revision wakes all subscribers, and each decodes its own copy of the events.
  if (page.records.length > 0)
    await node.fanOut?.admit(
      page.records.reduce((sum, { count, bytes }) => sum + count * RECORD_BYTES + bytes, 0),
    );
  // Check again, because the permission may have been revoked while the reads waited.
  node.requireRead(`${name}/${id}`);
  const decoded = withEvents(page);
  const events = decoded.events.map(({ revision, event }) => ({
    revision,
    event: isEncoded === true ? toBase64(event) : decodeOrThrow(codec, event, 'an event'),
  }));
  return { ...decoded, events };
}
