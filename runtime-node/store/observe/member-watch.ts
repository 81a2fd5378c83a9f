/** Logs the cluster's members whenever they change, and what the change means for this node. */

import type { NodeId } from '../../../core/machine/units.js';
import type { NodeOptions } from '../../../core/settings/options.js';
import { votesAnywhere } from '../../../core/placement/leaving.js';
import { FIRST_REJOINED_ID, nodeOfMember } from '../../../core/placement/member-id.js';
import {
  memberOfNode,
  rosterLearners,
  rosterOfNodes,
  rosterVoters,
  type Roster,
} from '../../../core/placement/roster.js';
import type { NodeState } from '../../../core/node/state.js';
import type { Log } from '../../adapter/support/log.js';
import { onTick } from '../../adapter/support/tick.js';

/** @returns a function that stops the checks. */
export function watchMembership(
  { node }: Pick<NodeOptions, 'node'>,
  state: () => NodeState,
  log: Log,
): () => void {
  let said: Roster | undefined;
  let saidOut = false;
  const look = (): void => {
    const now = state();
    const { roster } = now.membership;
    if (roster === undefined) return;
    if (roster !== said) {
      const before = said;
      said = roster;
      saidOut = false;
      sayWhoRejoins(before, roster, log);
      const voters = rosterVoters(rosterOfNodes(roster));
      const learners = rosterLearners(rosterOfNodes(roster));
      log.info(
        { event: 'members', version: roster.version, voters, learners },
        `the cluster's members are now: voters ${voters.join(', ')}` +
          (learners.length > 0 ? `, learners ${learners.join(', ')}` : ''),
      );
      if (memberOfNode(roster, node) === undefined) {
        log.warn(
          { event: 'removed', version: roster.version },
          `node ${node} is no member of the cluster any more: it hands over what it leads, and takes requests only for as long as it votes`,
        );
      }
    }
    if (saidOut || !isOut(node, now)) return;
    saidOut = true;
    log.warn(
      { event: 'out' },
      `node ${node} is out of every partition: it may be stopped, and its data removed`,
    );
  };
  return onTick(look);
}

/** Logs the nodes that have come back without their data. Such a node rejoins under a new member id, from `FIRST_REJOINED_ID` upwards. */
function sayWhoRejoins(before: Roster | undefined, roster: Roster, log: Log): void {
  for (const { node: member, since, storage } of roster.members) {
    const isKnown = before?.members.some((known) => known.node === member) ?? since < roster.version;
    if (member < FIRST_REJOINED_ID || isKnown) continue;
    const node = nodeOfMember(member);
    log.warn(
      { event: 'rejoins', peer: node, member, storage },
      `node ${node} came back without the data that it had: it rejoins as a learner, and votes again when it has caught up`,
    );
  }
}

/** Whether this node is no member and votes in no partition, as far as it knows. */
export function isOut(node: NodeId, { groups, membership: { roster } }: NodeState): boolean {
  return (roster === undefined || memberOfNode(roster, node) === undefined) && !votesAnywhere(groups);
}
