/** Timers and clocks in virtual time. */

import { promisify } from 'node:util';
import { checkInteger, checkType, wrongType } from './arguments.js';
import { share } from './patches.js';
import { current, type Process } from './process.js';
import { emitWarning, isFirstWarning } from './warnings.js';

type Callback = (...args: unknown[]) => void;

class Referenced {
  #hasRef = true;

  ref(): this {
    this.#hasRef = true;
    return this;
  }

  unref(): this {
    this.#hasRef = false;
    return this;
  }

  hasRef(): boolean {
    return this.#hasRef;
  }
}

/** The timers that the program has coerced to numeric ids, as with `+timeout`, by id. */
const numbered = (): { last: number; timers: Map<number, Timeout> } => ({ last: 0, timers: new Map() });

const MAX_DELAY_MS = 2 ** 31 - 1;
const WARNS_OF_SHORT_DELAYS = parseInt(process.versions.node) > 22;

function delayOf(given: unknown = 1): number {
  const ms = (given as number) * 1;
  if (ms >= 1 && ms <= MAX_DELAY_MS) return ms;
  const warn = (name: string, fault: string): void =>
    emitWarning(`${ms} ${fault}.\nTimeout duration was set to 1.`, name);
  if (ms > MAX_DELAY_MS) warn('TimeoutOverflowWarning', 'does not fit into a 32-bit signed integer');
  else if (!WARNS_OF_SHORT_DELAYS) return 1;
  else if (ms < 0 && isFirstWarning('negative delay')) warn('TimeoutNegativeWarning', 'is a negative number');
  else if (Number.isNaN(ms) && isFirstWarning('NaN delay')) warn('TimeoutNaNWarning', 'is not a number');
  return 1;
}

/** The simulated `Timeout`. It has Node's private fields, such as `_idleTimeout`, because packages read them. */
export class Timeout extends Referenced {
  at: number | undefined;
  readonly fire: () => void;
  _idleTimeout: number;
  _idleStart = 0;
  /** A circular reference, so that `JSON.stringify` throws on a pending timer, as in Node. */
  _idleNext: this | null = null;
  _onTimeout: Callback | null;
  _repeat: number | null;
  _destroyed = false;
  #process: Process | undefined = current();
  readonly #ms: number;
  #number: number | undefined;

  constructor(callback: Callback, ms: unknown, args: readonly unknown[] = [], repeats = false) {
    super();
    checkCallback(callback);
    this._onTimeout = callback;
    this._idleTimeout = delayOf(ms);
    this._repeat = repeats ? this._idleTimeout : null;
    this.#ms = Math.trunc(this._idleTimeout);
    this.fire = current().bind(() => this.#run(args), 'Timeout');
    this.refresh();
  }

  refresh(): this {
    // Node reads the clock for each timer, so two timers of one callback may start in different milliseconds.
    if (this.#process !== undefined) this.#start(Math.floor(this.#process.clock.readUs() / 1e3));
    return this;
  }

  close(): this {
    if (!this._destroyed) this._idleTimeout = -1;
    this.#process?.loop.lists.remove(this, this.#ms);
    this.#finish();
    this._onTimeout = null;
    this.#process = undefined;
    return this;
  }

  [Symbol.dispose](): void {
    this.close();
  }

  [Symbol.toPrimitive](): number {
    const known = current().local(numbered);
    this.#number ??= known.last += 1;
    if (!this._destroyed) known.timers.set(this.#number, this);
    return this.#number;
  }

  #start(nowMs: number): void {
    if (this.#process === undefined) return;
    this._destroyed = false;
    this._idleNext = this;
    this._idleStart = nowMs - this.#process.startedAt;
    this.#process.loop.lists.add(this, this.#ms, nowMs + this.#ms);
  }

  /**
   * Runs the timer's callback. An interval's next time counts from the start of the callback, and it is queued after the timers
   * that the callback sets.
   */
  #run(args: readonly unknown[]): void {
    const nowMs = current().clock.loopMs;
    try {
      this._onTimeout?.(...args);
    } finally {
      if (this._repeat !== null) this.#start(nowMs);
      else if (this.at === undefined) this.#finish();
    }
  }

  #finish(): void {
    this._idleNext = null;
    this._destroyed = true;
    if (this.#number !== undefined) this.#process?.local(numbered).timers.delete(this.#number);
  }
}

class Immediate extends Referenced {
  _destroyed = false;
  readonly fire: () => void;

  constructor(callback: Callback, args: readonly unknown[]) {
    super();
    checkCallback(callback);
    this.fire = current().bind(() => {
      if (this._destroyed) return;
      this._destroyed = true;
      callback.call(this, ...args);
    }, 'Immediate');
    current().loop.immediates.push(this);
  }

  override hasRef(): boolean {
    return !this._destroyed && super.hasRef();
  }

  [Symbol.dispose](): void {
    this._destroyed = true;
  }
}

const checkCallback = (callback: unknown): void => checkType('callback', 'function', callback);

function clear(timer: unknown): void {
  if (timer instanceof Timeout) timer.close();
  else if (typeof timer === 'number' || typeof timer === 'string')
    current().local(numbered).timers.get(Number(timer))?.close();
}

interface WaitOptions {
  readonly signal?: AbortSignal | undefined;
  readonly ref?: boolean;
}

export function abortError(signal: AbortSignal): Error {
  return Object.assign(new Error('The operation was aborted', { cause: signal.reason }), {
    name: 'AbortError',
    code: 'ABORT_ERR',
  });
}

function checkOptions(options: WaitOptions): WaitOptions {
  checkType('options', 'object', options);
  const { signal, ref = true } = options;
  if (signal !== undefined && !('aborted' in Object(signal)))
    throw wrongType('options.signal', 'AbortSignal', signal);
  checkType('options.ref', 'boolean', ref);
  if (signal?.aborted === true) throw abortError(signal);
  return options;
}

function checkDelay(ms = 1): number {
  checkType('delay', 'number', ms);
  return ms;
}

function wait(
  start: (done: () => void) => Timeout | Immediate,
  value: unknown,
  options: WaitOptions = {},
): Promise<unknown> {
  return new Promise((resolve, reject) => {
    const { signal, ref } = checkOptions(options);
    const abort = (): void => {
      timer[Symbol.dispose]();
      reject(abortError(signal as AbortSignal));
    };
    const timer = start(() => {
      signal?.removeEventListener('abort', abort);
      resolve(value);
    });
    if (ref === false) timer.unref();
    signal?.addEventListener('abort', abort, { once: true });
  });
}

const sleep = (ms?: number, value?: unknown, options?: WaitOptions): Promise<unknown> =>
  wait((done) => new Timeout(done, checkDelay(ms)), value, options);
const nextRound = (value?: unknown, options?: WaitOptions): Promise<unknown> =>
  wait((done) => new Immediate(done, []), value, options);

export const timerPromises = {
  setTimeout: sleep,
  setImmediate: nextRound,
  async *setInterval(ms?: number, value?: unknown, options: WaitOptions = {}): AsyncGenerator {
    const { signal, ref } = checkOptions(options);
    let owed = 0;
    let wake = (): void => undefined;
    const timer = new Timeout(() => ((owed += 1), wake()), checkDelay(ms), [], true);
    const abort = (): void => (timer.close(), wake());
    if (ref === false) timer.unref();
    signal?.addEventListener('abort', abort);
    try {
      while (signal?.aborted !== true) {
        if (owed === 0) await new Promise<void>((resolve) => (wake = resolve));
        for (; owed > 0; owed -= 1) yield value;
      }
      throw abortError(signal);
    } finally {
      timer.close();
      signal?.removeEventListener('abort', abort);
    }
  },
  scheduler: {
    wait: (ms: number, options?: WaitOptions) => sleep(ms, undefined, options),
    yield: () => nextRound(),
  },
};

export const timers = {
  setTimeout: Object.assign(
    (callback: Callback, ms?: number, ...args: unknown[]) => new Timeout(callback, ms, args),
    {
      [promisify.custom]: sleep,
    },
  ),
  setInterval: (callback: Callback, ms?: number, ...args: unknown[]) => new Timeout(callback, ms, args, true),
  setImmediate: Object.assign((callback: Callback, ...args: unknown[]) => new Immediate(callback, args), {
    [promisify.custom]: nextRound,
  }),
  clearTimeout: (timer: unknown) => clear(timer),
  clearInterval: (timer: unknown) => clear(timer),
  clearImmediate: (immediate: unknown) =>
    void (immediate instanceof Immediate && immediate[Symbol.dispose]()),
};

export function nextTick(callback: Callback, ...args: unknown[]): void {
  checkCallback(callback);
  current().nextTick(args.length === 0 ? callback : () => callback(...args));
}

export function queueJob(callback: () => void): void {
  checkCallback(callback);
  const process = current();
  process.step();
  void Promise.resolve().then(() => process.guarded(callback));
}

export function timeoutSignal(ms: number): AbortSignal {
  checkInteger('delay', ms, 0, 2 ** 32 - 1);
  const controller = new AbortController();
  new Timeout(
    () => controller.abort(new DOMException('The operation was aborted due to timeout', 'TimeoutError')),
    ms,
  ).unref();
  return controller.signal;
}

export const wallClock = (): number => current().clock.readWallMs();
export const sinceStart = (): number => (current().clock.readUs() - current().startedAt * 1e3) / 1e3;

export const hrtime = Object.assign(
  (since: readonly [number, number] = [0, 0]): [number, number] => {
    if (!Array.isArray(since)) throw wrongType('time', 'Array', since);
    checkInteger('time', since.length, 2, 2);
    const us = current().clock.readUs();
    const [seconds, nanoseconds] = [Math.floor(us / 1e6) - since[0], (us % 1e6) * 1e3 - since[1]];
    return nanoseconds < 0 ? [seconds - 1, nanoseconds + 1e9] : [seconds, nanoseconds];
  },
  { bigint: (): bigint => BigInt(current().clock.readUs()) * 1_000n },
);

for (const [value, call] of Object.entries({ ...timers, hrtime, queueMicrotask: queueJob, now: wallClock }))
  Object.defineProperty(call, 'name', { value });

// No module exports these classes, but a program can reach their prototypes.
share([Timeout, Immediate]);
