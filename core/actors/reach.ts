/**
 * Whether this node is cut off from the majority of a group. Then it is useless to ask it for that group.
 *
 * A group without a known leader is usually in an election, and requests wait for its end. The node is cut off when too few of the
 * group's voters have been heard for two election timeouts, although it had reason to hear them: it led them, or asked them for their
 * votes. Followers do not talk to each other while there is a leader, so silence alone proves nothing.
 */

import { EMPTY_LIST } from '../collections/list.js';
import { radixForEach, type RadixArray } from '../collections/radix-array.js';
import { NO_NODE, type GroupId, type MonotonicMs, type NodeId } from '../machine/units.js';
import { isInGroup } from '../placement/leaving.js';
import { nodeOfMember } from '../placement/member-id.js';
import { hasQuorum, votersOf } from '../raft/configuration.js';
import type { NodeOptions } from '../settings/options.js';
import type { GroupView, HeardNode, HostingView, Turn } from './turn.js';
import { groupBefore, isHosted, isMemberHere, isServing, servesClients } from './views.js';

type Timing = Pick<NodeOptions, 'node' | 'electionTimeoutMs'>;

interface Reached extends Pick<GroupView, 'raft' | 'comparison'> {
  /** The time from which the silence of peers counts, while the group has no known leader; undefined while it has one. */
  readonly silenceCountsFrom: MonotonicMs | undefined;
}

/** The voters of a group whose silence keeps it from having a leader; none unless this node is cut off from its majority. */
export function silentVoters(
  options: Timing,
  heard: readonly HeardNode[],
  { raft, silenceCountsFrom }: Reached,
  now: MonotonicMs,
): readonly NodeId[] {
  if (raft.leader !== NO_NODE || silenceCountsFrom === undefined || now < silenceCountsFrom)
    return EMPTY_LIST;
  const since = now - 2 * options.electionTimeoutMs;
  const isHere = (node: NodeId): boolean =>
    node === options.node || heard.some((one) => one.node === node && one.at > since);
  if (hasQuorum(raft.config, isHere)) return EMPTY_LIST;
  return votersOf(raft.config).filter((voter) => !isHere(voter));
}

/** Why a group cannot be asked through this node now, in words; undefined when it can, or may be soon. */
export function whyCutOff(turn: Turn, group: GroupId): string | undefined {
  if (!isHosted(turn, group)) return undefined;
  const { options, published, now } = turn;
  // No leader tells such a node of itself any more.
  if (
    !turn.isMuted &&
    !isMemberHere(turn) &&
    !(servesClients(turn) && isInGroup(groupBefore(turn, group).raft))
  )
    return `node ${nodeOfMember(options.node)} has left partition ${group}`;
  const silent = silentVoters(options, published.heard, groupBefore(turn, group), now.monotonic);
  if (silent.length === 0) return undefined;
  return `node ${options.node} reaches no majority of partition ${group}: ${describeSilent(silent)}`;
}

/** Why this node cannot serve any request that needs a leader; undefined if it can. For health checks and logs. */
export function whyNotServing(
  options: Timing & Pick<NodeOptions, 'requestTimeoutMs'>,
  {
    groups,
    heard,
    hosting,
  }: {
    readonly groups: RadixArray<Reached>;
    readonly heard: readonly HeardNode[];
    readonly hosting?: HostingView;
  },
  now: MonotonicMs,
): string | undefined {
  const silent = new Set<NodeId>();
  const cutOff: GroupId[] = [];
  const leaderless: GroupId[] = [];
  radixForEach(groups, (group) => {
    const { silenceCountsFrom: from, raft } = group;
    if (!isServing(hosting, group)) return;
    const voters = silentVoters(options, heard, group, now);
    for (const voter of voters) silent.add(voter);
    if (voters.length > 0) cutOff.push(raft.group);
    // Report a group that has had no leader for longer than a request would wait.
    else if (from !== undefined && now >= from + options.requestTimeoutMs) leaderless.push(raft.group);
  });
  if (cutOff.length > 0) {
    const voters = [...silent].sort((a, b) => a - b);
    return `it reaches no majority of ${describeGroups(cutOff)}: ${describeSilent(voters)}`;
  }
  return leaderless.length === 0
    ? undefined
    : `${describeGroups(leaderless)} have had no leader for a long time`;
}

const MAX_NAMED = 8;

export function describeGroups(groups: readonly GroupId[]): string {
  const more = groups.length - MAX_NAMED;
  return `partitions ${groups.slice(0, MAX_NAMED).join(', ')}${more > 0 ? ` and ${more} more` : ''}`;
}

function describeSilent(silent: readonly NodeId[]): string {
  return silent.length === 1
    ? `node ${silent.join()} does not answer it`
    : `nodes ${silent.slice(0, -1).join(', ')} and ${String(silent.at(-1))} do not answer it`;
}
