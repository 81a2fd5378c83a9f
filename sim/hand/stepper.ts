/** A run that stops after each list of steps, and goes on with the next. The page's "Step by hand" and the driver of tests both use it. */

import type { Scenario } from '../scenario/scenario.js';
import type { ScheduledStep } from '../scenario/schedule.js';
import type { Trial } from '../schedule/follow.js';
import { nearestMessage } from '../schedule/mail.js';
import { optionsAt, type Options, type Standstill } from '../schedule/options.js';
import { formOf } from '../system/form-of.js';
import type { AnyRunListener } from '../system/run-listener.js';
import { beginRun, type OpenRun } from '../system/run.js';
import type { AnySystem } from '../system/system.js';
import { callAt } from '../world/state.js';
import { runWorld } from '../world/world.js';

export class Stepper {
  /** The steps so far, with those that the executor has inserted, such as overdue timers. */
  readonly taken: ScheduledStep[] = [];
  readonly answers: Map<number, unknown> = new Map();
  readonly run: OpenRun<unknown, unknown, unknown, unknown, unknown>;
  /** Undefined once a check has failed. */
  standstill: Standstill | undefined;

  /** The run has taken no step until `begin`. */
  constructor(
    readonly system: AnySystem,
    readonly scenario: Scenario,
    listeners: readonly AnyRunListener[],
  ) {
    const { taken, answers } = this;
    const pause = (standstill: Standstill): void => void (this.standstill = standstill);
    const trial: Trial = {
      choose: nearestMessage,
      keepsTimes: false,
      taken,
      messages: new Map(),
      answers,
      pause,
    };
    this.run = formOf(system).surround(() => beginRun(system, scenario, { listeners, trial }));
  }

  /** Starts the nodes, and takes the steps of the scenario. */
  begin(): void {
    this.#runUntilPaused();
  }

  take(steps: readonly ScheduledStep[]): void {
    this.standstill?.resume(steps);
    this.#runUntilPaused();
  }

  /** Lets time pass without a step. */
  waitUntil(atUs: number): void {
    const { standstill, run } = this;
    if (standstill === undefined || atUs <= run.world.nowUs) return;
    callAt(run.world, atUs, () => void (this.standstill = standstill));
    this.#runUntilPaused();
  }

  /** The steps that may come next. */
  options(standstill: Standstill): Options {
    const { system, scenario } = this;
    const paceMs = system.paceMs?.(scenario.settings) ?? 1_000;
    return formOf(system).surround(() => optionsAt(standstill, standstill.lastId + 1, paceMs));
  }

  #runUntilPaused(): void {
    this.standstill = undefined;
    formOf(this.system).surround(() => runWorld(this.run.world, () => this.standstill !== undefined));
  }
}
