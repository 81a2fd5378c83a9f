/**
 * Finishes one execution of an entity's handler: proposes the entity's new record and rows (further keys that belong to it), or
 * answers the message without a write.
 */

import { equalBytes } from '../../data/equal-bytes.js';
import { fifoPop } from '../../collections/fifo.js';
import { mapDelete, mapSet } from '../../collections/ordered-map.js';
import { outboxChanges } from '../../entities/outbox-changes.js';
import { isDestroyed, type EntityRecord, type Outgoing } from '../../entities/record.js';
import { entityNamed } from '../../machine/entity.js';
import { revision } from '../../machine/units.js';
import { KeyValueCode, SetFlag, type SetOperation } from '../../operations/command.js';
import { parseEntityKey } from '../../operations/entity-command.js';
import { describeOperation, refusal } from '../../operations/operation.js';
import { revisionFloorOf } from '../../partition/dead/removed.js';
import type { RetryRecord } from '../../partition/retry-table.js';
import { encodeEntityRecord } from '../../wire/records/entity-record.js';
import { divideRecord } from '../../wire/records/entity-rows.js';
import { executed, overloaded } from '../answer.js';
import type { Turn } from '../turn.js';
import { groupView } from '../views.js';
import type { Claim } from './admission.js';
import { finish, putOff, skip, submit } from './calls.js';
import { attemptFailed } from './courier.js';
import { keepReply, scanOfReplies } from './kept-replies.js';
import { noteLackOfVersion } from './lacking.js';
import { noteUndelivered } from './lines.js';
import { countItems } from './outbox-room.js';
import { useReserve } from './reserve.js';
import {
  activationOf,
  changeActivation,
  changePartition,
  headOf,
  ledPartition,
  type Call,
  type Entities,
  type EntityPlace,
  type Head,
} from './state.js';

export interface Job {
  readonly place: EntityPlace;
  readonly call: Call;
  /** The index of the previous job of the same entity in this batch; -1 for none. */
  readonly previous: number;
  /**
   * Set if the message is or may be a retry: its entry in the retry table, or `kept` if a stored reply for its idempotency key
   * may exist.
   */
  readonly earlier: RetryRecord | 'kept' | undefined;
  /** The prefix for the ids of the messages and calls that the handler sends. See `EntityInput`. */
  readonly ids: string;
  /** If set, the job only replays a workflow's journal up to this row, and the call stays in the queue. */
  readonly replays?: number;
}

export interface JobResult {
  /** The next record, or the previous one if nothing is to be written. */
  readonly record: EntityRecord;
  /** Set if the message is refused without a write: the code and reason of the answer. */
  readonly refused?: { readonly code: KeyValueCode; readonly reason: string };
  /** See `EntityInput.onReplayLost`. */
  readonly hasLostReplay?: boolean;
  /** Set if the message waits for room. Its handler has not failed. */
  readonly isHeldBack?: true;
  /** The new items of the outbox, which leave less room for the later jobs of the batch. */
  readonly added?: readonly Outgoing[];
  /** Set while a disk or heap is full: what the write may use. */
  readonly claim?: Claim;
}

/** How long a destroyed entity remembers which messages of other entities it has handled. */
const REMEMBERED_MS = 30 * 86_400_000;

/** Finishes a job: removes its call from the entity's queue, and proposes the entity's record if the handler has changed it. */
export function conclude(
  turn: Turn,
  own: Entities,
  job: Job,
  { record, refused, hasLostReplay, isHeldBack, claim }: JobResult,
): void {
  const { place, call, earlier, replays } = job;
  const head = headOf(own, place);
  if (replays !== undefined) return changeActivation(own, place, { head: { ...head, replayed: replays } });
  const error = refused?.reason ?? (record === head.record ? '' : (record.failure ?? record.error));
  const isFailure =
    error !== '' && !isHeldBack && (refused === undefined || refused.code === KeyValueCode.notSet);
  if (isFailure) noteLackOfVersion(turn, own, place.key, head.record);
  // After a failed handler the replayed workflow cannot be reused, so its journal is replayed from the start.
  const replayed = isFailure || hasLostReplay ? 0 : head.replayed;
  if (call.message === 0)
    changePartition(own, place.group, {
      unloaded: mapDelete(ledPartition(own, place.group).unloaded, place.key),
    });
  if (record !== head.record) return propose(turn, own, job, { ...head, replayed }, { record, claim });
  const queue = fifoPop(activationOf(own, place).queue);
  changeActivation(
    own,
    place,
    replayed === head.replayed ? { queue } : { queue, head: { ...head, replayed } },
  );
  if (refused !== undefined) return refuse(turn, own, job, refused);
  if (earlier === undefined) return skip(turn, own, place, call);
  if (earlier !== 'kept') return recall(turn, own, place, call, earlier);
  submit(turn, own, place, 'reply', call, scanOfReplies(place, call));
}

function propose(
  turn: Turn,
  own: Entities,
  { place, call }: Job,
  before: Head,
  { record, claim }: { readonly record: EntityRecord; readonly claim: Claim | undefined },
): void {
  const { calls, queue, writing } = activationOf(own, place);
  const changes = outboxChanges(before.record.outbox, record.outbox);
  const { stored, rows, layout } = divideRecord(place.key, before, record, changes);
  const floor = revisionFloorOf(groupView(turn, place.group).partition, before.revision);
  const follows = floor > before.revision && before.exists ? before.revision : undefined;
  const createdAfter = creationOf(before, floor);
  const head: Head = {
    record,
    layout,
    revision: revision(floor + 1),
    exists: true,
    createdAfter,
    ...journalAfter(before, record),
  };
  noteUndelivered(own, place.group, changes.added, true);
  countItems(own, place, changes.added, 1);
  changeActivation(own, place, {
    queue: fifoPop(queue),
    head,
    calls: mapSet(calls, call.requestId, { ...call, result: head, sent: changes.added }),
    writing: writing + 1,
  });
  const write = writeOf(
    place,
    before,
    encodeEntityRecord(withDigestOf(call, placed(stored, follows, createdAfter))),
  );
  const expiresMs = lifetimeOf(turn, stored);
  const failedAs = hasFailed(before.record, record) ? call.callId : undefined;
  const entity =
    call.keepsReply && failedAs === undefined
      ? entityNamed(turn.options.entities?.types, parseEntityKey(place.key).name)
      : undefined;
  const all = entity === undefined ? rows : [...rows, keepReply(turn, place, entity, call, head)];
  if (claim !== undefined) useReserve(own, place.key, claim, bytesOf([write, ...all]));
  submit(
    turn,
    own,
    place,
    'write',
    claim === undefined ? call : { ...call, isAdmitted: true },
    expiresMs === undefined ? write : { ...write, expiresMs },
    all,
    failedAs,
  );
}

function bytesOf(writes: readonly Pick<SetOperation, 'value'>[]): number {
  return writes.reduce((sum, { value }) => sum + (value?.length ?? 0), 0);
}

/**
 * Whether a message has failed: the handler gave an error, or a warning without a change of state. A workflow refuses a second
 * start with a different input by such a warning, and our clients throw it.
 */
function hasFailed(before: EntityRecord, { error, warning, state }: EntityRecord): boolean {
  if (error !== '') return true;
  return warning !== undefined && state !== null && before.state !== null && equalBytes(state, before.state);
}

/**
 * The size of a workflow's journal and the number of its replayed rows, after a handler has run. A handler appends at most one
 * row, or begins a new journal.
 */
function journalAfter(
  { record, journalBytes, replayed }: Head,
  { journal }: EntityRecord,
): Pick<Head, 'journalBytes' | 'replayed'> {
  if (journal === undefined) return { journalBytes: 0, replayed: 0 };
  if (journal === record.journal) return { journalBytes, replayed };
  const isCurrent = replayed >= journal.length - 1;
  return {
    journalBytes: journalBytes + (journal.at(-1)?.length ?? 0),
    replayed: isCurrent ? journal.length : replayed,
  };
}

function withDigestOf({ sentDigest }: Call, record: EntityRecord): EntityRecord {
  if (sentDigest === record.sentDigest) return record;
  const { sentDigest: _, ...rest } = record;
  return sentDigest === undefined ? rest : { ...rest, sentDigest };
}

/** The `createdAfter` of the record that follows `head`. @param floor the revision before that record's own. */
function creationOf(head: Head, floor: number): number | undefined {
  if (head.exists && !isDestroyed(head.record)) return head.createdAfter;
  return floor >= 0 ? floor : undefined;
}

/** The record with its place among the revisions of its key. */
function placed(
  record: EntityRecord,
  follows: number | undefined,
  createdAfter: number | undefined,
): EntityRecord {
  if (follows === record.follows && createdAfter === record.createdAfter) return record;
  const { follows: _, createdAfter: __, ...rest } = record;
  return {
    ...rest,
    ...(follows !== undefined && { follows }),
    ...(createdAfter !== undefined && { createdAfter }),
  };
}

function refuse(
  turn: Turn,
  own: Entities,
  { place, call }: Job,
  { code, reason }: NonNullable<JobResult['refused']>,
): void {
  const view = groupView(turn, place.group);
  if (code === KeyValueCode.mustRetry)
    return putOff(turn, own, place, call, overloaded(view, reason), reason);
  if (call.envelope?.from === '') attemptFailed(turn, own, place, call.envelope, reason);
  finish(turn, own, place, call, executed({ outcome: refusal(code), reason }, view.partition.applied));
}

/**
 * The time to live of an entity's key; undefined while the entity has a state, timers, an outbox or rows. The key of an empty
 * entity expires once retried requests and subscribers have had time to read it.
 */
function lifetimeOf(
  { options }: Turn,
  { state, timers, outbox, handled, rows }: EntityRecord,
): number | undefined {
  if (state !== null || timers.length > 0 || outbox !== undefined || rows !== undefined) return undefined;
  return handled === undefined ? Math.min(options.persistentRevisionCleanupMs, REMEMBERED_MS) : REMEMBERED_MS;
}

/**
 * The compare-and-set that writes an entity's record on top of `head`. The revision of a missing key rises when dead entries are
 * removed, so a write that builds on a failed write could match it by chance. Therefore the write also requires that the key
 * exists, if `head` says so.
 */
function writeOf({ key }: EntityPlace, head: Head, value: SetOperation['value']): SetOperation {
  return {
    type: 'Set',
    key,
    value,
    flags: SetFlag.ifEqualToRevision + (head.exists ? SetFlag.ifExists : 0),
    compareValue: null,
    compareRevision: head.revision,
  };
}

/**
 * Answers a retried message with its original reply. The retry table gives the revision that the first attempt wrote, and the
 * record of that revision holds the reply.
 */
function recall(
  turn: Turn,
  own: Entities,
  place: EntityPlace,
  call: Call,
  { operation, outcome, index }: RetryRecord,
): void {
  if (call.envelope !== undefined) return finish(turn, own, place, call, executed({ outcome }, index));
  if (
    outcome.family === undefined &&
    operation === describeOperation(writeOf(place, headOf(own, place), null))
  ) {
    return submit(turn, own, place, 'recall', call, {
      type: 'Get',
      key: place.key,
      revision: outcome.revision,
      mode: 'stale',
    });
  }
  const reason = `request id ${call.requestId} was already used for another operation (${operation})`;
  finish(turn, own, place, call, executed({ outcome: refusal(KeyValueCode.invalidInput), reason }, index));
}
