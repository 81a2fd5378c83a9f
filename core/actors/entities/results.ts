/** Handles the result of a read or a write of an entity's key. */

import type { Timestamp } from '../../clock/hybrid-clock.js';
import { fifoPush } from '../../collections/fifo.js';
import { mapGet, mapSet } from '../../collections/ordered-map.js';
import { areOtherUsers } from '../../entities/authorize.js';
import { digestOfMessage, isSameMessage } from '../../entities/client-message.js';
import { NO_ENTITY_RECORD, type EntityRecord } from '../../entities/record.js';
import { expiryOfReply } from '../../keys/row-keys.js';
import { assert, present } from '../../machine/assert.js';
import { entityNamed } from '../../machine/entity.js';
import { revision, type LogIndex } from '../../machine/units.js';
import type { ForwardResult } from '../../messages/node-message.js';
import { KeyValueCode, type KeyValueOutcome, type RequestId } from '../../operations/command.js';
import { parseEntityKey } from '../../operations/entity-command.js';
import type { PageOutcome } from '../../operations/key-value-command.js';
import { refusal } from '../../operations/operation.js';
import type { Answer } from '../../partition/contents.js';
import { decodeEntityRecord, decodeKeptReply } from '../../wire/records/entity-record.js';
import { executed } from '../answer.js';
import type { Turn } from '../turn.js';
import { finish, putOff, submit } from './calls.js';
import { outboxCommitted } from './courier.js';
import { scanOfReplies } from './kept-replies.js';
import { noteUndelivered } from './lines.js';
import { countItems } from './outbox-room.js';
import {
  activationOf,
  callOf,
  changeActivation,
  ifItHasRows,
  type Call,
  type Entities,
  type EntityPlace,
} from './state.js';
import { armTimers, wakeAt } from './timers.js';

/** Starts the timers and the outbox items of a record that was committed or loaded. */
export function follow(
  turn: Turn,
  own: Entities,
  place: EntityPlace,
  {
    record,
    hasRows,
    lastModified,
  }: { readonly record: EntityRecord; readonly hasRows: boolean; readonly lastModified: Timestamp },
  source: 'written' | 'loaded',
): void {
  armTimers(turn, own, place, record, source);
  outboxCommitted(turn, own, place, record.outbox ?? [], lastModified, source);
  // A destroyed entity still has rows. Each write of its record deletes some of them, so schedule another write.
  if (hasRows && record.state === null && record.outbox === undefined)
    wakeAt(own, place.group, turn.now.monotonic + turn.options.electionTimeoutMs, {
      type: 'Upkeep',
      key: place.key,
    });
}

export function written(
  turn: Turn,
  own: Entities,
  place: EntityPlace,
  requestId: RequestId,
  result: ForwardResult,
): void {
  const activation = activationOf(own, place);
  const call = callOf(activation, requestId);
  const found = outcomeIn(result, KeyValueCode.set);
  const head = found === undefined ? undefined : activation.head;
  const newest = found === undefined ? activation.committed : call.result && ifItHasRows(call.result);
  // The write has failed, but the handler has already advanced the replayed workflow. So its journal must be replayed from the
  // start.
  const committed = head === undefined && newest !== undefined ? { ...newest, replayed: 0 } : newest;
  changeActivation(own, place, { writing: activation.writing - 1, head, committed });
  countItems(own, place, call.sent ?? [], -1);
  if (found === undefined) {
    if (call.sent !== undefined) noteUndelivered(own, place.group, call.sent, false);
    return putOff(turn, own, place, call, retryAfter(result));
  }
  const { record, layout } = present(
    call.result,
    () => `the request ${requestId} was written without a result`,
  );
  follow(
    turn,
    own,
    place,
    { record, hasRows: layout !== undefined, lastModified: found.lastModified },
    'written',
  );
  if (record.envelope?.kind !== 'upkeep') count(own, parseEntityKey(place.key).name, record);
  finish(turn, own, place, call, answerOf(call.envelope === undefined ? record : NO_ENTITY_RECORD, found));
}

export function recalled(
  turn: Turn,
  own: Entities,
  place: EntityPlace,
  requestId: RequestId,
  result: ForwardResult,
): void {
  const call = callOf(activationOf(own, place), requestId);
  const found = outcomeIn(result, KeyValueCode.got);
  if (found !== undefined) {
    const record = recordIn(found);
    const isSame = isRepetition(turn, place, call, record);
    return finish(
      turn,
      own,
      place,
      call,
      isSame ? answerOf(record, found) : executed(OTHER_MESSAGE, found.index),
    );
  }
  if (result.type === 'TryAgain') return finish(turn, own, place, call, result);
  const reason =
    'the message was handled before, and its reply is no longer kept (persistentRevisionRetentionCount)';
  finish(turn, own, place, call, executed({ outcome: refusal(KeyValueCode.errored), reason }, result.index));
}

/**
 * Handles the result of reading the stored replies for a call's idempotency key. Answers with an unexpired reply if there is one;
 * otherwise queues the call as new.
 */
export function replyLoaded(
  turn: Turn,
  own: Entities,
  place: EntityPlace,
  requestId: RequestId,
  result: ForwardResult,
): void {
  const activation = activationOf(own, place);
  const call = callOf(activation, requestId);
  const page = pageIn(result);
  if (page === undefined) return finish(turn, own, place, call, retryAfter(result));
  const row = page.items.findLast(({ key }) => expiryOfReply(key) >= turn.now.wall);
  if (row === undefined && page.hasMore)
    return submit(turn, own, place, 'reply', call, scanOfReplies(place, call, page.lastKey));
  if (row === undefined) {
    const calls = mapSet<Call>(activation.calls, requestId, { ...call, keepsReply: 'new' });
    return changeActivation(own, place, { calls, queue: fifoPush(activation.queue, requestId) });
  }
  const kept = decodeKeptReply(row.value ?? new Uint8Array(0));
  assert(kept.ok, () => (kept.ok ? '' : kept.reason));
  const { answer } = kept.value;
  const { index } = page;
  const found = { revision: revision(kept.value.revision), lastModified: row.lastModified, index };
  const isSame = isRepetition(turn, place, call, answer);
  finish(turn, own, place, call, isSame ? answerOf(answer, found) : executed(OTHER_MESSAGE, index));
}

/**
 * Whether two messages under one request id are the same. A schema may parse the same input differently each time, so the digests
 * of the unparsed messages are compared if they exist.
 */
export function isRepetition(
  { options }: Turn,
  { key }: EntityPlace,
  a: Pick<Call, 'message' | 'sentDigest' | 'caller'>,
  b: Pick<EntityRecord, 'message' | 'sentDigest' | 'caller'>,
): boolean {
  if (areOtherUsers(a.caller, b.caller)) return false;
  if (a.sentDigest !== undefined && b.sentDigest !== undefined) return a.sentDigest === b.sentDigest;
  const entity = entityNamed(options.entities?.types, parseEntityKey(key).name);
  if (typeof a.message === 'number' || entity === undefined) return false;
  if (isSameMessage(entity, a.message, b.message)) return true;
  // Only one of the messages has a digest if the entity type has gained or lost its schema between them.
  const [digest, plain] = a.sentDigest === undefined ? [b.sentDigest, a.message] : [a.sentDigest, b.message];
  return digest !== undefined && digest === digestOfMessage(entity, plain);
}

export const OTHER_MESSAGE: Answer = {
  outcome: refusal(KeyValueCode.invalidInput),
  reason:
    'this idempotency key was used for another message, which has already run or is about to. If this is a retry, such as from a newer ' +
    'client, do not send it with a new key: read the state to see the effect. Only another action needs another key',
};

export type Found = KeyValueOutcome & { readonly index: LogIndex };

/** The outcome, if it has that code. */
export function outcomeIn(result: ForwardResult, code: KeyValueCode): Found | undefined {
  if (result.type !== 'Executed') return undefined;
  const { outcome, index } = result;
  if (outcome.family !== undefined || outcome.code !== code) return undefined;
  return {
    code,
    revision: outcome.revision,
    value: outcome.value,
    lastModified: outcome.lastModified,
    index,
  };
}

export function pageIn(result: ForwardResult): (PageOutcome & { readonly index: LogIndex }) | undefined {
  if (result.type !== 'Executed') return undefined;
  const { outcome, index } = result;
  return outcome.family === 'page' && outcome.code === KeyValueCode.got ? { ...outcome, index } : undefined;
}

export function recordIn({ value }: Found): EntityRecord {
  const record = decodeEntityRecord(value ?? new Uint8Array(0));
  assert(record.ok, () => (record.ok ? '' : record.reason));
  return record.value;
}

function answerOf(
  { reply, error, warning }: EntityRecord,
  { revision, lastModified, index }: Omit<Found, 'code' | 'value'>,
): ForwardResult {
  const code = error === '' ? KeyValueCode.set : KeyValueCode.notSet;
  const outcome = { code, revision, value: error === '' ? reply : null, lastModified };
  const reason = error === '' ? warning : error;
  return executed(reason === undefined ? { outcome } : { outcome, reason }, index);
}

/**
 * Turns the result of a failed read or write into one that asks for a retry. No refusal is final, not even that of a full disk,
 * because a duplicate of the request may still be handled.
 */
export function retryAfter(result: ForwardResult): ForwardResult {
  return result.type === 'TryAgain' ? result : { ...result, outcome: refusal(KeyValueCode.mustRetry) };
}

function count(own: Entities, name: string, { timer, error, failure }: EntityRecord): void {
  const { messages = 0, timers = 0, errors = 0 } = mapGet(own.counts, name) ?? {};
  own.counts = mapSet(own.counts, name, {
    messages: messages + 1,
    timers: timers + (timer === 0 ? 0 : 1),
    errors: errors + ((failure ?? error) === '' ? 0 : 1),
  });
}
