/**
 * Admits new work by the node's queueing delay. It counts the work under way and measures its delay, and `work-limit.ts` decides how
 * much fits. A request that has been under way for long waits for something else, such as a lock or a leader, and no longer counts.
 */

import { performance as realPerformance } from 'node:perf_hooks';

import { NOTHING } from '../../../core/machine/refusals.js';
import { counter, gauge, type MetricFamily } from '../../adapter/support/exposition.js';
import { onTick, TICK_MS } from '../../adapter/support/tick.js';
import type { ClientLimits } from './limits.js';
import { WaitingCallers, type Place } from './waiting-callers.js';
import { WorkLimit } from './work-limit.js';

/** A node has executed nothing of a request that it refuses in this way. */
export interface Overload {
  readonly reason: string;
  readonly retryAfterMs: number;
}

/** Where requests may queue. */
export interface Load {
  /** The total busy time of each thread so far. Default: that of this thread. */
  readonly busyMs?: (() => readonly number[]) | undefined;
  /** Whether another node has no idle time. A leader admits all that its peers forward, so they must refuse for it. */
  readonly isPeerBusy?: (() => boolean) | undefined;
}

export interface DelayGateOptions extends Pick<ClientLimits, 'maxQueueingMs' | 'maxRequestsUnderWay'>, Load {
  readonly onOverload?: (overload: Overload) => void;
}

const INTERVAL_MS = 100;
/** The intervals for which a request counts, unless `maxQueueingMs` needs more. */
const COUNTED_INTERVALS = 10;
/** The share of an interval in which a thread without idle time works. */
const BUSY_FROM = 0.85;
/** Work that keeps or ends something may exceed `maxRequestsUnderWay` by this share. */
const RESERVE = 0.25;
const LONGEST_RETRY_MS = 1_000;
/** A node that has not run for this long has paused, because its tick is an interval late. */
const PAUSE_MS = TICK_MS + INTERVAL_MS;
/** How long the node counts as late after it was overloaded, or has paused. */
const LATE_MS = 500;
/** The multiple of `maxQueueingMs` for which a caller may wait, and that of `maxRequestsUnderWay` that may wait. */
const LONGEST_WAIT = 250;
const MOST_WAITING = 2;
/** While all callers can wait, short answers gain nothing, and a small limit would only cost throughput. */
const PATIENT_CAPACITY = 512;
/** The intervals for which a caller that reads `retryAfterMs` is expected to come again. */
const PROMPT_INTERVALS = 100;

export class DelayGate {
  /** The requests of callers that do not read `retryAfterMs`. */
  readonly waiting: WaitingCallers;
  /** The store's requests that wait for a lock. They are no work under way. */
  lockWaiters: number = 0;
  /** Set from the start of `tentatively` until its request is checked. */
  private trial: { readonly place: Place; isRefused: boolean } | undefined;
  private readonly limit: WorkLimit;
  /** The work under way, by the number of the interval in which it began. */
  private readonly begun: Map<number, { work: number }> = new Map();
  private current: { work: number } = { work: 0 };
  private work: number = 0;
  private interval: number = -1;
  private advancedAt: number = -Infinity;
  private measured: { readonly at: number; readonly busyMs: readonly number[] };
  private ended: Record<'work' | 'slow' | 'ms' | 'peak' | 'refused', number> = {
    work: 0,
    slow: 0,
    ms: 0,
    peak: 0,
    refused: 0,
  };
  private delayMs: number = 0;
  private promptInterval: number = -Infinity;
  private lateUntil: number = 0;
  private busyUntil: number = 0;
  private readonly refused: Record<'queueing' | 'full' | 'abandoned', number> = {
    queueing: 0,
    full: 0,
    abandoned: 0,
  };
  private readonly busyMs: () => readonly number[];

  constructor(private readonly options: DelayGateOptions) {
    // The fake timers of a test replace the global object with one that cannot measure this.
    this.busyMs = options.busyMs ?? (() => [realPerformance.eventLoopUtilization().active]);
    this.measured = { at: performance.now(), busyMs: [] };
    this.limit = new WorkLimit(options.maxQueueingMs);
    this.waiting = new WaitingCallers(this, {
      maxWaitMs: LONGEST_WAIT * options.maxQueueingMs,
      maxWaiting: MOST_WAITING * options.maxRequestsUnderWay,
    });
  }

  /**
   * Undefined if the node takes the request.
   *
   * @param underWay the requests that count for `maxRequestsUnderWay`.
   * @param goesFirst whether the request keeps or ends earlier work, as a renewal or a commit does.
   */
  refusal(underWay: number, goesFirst: boolean = false): Overload | undefined {
    const { maxRequestsUnderWay: most } = this.options;
    if (underWay >= (goesFirst ? most + Math.ceil(RESERVE * most) : most))
      return (
        this.deferred() ??
        this.refuse('full', `${underWay} requests are under way on this node (maxRequestsUnderWay)`)
      );
    if (!goesFirst) return this.refusalByDelay();
    this.trial = undefined;
    return undefined;
  }

  /** Like `refusal`, for new work that has its own limit on what is under way. */
  refusalByDelay(): Overload | undefined {
    if (this.trial === undefined) this.promptInterval = this.interval;
    const place = this.trial?.place ?? 'new';
    if (place === 'admitted' || (place === 'new' && this.hasRoom())) {
      this.trial = undefined;
      return undefined;
    }
    return (
      this.deferred() ??
      this.refuse(
        'queueing',
        `this node has work for more than ${this.options.maxQueueingMs} ms (maxQueueingMs)`,
      )
    );
  }

  /** See `Gate` in `waiting-callers.ts`. `start` must ask the gate before it returns. */
  tentatively<Done>(place: Place, start: () => Done): { readonly done: Done; readonly isRefused: boolean } {
    const trial = { place, isRefused: false };
    this.trial = trial;
    try {
      return { done: start(), isRefused: trial.isRefused };
    } finally {
      this.trial = undefined;
    }
  }

  /** The refusal of a tentative request, which no caller gets; undefined for any other request. */
  private deferred(): Overload | undefined {
    if (this.trial === undefined) return undefined;
    this.trial.isRefused = true;
    this.trial = undefined;
    this.ended.refused += 1;
    return { reason: `overloaded: ${NOTHING.executed}`, retryAfterMs: INTERVAL_MS };
  }

  capacity(): number {
    this.advance(performance.now());
    const least = this.interval - this.promptInterval > PROMPT_INTERVALS ? PATIENT_CAPACITY : 0;
    return Math.min(Math.max(this.limit.value, least), this.options.maxRequestsUnderWay);
  }

  /** Whether new work would be refused, or would overtake waiting requests. @param underWay as for `refusal`. */
  isCrowded(underWay: number): boolean {
    return underWay >= this.options.maxRequestsUnderWay || !this.waiting.isEmpty || !this.hasRoom();
  }

  /** Whether the queueing delay allows new work. */
  hasRoom(): boolean {
    if (this.work >= this.limit.value) this.advance(performance.now());
    return this.work < this.limit.value;
  }

  /** Counts a refusal. */
  refuse(cause: 'queueing' | 'full', why: string): Overload {
    this.refused[cause] += 1;
    this.ended.refused += 1;
    const overload = {
      reason: `overloaded: ${why}; ${NOTHING.executed}: retry it later`,
      retryAfterMs: Math.round(Math.min(LONGEST_RETRY_MS, Math.max(INTERVAL_MS, this.delayMs))),
    };
    this.options.onOverload?.(overload);
    return overload;
  }

  /** Counts a request that is not begun, because its caller has left. */
  abandoned(): void {
    this.refused.abandoned += 1;
  }

  /** @param work the commands in the request. @returns the time for `end`. */
  begin(work: number = 1): number {
    const now = performance.now();
    this.advance(now);
    this.current.work += work;
    this.work += work;
    if (this.work > this.ended.peak) this.ended.peak = this.work;
    return now;
  }

  end(begunAt: number, work: number = 1): void {
    const now = performance.now();
    this.advance(now);
    const own = this.begun.get(Math.floor(begunAt / INTERVAL_MS));
    if (own !== undefined) {
      own.work -= work;
      this.work -= work;
    }
    const { ended } = this;
    ended.work += work;
    ended.ms += work * (now - begunAt);
    if (now - begunAt > this.limit.targetMs) ended.slow += work;
  }

  /** Counts the work until it ends. */
  during<Result>(work: Promise<Result>): Promise<Result> {
    const begunAt = this.begin();
    const end = (): void => this.end(begunAt);
    work.then(end, end);
    return work;
  }

  /** Whether a request that arrives now may have waited long in a socket. */
  isLate(): boolean {
    const now = performance.now();
    this.advance(now);
    return now < this.lateUntil && this.options.maxQueueingMs > 0;
  }

  /** Like `isLate`, for a new connection. Nobody can tell how long it has waited in the kernel's queue of a busy node. */
  acceptsLate(): boolean {
    return this.isLate() || (performance.now() < this.busyUntil && this.options.maxQueueingMs > 0);
  }

  /** Lets the gate tell a pause of the node from a time without requests. @returns a function that ends this. */
  keepTime(): () => void {
    return onTick(() => this.advance(performance.now()));
  }

  refusals(): Record<'overloaded' | 'abandoned', number> {
    const { queueing, full, abandoned } = this.refused;
    return { overloaded: queueing + full, abandoned };
  }

  metrics(): readonly MetricFamily[] {
    this.advance(performance.now());
    const refusals = counter('wavetank_requests_refused_total', REFUSED_HELP, 0);
    return [
      {
        ...refusals,
        samples: Object.entries(this.refused).map(([reason, value]) => ({ labels: { reason }, value })),
      },
      gauge(
        'wavetank_queueing_seconds',
        'The mean time of the latest requests while this node or a peer has no idle time, and otherwise 0.',
        this.delayMs / 1_000,
      ),
    ];
  }

  private advance(now: number): void {
    const interval = Math.floor(now / INTERVAL_MS);
    if (interval === this.interval) return;
    if (now - this.advancedAt > PAUSE_MS) this.lateUntil = now + LATE_MS;
    this.advancedAt = now;
    this.interval = interval;
    this.begun.set(interval, (this.current = { work: 0 }));
    const counted = Math.max(COUNTED_INTERVALS, (4 * this.options.maxQueueingMs) / INTERVAL_MS);
    for (const [number, { work }] of this.begun) {
      if (number >= interval - counted) break;
      this.work -= work;
      this.begun.delete(number);
    }
    if (now - this.measured.at >= INTERVAL_MS / 2) this.measure(now);
  }

  private measure(now: number): void {
    const { measured, ended } = this;
    const ms = now - measured.at;
    const busyMs = this.busyMs();
    const isBusy =
      busyMs.some((total, thread) => total - (measured.busyMs[thread] ?? total) > BUSY_FROM * ms) ||
      this.options.isPeerBusy?.() === true;
    this.measured = { at: now, busyMs };
    this.ended = { work: 0, slow: 0, ms: 0, peak: this.work, refused: 0 };
    if (!isBusy || ended.work > 0) this.delayMs = isBusy ? ended.ms / ended.work : 0;
    if (isBusy) this.busyUntil = now + LATE_MS;
    if (this.limit.adapt({ ...ended, intervalMs: ms, isBusy })) this.lateUntil = now + LATE_MS;
  }
}

const REFUSED_HELP =
  'Requests that were not executed. The reason is queueing (maxQueueingMs), full (another limit), or abandoned (the caller has left).';
