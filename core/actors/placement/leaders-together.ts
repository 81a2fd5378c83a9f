/**
 * The setting `leadersTogether`: the node that leads the meta partition also leads all other partitions, while its load allows
 * that (`placement/gathering.ts`).
 *
 * It announces this with each request for load reports. The announcement ends with its term and is not stored. So the leaders
 * follow the meta partition to the node with the highest priority, and away from a node that drains or fails.
 */

import { buggify } from '../../machine/bend.js';
import { NO_NODE } from '../../machine/units.js';
import type { LeaderPlace } from '../../messages/placement-messages.js';
import { nextGathering } from '../../placement/gathering.js';
import { memberOf, META_GROUP } from '../../placement/roster.js';
import { silenceMs } from '../cluster-load.js';
import { send, type Turn } from '../turn.js';
import { groupView, rosterOf } from '../views.js';
import { changePlacement, changeSurvey, type PlacementActor, type Survey } from './state.js';

/**
 * Decides, on the leader of the meta partition, whether this node is to lead all partitions. Returns the announcement for the
 * other nodes; undefined if `leadersTogether` is off.
 */
export function decideLeaderPlace(turn: Turn, own: PlacementActor, survey: Survey): LeaderPlace | undefined {
  const { options, now } = turn;
  if (options.leadersTogether === 0) return undefined;
  // A new leader of the meta partition starts from its predecessor's decision.
  let gathering = survey.gathering ?? {
    isTogether: own.state?.leaders?.node !== NO_NODE,
    reports: 0,
    at: now.monotonic,
  };
  // Decide at most once per report interval. Replica moves and operators cause more frequent reports.
  if (now.monotonic - gathering.at >= options.loadReportIntervalMs) {
    const roster = rosterOf(turn);
    const priority = memberOf(roster, options.node)?.priority ?? 0;
    const others = survey.nodes.flatMap(({ node, reportedAt, cpu }) => {
      const member = memberOf(roster, node);
      const mayLead = node !== options.node && member?.role === 'voter' && member.priority >= priority;
      const isAlive = now.monotonic - (reportedAt ?? -Infinity) <= silenceMs(options);
      return mayLead && isAlive && cpu !== undefined ? [cpu] : [];
    });
    gathering = { ...nextGathering(gathering, own.state?.cpu, others), at: now.monotonic };
  }
  if (buggify(turn.bend, 'leaders are spread or gathered without a reason'))
    gathering = { ...gathering, isTogether: !gathering.isTogether };
  changeSurvey(own, { gathering });
  const place = { term: survey.term, node: gathering.isTogether ? options.node : NO_NODE };
  leaderPlaceHeard(turn, own, place);
  return place;
}

export function leaderPlaceHeard(turn: Turn, own: PlacementActor, place: LeaderPlace): void {
  const known = own.state?.leaders;
  if (!turn.options.meta || place.term < Math.max(known?.term ?? 0, groupView(turn, META_GROUP).raft.term))
    return;
  changePlacement(own, { leaders: place });
  if (place.node !== (known?.node ?? NO_NODE))
    send(turn, { to: 'membership', type: 'LeaderPlaceChanged', isUrgent: true });
}

/**
 * Drops the announcement that one node leads all partitions, once the meta partition has a newer term. Its next leader may not
 * have `leadersTogether`. If it has, it announces that again before any leader moves.
 */
export function endLeaderPlace(turn: Turn, own: PlacementActor): void {
  const known = own.state?.leaders;
  if (known === undefined || known.node === NO_NODE || known.term >= groupView(turn, META_GROUP).raft.term)
    return;
  changePlacement(own, { leaders: undefined });
  send(turn, { to: 'membership', type: 'LeaderPlaceChanged', isUrgent: false });
}
