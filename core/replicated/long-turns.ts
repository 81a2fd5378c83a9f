/**
 * Lets a slow command or read run without an election. The leader sends no heartbeats meanwhile, so the followers must be asked to
 * wait. That only delays campaigns and CheckQuorum, on which no guarantee depends. If the leader dies, they elect later.
 *
 * The host asks them while the call runs (`expectSilence`). It cannot do so within a long native call.
 * So a call that is known to be slow runs in a long turn, which the leader announces first.
 */

import { monotonicMs } from '../machine/units.js';
import { membersOf } from '../raft/configuration.js';
import { withBusyPeers } from '../raft/pause.js';
import type { LongTurn } from './lead.js';
import { changeLead, leadOf } from './leading.js';
import { excuseLinks } from './node-health.js';
import type { HostReport } from './protocol.js';
import { nodeOf } from './roster.js';
import { post, type Work } from './state.js';
import { limitMsOf } from './time-limits.js';

/** In heartbeats: the time in which the announcement leaves the node. */
const NOTICE = 0.25;
/** In election timeouts: the time in which the connections recover from the silence. */
const RECOVERY = 2;
/** In election timeouts. The batches of a large result keep all nodes busy, and an election would lose them. */
const STAGING = 4;

/** After a slow call of its own, this node waits for all others, because they stop sending to a silent node. */
export function expectSilence(work: Work, { node, forMs }: NonNullable<HostReport['busy']>): void {
  const { state, group, now } = work;
  const members = membersOf(group.raft.config).filter((each) => node === work.node || nodeOf(each) === node);
  state.pause = withBusyPeers(state.pause, members, now.monotonic, forMs);
  excuseLinks(work, members, forMs);
  work.group = { ...group, context: { ...group.context, pause: state.pause } };
}

/** What the envelopes of this node announce. */
export function busyMsOf({ state: { lead, tuning } }: Work): number | undefined {
  return lead?.longTurn?.busyMs ?? (lead?.large && STAGING * tuning.electionTimeoutMs);
}

/** Whether this turn may take the long time limit. If not, the caller must ask again in each turn. */
export function mayRunLong(work: Work, kind: LongTurn['kind']): boolean {
  const { longTurn } = leadOf(work);
  if (longTurn === undefined) announce(work, kind);
  if (longTurn?.kind !== kind || work.now.monotonic < longTurn.at) return false;
  changeLead(work, { longTurn: undefined, hasRunLong: true });
  return true;
}

function announce(work: Work, kind: LongTurn['kind']): void {
  const { heartbeatIntervalMs, electionTimeoutMs } = work.state.tuning;
  const at = work.now.monotonic + Math.ceil(NOTICE * heartbeatIntervalMs);
  const busyMs = limitMsOf(work.limiter, kind) + RECOVERY * electionTimeoutMs;
  changeLead(work, { longTurn: { kind, at, busyMs } });
  // Each envelope now has `busyMs`.
  for (const { peer } of work.group.raft.peers) post(work, peer, { type: 'Identity' });
}

/** Moves Raft's deadlines. It must come before Raft's tick. The leader's next heartbeat resets that of a follower. */
export function allowForLongTurn(work: Work): void {
  const { state, now } = work;
  const { raft } = work.group;
  if (raft.role !== 'leader') {
    const heard = state.heard[nodeOf(raft.leader)];
    if (heard?.busyMs !== undefined)
      raft.electionDeadline = monotonicMs(heard.at + heard.busyMs + raft.electionPatienceMs);
  } else if (state.lead?.hasRunLong === true) {
    raft.quorumCheckAt = monotonicMs(now.monotonic + RECOVERY * state.tuning.electionTimeoutMs);
    changeLead(work, { hasRunLong: false });
    // One that was announced in the long turn has an outdated time.
    const { longTurn } = leadOf(work);
    if (longTurn !== undefined) announce(work, longTurn.kind);
  } else if (state.lead?.large !== undefined) {
    raft.quorumCheckAt = monotonicMs(
      Math.max(raft.quorumCheckAt, state.lead.proposedAt + STAGING * state.tuning.electionTimeoutMs),
    );
  }
}
