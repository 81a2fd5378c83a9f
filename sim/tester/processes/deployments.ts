/**
 * Tracks the deployments that are under way in a run. The end of the fault phase does not cut a grace period short. So the faults
 * count as ended only when the last deployment has started its new process, and the run continues from then.
 */

import type { Fault } from '../../scenario/fault.js';
import { callAt } from '../../world/state.js';
import type { HostWorld } from './clients.js';
import type { HostStep } from './protocol.js';

export class Deployments {
  readonly #nodes = new Set<number>();
  #world: HostWorld | undefined;
  #endUs = 0;

  /** @param afterMs the minimum time for which the run continues after the faults. */
  constructor(
    readonly calmAtMs: number,
    readonly afterMs: number,
  ) {}

  get isAnyUnderWay(): boolean {
    return this.#nodes.size > 0;
  }

  get mayRunEnd(): boolean {
    return (this.#world?.nowUs ?? 0) >= this.#endUs && !this.isAnyUnderWay;
  }

  begin(world: HostWorld): void {
    this.#world = world;
    this.#goOnFrom(world, this.calmAtMs * 1_000);
  }

  /** Counts a deployment from the moment when its fault is sent, although a paused host receives it only later. */
  sent(fault: Fault): void {
    if (fault.type === 'Deploy' && 'node' in fault.target) this.#nodes.add(fault.target.node);
  }

  see(node: number, { isDeploying }: HostStep): void {
    if (isDeploying === undefined && this.#nodes.delete(node) && this.#world?.calm === true)
      this.#goOnFrom(this.#world, this.#world.nowUs);
  }

  #goOnFrom(world: HostWorld, fromUs: number): void {
    this.#endUs = fromUs + this.afterMs * 1_000;
    // Schedule an empty event, because the end of a run is checked only after an event.
    callAt(world, this.#endUs, () => undefined);
  }
}
