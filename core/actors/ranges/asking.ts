/** The requests of the ranges actor, and its alarm. */

import { monotonicMs, type MonotonicMs } from '../../machine/units.js';
import { META_GROUP } from '../../placement/roster.js';
import type { ClientAnswer, Operation } from '../../operations/command.js';
import { RangeCode } from '../../operations/range-command.js';
import { send, type Turn } from '../turn.js';
import { groupView } from '../views.js';
import type { Asking, Ranges } from './state.js';

export function wakeAt(own: Ranges, at: MonotonicMs): void {
  if (own.wakeAt === undefined || at < own.wakeAt) own.wakeAt = at;
}

/** Whether the time `at` has been reached. If not, sets the actor's alarm for it. */
export function isDue({ now }: Turn, own: Ranges, at: MonotonicMs): boolean {
  if (at > now.monotonic) wakeAt(own, at);
  return at <= now.monotonic;
}

export function inMs({ now }: Turn, ms: number): MonotonicMs {
  return monotonicMs(now.monotonic + ms);
}

export function mayAsk(turn: Turn, own: Ranges, { ask, pausedUntil, awaitedIndex }: Asking): boolean {
  if (ask !== undefined || (pausedUntil !== undefined && !isDue(turn, own, pausedUntil))) return false;
  return awaitedIndex === undefined || groupView(turn, META_GROUP).partition.applied >= awaitedIndex;
}

export function ask(turn: Turn, own: Ranges, operation: Operation): Asking {
  const number = own.nextAsk;
  own.nextAsk = number + 1;
  send(turn, { to: 'gateway', type: 'Ask', operation, asker: { type: 'Ranges', number } });
  return { ask: number, pausedUntil: undefined, awaitedIndex: undefined };
}

/**
 * When the next request may follow this answer. After an answer of the meta partition, it waits until this node has applied that
 * index. After an error or a timeout, it waits for a heartbeat interval.
 */
export function afterAnswer(turn: Turn, { servedAt, code }: ClientAnswer): Asking {
  const hasFailed = code >= RangeCode.errored;
  return {
    ask: undefined,
    pausedUntil: hasFailed ? inMs(turn, turn.options.heartbeatIntervalMs) : undefined,
    awaitedIndex: servedAt?.group === META_GROUP ? servedAt.index : undefined,
  };
}
