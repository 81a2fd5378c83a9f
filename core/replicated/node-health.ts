/** Runs `core/health` for a replicated service: probes between the members of its group, and the handover by a leader that is avoided. */

import {
  BUSY_BYTES,
  nextRound,
  probeReceived,
  withExcusedLinks,
  type HealthOptions,
} from '../health/measuring.js';
import { HEALTHY_AFTER_MS, type Probe } from '../health/state.js';
import { reliefOf } from '../health/verdict.js';
import type { NodeId } from '../machine/units.js';
import { hasVote, isMember, membersOf } from '../raft/configuration.js';
import { isLevel } from '../raft/reconfigure.js';
import { transferLeadership } from '../raft/transfer.js';
import { post, type Work } from './state.js';

function optionsOf({ state: { tuning } }: Work): HealthOptions {
  const { heartbeatIntervalMs, electionTimeoutMs, healthyAfterMs = HEALTHY_AFTER_MS } = tuning;
  return { heartbeatIntervalMs, electionTimeoutMs, healthyAfterMs };
}

export function probeIfDue(work: Work): void {
  const { state, now } = work;
  const { host, health: known, lastWrite, durableWrite } = state;
  if (known !== undefined && now.monotonic < known.probeAt) return;
  const { config, self, uncommittedBytes } = work.group.raft;
  const others = membersOf(config)
    .filter((node) => node !== self)
    .map((node) => ({ node, isVoter: hasVote(config, node) }));
  if (others.length === 0 || !isMember(config, self)) {
    if (known !== undefined) state.health = undefined;
    return;
  }
  const { health, probes } = nextRound(known, optionsOf(work), {
    now: now.monotonic,
    others,
    isVoter: hasVote(config, self),
    lastWrite,
    durableWrite,
    isBusy: host.isOverloaded === true || state.receiving !== undefined || uncommittedBytes >= BUSY_BYTES,
  });
  state.health = health;
  for (const { to, probe } of probes) post(work, to, { type: 'Probe', probe });
  relieve(work);
}

export function probed(work: Work, from: NodeId, probe: Probe): void {
  const { state, now } = work;
  if (state.health !== undefined)
    state.health = probeReceived(state.health, optionsOf(work), now.monotonic, { from, probe });
}

/** The links to these members may be silent for this long, because one end runs the user's code. */
export function excuseLinks({ state, now }: Work, members: readonly NodeId[], forMs: number): void {
  if (state.health !== undefined)
    state.health = withExcusedLinks(state.health, members, now.monotonic + forMs);
}

function relieve({ state, group, now }: Work): void {
  const relief = reliefOf(state.health);
  if (relief === undefined || group.raft.role !== 'leader' || group.raft.transfer !== undefined) return;
  // The wait lets an operator's transfer to this node be confirmed.
  if (now.monotonic - group.raft.leaderHeardAt < 2 * state.tuning.electionTimeoutMs) return;
  // A member that lags would make the writes wait.
  const target = group.raft.peers
    .filter(({ peer }) => relief.targets.includes(peer) && isLevel(group, peer))
    .sort((a, b) => b.match - a.match)[0];
  if (target !== undefined) transferLeadership(group, target.peer, relief.extraMs);
}
