/** Timers and clocks in virtual time. */

import { promisify } from 'node:util';
import { current, type Process } from './process.js';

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

/** The timers that the program has turned into numbers. */
const numbered = (): { last: number; timers: Map<number, Timeout> } => ({ last: 0, timers: new Map() });

export class Timeout extends Referenced {
  at: number | undefined;
  readonly fire: () => void;
  #process: Process | undefined = current();
  readonly #ms: number;
  #number: number | undefined;

  constructor(callback: Callback, ms: unknown, args: readonly unknown[] = [], repeats = false) {
    super();
    checkCallback(callback);
    this.#ms = Number(ms) >= 1 && Number(ms) < 2 ** 31 ? Math.trunc(Number(ms)) : 1;
    this.fire = current().bind(() => {
      if (repeats) this.refresh();
      else this.#forgetNumber();
      callback.call(this, ...args);
    });
    this.refresh();
  }

  refresh(): this {
    this.#process?.timers.set(this, this.#process.kernel.now.monotonic + this.#ms);
    return this;
  }

  close(): this {
    this.#process?.timers.clear(this);
    this.#forgetNumber();
    this.#process = undefined;
    return this;
  }

  [Symbol.dispose](): void {
    this.close();
  }

  [Symbol.toPrimitive](): number {
    const known = current().local(numbered);
    this.#number ??= known.last += 1;
    if (this.at !== undefined) known.timers.set(this.#number, this);
    return this.#number;
  }

  #forgetNumber(): void {
    if (this.#number !== undefined) this.#process?.local(numbered).timers.delete(this.#number);
  }
}

class Immediate extends Referenced {
  #task: (() => void) | undefined;
  readonly fire = (): void => this.#task?.();

  constructor(callback: Callback, args: readonly unknown[]) {
    super();
    checkCallback(callback);
    this.#task = current().bind(() => callback(...args));
    current().immediates.push(this);
  }

  close(): void {
    this.#task = undefined;
  }
}

function checkCallback(callback: unknown): void {
  if (typeof callback === 'function') return;
  throw Object.assign(new TypeError('The "callback" argument must be of type function'), {
    code: 'ERR_INVALID_ARG_TYPE',
  });
}

function clear(timer: unknown): void {
  if (timer instanceof Timeout || timer instanceof Immediate) timer.close();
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

function wait(
  start: (done: () => void) => Timeout | Immediate,
  value: unknown,
  { signal, ref }: WaitOptions = {},
): Promise<unknown> {
  if (signal?.aborted === true) return Promise.reject(abortError(signal));
  return new Promise((resolve, reject) => {
    const abort = (): void => {
      timer.close();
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
  wait((done) => new Timeout(done, ms), value, options);
const nextRound = (value?: unknown, options?: WaitOptions): Promise<unknown> =>
  wait((done) => new Immediate(done, []), value, options);

export const timerPromises = {
  setTimeout: sleep,
  setImmediate: nextRound,
  async *setInterval(ms = 1, value?: unknown, options?: WaitOptions): AsyncGenerator {
    for (let at = monotonic() + ms; ; at += ms)
      yield at <= monotonic() && options?.signal?.aborted !== true
        ? value
        : await sleep(at - monotonic(), value, options);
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
  clearTimeout: clear,
  clearInterval: clear,
  clearImmediate: clear,
};

export function nextTick(callback: Callback, ...args: unknown[]): void {
  checkCallback(callback);
  current().nextTick(args.length === 0 ? callback : () => callback(...args));
}

export function queueJob(callback: () => void): void {
  const process = current();
  process.step();
  void Promise.resolve().then(() => process.guarded(callback));
}

export function timeoutSignal(ms: number): AbortSignal {
  const controller = new AbortController();
  new Timeout(
    () => controller.abort(new DOMException('The operation was aborted due to timeout', 'TimeoutError')),
    ms,
  ).unref();
  return controller.signal;
}

export const wallClock = (): number => current().kernel.now.wall;
const monotonic = (): number => current().kernel.now.monotonic;
export const sinceStart = (): number => monotonic() - current().startedAt;

export const hrtime = Object.assign(
  ([seconds, nanoseconds]: readonly [number, number] = [0, 0]): [number, number] => {
    const ms = monotonic() - seconds * 1e3 - nanoseconds / 1e6;
    return [Math.floor(ms / 1e3), Math.round((ms % 1e3) * 1e6)];
  },
  { bigint: (): bigint => BigInt(Math.round(monotonic() * 1e6)) },
);

/** Makes real dates, so `instanceof` and subclasses work. */
export function SimulatedDate(...args: unknown[]): Date | string {
  const target: unknown = new.target;
  if (target === undefined) return new Date(wallClock()).toString();
  return Reflect.construct(
    Date,
    args.length === 0 ? [wallClock()] : args,
    target === SimulatedDate ? Date : (target as DateConstructor),
  );
}
Object.assign(SimulatedDate, { prototype: Date.prototype, now: wallClock, parse: Date.parse, UTC: Date.UTC });
