/**
 * Logs what a starting node waits for before it takes part in the cluster, and logs peers whose data folder does not belong to
 * this cluster.
 */

import type { Stranger } from '../../../core/actors/identity/state.js';
import { describeIdentity } from '../../../core/actors/identity/status.js';
import type { NodeOptions } from '../../../core/settings/options.js';
import type { NodeState } from '../../../core/node/state.js';
import type { Log } from '../../adapter/support/log.js';
import { onTick } from '../../adapter/support/tick.js';

/** Every start has a short wait, so a wait is logged only after this time. */
const TIMEOUT_MS = 1_000;
const IN_USE_MS = 5_000;

/** @returns a function that stops the checks. */
export function watchIdentity(options: NodeOptions, state: () => NodeState, log: Log): () => void {
  const startedAt = performance.now();
  let said = '';
  /** When each foreign node was first seen; undefined once it has been logged. */
  let known = new Map<Stranger, number | undefined>();
  const look = (): void => {
    const now = state();
    const identity = describeIdentity(options, now);
    if (identity === undefined) return;
    const { phase, reason, cluster, storage, missing } = identity;
    const isWaiting = phase !== 'running';
    const isLate = performance.now() - startedAt > TIMEOUT_MS;
    if (isWaiting && reason !== said && (isLate || phase === 'rejoining' || phase === 'refused')) {
      said = reason;
      log.warn({ event: 'identity', phase, cluster, storage, missing }, reason);
    }
    if (!isWaiting && said !== 'running') {
      said = 'running';
      log.info(
        { event: 'identity', phase, cluster, storage },
        `takes part in cluster ${cluster} with data folder ${storage}`,
      );
    }
    const { strangers = [] } = now.identity ?? {};
    const clock = performance.now();
    known = new Map(strangers.map((one) => [one, known.has(one) ? known.get(one) : clock]));
    for (const [stranger, since] of known) {
      // "In use" means that a second process claims the id of a node that still answers. A node that has just died seems alive
      // for a moment, so this is logged only after a delay.
      if (since === undefined || (stranger.why === 'in use' && clock - since < IN_USE_MS)) continue;
      known.set(stranger, undefined);
      sayStranger(stranger, cluster, log);
    }
  };
  return onTick(look);
}

function sayStranger(stranger: Stranger, own: string, log: Log): void {
  const { node, why, storage, cluster } = stranger;
  const what =
    why === 'in use'
      ? `a second process with an empty data folder (${storage}) says that it is node ${node}, which still answers`
      : `node ${node} has a data folder (${storage}) of cluster ${cluster}, but this is cluster ${own}`;
  log.warn({ event: 'stranger', peer: node, why, storage, cluster }, `${what}: it is not let in`);
}
