/**
 * Liveness: how two nodes watch the quiescent groups that they share, all of them together.
 *
 * A node that leads quiescent groups sends a beat, once in one or two heartbeat intervals, to every node on which some of them are quiescent. The
 * beat does not name the groups: it carries their number and a digest of their names and terms. If exactly those groups are quiescent
 * under the sender on the receiver, the receiver has heard from the leader of each of them. It says so, and then the leader has heard from
 * its followers. A beat proves nothing unless both sides agree.
 *
 *  - If a node hears no beat that agrees for an election timeout, it wakes every group that is quiescent under that leader, each with a
 *    delay of its own. The leader's node is dead, cut off, or leads them no longer. A node that was restarted leads nothing, so it covers
 *    nothing.
 *  - If a leader hears no agreement for an election timeout, it continues without that follower in every group that it covers there. A
 *    group that has no majority left is woken, and finds out whether it still has a leader.
 *  - If a leader hears of a disagreement, it names its groups one by one in the next beat. Then either side wakes the few groups in which
 *    they differ, or makes them quiescent.
 *  - Groups that are quiescent without a silent follower are woken when that follower's node is heard again.
 *
 * A link costs the same for one group and for thousands. The groups are looked at only when it fails.
 */

import { withFields } from '../../collections/with-fields.js';
import { finish, mixNumber } from '../../data/digest.js';
import { radixForEach } from '../../collections/radix-array.js';
import { ROUND } from '../../health/measuring.js';
import { assert } from '../../machine/assert.js';
import { nextMultiple, type GroupId, type NodeId } from '../../machine/units.js';
import { busyUntil, lostAt } from '../../raft/pause.js';
import { leaderLost, sleepWithout, wake } from '../../raft/quiescence.js';
import type { Rest } from '../../raft/state.js';
import { linkOf, needsBeat, tallied } from '../links.js';
import type { Link, Turn } from '../turn.js';
import { openView } from '../views.js';
import { openGroup, type Consensus, type OpenGroup } from './state.js';

const BEATS_IN_TIMEOUT = 3;

export function setLink(own: Consensus, changed: Link): void {
  const others = own.links.filter(({ peer }) => peer !== changed.peer);
  own.links = [...others, changed].sort((a, b) => a.peer - b.peer);
}

/**
 * Updates the count and digest of quiescent groups for each peer, if the group has become quiescent or was woken since it was
 * last counted.
 */
export function countQuiescence(turn: Turn, own: Consensus, opened: OpenGroup): void {
  const { rest, group } = opened.raft;
  if (rest === opened.counted) return;
  count(turn, own, group, opened.counted, -1);
  count(turn, own, group, rest, 1);
  opened.counted = rest;
}

function count({ options, now }: Turn, own: Consensus, group: GroupId, rest: Rest, by: 1 | -1): void {
  if (!rest.asleep) return;
  const { term, leader, agreed, without } = rest;
  if (leader !== options.node) {
    const link = linkOf(own.links, leader);
    // The first group that becomes quiescent under this leader has just heard from it, so the timeout starts now.
    const agreedAt = link.under.count === 0 ? now.monotonic : link.agreedAt;
    setLink(own, withFields(link, { under: tallied(link.under, group, term, by), agreedAt }));
    return;
  }
  for (const peer of agreed) {
    const link = linkOf(own.links, peer);
    const answeredAt = link.covers.count === 0 ? now.monotonic : link.answeredAt;
    setLink(own, withFields(link, { covers: tallied(link.covers, group, term, by), answeredAt }));
  }
  for (const peer of without) {
    const link = linkOf(own.links, peer);
    setLink(own, withFields(link, { lacking: link.lacking + by }));
  }
}

/** Beats are sent as long as a quiescent group depends on them. */
export function setBeatAlarm({ options, now }: Turn, own: Consensus): void {
  if (!own.links.some(needsBeat)) own.beatAt = undefined;
  else if (own.links.some((link) => link.disagrees && needsBeat(link)))
    own.beatAt = own.raftContext.heartbeatAt;
  else if (own.beatAt === undefined || own.beatIsDue) {
    // An idle node wakes for its probes anyway. Beats go with those, if enough of them fit into an election timeout.
    const roundMs = ROUND * options.heartbeatIntervalMs;
    const fits = BEATS_IN_TIMEOUT * roundMs <= options.electionTimeoutMs;
    own.beatAt = fits ? nextMultiple(now.monotonic, roundMs) : own.raftContext.heartbeatAt;
  }
}

/** Finds the peers that have been silent for an election timeout, and wakes the quiescent groups that depend on them. */
export function checkLinks(turn: Turn, own: Consensus): void {
  const { electionTimeoutMs } = turn.options;
  const now = turn.now.monotonic;
  const { pause } = own.raftContext;
  // Groups that were woken in this turn no longer count as quiescent on any link.
  for (const opened of own.open) countQuiescence(turn, own, opened);
  for (const { peer, under, covers, agreedAt, answeredAt } of own.links) {
    if (now < busyUntil(pause, peer)) continue;
    if (under.count > 0 && now >= lostAt(agreedAt + electionTimeoutMs, pause)) leadersLost(turn, own, peer);
    if (covers.count > 0 && now >= lostAt(answeredAt + electionTimeoutMs, pause))
      followerLost(turn, own, peer);
  }
}

/** Wakes the groups that were quiescent under a leader that has gone silent. Their elections are spread over two election timeouts. */
function leadersLost(turn: Turn, own: Consensus, leader: NodeId): void {
  const { options, entropy } = turn;
  const { heartbeatIntervalMs, electionTimeoutMs, node } = options;
  forEachQuiescent(own, (id, rest) => {
    if (rest.leader !== leader) return;
    const opened = openGroup(turn, own, id);
    const { voters } = opened.raft.config;
    // Each group has its own order in which its followers campaign, so that two of them seldom campaign at the same time.
    const others = voters.filter((voter) => voter !== leader);
    const place = Math.max(0, others.indexOf(node));
    const turnOf = (finish(mixNumber(0, id)) + place) % Math.max(1, others.length);
    const turnMs = Math.floor((turnOf * electionTimeoutMs) / Math.max(1, others.length - 1));
    const spread = finish(mixNumber(mixNumber(entropy, id), node)) % electionTimeoutMs;
    // Wait one more heartbeat interval, so that the other followers have also timed out when this one asks for their votes.
    leaderLost(opened.raftTurn, heartbeatIntervalMs + spread + turnMs);
    countQuiescence(turn, own, opened);
  });
  const { count: left } = linkOf(own.links, leader).under;
  assert(left === 0, () => `${left} more groups were counted as quiescent under node ${leader} than are`);
}

function followerLost(turn: Turn, own: Consensus, follower: NodeId): void {
  forEachQuiescent(own, (id, { leader, agreed }) => {
    if (leader !== turn.options.node || !agreed.includes(follower)) return;
    const opened = openGroup(turn, own, id);
    if (!sleepWithout(opened.raftTurn, follower)) wake(opened.raftTurn);
    countQuiescence(turn, own, opened);
  });
}

/** Wakes groups that this node leads. */
export function wakeLed(turn: Turn, own: Consensus, which: (rest: Rest) => boolean): void {
  forEachQuiescent(own, (id, rest) => {
    if (rest.leader !== turn.options.node || !which(rest)) return;
    const opened = openGroup(turn, own, id);
    wake(opened.raftTurn);
    countQuiescence(turn, own, opened);
  });
}

/** Visits every quiescent group of this node; only for when a link fails. */
export function forEachQuiescent(own: Consensus, visit: (id: GroupId, rest: Rest) => void): void {
  radixForEach(own.groups, (known, position) => {
    const id = position as GroupId;
    // Use this turn's working copy of the group if there is one. Most groups have none.
    const { rest } = (openView(own, id) ?? known).raft;
    if (rest.asleep) visit(id, rest);
  });
}
