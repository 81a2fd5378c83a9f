/**
 * When the flags of a node could create a second cluster.
 *
 * The nodes of a `--peers` list create a cluster when all their folders are empty. They cannot tell that from their first day. While
 * they are a majority of the members, no cluster can go on without them. So a cluster does not grow beyond that, and a member does
 * not start with such a list. The store and replicated services share this rule.
 */

import { nodesInWords } from '../machine/listed.js';

/**
 * A node with an empty folder cannot tell that its flags are outdated. So it listens for this long before it creates a cluster alone,
 * or without some founders. The members of a running cluster try to connect twice a second.
 */
export const FOUNDING_WAIT_MS = 2_000;

/** @param founders how many nodes with empty folders the flags need for a new cluster; 0 for a node that only joins. */
export function couldFoundAgain(founders: number, members: number): boolean {
  return founders > 0 && 2 * founders <= members;
}

/**
 * The number of members against which a change is judged; 0 if it is not judged. A replacement is not, because it may be urgent, and
 * the cluster may then be unable to spare a node for a restart. But a single node is judged when it gets any other.
 */
export function sizeToJudge(before: number, after: number, addsNodes: boolean): number {
  if (before === 1 && addsNodes) return Math.max(2, after);
  return after > before ? after : 0;
}

const REMEDY =
  'with --listen and --join in place of --peers, or with all members in --peers, and without --bootstrap-without';

/** Why a cluster may not grow to this size. */
export function whyNotGrow(nodes: readonly number[], members: number): string {
  const [flags, them] = nodes.length === 1 ? ['its', 'it'] : ['their', 'them, one at a time,'];
  return (
    `${nodesInWords(nodes)} would create a second cluster after a loss of data, because ${flags} --peers needs no majority of ` +
    `${members} members. First restart ${them} ${REMEDY}. Nothing was changed`
  );
}

/** Why a member may not start with its flags; undefined if it may. */
export function whyNotStart(node: number, founders: number, members: number): string | undefined {
  if (!couldFoundAgain(founders, members)) return undefined;
  return (
    `the cluster has ${members} members, but the --peers of node ${node} needs only ${founders}, so it would create a second cluster ` +
    `after a loss of data. Start it ${REMEDY}`
  );
}
