/**
 * Carries out the split or merge that the partition map names, one request at a time.
 *
 * The source partition decides in its log whether it gives up (cedes) the range or cancels the move. So two leaders of the meta
 * partition may safely drive the same move. After any unexpected answer the mover asks the source to cancel, and learns from the
 * answer whether that is still possible.
 */

import { ZERO_TIMESTAMP } from '../../clock/hybrid-clock.js';
import { present } from '../../machine/assert.js';
import type { ClientAnswer, Operation } from '../../operations/command.js';
import { FIRST_CURSOR, RangeCode, type RangeOutcome } from '../../operations/range-command.js';
import type { MapHead, RangeMove } from '../../placement/map-records.js';
import { changeOf, type PartitionMap } from '../../placement/partition-map.js';
import type { Turn } from '../turn.js';
import { afterAnswer, ask, inMs, mayAsk } from './asking.js';
import { cutOver, ended } from './map-changes.js';
import { exported, exportOf, FIRST_ROUND, isCloseEnough, nextRound } from './rounds.js';
import type { Mover, MoveStep, Ranges, Round } from './state.js';

/** The pause between two checks whether a range that is frozen for a move still has write intents. */
const SETTLE_PAUSE_MS = 5;

export function advanceMover(
  turn: Turn,
  own: Ranges,
  known: Mover | undefined,
  map: PartitionMap,
  { move }: MapHead,
): Mover | undefined {
  if (move === undefined) return undefined;
  const mover: Mover =
    known?.move === move.number
      ? known
      : { move: move.number, kind: move.kind, step: { type: 'Send' }, progressAt: turn.now.monotonic };
  if (!mayAsk(turn, own, mover)) return mover;
  const step = stepIn(move, mover.step);
  return { ...mover, step, ...ask(turn, own, requestOf(turn, map, move, step)) };
}

/**
 * The step to take, given the move's phase in the partition map. The map may be ahead of this leader's own step, for example
 * after a change of leader.
 */
function stepIn({ phase, kind }: RangeMove, step: MoveStep): MoveStep {
  if (phase === 'copying' || step.type === 'Purge' || step.type === 'End') return step;
  if (phase === 'purging') return { type: 'Purge', cursor: FIRST_CURSOR };
  // The move is being undone. The target of a split needs no cleanup, because that new partition is removed as a whole.
  return kind === 'split' ? { type: 'End' } : { type: 'CancelTarget' };
}

function requestOf(turn: Turn, map: PartitionMap, planned: RangeMove, step: MoveStep): Operation {
  const { number: move, span, source, target, phase } = planned;
  const limit = turn.options.rangeMoveBatchKeys;
  switch (step.type) {
    case 'Send':
      return { type: 'BeginSending', group: source, move, span };
    case 'Receive': {
      const { floor, removed } = step;
      return {
        type: 'BeginReceiving',
        group: target,
        move,
        span,
        isExclusive: target > map.pool,
        ...(floor && { floor }),
        ...(removed && { removed }),
      };
    }
    case 'Export':
      return { type: 'ExportRange', group: source, move, limit, ...exportOf(step.round) };
    case 'Import':
      return { type: 'ImportRange', group: target, move, ...step.batch };
    case 'Freeze':
      return { type: 'FreezeRange', group: source, move };
    case 'Cede':
      return { type: 'CedeRange', group: source, move, other: target };
    case 'Activate':
      return { type: 'ActivateRange', group: target, move, other: source, at: step.at };
    case 'CutOver':
      return changeOf(map, cutOver(map, planned));
    case 'Cancel':
      return { type: 'CancelMove', group: source, move, span };
    case 'Undo': {
      const { reason, cause = 'failed' } = step;
      return changeOf(map, { head: { move: { ...planned, phase: 'undoing', reason, cause } } });
    }
    case 'CancelTarget':
      return { type: 'CancelMove', group: target, move, span };
    case 'Purge':
      return {
        type: 'PurgeRange',
        group: phase === 'purging' ? source : target,
        move,
        cursor: step.cursor,
        limit,
      };
    case 'End':
      return changeOf(map, ended(planned));
  }
}

export function moverAnswered(turn: Turn, known: Mover, answer: ClientAnswer): Mover {
  const mover = { ...known, ...afterAnswer(turn, answer) };
  if (answer.family !== 'range' || answer.code >= RangeCode.errored) return afterFailure(turn, mover, answer);
  const step = nextStep(turn, mover, answer);
  const { monotonic: now } = turn.now;
  const isWaiting = step.type === 'Export' && step.round.began === undefined && mover.frozenAt !== undefined;
  return {
    ...mover,
    step,
    progressAt: now,
    ...(mover.step.type === 'Freeze' && { frozenAt: now }),
    ...(isWaiting && { pausedUntil: inMs(turn, SETTLE_PAUSE_MS) }),
  };
}

const MAY_GIVE_UP: readonly MoveStep['type'][] = ['Send', 'Receive', 'Export', 'Import', 'Freeze'];

/**
 * Handles a failed step, which is normally repeated. Until the source has given up the range, the move is cancelled instead if
 * the error is final or the step has failed for too long.
 */
function afterFailure(
  { options, now }: Turn,
  mover: Mover,
  { code, reason = 'no answer' }: ClientAnswer,
): Mover {
  const timeoutMs =
    mover.frozenAt === undefined ? options.rangeMoveQuiesceTtlMs : options.rangeMoveSettleTimeoutMs;
  const isHopeless = code !== RangeCode.mustRetry || now.monotonic - mover.progressAt >= timeoutMs;
  return isHopeless && MAY_GIVE_UP.includes(mover.step.type)
    ? { ...mover, step: { type: 'Cancel', reason } }
    : mover;
}

/**
 * The step after an answer with an unexpected phase: cancel the move. A new leader does not know what was copied, and would have
 * to copy all keys while writers wait.
 */
const INTERRUPTED: MoveStep = {
  type: 'Cancel',
  reason: 'the leader of partition 0 has changed during the move',
};

function nextStep(turn: Turn, mover: Mover, answer: RangeOutcome & ClientAnswer): MoveStep {
  const { step } = mover;
  const { phase, code, next, floor, removed, at = ZERO_TIMESTAMP } = answer;
  switch (step.type) {
    case 'Send':
      return phase === 'sending' ? { type: 'Receive', floor, ...(removed && { removed }) } : INTERRUPTED;
    case 'Receive':
      return phase === 'receiving' ? { type: 'Export', round: FIRST_ROUND } : INTERRUPTED;
    case 'Export': {
      const { batch, servedAt } = answer;
      if (batch === undefined) return INTERRUPTED;
      const sourceIndex = present(servedAt, () => 'an export without its index').index;
      const then = exported(step.round, answer, sourceIndex);
      if (batch.keys.length + batch.retries.length === 0) return afterBatch(turn, mover, then);
      return { type: 'Import', round: step.round, batch: { ...batch, sourceIndex }, then };
    }
    case 'Import':
      if (phase !== 'receiving') return INTERRUPTED;
      return code === RangeCode.done
        ? afterBatch(turn, mover, step.then)
        : { type: 'Export', round: step.round };
    case 'Freeze':
      return phase === 'frozen' ? { type: 'Export', round: step.round } : INTERRUPTED;
    case 'Cede':
      return phase === 'ceded' ? { type: 'Activate', at } : INTERRUPTED;
    case 'Cancel':
      if (phase === 'ceded') return { type: 'Activate', at };
      return phase === 'cancelled' ? { ...step, type: 'Undo' } : step;
    case 'Activate':
      return phase === 'active' ? { type: 'CutOver' } : step;
    case 'CancelTarget':
      return { type: 'Purge', cursor: FIRST_CURSOR };
    case 'Purge':
      return next === undefined ? { type: 'End' } : { type: 'Purge', cursor: next };
    case 'CutOver':
    case 'Undo':
    case 'End':
      // Keep the step: the partition map will show whether this change of it has succeeded.
      return step;
  }
}

function afterBatch({ options, now, limits }: Turn, { frozenAt }: Mover, round: Round): MoveStep {
  if (round.parts.length > 0) return { type: 'Export', round };
  if (round.began?.isFinal === true) return { type: 'Cede' };
  if (frozenAt === undefined) {
    const isClose = isCloseEnough(round, options.rangeMoveBatchKeys, limits.copyRounds);
    return { type: isClose ? 'Freeze' : 'Export', round: nextRound(round) };
  }
  const { rangeMoveSettleTimeoutMs: ms } = options;
  if (now.monotonic - frozenAt < ms) return { type: 'Export', round: nextRound(round) };
  return {
    type: 'Cancel',
    reason: `transactions in the range did not end within ${ms} ms (rangeMoveSettleTimeoutMs)`,
    cause: 'unsettled',
  };
}
