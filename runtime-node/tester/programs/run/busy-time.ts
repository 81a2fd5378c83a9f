/**
 * Handles a process whose long computation puts its clock ahead of its host's (`node/loop/clock.ts`). Its later outputs are held
 * back until the host has reached their time, so that no other host sees them early. The host takes no input meanwhile.
 */

import { Alarms } from '../kernel/alarms.js';

export class BusyTime {
  readonly #held = new Alarms();
  #nowMs = 0;
  #untilMs = 0;

  get isBusy(): boolean {
    return this.#untilMs > this.#nowMs;
  }

  /** Advances the host's time, and releases the outputs that are due. */
  advance(nowMs: number): void {
    this.#nowMs = nowMs;
    for (let held; (held = this.#held.takeDue(nowMs)) !== undefined;) held.fire();
  }

  /** Calls `add`, which emits an output of the process: at once, or when the host's clock has caught up with the process. */
  output(processMs: number | undefined, add: () => void): void {
    this.#untilMs = Math.max(this.#untilMs, processMs ?? 0);
    if (this.isBusy) this.#held.set({ at: undefined, fire: add }, this.#untilMs);
    else add();
  }

  due(): number {
    return this.#held.next();
  }
}
