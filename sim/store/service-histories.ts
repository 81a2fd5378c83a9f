/** Converts the clients' operations on locks and sequences into the histories that their checkers take. */

import type { ClientAnswer, Operation } from '../../core/operations/command.js';
import { LockCode, type LockOperation, type LockOutcome } from '../../core/operations/lock-command.js';
import {
  SequenceCode,
  type SequenceOperation,
  type SequenceOutcome,
} from '../../core/operations/sequence-command.js';
import { MAX_HISTORY } from '../../core/partition/key-entry.js';
import { KEYED_ALLOCATION_MS } from '../../core/partition/sequence-block.js';
import { checkLocks, explainLocks, type LockRule } from '../check/locks/check.js';
import type { LockAnswer, LockOperation as LockEvent, LockRequest } from '../check/locks/history.js';
import { inMs, TIMES_IN_MS } from '../check/retelling.js';
import type { NarrationListener } from '../system/narration.js';
import { checkHistoryReads, type HistoryReadEvent, type Kept } from './check/histories.js';
import { checkSequences, explainSequences } from '../check/sequences/check.js';
import type {
  SequenceAnswer,
  SequenceOperation as SequenceEvent,
  SequenceRequest,
} from '../check/sequences/history.js';
import { PropertyBroken } from '../world/state.js';
import { toText } from './text.js';

/** A client's operation and its answer. Times are in microseconds of true time. */
export interface ServiceEvent {
  readonly id: number;
  readonly client: string;
  readonly operation: Operation;
  readonly invokedAt: number;
  readonly answeredAt: number | undefined;
  readonly answer: ClientAnswer | undefined;
}

/** How far the clocks of a run can be relied on. */
export interface TrueClocks {
  /** Whether all clocks stay within the configured drift. */
  readonly keepToDrift: boolean;
  /** The maximum difference between two wall clocks. */
  readonly mayDifferMs: number;
}

/** The lock rules that hold under any clock fault. */
const TIMELESS_RULES: readonly LockRule[] = ['token went back', 'token names two grants', 'not the holder'];

/** The lock rules that hold if all clocks stay within the configured drift. A lease may last longer than requested, but never shorter. */
const TIMED_RULES: readonly LockRule[] = [...TIMELESS_RULES, 'mutual exclusion', 'lease cut short'];

/** The error that the lock checks allow for, because clocks show whole milliseconds. */
const ROUNDING_MS = 2;

/** @throws PropertyBroken when locks or sequences did not do what they promise. */
export function checkServices(
  events: readonly ServiceEvent[],
  clocks: TrueClocks,
  kept: Omit<Kept, 'keeps'> = { reclaims: 'nothing', hasPlaceholders: true },
  listener?: NarrationListener,
): void {
  const { keepToDrift, mayDifferMs } = clocks;
  const locks = checkLocks(events.flatMap(lockEvent), {
    driftMs: ROUNDING_MS,
    rules: keepToDrift ? TIMED_RULES : TIMELESS_RULES,
  });
  if (locks.verdict === 'invalid') throw new PropertyBroken('locks', explainLocks(locks));
  if (keepToDrift)
    checkHistoryReads(events.map(historyReadEvent), { ...kept, keeps: MAX_HISTORY }, ROUNDING_MS);
  // `checkSequences` does not model `UpdateSequence`, so updated sequences are left out here. The reference model checks them.
  const updated = new Set(
    events.flatMap(({ operation }) => (operation.type === 'UpdateSequence' ? [operation.name] : [])),
  );
  const given = events.flatMap(sequenceEvent).filter(({ sequence }) => !updated.has(sequence));
  // A repeated idempotency key must get the same values for this long. Leaders measure a key's age by their wall clocks, so only
  // half of the promised time is required, to allow for drift.
  const replayMs = Math.max(0, KEYED_ALLOCATION_MS - mayDifferMs) / 2;
  const sequences = checkSequences(given, { replayTime: replayMs * 1_000 });
  if (sequences.verdict !== 'invalid') return;
  const detail = explainSequences(sequences);
  const words = (): string =>
    `${explainSequences(checkSequences(given.map(inMs), { replayTime: replayMs }))}\n${TIMES_IN_MS}`;
  listener?.explain({ detail, isOfUser: false, words });
  throw new PropertyBroken('sequences', detail);
}

function historyReadEvent({
  client,
  operation,
  answer,
  invokedAt,
  answeredAt,
}: ServiceEvent): HistoryReadEvent {
  return {
    client,
    operation,
    answer,
    invokedAt: invokedAt / 1_000,
    answeredAt: answeredAt === undefined ? undefined : answeredAt / 1_000,
  };
}

/** Converts a lock operation for the lock checker. Ephemeral locks are left out, because they are lost whenever the leader changes. */
function lockEvent({
  operation,
  answer,
  invokedAt,
  answeredAt,
  ...event
}: ServiceEvent): readonly LockEvent[] {
  if (!('resource' in operation) || operation.ephemeral === true) return [];
  return [
    {
      ...event,
      lock: operation.resource,
      owner: 'owner' in operation ? (toText(operation.owner) ?? '') : '',
      request: lockRequest(operation),
      invokedAt: invokedAt / 1_000,
      answeredAt: answeredAt === undefined ? undefined : answeredAt / 1_000,
      answer: answer?.family === 'lock' ? lockAnswer(answer) : undefined,
    },
  ];
}

function lockRequest(operation: LockOperation): LockRequest {
  switch (operation.type) {
    case 'AcquireLock':
      return { type: 'acquire', leaseMs: operation.expiresMs };
    case 'ExtendLock':
      return { type: 'extend', leaseMs: operation.expiresMs };
    case 'ReleaseLock':
      return { type: 'release' };
    case 'GetLock':
      return { type: 'get' };
  }
}

function lockAnswer({ code, fencingToken: token, owner }: LockOutcome): LockAnswer {
  switch (code) {
    case LockCode.locked:
      return { type: 'locked', token };
    case LockCode.extended:
      return { type: 'extended', token };
    case LockCode.unlocked:
      return { type: 'released' };
    case LockCode.got:
      return { type: 'got', owner: toText(owner) ?? '', token };
    default:
      return { type: 'refused' };
  }
}

function sequenceEvent({ operation, answer, ...event }: ServiceEvent): readonly SequenceEvent[] {
  if (!('name' in operation)) return [];
  const request = sequenceRequest(operation);
  if (request === undefined) return [];
  const told = answer?.family === 'sequence' ? sequenceAnswer(request, answer) : undefined;
  return [{ ...event, sequence: operation.name, request, answer: told }];
}

function sequenceRequest(operation: SequenceOperation): SequenceRequest | undefined {
  switch (operation.type) {
    case 'CreateSequence': {
      const { initialValue, increment, maxValue } = operation;
      return {
        type: 'create',
        initialValue: BigInt(initialValue),
        increment: BigInt(increment),
        maxValue: maxValue === undefined ? undefined : BigInt(maxValue),
      };
    }
    case 'ReserveSequence':
      return { type: 'reserve', count: operation.count, idempotencyKey: operation.idempotencyKey };
    case 'DeleteSequence':
      return { type: 'delete' };
    case 'UpdateSequence':
    case 'GetSequence':
      return undefined;
  }
}

function sequenceAnswer({ type }: SequenceRequest, { code, allocation }: SequenceOutcome): SequenceAnswer {
  if (code !== SequenceCode.success) return { type: 'refused' };
  if (type === 'create') return { type: 'created' };
  if (type === 'delete' || allocation === null) return { type: 'deleted' };
  return { type: 'allocated', start: BigInt(allocation.start), end: BigInt(allocation.end) };
}
