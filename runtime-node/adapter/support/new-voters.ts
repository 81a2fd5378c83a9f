/**
 * A folder from `restore` or `recover` has the ids of its voters, and `--peers` has their addresses. A voter that `--peers` lacks would
 * never run, and the cluster would survive one failure less than its operator believes.
 */

import { nodesInWords } from '../../../core/machine/listed.js';
import { StartRefused } from './start-refused.js';

export interface Voters {
  /** The ids in `--peers`, in ascending order; none with `--join`. */
  readonly named: readonly number[];
  /** The voters with which the folder's cluster begins. */
  readonly stored: readonly number[];
}

/**
 * Only the first start is checked. Later, the members may have changed while the node was down.
 *
 * @param hasRun whether the folder has a log entry of its cluster.
 * @throws StartRefused
 */
export function refuseOtherVoters(folder: string, { named, stored }: Voters, hasRun: () => boolean): void {
  if (named.length === 0 || stored.length === 0 || named.join() === stored.join() || hasRun()) return;
  throw new StartRefused(
    `the data folder ${folder} was made for a cluster of ${nodesInWords(stored)}, but --peers names ${nodesInWords(named)}. ` +
      'Give --peers exactly those nodes, or make the folders again: `wavetank restore` and `wavetank recover` take the same --peers.',
  );
}
