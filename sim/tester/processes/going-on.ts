/** Lets a run of programs continue after a known failure, so that it can show another one. A process that has thrown is restarted. */

import type { Scenario } from '../../scenario/scenario.js';
import { acceptedAs, type FailureOptions } from '../../system/accept.js';
import type { Outcome } from '../../system/outcome.js';
import { failureOf, type PropertyBroken } from '../../world/state.js';
import type { HostWorld } from './clients.js';
import { restartLater, RESTART_DELAYS_MS } from './failed-starts.js';
import { THROWS } from './host-failure.js';

/**
 * The same scenario, except that a process that throws is restarted instead of failing the run. This can reveal a second failure
 * behind the first.
 */
export function behindThrow<Settings>(scenario: Scenario<Settings>): Scenario<Settings> {
  return { ...scenario, restartsAfterThrow: true };
}

export class GoingOn {
  world: HostWorld | undefined;
  readonly #accepted = new Set<string>();
  #restartsInCalm = 0;

  /** @param mayBeKilled whether the faults of a host include the end of its process. */
  constructor(
    readonly accept: FailureOptions['accept'],
    readonly scenario: Scenario,
    readonly mayBeKilled: (node: number) => boolean,
  ) {}

  /**
   * Handles a broken property: returns if the run can continue despite it, and restarts the process if that has ended.
   *
   * @param endedNode the host, if its process has ended with the failure.
   * @throws PropertyBroken unless the run can go on.
   */
  hear(broken: PropertyBroken, endedNode?: number): void {
    if (endedNode === undefined) {
      if (this.#accepts(broken)) return;
      throw broken;
    }
    const { world } = this;
    // Limit the restarts after the end of the faults. A process that keeps throwing then would only break further properties.
    const delayMs = RESTART_DELAYS_MS[world?.calm === true ? this.#restartsInCalm++ : 0];
    if (broken.property !== THROWS || world === undefined || delayMs === undefined) throw broken;
    const isAskedFor = this.scenario.restartsAfterThrow === true && this.mayBeKilled(endedNode);
    if (!this.#accepts(broken) && !isAskedFor) throw broken;
    restartLater(world, endedNode, delayMs);
  }

  outcome(): Outcome {
    return { accepted: Object.fromEntries([...this.#accepted].map((name) => [name, 1])) };
  }

  #accepts(broken: PropertyBroken): boolean {
    const name = acceptedAs(this.accept, failureOf(broken, 0));
    if (name !== undefined) this.#accepted.add(name);
    return name !== undefined;
  }
}
