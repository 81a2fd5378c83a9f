/**
 * The holds actor of the meta partition: it makes every partition keep the history that snapshot holds protect
 * (`partition/mvcc/holds.ts`).
 *
 * All holds together determine one time, the floor: no partition may discard anything newer. A floor carries its position in the
 * meta partition's history. Partitions write that into their own logs, so they know which of two floors is newer, whichever node
 * sends them and in whatever order they arrive. An acquisition is answered when every partition has a floor at or below the held
 * time. From then on the protected history is safe.
 *
 * A lower floor is sent at once, and repeated until all partitions have it. A higher one, after the end of a hold, is sent when
 * all have the previous one and some time has passed. So no client can delay the answers to others. A new leader first sends the
 * current floor, because it does not know how far its predecessors got. While there are no holds, nothing is sent and no alarm is
 * set.
 */

import { castDraft, type Draft } from 'immer';
import { compareTimestamps, ZERO_TIMESTAMP, type Timestamp } from '../../clock/hybrid-clock.js';
import { EMPTY_LIST } from '../../collections/list.js';
import {
  emptyRadixArray,
  radixDelete,
  radixForEach,
  radixGet,
  radixSet,
  type RadixArray,
} from '../../collections/radix-array.js';
import { update } from '../../collections/update.js';
import { unreachable } from '../../machine/assert.js';
import {
  groupId,
  logIndex,
  monotonicMs,
  NO_NODE,
  term,
  type GroupId,
  type LogIndex,
  type MonotonicMs,
  type Term,
} from '../../machine/units.js';
import { sameAddress, type ReplyAddress } from '../../messages/execution.js';
import { floorRequestId } from '../../messages/floor-request.js';
import type { Executed, ForwardResult } from '../../messages/node-message.js';
import { META_GROUP } from '../../placement/roster.js';
import type { ToHolds } from '../../messages/to-holds.js';
import type { Operation } from '../../operations/command.js';
import { HoldCode } from '../../operations/hold-command.js';
import { lowestHeld } from '../../partition/mvcc/holds.js';
import { answer, overloaded, tryAgain } from '../answer.js';
import { whyFull } from '../mailbox.js';
import { sendAtOnce } from '../outbox.js';
import { send, type Turn } from '../turn.js';
import { basisOf, groupView, isHosted, leaderOf, mapOf, useRoute } from '../views.js';
import { headOf, mapVersion, partitionsOf } from '../../placement/partition-map.js';

export interface Holds {
  /**
   * The progress of sending the hold floor (the earliest held time) to all partitions. Undefined before the first hold, and on
   * nodes that do not lead the meta partition.
   */
  floors: Floors | undefined;
  /** The holds that are committed, but whose callers wait until every partition has the floor. */
  acquired: readonly Acquired[] | undefined;
}

export interface Floors {
  readonly term: Term;
  /**
   * The newest floor that was sent, and the meta partition's log index at which the holds that determine it last changed; 0 if no
   * floor was sent yet.
   */
  readonly timestamp: Timestamp;
  readonly position: LogIndex;
  /** The partitions that have not confirmed the floor yet, and their number. */
  readonly missing: RadixArray<true>;
  readonly lacking: number;
  /** When to resend the floor to the missing partitions. */
  readonly sendAt: MonotonicMs;
  /** The meta partition's log index of the last change of the holds that this actor has examined. */
  readonly seen: LogIndex;
  /** When to send a higher floor; undefined while there is none. */
  readonly raiseAt: MonotonicMs | undefined;
  /** The version of the partition map from which `missing` was last updated, and its next partition id; absent while there is no map. */
  readonly map?: { readonly version: number; readonly nextPartition: number };
}

/** A hold that was acquired. If its client waits too long, the gateway answers with a timeout, but the hold exists nevertheless. */
export interface Acquired {
  readonly replyTo: ReplyAddress;
  readonly result: Executed;
  /** After this time no client waits for the answer any more. */
  readonly until: MonotonicMs;
}

const NO_FLOORS: Floors = {
  term: term(0),
  timestamp: ZERO_TIMESTAMP,
  position: logIndex(0),
  missing: emptyRadixArray(),
  lacking: 0,
  sendAt: monotonicMs(0),
  seen: logIndex(0),
  raiseAt: undefined,
};

/** The delay between the end of a hold and the rise of the floor, so that short holds seldom move it. */
const RAISE_AFTER_MS = 1_000;

export function receive(turn: Turn, own: Holds, message: ToHolds): void {
  switch (message.type) {
    case 'MetaSettled':
      return metaSettled(turn, own);
    case 'HoldAcquired':
      return holdAcquired(turn, own, message.replyTo, message.result);
    case 'FloorAnswered':
      return floorAnswered(turn, own, message.group, message.position, message.result);
    case 'TimerDue':
      return spreadFloors(turn, own);
    default:
      return unreachable(message);
  }
}

/** On the leader of the meta partition: checks whether the holds need another floor, and answers the acquisitions that are complete. */
function metaSettled(turn: Turn, own: Holds): void {
  const { raft, partition } = groupView(turn, META_GROUP);
  if (raft.role !== 'leader') return endFloors(turn, own);
  const { retention } = partition;
  if (retention?.type !== 'Holds' || partition.applied < raft.termStart) return;
  const known = own.floors?.term === raft.term ? own.floors : { ...NO_FLOORS, term: raft.term };
  if (known.seen < retention.changedAt) {
    own.floors = { ...known, seen: retention.changedAt };
    const wanted = lowestHeld(retention.live);
    if (known.position === 0 || isLower(wanted, known.timestamp))
      begin(turn, own, wanted, retention.changedAt);
    else if (compareTimestamps(wanted, known.timestamp) !== 0) raiseLater(turn, own);
  }
  followMap(turn, own);
  answerAcquired(turn, own);
}

/** After a change of the partition map, adds new partitions to those that must confirm the floor, and drops removed partitions. */
function followMap(turn: Turn, own: Holds): void {
  const { floors } = own;
  const map = mapOf(turn);
  if (floors === undefined || floors.position === 0 || mapVersion(map) === (floors.map?.version ?? 0)) return;
  const { version, nextPartition } = headOf(map);
  const firstNew = floors.map?.nextPartition ?? map.pool + 1;
  const groups = partitionsOf(map).filter(
    (group) => group >= firstNew || radixGet(floors.missing, group) === true,
  );
  const sendAt = nextPartition > firstNew ? turn.now.monotonic : floors.sendAt;
  own.floors = {
    ...floors,
    missing: setOf(groups),
    lacking: groups.length,
    sendAt,
    map: { version, nextPartition },
  };
  if (groups.length > 0) wakeAt(turn, sendAt);
}

function setOf(groups: readonly GroupId[]): RadixArray<true> {
  return groups.reduce((set, group) => radixSet(set, group, true), emptyRadixArray<true>());
}

/** The absence of a floor counts as higher than every timestamp. */
function isLower(a: Timestamp, b: Timestamp): boolean {
  if (isNone(a)) return false;
  return isNone(b) || compareTimestamps(a, b) < 0;
}

function isNone(timestamp: Timestamp): boolean {
  return compareTimestamps(timestamp, ZERO_TIMESTAMP) === 0;
}

/** Called when this node does not lead the meta partition. Waiting clients retry at the new leader. */
function endFloors(turn: Turn, own: Holds): void {
  own.floors = undefined;
  const { acquired = EMPTY_LIST } = own;
  own.acquired = undefined;
  if (acquired.length === 0) return;
  const reason = 'leadership was lost before every partition had the floor of the hold';
  const result = tryAgain(groupView(turn, META_GROUP), reason);
  for (const { replyTo } of acquired) answer(turn, { group: META_GROUP, replyTo }, result);
}

/** Queues the answer to a committed hold. It is sent once every partition has confirmed the floor, which `metaSettled` checks next. */
function holdAcquired(turn: Turn, own: Holds, replyTo: ReplyAddress, result: Executed): void {
  const { now, options } = turn;
  const others = (own.acquired ?? EMPTY_LIST).filter(
    (one) =>
      one.until > now.monotonic && !(one.result.index === result.index && sameAddress(one.replyTo, replyTo)),
  );
  const full = whyFull(turn, 'holds', others.length, 'the hold exists, but may not protect anything yet');
  if (full !== undefined) {
    return answer(turn, { group: META_GROUP, replyTo }, overloaded(groupView(turn, META_GROUP), full));
  }
  const until = monotonicMs(now.monotonic + options.requestTimeoutMs);
  own.acquired = [...others, { replyTo, result, until }];
}

function answerAcquired(turn: Turn, own: Holds): void {
  const { acquired = EMPTY_LIST } = own;
  if (acquired.length === 0 || own.floors?.lacking !== 0) return;
  own.acquired = undefined;
  for (const { replyTo, result } of acquired) answer(turn, { group: META_GROUP, replyTo }, result);
}

/** Starts to distribute a new hold floor (the earliest held time) to all partitions. The timer that is set here sends it. */
function begin(turn: Turn, own: Holds, timestamp: Timestamp, position: LogIndex): void {
  const { now } = turn;
  const groups = partitionsOf(mapOf(turn));
  const missing = setOf(groups);
  const { term: inTerm, seen } = own.floors ?? NO_FLOORS;
  const sendAt = now.monotonic;
  const lacking = groups.length;
  own.floors = { term: inTerm, timestamp, position, missing, lacking, sendAt, seen, raiseAt: undefined };
  const { version, nextPartition } = headOf(mapOf(turn));
  if (version > 0) own.floors = { ...own.floors, map: { version, nextPartition } };
  wakeAt(turn, now.monotonic);
}

function changeFloors(own: Holds, change: (draft: Draft<Floors>) => void): void {
  own.floors = update(own.floors ?? NO_FLOORS, change);
}

function wakeAt(turn: Turn, at: MonotonicMs): void {
  send(turn, { to: 'membership', type: 'WakeHolds', at });
}

function raiseLater(turn: Turn, own: Holds): void {
  const raiseAt = own.floors?.raiseAt ?? monotonicMs(turn.now.monotonic + RAISE_AFTER_MS);
  changeFloors(own, (draft) => (draft.raiseAt = raiseAt));
  wakeAt(turn, raiseAt);
}

/** Sends the floor to the partitions that lack it, if that is due. */
function spreadFloors(turn: Turn, own: Holds): void {
  raiseIfDue(turn, own);
  const { now, options } = turn;
  const { floors } = own;
  if (floors === undefined || floors.lacking === 0) return;
  if (now.monotonic < floors.sendAt) return wakeAt(turn, floors.sendAt);
  let leaderless = false;
  const groups: GroupId[] = [];
  radixForEach(floors.missing, (_, group) => groups.push(groupId(group)));
  for (const group of groups) leaderless = !sendTo(turn, group, floors) || leaderless;
  const timeout = leaderless ? options.heartbeatIntervalMs : options.forwardTimeoutMs;
  const sendAt = monotonicMs(now.monotonic + timeout);
  changeFloors(own, (draft) => (draft.sendAt = sendAt));
  wakeAt(turn, sendAt);
}

/** Raises the floor if that is due. The current holds determine the new floor. */
function raiseIfDue(turn: Turn, own: Holds): void {
  const { now } = turn;
  const { floors } = own;
  if (floors?.raiseAt === undefined) return;
  const { retention } = groupView(turn, META_GROUP).partition;
  if (retention?.type !== 'Holds') return;
  if (now.monotonic < floors.raiseAt) return wakeAt(turn, floors.raiseAt);
  if (floors.lacking > 0) {
    const raiseAt = monotonicMs(now.monotonic + RAISE_AFTER_MS);
    changeFloors(own, (draft) => (draft.raiseAt = raiseAt));
    return wakeAt(turn, raiseAt);
  }
  const wanted = lowestHeld(retention.live);
  if (compareTimestamps(wanted, floors.timestamp) === 0)
    changeFloors(own, (draft) => (draft.raiseAt = undefined));
  else begin(turn, own, wanted, retention.changedAt);
}

/** Sends the floor to the leader of a partition. Returns false if no leader is known. */
function sendTo(turn: Turn, group: GroupId, { timestamp, position }: Floors): boolean {
  const isHere = isHosted(turn, group);
  if (!isHere) useRoute(turn, group);
  const leader = leaderOf(turn, group);
  if (leader === NO_NODE) return false;
  const requestId = floorRequestId(position, group);
  const operation: Operation = { type: 'SetFloor', group, timestamp, position };
  const basis = isHere ? groupView(turn, group).partition.applied : basisOf(turn, group);
  if (leader === turn.options.node) {
    const replyTo: ReplyAddress = { type: 'Floor', position };
    const execution = { group, requestId, basis, operation, replyTo };
    send(turn, { to: 'consensus', type: 'Submit', execution });
  } else {
    sendAtOnce(turn, leader, { type: 'Forward', group, requestId, basis, operation });
  }
  return true;
}

/** Handles a partition's answer: it has stored the floor, or must be asked again. */
function floorAnswered(
  turn: Turn,
  own: Holds,
  group: GroupId,
  position: number,
  result: ForwardResult,
): void {
  const { now, options } = turn;
  const { floors } = own;
  if (floors?.position !== position || radixGet(floors.missing, group) === undefined) return;
  const isTaken =
    result.type === 'Executed' && result.outcome.family === 'hold' && result.outcome.code === HoldCode.set;
  if (isTaken) {
    changeFloors(own, (draft) => {
      draft.missing = castDraft(radixDelete(floors.missing, group));
      draft.lacking -= 1;
    });
    return answerAcquired(turn, own);
  }
  const sendAt = monotonicMs(Math.min(floors.sendAt, now.monotonic + options.heartbeatIntervalMs));
  changeFloors(own, (draft) => (draft.sendAt = sendAt));
  wakeAt(turn, sendAt);
}
