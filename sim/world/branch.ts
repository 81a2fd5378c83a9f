/** Branching: a run stays as it is up to a moment, and makes other random choices from then on. The clients' requests stay the same. */

import { draw } from './chance.js';
import { linkOf } from './network.js';
import { callAt, type World } from './state.js';

/** @opaque */
export interface Branch {
  /** The time from which the run makes different random choices. */
  readonly atUs: number;
  /** The seed for the random choices after `atUs`. Each number gives a different continuation. */
  readonly number: number;
}

/**
 * Schedules the change of all random streams at `atUs`. Call it before anything else is scheduled, so that it precedes the other
 * events of that time.
 */
export function scheduleBranch<S, M, Q, A, D>(world: World<S, M, Q, A, D>, { atUs, number }: Branch): void {
  world.branchUs = atUs;
  callAt(world, atUs, () => {
    const { nodes, network, clientStream, workloadStreams, otherStreams } = world;
    const ofNodes = nodes.flatMap(({ id, entropy, diskStream, readStream }) => [
      entropy,
      diskStream,
      readStream,
      ...nodes.map((other) => linkOf(network, id, other.id).stream),
    ]);
    // Change the streams in place, because links and disks keep references to them.
    for (const stream of [clientStream, ...workloadStreams, ...otherStreams, ...ofNodes]) {
      Object.assign(stream, { low: draw(stream, number, -3) | 0, high: draw(stream, number, -4) | 0 });
    }
    network.decided = undefined;
  });
}
