/**
 * The stored replies of messages with idempotency keys. Each reply is a row (an extra key of the entity) that is written together
 * with the entity's record, and read when the idempotency key is used again.
 *
 * A message that fails does not use up its idempotency key. It is written under the id of its call, and without a reply row. So a
 * late duplicate of that call finds the failure in the retry table and is not handled again, while a new call with the same key
 * is handled. Calls with one key are handled one after another.
 *
 * The leader removes expired replies (`key-values/expired-replies.ts`).
 */

import { digestOfMessage } from '../../entities/client-message.js';
import { NO_ENTITY_RECORD, type EntityRecord } from '../../entities/record.js';
import { repliesOf, replyKey } from '../../keys/row-keys.js';
import type { Entity } from '../../machine/entity.js';
import type { RowWrite } from '../../operations/command.js';
import type { ScanOperation } from '../../operations/key-value-command.js';
import { mayHaveKey } from '../../partition/paging/key-presence.js';
import { encodeKeptReply } from '../../wire/records/entity-record.js';
import type { Turn } from '../turn.js';
import { groupView } from '../views.js';
import type { Call, EntityPlace } from './state.js';

const DEFAULT_KEY_MS = 86_400_000;
const REPLIES_AT_ONCE = 64;

export function mayHaveReply(
  turn: Turn,
  { group, key }: EntityPlace,
  { requestId, keepsReply }: Call,
): boolean {
  return (
    keepsReply === 'unchecked' && mayHaveKey(groupView(turn, group).partition, repliesOf(key, requestId))
  );
}

/** Reads a page of the replies to one idempotency key. A key that was used again may have many expired ones that are not removed yet. */
export function scanOfReplies({ key }: EntityPlace, { requestId }: Call, after?: string): ScanOperation {
  const from = after === undefined ? {} : { from: { key: after, inclusive: false } };
  return { type: 'Scan', prefix: repliesOf(key, requestId), limit: REPLIES_AT_ONCE, mode: 'stale', ...from };
}

/** Builds the row that stores the reply to a call with an idempotency key. */
export function keepReply(
  turn: Turn,
  { key }: EntityPlace,
  entity: Entity,
  { requestId, sentDigest }: Call,
  { revision, record }: { readonly revision: number; readonly record: EntityRecord },
): RowWrite {
  const { idempotencyKeyMs = DEFAULT_KEY_MS } = entity;
  const { reply, error, warning, caller, message } = record;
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
