/**
 * A bounded queue for the requests of callers that do not read `retryAfterMs`. Kahuna's clients give up after five tries in 10 ms, so
 * a refusal would lose their call. They wait here instead, and are refused only when the queue is full or their time is over.
 *
 * The queue gets half of the node's capacity, and the callers that read the hint share the rest. It is served in order. But while callers
 * leave it, the oldest requests would be answered too late, and the retries would keep it full for ever. So then the newest go first
 * (Maurer, "Fail at Scale", 2015).
 */

/** `new`: no request waits. `behind`: others wait already. `admitted`: the queue has room for it in its share. */
export type Place = 'new' | 'behind' | 'admitted';

export interface Gate {
  /** Calls `start`. If the gate would refuse the request, it does not count that, and nothing of the request is executed. */
  tentatively<Done>(place: Place, start: () => Done): { readonly done: Done; readonly isRefused: boolean };
  /** How many requests may be under way. */
  capacity(): number;
  abandoned(): void;
}

export interface PatientCall<Done> {
  /** Begins the request. It is called again after a refusal. */
  readonly start: () => Promise<Done>;
  readonly isWanted: () => boolean;
  /** The size of the request. It is asked for only if the request waits. */
  readonly bytes: () => number;
}

interface Waiter extends PatientCall<unknown> {
  readonly size: number;
  readonly since: number;
  readonly refusal: Promise<unknown>;
  readonly answer: (done: Promise<unknown>) => void;
}

export interface WaitingLimits {
  /** 0 if nobody waits. */
  readonly maxWaitMs: number;
  readonly maxWaiting: number;
}

const MAX_BYTES = 16 << 20;
const LOOK_EVERY_MS = 20;
/** How long the newest go first after a caller has left. */
const NEWEST_FIRST_MS = 1_000;
/** A request that has run this long waits for something else, such as a lock, and no longer counts towards the share. */
const COUNTED_MS = 1_000;

export class WaitingCallers {
  /** Oldest first. */
  private waiting: Waiter[] = [];
  private bytes: number = 0;
  private readonly running: Set<{ readonly since: number }> = new Set();
  private newestFirstUntil: number = 0;
  private timer: NodeJS.Timeout | undefined;

  constructor(
    private readonly gate: Gate,
    private readonly limits: WaitingLimits,
  ) {}

  get isEmpty(): boolean {
    return this.waiting.length === 0;
  }

  run<Done>(call: PatientCall<Done>): Promise<Done> {
    const { maxWaitMs, maxWaiting } = this.limits;
    if (maxWaitMs === 0 || this.waiting.length >= maxWaiting) return call.start();
    const { done, isRefused } = this.gate.tentatively(this.isEmpty ? 'new' : 'behind', call.start);
    if (!isRefused) return done;
    done.catch(ignore);
    const size = call.bytes();
    return this.bytes + size > MAX_BYTES ? call.start() : this.enter(call, size, done);
  }

  private enter<Done>(call: PatientCall<Done>, size: number, refusal: Promise<Done>): Promise<Done> {
    return new Promise((answer) => {
      const since = performance.now();
      this.waiting.push({ ...call, size, since, refusal, answer: answer as Waiter['answer'] });
      this.bytes += size;
      this.timer ??= setInterval(() => this.look(), LOOK_EVERY_MS).unref();
    });
  }

  /** Takes out the requests whose callers have left or whose time is over. */
  private look(): void {
    const now = performance.now();
    for (const one of this.running) if (now - one.since > COUNTED_MS) this.running.delete(one);
    this.waiting = this.waiting.filter((waiter) => {
      if (this.hasLeft(waiter)) return false;
      if (now - waiter.since < this.limits.maxWaitMs) return true;
      this.leave(waiter, startSafely(waiter));
      return false;
    });
    this.admit();
    if (!this.isEmpty) return;
    clearInterval(this.timer);
    this.timer = undefined;
  }

  private admit(): void {
    while (!this.isEmpty && this.running.size < this.gate.capacity() / 2) {
      const index = performance.now() < this.newestFirstUntil ? this.waiting.length - 1 : 0;
      const waiter = this.waiting[index] as Waiter;
      if (!this.hasLeft(waiter) && !this.begin(waiter)) return;
      this.waiting.splice(index, 1);
    }
  }

  /** Returns false if the node still refuses the request. */
  private begin(waiter: Waiter): boolean {
    const { done, isRefused } = this.gate.tentatively('admitted', startSafely.bind(undefined, waiter));
    if (isRefused) {
      done.catch(ignore);
      return false;
    }
    this.count(done);
    this.leave(waiter, done);
    return true;
  }

  private count(done: Promise<unknown>): void {
    const running = { since: performance.now() };
    const end = (): void => {
      this.running.delete(running);
      this.admit();
    };
    this.running.add(running);
    done.then(end, end);
  }

  private hasLeft(waiter: Waiter): boolean {
    if (waiter.isWanted()) return false;
    this.gate.abandoned();
    this.newestFirstUntil = performance.now() + NEWEST_FIRST_MS;
    this.leave(waiter, waiter.refusal);
    return true;
  }

  private leave({ size, answer }: Waiter, done: Promise<unknown>): void {
    this.bytes -= size;
    answer(done);
  }
}

/** Turns an exception into a rejection. */
async function startSafely({ start }: Waiter): Promise<unknown> {
  return start();
}

function ignore(): void {
  // A refusal that is not sent may be a rejection.
}

/** The bytes of the texts and values in a decoded request, and an estimate for each of its other fields. */
export function bytesIn(value: unknown): number {
  if (typeof value === 'string' || value instanceof Uint8Array) return value.length;
  if (typeof value !== 'object' || value === null) return 0;
  return Object.values(value).reduce((sum: number, one) => sum + FIELD_BYTES + bytesIn(one), 0);
}

const FIELD_BYTES = 16;
