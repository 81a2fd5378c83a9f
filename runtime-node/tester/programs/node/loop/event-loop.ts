/** The phases of libuv's loop: timers, input and output, immediates, and closed handles. It says which callback is next; `Process` runs it. */

import { Alarms } from '../../kernel/alarms.js';
import type { Clock } from './clock.js';
import { TimerLists, type Timer } from './timer-lists.js';

export type Task = () => void;

/** After this many rounds in one turn, a process that keeps setting immediates gets one round in each millisecond. */
const MAX_ROUNDS = 100;
/** The probability that a sleep takes a millisecond longer than it should. */
const LATE_CHANCE = 1 / 16;
/**
 * The probability that the clock moves to the next millisecond between two rounds of the event loop, and before the first round.
 * A timer then overtakes an immediate.
 */
const TICK_CHANCE = { betweenRounds: 1 / 16, atStart: 1 / 3 };
const POOL_THREADS = 4;

export class EventLoop {
  readonly alarms = new Alarms<Timer>();
  readonly lists = new TimerLists(this.alarms);
  readonly polled: Task[] = [];
  readonly immediates: Omit<Timer, 'at'>[] = [];
  readonly closing: Task[] = [];
  /** Set when the entry file has run before the first round, and not as part of it. */
  isBeforeFirstRound = false;
  readonly #clock: Clock;
  /** For each thread of the pool, when its work ends. */
  readonly #threads = new Array<number>(POOL_THREADS).fill(0);
  #isSpinning = false;
  /** Set when the timers took so long that input may have arrived. The next turn delivers it, and continues with the poll phase. */
  #isBeforePoll = false;

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  /** The callbacks of one turn. */
  *callbacks(): Generator<Task, void> {
    const clock = this.#clock;
    for (let rounds = this.#isSpinning ? 1 : MAX_ROUNDS; !clock.isAhead;) {
      if (!this.#isBeforePoll && this.#hasDueTimer())
        for (const timer of this.lists.takeDue(clock.loopMs)) yield timer.fire;
      if ((this.#isBeforePoll = clock.isAhead)) return;
      yield* this.polled.splice(0);
      if (this.isBeforeFirstRound) {
        this.isBeforeFirstRound = false;
        if (clock.isAhead || this.#ticks(TICK_CHANCE.atStart, 0)) return;
      }
      if (this.immediates.length > 0) for (const { fire } of this.immediates.splice(0)) yield fire;
      if (this.closing.length > 0) yield* this.closing.splice(0).reverse();
      const hasWork = this.hasWork();
      this.#isSpinning = hasWork && (rounds -= 1) === 0;
      if (hasWork ? this.#isSpinning || this.#ticks(TICK_CHANCE.betweenRounds, rounds) : !this.#hasDueTimer())
        return;
    }
  }

  /** When the next turn is due. */
  due(): number {
    const clock = this.#clock;
    if (clock.isAhead) return clock.loopMs;
    if (this.hasWork()) return clock.loopMs + 1;
    const at = this.alarms.next();
    return clock.drawAt(at, 2) < LATE_CHANCE ? at + 1 : at;
  }

  hasWork(): boolean {
    return this.polled.length + this.closing.length > 0 || this.immediates.some((each) => each.hasRef());
  }

  /** Takes the thread that is free first for `busyMs`. The callback runs `delayMs` after that. */
  inPool(done: Task, busyMs: number, delayMs: number): void {
    const now = this.#clock.loopMs;
    const free = Math.min(...this.#threads);
    const end = Math.max(now, free) + busyMs;
    this.#threads[this.#threads.indexOf(free)] = end;
    const at = Math.floor(end) + delayMs;
    if (at <= now) this.polled.push(done);
    else this.alarms.set({ at: undefined, fire: () => void this.polled.push(done), hasRef: () => true }, at);
  }

  #hasDueTimer(): boolean {
    return this.alarms.next() <= this.#clock.loopMs;
  }

  /** Draws whether the clock advances to the next millisecond now. Always false unless a timer is due in that millisecond. */
  #ticks(chance: number, round: number): boolean {
    const now = this.#clock.loopMs;
    return this.alarms.next() === now + 1 && this.#clock.drawAt(now, 3 + round) < chance;
  }
}
