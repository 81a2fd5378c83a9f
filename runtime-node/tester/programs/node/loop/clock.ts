/**
 * The clocks of one process. The simulated kernel counts whole milliseconds, and its time stands still while a process runs. This
 * clock adds the fraction. Each reading advances it a little, so two readings differ, and a busy loop that waits for the clock
 * ends. The process's clock can thus get ahead of the kernel's.
 *
 * As on Linux, each sleep ends a little later in its millisecond than the one before. When the fraction wraps around, a timer
 * seems early.
 */

import { createRandom, type KernelBasics } from '../../kernel/basics.js';

const US_PER_MS = 1_000;
/**
 * The maximum by which a sleep advances the sub-millisecond part of the clock. The wall clock reaches each new millisecond this
 * much earlier than the monotonic clock.
 */
const OVERSLEEP_US = 50;
/**
 * After this many clock readings without a sleep, each reading takes `SLOW_READING_US`. A busy loop of a minute then stays below
 * the default `maxSteps`.
 */
const FAST_READINGS = 100_000;
const SLOW_READING_US = 10;

export class Clock {
  readonly #kernel: Pick<KernelBasics, 'now'>;
  readonly #seed: number;
  #us: number;
  #readings = 0;
  /** The time that the process has computed so far. */
  spentMs = 0;

  constructor(kernel: Pick<KernelBasics, 'now'>, seed: number) {
    this.#kernel = kernel;
    this.#seed = seed;
    this.#us =
      kernel.now.monotonic * US_PER_MS + Math.floor(this.drawAt(0, 0) * (US_PER_MS - 2 * OVERSLEEP_US));
  }

  /** The event loop's time, in whole monotonic milliseconds. Unlike a reading, it does not advance the clock. */
  get loopMs(): number {
    return Math.max(this.#kernel.now.monotonic, Math.floor(this.#us / US_PER_MS));
  }

  get isAhead(): boolean {
    return this.loopMs > this.#kernel.now.monotonic;
  }

  /** Reads the monotonic clock. */
  readUs(): number {
    const { monotonic } = this.#kernel.now;
    if (this.#us < monotonic * US_PER_MS) {
      const fraction = (this.#us + Math.floor(this.drawAt(monotonic, 1) * OVERSLEEP_US)) % US_PER_MS;
      this.#us = monotonic * US_PER_MS + fraction;
      this.#readings = 0;
    }
    const us = this.#us;
    this.#us += (this.#readings += 1) > FAST_READINGS ? SLOW_READING_US : 1;
    return us;
  }

  readWallMs(): number {
    const { wall, monotonic } = this.#kernel.now;
    return wall - monotonic + Math.floor((this.readUs() + OVERSLEEP_US) / US_PER_MS);
  }

  /** Advances the clock by the time that the process computes. */
  spend(ms: number): void {
    this.#us = this.readUs() + Math.ceil(ms * US_PER_MS);
    this.spentMs += ms;
  }

  /**
   * A random number in [0, 1) that depends only on the seed and the arguments. So it stays the same when shrinking removes
   * earlier events.
   */
  drawAt(ms: number, salt: number): number {
    return createRandom(this.#seed ^ Math.imul(ms, 0x85ebca6b) ^ Math.imul(salt, 0xc2b2ae35))();
  }
}
