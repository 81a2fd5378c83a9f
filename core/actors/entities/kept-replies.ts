/**
 * The stored replies of messages with idempotency keys. Each reply is a row (an extra key of the entity) that is written together
 * with the entity's record, and read when the idempotency key is used again.
 *
 * A message that fails does not use up its idempotency key. It is written under the id of its call, and without a reply row. So a
 * late duplicate of that call finds the failure in the retry table and is not handled again, while a new call with the same key
 * is handled. Calls with one key are handled one after another.
 *
 * When the earliest reply has expired, the leader makes a pass over all replies and removes the expired replies. Between two
 * passes it waits at least a quarter of the longest remaining lifetime, because a pass reads all replies from the disk.
 */

import { forEachLoaded } from '../../collections/paged-map.js';
import type { Page } from '../../collections/tree-node.js';
import { digestOfMessage } from '../../entities/client-message.js';
import { NO_ENTITY_RECORD, type EntityRecord } from '../../entities/record.js';
import { expiryOfReply, isReplyKey, repliesOf, replyKey, REPLY_PREFIX } from '../../keys/row-keys.js';
import type { Entity } from '../../machine/entity.js';
import type { GroupId } from '../../machine/units.js';
import type { ReplyPass } from '../../messages/to-consensus.js';
import type { RowWrite } from '../../operations/command.js';
import type { PartitionState } from '../../partition/partition.js';
import { encodeKeptReply } from '../../wire/records/entity-record.js';
import { send, type Turn } from '../turn.js';
import { groupView } from '../views.js';
import { changePartition, ledPartition, type Call, type Entities, type EntityPlace } from './state.js';
import { cancelWakeUp, wakeAt } from './timers.js';

const DEFAULT_KEY_MS = 86_400_000;
const PAGES_AT_ONCE = 32;
const NEW_PASS: ReplyPass = { from: REPLY_PREFIX, firstExpiry: Number.MAX_SAFE_INTEGER, lastExpiry: 0 };

/** False only if it is certain that no key has this prefix. */
function mayHaveKey({ keys }: PartitionState, prefix: string): boolean {
  let mayHave = false;
  forEachLoaded(
    keys,
    prefix,
    (key) => (mayHave = key.startsWith(prefix)) && false,
    ({ first }) => (mayHave = first < prefix || first.startsWith(prefix)) && false,
  );
  return mayHave;
}

export function mayHaveReply(
  turn: Turn,
  { group, key }: EntityPlace,
  { requestId, keepsReply }: Call,
): boolean {
  return (
    keepsReply === 'unchecked' && mayHaveKey(groupView(turn, group).partition, repliesOf(key, requestId))
  );
}

/** Builds the row that stores the reply to a call with an idempotency key, and schedules its removal. */
export function keepReply(
  turn: Turn,
  own: Entities,
  { group, key }: EntityPlace,
  entity: Entity,
  { requestId, sentDigest }: Call,
  { revision, record }: { readonly revision: number; readonly record: EntityRecord },
): RowWrite {
  const { idempotencyKeyMs = DEFAULT_KEY_MS } = entity;
  const { reply, error, warning, caller, message } = record;
  planPass(turn, own, group, idempotencyKeyMs);
  const answer = {
    ...NO_ENTITY_RECORD,
    reply,
    error,
    sentDigest: sentDigest ?? digestOfMessage(entity, message),
    ...(warning && { warning }),
    ...(caller && { caller }),
  };
  const expiresAtMs = turn.now.wall + idempotencyKeyMs;
  return { key: replyKey(key, requestId, expiresAtMs), value: encodeKeptReply({ revision, answer }) };
}

/**
 * Schedules a search for expired replies soon after this node has become the leader, because it does not know when the first
 * stored reply expires.
 */
export function planFirstPass(turn: Turn, own: Entities, group: GroupId): void {
  if (mayHaveKey(groupView(turn, group).partition, REPLY_PREFIX)) planPass(turn, own, group, 0);
}

function planPass({ now, options }: Turn, own: Entities, group: GroupId, inMs: number): void {
  const at = now.monotonic + Math.max(inMs + 1, options.persistentRevisionCleanupMs);
  const { nextPass } = ledPartition(own, group);
  if (nextPass !== undefined && nextPass.at <= at) return;
  cancelWakeUp(own, group, nextPass?.wakeUp);
  changePartition(own, group, {
    nextPass: { at, wakeUp: wakeAt(own, group, at, { type: 'Replies', pass: NEW_PASS }) },
  });
}

/** Scans the next part of the stored replies, proposes to remove the expired replies, and schedules the rest of the scan. */
export function removeExpired(turn: Turn, own: Entities, group: GroupId, pass: ReplyPass): void {
  const { now, options } = turn;
  const { raft, partition } = groupView(turn, group);
  if (pass.from === REPLY_PREFIX) changePartition(own, group, { nextPass: undefined });
  const then = { to: 'entities', type: 'FindReplies', group, term: raft.term, pass } as const;
  const expired: string[] = [];
  const missing: Page[] = [];
  let { firstExpiry, lastExpiry } = pass;
  let from: string | undefined;
  let seen = 0;
  forEachLoaded(
    partition.keys,
    pass.from,
    (key) => {
      if (!isReplyKey(key)) return false;
      if (
        seen === turn.limits.replySearchKeys ||
        expired.length === turn.limits.repliesRemovedAtOnce ||
        missing.length > 0
      )
        from ??= key;
      if (from !== undefined) return false;
      seen += 1;
      const expiry = expiryOfReply(key);
      if (expiry < now.wall) expired.push(key);
      // An expired reply counts too, because its removal may be refused.
      [firstExpiry, lastExpiry] = [Math.min(firstExpiry, expiry), Math.max(lastExpiry, expiry)];
      return true;
    },
    (page) => {
      if (page.first > pass.from && !isReplyKey(page.first)) return false;
      from ??= page.first > pass.from ? page.first : pass.from;
      return missing.push(page) < PAGES_AT_ONCE;
    },
  );
  if (expired.length > 0) {
    if (raft.rest.asleep) return send(turn, { to: 'consensus', type: 'Wake', then });
    const reclaim = { keys: expired, locks: [], stripBeforeMs: 0, removeBeforeMs: now.wall };
    const upkeep = { type: 'Reclaim', reclaim } as const;
    send(turn, { to: 'consensus', type: 'ProposeOwn', from: 'entities', group, upkeep });
  }
  if (from === undefined) {
    if (lastExpiry > 0)
      planPass(turn, own, group, Math.max(firstExpiry - now.wall, Math.floor((lastExpiry - now.wall) / 4)));
    return;
  }
  const next = { from, firstExpiry, lastExpiry };
  if (missing.length === 0) {
    const pauseMs = expired.length === 0 ? 1 : options.heartbeatIntervalMs;
    return void wakeAt(own, group, now.monotonic + pauseMs, { type: 'Replies', pass: next });
  }
  const work = {
    type: 'Search',
    search: { type: 'Pages', pages: missing },
    then: { ...then, pass: next },
  } as const;
  send(turn, { to: 'consensus', type: 'AwaitPages', group, work });
}
