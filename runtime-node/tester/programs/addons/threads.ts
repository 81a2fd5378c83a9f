/**
 * Schedules the threads of an addon, which are coroutines (`native/threads.c`). A thread runs until it waits. Threads run in a task of the
 * process, or while its main thread waits for them. So they follow the seed, and they never run outside a turn.
 */

import { constants } from 'node:os';
import type { Timer } from '../node/loop/timer-lists.js';
import { native } from './native.js';
import { reply, type Space } from './space.js';

export const MAX_THREADS = 1_024;
const POOL_THREADS = 4;
/** After this many yields, each further yield sleeps for a millisecond, because the thread may be waiting for JavaScript. */
const MAX_YIELDS = 100;
/** A wait address that is never woken. */
const NOWHERE = 0;

interface Thread {
  readonly address: number;
  readonly number: number;
  done: () => void;
  isDone: boolean;
  isDetached: boolean;
  isWaiting: boolean;
  /** The return value of the call in which the thread is waiting. The thread gets it when it is resumed. */
  result: number;
  yields: number;
}

interface Waiter {
  readonly address: number;
  readonly untilUs: number;
  readonly end: (isWoken: boolean) => void;
}

export interface Work {
  readonly execute: readonly [address: number, first: number, second: number];
  readonly done: () => void;
}

export class Threads {
  readonly #all = new Map<number, Thread>();
  readonly #ready: Thread[] = [];
  #waiters: Waiter[] = [];
  /** The thread that is running; undefined while the main thread runs. */
  #running: Thread | undefined;
  #isScheduled = false;
  readonly #timer: Timer = { at: undefined, fire: () => this.#runAll(), hasRef: () => false };
  readonly #idle: Thread[] = [];
  readonly #queue: Work[] = [];
  #busy = 0;
  #opened = 0;

  constructor(readonly space: Space) {
    space.process.handles.add({ hasRef: () => this.#busy > 0 });
  }

  get isMain(): boolean {
    return this.#running === undefined;
  }

  /** The number of the running thread; 0 for the main thread. */
  get number(): number {
    return this.#running?.number ?? 0;
  }

  start(address: number, argument: number, isDetached: boolean): number {
    const thread = this.#open(false);
    thread.isDetached = isDetached;
    this.#begin(thread, [address, argument, 0], () => {
      this.wake(thread.address, Infinity);
      if (thread.isDetached) this.detach(thread.address);
    });
    return thread.address;
  }

  detach(address: number): void {
    const thread = this.#all.get(address);
    if (thread === undefined) return;
    thread.isDetached = true;
    if (!thread.isDone) return;
    this.#all.delete(address);
    native('thread_close', this.space.address, address);
  }

  /** Runs work on a thread of the pool. */
  submit(work: Work): void {
    if (this.#busy === POOL_THREADS) return void this.#queue.push(work);
    const thread = this.#idle.pop() ?? this.#open(true);
    this.#busy += 1;
    this.#begin(thread, work.execute, () => {
      this.#busy -= 1;
      this.#idle.push(thread);
      work.done();
      const next = this.#queue.shift();
      if (next !== undefined) this.submit(next);
    });
  }

  /** Returns whether the work was still waiting for a thread. */
  cancel(work: Work): boolean {
    const place = this.#queue.indexOf(work);
    if (place >= 0) this.#queue.splice(place, 1);
    return place >= 0;
  }

  /**
   * Waits like a futex. The result is 0 after a `wake`, or `whenLate` once the monotonic clock reaches `untilUs`. This method
   * returns the result only to the main thread; other threads get it when they are resumed.
   */
  wait(address: number, untilUs: number, whenLate: number = constants.errno.ETIMEDOUT): number {
    const thread = this.#running;
    let result: number | undefined;
    const end = (isWoken: boolean): void => {
      result = isWoken ? 0 : whenLate;
      if (thread !== undefined) this.#makeReady(thread, result);
    };
    this.space.process.step();
    this.#waiters.push({ address, untilUs, end });
    if (thread === undefined) this.#block(() => result !== undefined);
    else thread.isWaiting = true;
    return result ?? 0;
  }

  sleep(us: number): number {
    return this.wait(NOWHERE, this.space.process.clock.readUs() + us, 0);
  }

  yield(): number {
    const thread = this.#running;
    return this.sleep(thread !== undefined && (thread.yields += 1) > MAX_YIELDS ? 1_000 : 0);
  }

  /** Returns the number of threads that it has woken. */
  wake(address: number, count: number): number {
    return this.#end(this.#waiters.filter((waiter) => waiter.address === address).slice(0, count), true);
  }

  #open(isPooled: boolean): Thread {
    const address = this.#all.size < MAX_THREADS ? native('thread_open', this.space.address, +isPooled) : 0;
    if (address === 0) this.space.refuse(`more than ${this.#all.size} threads`);
    const flags = { isDone: false, isDetached: false, isWaiting: false };
    const thread: Thread = {
      address,
      number: (this.#opened += 1),
      done: () => undefined,
      result: 0,
      yields: 0,
      ...flags,
    };
    this.#all.set(address, thread);
    return thread;
  }

  #begin(thread: Thread, execute: Work['execute'], done: () => void): void {
    native('thread_begin', thread.address, ...execute);
    thread.done = done;
    thread.yields = 0;
    this.#makeReady(thread, 0);
  }

  #makeReady(thread: Thread, result: number): void {
    thread.result = result;
    thread.isWaiting = false;
    this.#ready.push(thread);
    if (this.#isScheduled) return;
    this.#isScheduled = true;
    this.space.process.soon(() => this.#runAll());
  }

  #end(waiters: readonly Waiter[], isWoken: boolean): number {
    if (waiters.length > 0) this.#waiters = this.#waiters.filter((waiter) => !waiters.includes(waiter));
    for (const { end } of waiters) end(isWoken);
    return waiters.length;
  }

  #nextUs(): number {
    return this.#waiters.reduce((least, { untilUs }) => Math.min(least, untilUs), Infinity);
  }

  /** Runs the next ready thread. Returns whether there was one. */
  #runNext(): boolean {
    if (this.#nextUs() < Infinity) {
      const nowUs = this.space.process.clock.readUs();
      this.#end(
        this.#waiters.filter(({ untilUs }) => untilUs <= nowUs),
        false,
      );
    }
    const thread = this.#ready.shift();
    if (thread === undefined) return false;
    this.#running = thread;
    reply(thread.result);
    while (
      !thread.isWaiting &&
      !(thread.isDone = native('thread_resume', this.space.address, thread.address) === 1)
    )
      this.space.answer();
    this.#running = undefined;
    if (thread.isDone) thread.done();
    return true;
  }

  #runAll(): void {
    this.#isScheduled = true;
    while (this.#runNext());
    this.#isScheduled = false;
    this.#setTimer();
  }

  /** Blocks the main thread. The process does nothing else meanwhile, so its clock jumps ahead when no thread is ready. */
  #block(isOver: () => boolean): void {
    const { clock } = this.space.process;
    while (!isOver()) {
      if (this.#runNext() || isOver()) continue;
      if (this.#nextUs() === Infinity)
        this.space.refuse('a wait on the main thread that none of its threads can end');
      clock.spend(Math.max(0, this.#nextUs() - clock.readUs()) / 1_000);
    }
    this.#setTimer();
  }

  #setTimer(): void {
    const { timers } = this.space.process;
    if (this.#nextUs() === Infinity) timers.clear(this.#timer);
    else timers.set(this.#timer, Math.ceil(this.#nextUs() / 1_000));
  }
}

const makeThreads = (space: Space): Threads => new Threads(space);
export const threadsOf = (space: Space): Threads => space.local(makeThreads);
