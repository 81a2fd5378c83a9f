/**
 * Limits the attempts that a client has under way at one node. Further calls wait here, where they cost the node nothing and
 * certainly have no effect.
 *
 * - There is no limit until the node shows that it has too much. The limit then falls, and grows again with time.
 * - The call with the earliest deadline goes first, so no call starves.
 * - A new call is refused at once if the calls before it need more time than it has. That is judged only by a queue that has stood
 *   for a while. So the calls of one burst all get their chance.
 * - A waiting call is refused shortly before its deadline. If it were sent then, its outcome would be unknown. It is refused earlier
 *   only in favour of a call that has enough time.
 */

/** What the end of an attempt says about its node. `late`: no answer came until the deadline. */
export type Sign = 'served' | 'overloaded' | 'late' | 'none';

/** `silent`: the node has not answered for the call's patience, so another one should be asked. */
export type Entry = 'entered' | 'refused' | 'silent' | 'cancelled';

export interface WaitingCall {
  /** By the monotonic clock. */
  readonly deadline: number;
  /** The commands in a batch, and otherwise 1. All counts of a window are in this unit. */
  readonly work: number;
  /** That of the whole call. */
  readonly timeoutMs: number;
  readonly patienceMs: number;
  /** Only such a call is refused at once. */
  readonly isNew: boolean;
  readonly signal?: AbortSignal | undefined;
}

interface Waiting extends WaitingCall {
  readonly since: number;
  /** Undefined once the wait is over. */
  end: ((entry: Entry) => void) | undefined;
}

const LEAST_ATTEMPTS = 2;
/** A shorter wait says more about the call's timeout than about the node. */
const LATE_FROM_MS = 200;
const OVERTAKEN_BY_MS = 100;
const DECREASE = 0.7;
/** For a node that does not even refuse in time. */
const STEEP_DECREASE = 0.5;
/**
 * The limit grows slowly at first, and then ever faster, so that a past overload is soon forgotten. Small limits grow by a larger
 * share, which evens out the limits of several clients.
 */
const GROWTH = 3;
const GROWTH_UNIT_MS = 1_000;
/** In those units. */
const FORGOTTEN_AGE = 4;
const LOOK_EVERY_MS = 20;
/** Enough time is that of this many round trips, or half of the call's timeout. */
const ROUND_TRIPS = 2.5;
const LEAST_RESERVE_MS = 100;
/** As a share of the timeout. */
const BURST_SPREAD = 0.1;
/** A mean is that of about this many attempts. */
const SAMPLES = 16;
/** The age from which a queue's rate is believed. A longer gap between answers is a stall, and does not count for the rate. */
const STANDING_MS = 250;
const RATE_MEMORY_MS = 1_000;
const ARRIVALS_MEMORY_MS = 40;
/**
 * While refusals go on, the allowed wait shrinks by this much in each millisecond, down to a share of the call's time. A sudden cut
 * would refuse all calls until the queue had drained.
 */
const SHRINKING = 0.25;
const LEAST_SHARE = 0.25;
const REFUSALS_END_MS = 1_000;

/** Whether an overloaded node has no chance to answer in the time that is left. */
export function isTooLate(leftMs: number, timeoutMs: number): boolean {
  return leftMs < Math.min(timeoutMs / 2, LEAST_RESERVE_MS);
}

export class Window {
  /** When the node last served or refused a call, by the monotonic clock. */
  heardAt: number = -Infinity;
  /** When the youngest call began that the node has served. */
  private youngestServed: number = -Infinity;
  private servedAt: number = -Infinity;
  private underWay: number = 0;
  private usualWork: number = 1;
  private usedSince: number = 0;
  /** The limit after the last decrease, which was at `loweredAt`. It grows from `troubledAt` on. */
  private base: number = Infinity;
  private loweredAt: number = -Infinity;
  private troubledAt: number = -Infinity;
  private roundTripMs: number = 0;
  /** In the order of the deadlines, from `head` on. */
  private queue: Waiting[] = [];
  private head: number = 0;
  private readonly queued: { calls: number; work: number } = { calls: 0, work: 0 };
  private queuedSince: number = 0;
  private readonly rate: { served: number; ms: number } = { served: 0, ms: 0 };
  private readonly refusals: { since: number; last: number } = { since: 0, last: -Infinity };
  private readonly arrivals: { count: number; at: number } = { count: 0, at: 0 };
  private timer: ReturnType<typeof setTimeout> | undefined;

  hasRoom(now: number): boolean {
    return this.queue.length === 0 && this.underWay < this.limitAt(now);
  }

  /** Whether attempts have been under way for this long, and the node has answered none. */
  isSilent(now: number, forMs: number): boolean {
    return this.underWay > 0 && now - Math.max(this.heardAt, this.usedSince) >= forMs;
  }

  /** Whether the node has served an attempt that began clearly later than this. */
  hasOvertaken(startedAt: number): boolean {
    return this.youngestServed > startedAt + OVERTAKEN_BY_MS;
  }

  /** Tells that an attempt has no answer yet. If others have overtaken it, the delay is no queue. */
  delayed(startedAt: number, now: number): void {
    if (now - startedAt >= LATE_FROM_MS && !this.hasOvertaken(startedAt))
      this.lower(startedAt, now, STEEP_DECREASE);
  }

  /** Whether the node has lately had too much. */
  isOverloaded(now: number): boolean {
    return now - this.troubledAt < 2 * GROWTH_UNIT_MS;
  }

  /** Counts an attempt, whether or not there is room. */
  enter(now: number, work: number): void {
    if (this.underWay === 0) this.usedSince = now;
    this.underWay += work;
    this.usualWork += (work - this.usualWork) / SAMPLES;
  }

  /** With `entered`, the attempt is counted. */
  wait(call: WaitingCall): Promise<Entry> {
    const since = performance.now();
    const place = this.placeOf(call.deadline);
    if (call.isNew && this.isHopeless(call, place - this.head, since)) return Promise.resolve('refused');
    const { queued } = this;
    queued.calls += 1;
    queued.work += call.work;
    return new Promise((resolve) => {
      const cancelled = (): void => waiting.end?.('cancelled');
      const waiting: Waiting = {
        ...call,
        since,
        end(entry) {
          waiting.end = undefined;
          queued.calls -= 1;
          queued.work -= call.work;
          call.signal?.removeEventListener('abort', cancelled);
          resolve(entry);
        },
      };
      call.signal?.addEventListener('abort', cancelled);
      if (this.queue.length === 0) this.queuedSince = since;
      this.queue.splice(place, 0, waiting);
      this.lookSoon();
    });
  }

  leave(startedAt: number, work: number, sign: Sign): void {
    const now = performance.now();
    if (sign === 'served') this.served(startedAt, now, work);
    if (sign === 'served' || sign === 'overloaded') this.heardAt = now;
    if (sign === 'late') this.delayed(startedAt, now);
    if (sign === 'overloaded') {
      this.lower(startedAt, now, DECREASE);
      // At most the other attempts have found room.
      this.base = Math.max(LEAST_ATTEMPTS * this.usualWork, Math.min(this.base, this.underWay - work));
    }
    this.underWay -= work;
    // A count that drifts would close the window for good, or open it.
    if (this.underWay < 0) throw new Error('an attempt has left the window twice');
    if (this.queue.length > 0) this.advance(now);
  }

  close(): void {
    clearTimeout(this.timer);
    this.timer = undefined;
    for (const { end } of this.queue) end?.('cancelled');
    [this.queue, this.head] = [[], 0];
  }

  private lower(startedAt: number, now: number, factor: number): void {
    // An attempt that began before the last decrease says nothing about the new limit, so it only stops the growth.
    if (startedAt >= this.loweredAt) {
      this.base = Math.max(
        LEAST_ATTEMPTS * this.usualWork,
        factor * Math.min(this.limitAt(now), this.underWay),
      );
      this.loweredAt = now;
    }
    this.troubledAt = now;
    this.roundTripMs += Math.max(0, now - startedAt - this.roundTripMs) / SAMPLES;
  }

  private limitAt(now: number): number {
    const age = (now - this.troubledAt) / GROWTH_UNIT_MS;
    if (age > FORGOTTEN_AGE) return Infinity;
    return this.base + GROWTH * Math.sqrt(this.base * this.usualWork) * (2 ** (age + age * age) - 1);
  }

  private served(startedAt: number, now: number, work: number): void {
    const tookMs = now - startedAt;
    this.youngestServed = Math.max(this.youngestServed, startedAt);
    this.roundTripMs += (tookMs - this.roundTripMs) / SAMPLES;
    const ms = Math.min(STANDING_MS, now - Math.max(this.servedAt, this.queuedSince));
    this.servedAt = now;
    if (this.queue.length === 0) return;
    const kept = Math.exp(-ms / RATE_MEMORY_MS);
    this.rate.served = this.rate.served * kept + work;
    this.rate.ms = this.rate.ms * kept + ms;
  }

  private placeOf(deadline: number): number {
    let [low, high] = [this.head, this.queue.length];
    while (low < high) {
      const middle = (low + high) >>> 1;
      if ((this.queue[middle] as Waiting).deadline <= deadline) low = middle + 1;
      else high = middle;
    }
    return low;
  }

  private reserveOf(timeoutMs: number): number {
    return Math.min(timeoutMs / 2, Math.max(LEAST_RESERVE_MS, ROUND_TRIPS * this.roundTripMs));
  }

  private hasEnoughTime({ deadline, timeoutMs }: WaitingCall, now: number): boolean {
    return deadline - now >= this.reserveOf(timeoutMs);
  }

  private isHopeless({ work, deadline }: WaitingCall, ahead: number, now: number): boolean {
    const leftMs = deadline - now;
    const { rate, refusals, arrivals, queued } = this;
    const lately = arrivals.count * Math.exp((arrivals.at - now) / ARRIVALS_MEMORY_MS);
    [arrivals.count, arrivals.at] = [lately + work, now];
    if (
      ahead === 0 ||
      queued.calls === 0 ||
      now - this.queuedSince < STANDING_MS ||
      rate.ms < STANDING_MS / 2
    )
      return false;
    // A queue that is fed more slowly than it is served drains by itself.
    if ((lately + work / 2) / ARRIVALS_MEMORY_MS < rate.served / rate.ms) return false;
    const waitMs = (Math.min(1, ahead / queued.calls) * queued.work * rate.ms) / rate.served;
    if (refusals.last < this.queuedSince || now - refusals.last > Math.max(REFUSALS_END_MS, leftMs / 2))
      refusals.since = now;
    const shrunkMs = leftMs - this.reserveOf(leftMs) - SHRINKING * (now - refusals.since);
    if (waitMs <= Math.max(LEAST_SHARE * leftMs, shrunkMs)) return false;
    refusals.last = now;
    return true;
  }

  private advance(now: number): void {
    const last = this.queue.at(-1);
    // The calls of one burst have nearly the same deadline.
    const hasBetter = last !== undefined && this.hasEnoughTime(last, now + BURST_SPREAD * last.timeoutMs);
    for (let first = this.queue[this.head]; first !== undefined; first = this.queue[(this.head += 1)]) {
      const { end, work, since, deadline, timeoutMs, patienceMs } = first;
      if (end === undefined) continue;
      if (now - Math.max(since, this.heardAt) > patienceMs) end('silent');
      else if (isTooLate(deadline - now, timeoutMs) || (hasBetter && !this.hasEnoughTime(first, now)))
        end('refused');
      else if (this.underWay >= this.limitAt(now)) break;
      else {
        this.enter(now, work);
        end('entered');
      }
    }
    if (2 * this.head >= this.queue.length) [this.queue, this.head] = [this.queue.slice(this.head), 0];
  }

  private lookSoon(): void {
    this.timer ??= setTimeout(() => {
      this.timer = undefined;
      this.advance(performance.now());
      if (this.queue.length > 0) this.lookSoon();
    }, LOOK_EVERY_MS);
  }
}
