/** Dispatches an outbox item that is due: it is delivered, attempted, queued or given up. */

import { mapGet, mapSet } from '../../collections/ordered-map.js';
import { utf8Bytes } from '../../data/utf8.js';
import { isStopped, LOST, STOPPED } from '../../entities/record.js';
import { lastMomentOf } from '../../leases/leases.js';
import { storedReason } from '../../machine/error-text.js';
import {
  DEFAULT_CONCURRENCY,
  optionsOfEffect,
  pauseAfter,
  whyGivenUp,
  type RetryOptions,
} from '../../machine/retries.js';
import { plainEnvelope, type Envelope } from '../../operations/entity-command.js';
import { send, type Turn } from '../turn.js';
import { enqueue, ownRequest } from './calls.js';
import type { Outbox, Progress } from './courier-state.js';
import { previousOf } from './lines.js';
import { changeOutbox, enter, progressOf, queueOfItem } from './progress.js';
import { addRunning, joinQueue, nextInQueue, queueOf } from './queues.js';
import {
  activationOf,
  changeCourier,
  courierOf,
  ledPartition,
  outboxOf,
  type Entities,
  type EntityPlace,
} from './state.js';
import { wakeAt } from './timers.js';

/** A message is reported as stuck after this number of deliveries that failed because of the cluster, not because of the user's code. */
const STUCK_AFTER = 3;
const EARLIER_ATTEMPT =
  'the call is stopped, but the leader has changed, and an attempt of the earlier one may still run. ' +
  "The run waits for it up to the effect's `timeoutMs`. To wait less, drop this call";

function optionsOf({ options }: Turn, queue: string): RetryOptions {
  return optionsOfEffect(options.entities?.effects, queue);
}

function limitOf(turn: Turn, queue: string): number {
  if (queue.startsWith('*')) return turn.limits.fanOutDeliveries;
  return queue.startsWith('#')
    ? turn.limits.deliveries
    : (optionsOf(turn, queue).concurrency ?? DEFAULT_CONCURRENCY);
}

export function dispatch(turn: Turn, own: Entities, place: EntityPlace, progress: Progress): void {
  if (hasEnded(turn, own, place, progress)) return;
  const { item } = progress;
  const name = queueOfItem(turn, place.group, item);
  const { running, waiting } = queueOf(own, name);
  if (waiting.size === 0 && running < limitOf(turn, name)) return begin(turn, own, place, progress);
  const { rounds } = outboxOf(own, place) as Outbox;
  const { ticket, round } = joinQueue(own, name, { place, id: item.id }, mapGet(rounds, name));
  changeOutbox(own, place, { rounds: mapSet(rounds, name, round) });
  const wakeUp =
    item.deadline === undefined
      ? undefined
      : wakeIn(turn, own, place, item.id, item.deadline - turn.now.wall);
  enter(own, place, progress, { phase: 'queued', ticket, wakeUp });
}

/** Starts calls while the queue has capacity. */
export function serveQueue(turn: Turn, own: Entities, name: string): void {
  const limit = limitOf(turn, name);
  for (let next = nextInQueue(own, name, limit); next !== undefined; next = nextInQueue(own, name, limit)) {
    const progress = progressOf(own, next.place, next.id) as Progress;
    if (!hasEnded(turn, own, next.place, progress)) begin(turn, own, next.place, progress);
  }
}

function wakeIn({ now }: Turn, own: Entities, { group, key }: EntityPlace, id: string, ms: number): string {
  return wakeAt(own, group, now.monotonic + Math.max(0, ms), { type: 'Outgoing', key, id });
}

/**
 * Whether a call has ended: its result is stored in the outbox for a handler that failed on it, or the call is given up. If so,
 * notifies the entity, and repeats that as long as the call is in the outbox.
 */
function hasEnded(turn: Turn, own: Entities, place: EntityPlace, progress: Progress): boolean {
  const { item, failures } = progress;
  const isKept = item.result !== undefined;
  if (!isKept && item.kind !== 'effect') return false;
  const reason = isKept ? '' : whyGivenUp(item, optionsOf(turn, item.to), progress, turn.now.wall);
  if (reason === undefined) return false;
  const waitMs = isKept ? 0 : timeOfEarlierAttempt(turn, progress);
  if (waitMs > 0) {
    const wakeUp = wakeIn(turn, own, place, item.id, waitMs);
    const error = item.deadline === STOPPED ? EARLIER_ATTEMPT : progress.error;
    enter(own, place, progress, { phase: 'waiting', wakeUp, error });
    return true;
  }
  const wakeUp = wakeIn(turn, own, place, item.id, pauseAfter(failures + 1));
  const { told } = progress;
  const isOnItsWay = told !== undefined && mapGet(activationOf(own, place).calls, told) !== undefined;
  const request = ownRequest(turn, own, place);
  enter(own, place, progress, {
    phase: 'waiting',
    failures: failures + 1,
    wakeUp,
    told: isOnItsWay ? told : request.requestId,
  });
  const envelope = plainEnvelope(isKept ? 'kept' : 'unknown', item.id);
  if (!isOnItsWay)
    enqueue(turn, own, place, { ...request, message: utf8Bytes(reason), envelope, replyTo: [] });
  return true;
}

/**
 * The milliseconds for which an earlier leader's attempt of this call may still run. A workflow that learns that the call was
 * given up may run a compensation, which must not overtake that attempt. No attempt lasts beyond a deadline that the call had
 * from its beginning.
 */
function timeOfEarlierAttempt(turn: Turn, { item, inheritedUntil }: Progress): number {
  const { next, to, deadline = Infinity, timeoutMs = 0 } = item;
  if (inheritedUntil === undefined || next === null) return 0;
  // A leader aborts its attempts when it is deposed.
  const { stopMs = timeoutMs } = deadline === LOST ? optionsOf(turn, to) : {};
  const endOf = (ms: number): number =>
    lastMomentOf(turn.now.monotonic, ms, turn.options.maxClockDriftPercent);
  const leftMs = inheritedUntil - (endOf(timeoutMs) - endOf(stopMs)) - turn.now.monotonic;
  return isStopped(item) ? leftMs : Math.min(leftMs, deadline - turn.now.wall);
}

function begin(turn: Turn, own: Entities, place: EntityPlace, progress: Progress): void {
  const { group, key } = place;
  const { item } = progress;
  const { kind, id, to, message, call, timeoutMs = 0, deadline = Infinity } = item;
  addRunning(own, queueOfItem(turn, group, item), 1);
  if (kind === 'effect') {
    const wakeUp = wakeIn(turn, own, place, id, Math.min(timeoutMs, deadline - turn.now.wall));
    enter(own, place, progress, { phase: 'running', wakeUp });
    const attempt = { key, id, effect: to, input: message, ...(item.key && { idempotencyKey: item.key }) };
    return changeCourier(own, group, { attempts: mapSet(courierOf(own, group).attempts, id, attempt) });
  }
  const previous = call === undefined ? previousOf(own, group, item) : '';
  const sentAt = (outboxOf(own, place) as Outbox).committedAt;
  const envelope: Envelope = { kind, id: call ?? id, from: key, channel: group, previous, sentAt };
  enter(own, place, progress, { phase: 'running' });
  const asker = { type: 'Courier', group, term: ledPartition(own, group).term, key, id } as const;
  send(turn, {
    to: 'gateway',
    type: 'Ask',
    operation: { type: 'AskEntity', key: to, message, envelope },
    asker,
  });
}

export interface Setback {
  readonly reason: string;
  /** True if the user's code or service has failed; false for a failure of the cluster. */
  readonly isStuck: boolean;
  readonly pauseMs?: number | undefined;
}

export function backOff(
  turn: Turn,
  own: Entities,
  place: EntityPlace,
  progress: Progress,
  { reason, isStuck, pauseMs }: Setback,
): void {
  const { item } = progress;
  const failures = progress.failures + 1;
  // Of the cluster's errors only the first is stored, so that an outage causes only one write.
  const error =
    isStuck || (progress.error === undefined && failures >= STUCK_AFTER)
      ? storedReason(reason)
      : progress.error;
  const isAttempt = item.kind === 'effect' && item.result === undefined;
  const options = isAttempt ? optionsOf(turn, item.to) : {};
  const leftMs = !isAttempt
    ? Infinity
    : failures >= (options.attempts ?? Infinity)
      ? 0
      : (item.deadline ?? Infinity) - turn.now.wall;
  const longestMs = isStuck ? leftMs : turn.options.requestTimeoutMs;
  const wakeUp = wakeIn(
    turn,
    own,
    place,
    item.id,
    Math.min(pauseMs ?? pauseAfter(progress.failures, options), longestMs),
  );
  enter(own, place, progress, { phase: 'waiting', failures, error, wakeUp });
}
