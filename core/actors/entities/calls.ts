/** The messages of one entity, from their arrival to their answer. */

import { fifoPeek, fifoPush } from '../../collections/fifo.js';
import { mapDelete, mapGet, mapSet } from '../../collections/ordered-map.js';
import type { EntityAddress } from '../../messages/execution.js';
import type { ForwardResult } from '../../messages/node-message.js';
import {
  OWN_REQUEST_ID_PREFIX,
  type GetOperation,
  type RequestId,
  type RowWrite,
  type SetOperation,
} from '../../operations/command.js';
import type { ScanOperation } from '../../operations/key-value-command.js';
import { newNumber } from '../alarms.js';
import { answer } from '../answer.js';
import { send, type Turn } from '../turn.js';
import { groupView } from '../views.js';
import {
  activationOf,
  changeActivation,
  changePartition,
  ledPartition,
  type Call,
  type Entities,
  type EntityPlace,
} from './state.js';
import { countCall } from './message-room.js';
import { takeResting } from './resting.js';
import { wakeAt } from './timers.js';

export function enqueue(turn: Turn, own: Entities, place: EntityPlace, call: Call): void {
  const { calls, queue, committed } = activationOf(own, place);
  countCall(own, place.group, call, 1);
  changeActivation(own, place, {
    committed: committed ?? takeResting(own, place),
    calls: mapSet(calls, call.requestId, call),
    queue: fifoPush(queue, call.requestId),
  });
  advance(turn, own, place);
}

/** Starts the next step for an entity's oldest queued message: loads the entity's newest record, or schedules its handler. */
export function advance(turn: Turn, own: Entities, place: EntityPlace): void {
  const { head, queue, writing, waits } = activationOf(own, place);
  if (waits !== undefined || fifoPeek(queue) === undefined) return;
  if (head === undefined) {
    // After a write has failed, wait until the later writes that built on it have failed too. Only then may their revision
    // numbers be used again.
    if (writing === 0) load(turn, own, place);
    return;
  }
  if (writing >= turn.limits.entityWrites) return;
  changeActivation(own, place, { waits: 'run' });
  own.ready = fifoPush(own.ready, place);
  if (own.nextRun !== undefined) return;
  own.nextRun = 'message';
  send(turn, { to: 'entities', type: 'Run' });
}

/**
 * Reads the newest record of an entity. A leader that has applied all entries of earlier terms reads its local state: that state
 * is either the newest, or the leader is deposed and will commit nothing. Before that it uses a linearizable read, which waits
 * for those entries.
 */
function load(turn: Turn, own: Entities, place: EntityPlace): void {
  const { group, key } = place;
  const { raft, partition } = groupView(turn, group);
  const isCurrent = partition.applied >= raft.termStart;
  changeActivation(own, place, { waits: 'load' });
  const get = { type: 'Get', key, tombstone: true } as const;
  const operation: GetOperation = isCurrent ? { ...get, mode: 'stale' } : get;
  submit(turn, own, place, 'load', ownRequest(turn, own, place), operation);
}

export function ownRequest(
  turn: Turn,
  own: Entities,
  { group }: EntityPlace,
): Pick<Call, 'requestId' | 'basis'> {
  const requestId = `${OWN_REQUEST_ID_PREFIX}e${newNumber(own)}:${turn.incarnation}` as RequestId;
  return { requestId, basis: groupView(turn, group).partition.applied };
}

/** Has consensus execute an operation on the entity's key. The actor gets exactly one `Answer`. */
export function submit(
  turn: Turn,
  own: Entities,
  { group, key }: EntityPlace,
  purpose: EntityAddress['purpose'],
  { requestId, basis, isAdmitted }: Pick<Call, 'requestId' | 'basis'> & Pick<EntityAddress, 'isAdmitted'>,
  operation: GetOperation | ScanOperation | SetOperation,
  rows: readonly RowWrite[] = [],
  writtenAs: RequestId = requestId,
): void {
  const replyTo: EntityAddress = {
    type: 'Entity',
    key,
    term: ledPartition(own, group).term,
    purpose,
    requestId,
    ...(isAdmitted && { isAdmitted }),
  };
  const execution = { group, requestId: writtenAs, basis, operation, replyTo };
  send(turn, {
    to: 'consensus',
    type: 'Submit',
    execution: rows.length === 0 ? execution : { ...execution, rows },
  });
}

export function forget(own: Entities, place: EntityPlace, call: Call): void {
  const { requestId } = call;
  countCall(own, place.group, call, -1);
  const { calls, queue } = activationOf(own, place);
  const [next, ...behind] = mapGet(calls, requestId)?.behind ?? [];
  if (next === undefined) return changeActivation(own, place, { calls: mapDelete(calls, requestId) });
  changeActivation(own, place, {
    calls: mapSet<Call>(calls, requestId, { ...next, behind }),
    queue: fifoPush(queue, requestId),
  });
}

export function finish(
  turn: Turn,
  own: Entities,
  place: EntityPlace,
  call: Call,
  result: ForwardResult,
): void {
  forget(own, place, call);
  for (const replyTo of call.replyTo) answer(turn, { group: place.group, replyTo }, result);
}

/** Ends a call that had no effect. A client repeats its request; a timer fires again.
 * @param error if given, the timer is listed as stuck until then. */
export function putOff(
  turn: Turn,
  own: Entities,
  place: EntityPlace,
  call: Call,
  result: ForwardResult,
  error?: string,
): void {
  finish(turn, own, place, call, result);
  if (typeof call.message === 'number') fireAgain(turn, own, place, call.message, error);
}

/**
 * Ends a call that has nothing to do. If it is a timer, a write that is not committed yet may have removed that. The write can still
 * fail, so the timer runs on until the committed record lacks it.
 */
export function skip(turn: Turn, own: Entities, place: EntityPlace, call: Call): void {
  forget(own, place, call);
  const { armed } = ledPartition(own, place.group);
  const timer = mapGet(armed, place.key)?.find(({ number }) => number === call.message);
  if (timer !== undefined && activationOf(own, place).writing > 0) fireAgain(turn, own, place, timer.number);
}

function fireAgain(
  turn: Turn,
  own: Entities,
  { group, key }: EntityPlace,
  number: number,
  error?: string,
): void {
  const at = turn.now.monotonic + turn.options.electionTimeoutMs;
  const wakeUp = wakeAt(own, group, at, { type: 'Timer', key, number });
  const { armed } = ledPartition(own, group);
  const timers = mapGet(armed, key)?.map((timer) =>
    timer.number === number ? { ...timer, wakeUp, ...(error !== undefined && { error }) } : timer,
  );
  if (timers !== undefined) changePartition(own, group, { armed: mapSet(armed, key, timers) });
}
