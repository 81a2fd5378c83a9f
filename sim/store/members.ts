/**
 * Tracks the store's membership during a run: how membership orders reach the nodes, which sets of nodes form quorums, and
 * whether the groups match the roster.
 *
 * Only an observer of all logs knows which configurations may be in force: the newest committed one, and every later one that any
 * log ever had. The same holds for rosters. So the logs of nodes that are down count too.
 */

import { isMuted } from '../../core/actors/identity/state.js';
import { radixFirstDifference, radixForEach, radixGet } from '../../core/collections/radix-array.js';
import { NO_NODE, type NodeId } from '../../core/machine/units.js';
import {
  hostRequest,
  isAdminAnswer,
  type AdminAnswer,
  type AdminCommand,
  type NodeAnswer,
  type NodeRequest,
} from '../../core/messages/admin.js';
import type { Stored } from '../../core/messages/disk.js';
import type { NodeMessage } from '../../core/messages/node-message.js';
import {
  memberOfNode,
  META_GROUP,
  ROSTER_KEY,
  rosterLearners,
  rosterVoters,
  type Roster,
} from '../../core/placement/roster.js';
import type { GroupState, NodeState } from '../../core/node/state.js';
import type { PartitionState } from '../../core/partition/partition.js';
import { isJoint, isMember, type Configuration } from '../../core/raft/configuration.js';
import type { Entry } from '../../core/raft/messages.js';
import { newestOf, type RaftState } from '../../core/raft/state.js';
import { decodeEntry } from '../../core/wire/operations/command.js';
import { decodeRoster } from '../../core/wire/records/roster.js';
import type { Orders, Wish } from '../faults/operator.js';
import type { Observer, SimNode } from '../world/state.js';
import { memberOn } from './identities.js';
import { soleOperationOf } from '../../core/operations/log-entry.js';

type Nodes = readonly SimNode<NodeState, NodeMessage, NodeRequest, NodeAnswer, Stored>[];
type NodeOrders = Orders<NodeRequest, NodeAnswer>;
type Raft = RaftState<PartitionState>;

/** A Raft configuration or a roster (the list of members), with the index at which some node's log has it. */
interface Placed<T> {
  readonly index: number;
  readonly value: T;
}

export interface MemberWatch {
  /** Call this for every new state of a node. */
  readonly saw: (before: NodeState | undefined, after: NodeState) => void;
  readonly electorates: NodeOrders['electorates'];
}

/** Watches all logs of a cluster that began with these nodes. */
export function watchMembers(
  founders: readonly number[],
  holders: (members: readonly number[]) => readonly number[] = (members) => members,
): MemberWatch {
  const commits: number[] = [];
  const configs: Placed<Configuration>[][] = [];
  let rosters: Placed<Roster>[] = [];

  const note = <T>(list: Placed<T>[], index: number, value: T): void => {
    if (list.some((known) => known.index === index && isSame(known.value, value))) return;
    list.push({ index, value });
  };

  /**
   * Forgets the configurations and rosters that lost to another entry: a different entry is now committed at their index, so they
   * will never be in force.
   */
  const forgetOverwritten = (since: number, { group, configs: own, commit, log }: Raft): void => {
    const isOver = (index: number): boolean => index > Math.max(since, log.baseIndex) && index <= commit;
    const isOwn = ({ index, value }: Placed<Configuration>): boolean =>
      own.some((placed) => placed.index === index && isSame(placed.config, value));
    configs[group] = (configs[group] ?? []).filter((known) => !isOver(known.index) || isOwn(known));
    if (group !== META_GROUP) return;
    rosters = rosters.filter(({ index, value }) => {
      const entry = isOver(index) ? radixGet(log.entries, index) : undefined;
      return entry === undefined || isSame(rosterOf(entry), value);
    });
  };

  const sawGroup = (before: Raft | undefined, { raft }: GroupState): void => {
    const { group } = raft;
    commits[group] = Math.max(commits[group] ?? 0, raft.commit);
    if (before?.configs !== raft.configs) {
      const known = (configs[group] ??= []);
      for (const { index, config } of raft.configs) if (config.voters.length > 0) note(known, index, config);
    }
    if (before !== undefined && before.commit < raft.commit) forgetOverwritten(before.commit, raft);
    if (group !== META_GROUP || before?.log === raft.log) return;
    const { log } = raft;
    const from = Math.max(before?.log.baseIndex ?? 0, log.baseIndex) + 1;
    const first = before === undefined ? from : radixFirstDifference(before.log.entries, log.entries, from);
    for (let index = first ?? log.lastIndex + 1; index <= log.lastIndex; index += 1) {
      const entry = radixGet(log.entries, index);
      const roster = entry === undefined ? undefined : rosterOf(entry);
      if (roster !== undefined) note(rosters, index, roster);
    }
  };

  return {
    saw(before, after) {
      // Ignore a node that does not take part in the cluster.
      if (isMuted(after) || before?.groups === after.groups) return;
      radixForEach(after.groups, (group, id) => {
        const known = before === undefined ? undefined : radixGet(before.groups, id)?.raft;
        if (known !== group.raft) sawGroup(known, group);
      });
    },
    electorates(wishes) {
      const halves = configs.flatMap((known, group) =>
        inForce(known, commits[group] ?? 0).flatMap(({ voters, outgoing }) => [voters, outgoing]),
      );
      const agreed = rostersInForce(rosters, commits[META_GROUP] ?? 0).map(rosterVoters);
      const wanted = (agreed.length === 0 ? [founders] : agreed).flatMap((voters) =>
        after(holders(voters), wishes),
      );
      const all = [...halves.map(holders), ...wanted].filter((voters) => voters.length > 0);
      const texts = all.map((voters) => voters.join());
      return all.filter((_, i) => texts.indexOf(texts[i] as string) === i);
    },
  };
}

function isSame(a: unknown, b: unknown): boolean {
  return JSON.stringify(a) === JSON.stringify(b);
}

/** The values that some node may be using: the newest committed one, and all later ones, even if they will never be committed. */
function inForce<T>(placed: readonly Placed<T>[], commit: number): readonly T[] {
  const newest = placed.reduce((most, { index }) => (index <= commit ? Math.max(most, index) : most), 0);
  return placed.filter(({ index }) => index >= newest).map(({ value }) => value);
}

/**
 * As `inForce`, for rosters. If two committed rosters have the same predecessor, only the earlier took effect, because each is a
 * conditional write.
 */
function rostersInForce(placed: readonly Placed<Roster>[], commit: number): readonly Roster[] {
  const agreed = placed.filter(({ index }) => index <= commit);
  const version = agreed.reduce((most, { value }) => Math.max(most, value.version), 0);
  const index = Math.min(...agreed.filter(({ value }) => value.version === version).map((one) => one.index));
  return placed.filter((one) => one.index === index || one.index > commit).map(({ value }) => value);
}

/** All possible sets of voters, for any subset of the requested changes that takes effect. */
function after(voters: readonly number[], wishes: readonly Wish[]): readonly (readonly number[])[] {
  let all: readonly (readonly number[])[] = [voters];
  for (const wish of wishes) {
    if (wish.type !== 'Change') continue;
    const more = all.map((some) => {
      const come = wish.add.filter(({ role }) => role === 'voter').map(({ node }) => node);
      const kept = [...some, ...come, ...wish.promote].filter((node) => !wish.remove.includes(node));
      return kept.filter((node, i) => kept.indexOf(node) === i).sort((a, b) => a - b);
    });
    const texts = new Set<string>();
    all = [...all, ...more].filter((some) => {
      const text = some.join();
      if (some.length === 0 || texts.has(text)) return false;
      texts.add(text);
      return true;
    });
  }
  return all;
}

function rosterOf({ payload }: Entry): Roster | undefined {
  const command = payload.length === 0 ? undefined : decodeEntry(payload);
  if (command?.ok !== true) return undefined;
  const operation = soleOperationOf(command.value);
  if (operation?.type !== 'Set' || operation.key !== ROSTER_KEY || operation.value === null) return undefined;
  const roster = decodeRoster(operation.value);
  return roster.ok ? roster.value : undefined;
}

/** Converts a requested change into an admin command. */
export function toCommand(wish: Wish): AdminCommand {
  switch (wish.type) {
    case 'Change':
      return {
        type: 'ChangeMembers',
        add: wish.add.map(({ node, role }) => ({ node: node as NodeId, address: '', role })),
        promote: wish.promote as readonly NodeId[],
        remove: wish.remove as readonly NodeId[],
        priorities: [],
      };
    case 'Transfer':
      return { type: 'TransferLeadership', group: wish.group as never, target: wish.node as NodeId };
    case 'HandOver':
      return { type: 'HandOver' };
  }
}

/** The reported size of a disk. It is so large that any `minFreeDiskBytes` is plausible for it. */
const DISK_BYTES = Number.MAX_SAFE_INTEGER;

/** The host's report of free disk space to a node. */
export function spaceReport(isLow: boolean): NodeRequest {
  const freeBytes = isLow ? 0 : DISK_BYTES;
  return { admin: { type: 'ReportSpace', freeBytes, totalBytes: DISK_BYTES } };
}

export function heapReport(isFull: boolean): NodeRequest {
  return hostRequest({ type: 'ReportHeap', isFull });
}

/** Refusals that are temporary, so that a retry may succeed. */
const PASSING: readonly AdminAnswer['refusal'][] = [
  'ChangeInProgress',
  'NotCaughtUp',
  'WouldLoseQuorum',
  'Draining',
  'DrainInProgress',
];

/** Interprets a node's answer to a requested change. */
export function hearOrder(answer: NodeAnswer): ReturnType<NodeOrders['hear']> {
  if (!isAdminAnswer(answer)) return 'again';
  switch (answer.outcome) {
    case 'Done':
    case 'Unchanged':
      return 'done';
    case 'Refused':
      return PASSING.includes(answer.refusal) ? 'again' : 'refused';
    case 'Unavailable':
    case 'Unknown':
      return 'again';
  }
}

/**
 * Describes why the cluster has not converged: a healed node does not take part, a Raft group's members differ from the roster,
 * or a replica lags behind. Returns undefined if it has converged.
 */
export function unsettled(
  nodes: Nodes,
  healed: readonly NodeId[],
  groups: readonly number[],
  wantedOf?: (group: number) => Roster,
): string | undefined {
  const well = nodes.filter(({ id }) => healed.includes(id));
  const roster = newestRoster(well);
  const waiting = well.find(
    ({ id, state }) =>
      state !== undefined &&
      isMuted(state) &&
      (roster === undefined ? state.identity?.named.includes(id) : memberOfNode(roster, id) !== undefined),
  );
  if (waiting?.state !== undefined) {
    return `node ${waiting.id} takes no part: its folder is ${waiting.state.identity?.phase ?? 'unknown'}`;
  }
  const members = well.map(({ id, state }) => memberOn(id, state) as NodeId);
  for (const group of groups) {
    const problem = unsettledGroup(well, group, wantedOf?.(group) ?? roster, members);
    if (problem !== undefined) return `group ${group}: ${problem}`;
  }
  return undefined;
}

export function newestRoster(nodes: Nodes): Roster | undefined {
  let newest: Roster | undefined;
  for (const { state } of nodes) {
    const roster = state?.membership.roster;
    if (roster !== undefined && roster.version > (newest?.version ?? 0)) newest = roster;
  }
  return newest;
}

function unsettledGroup(
  well: Nodes,
  group: number,
  roster: Roster | undefined,
  healed: readonly NodeId[],
): string | undefined {
  let ahead: GroupState | undefined;
  for (const { state } of well) {
    const known = state === undefined ? undefined : radixGet(state.groups, group);
    if (known === undefined) continue;
    const { term, log } = known.raft;
    const best = ahead?.raft;
    if (
      best === undefined ||
      term > best.term ||
      (term === best.term && log.lastIndex > best.log.lastIndex)
    ) {
      if (isMember(known.raft.config, known.raft.self)) ahead = known;
    }
  }
  if (ahead === undefined) return 'no member is well';
  const { config, configs, commit, log, term, leader } = ahead.raft;
  if (newestOf(configs).index > commit) return 'its newest configuration is not committed';
  const problem = roster === undefined ? undefined : shortOf(config, roster, healed);
  if (problem !== undefined) return problem;
  for (const { id, state } of well) {
    if (!isMember(config, memberOn(id, state) as NodeId)) continue;
    const known = state === undefined ? undefined : radixGet(state.groups, group);
    if (known === undefined) return `node ${id} is down`;
    if (known.raft.term !== term || known.raft.leader !== leader || leader === NO_NODE) {
      return `node ${id} follows node ${known.raft.leader} of term ${known.raft.term}`;
    }
    if (known.partition.applied !== log.lastIndex || known.raft.log.lastIndex !== log.lastIndex) {
      return `node ${id} is at ${known.partition.applied} of ${log.lastIndex}`;
    }
  }
  return undefined;
}

/**
 * Describes how a group's Raft configuration differs from the roster; undefined if the difference is acceptable. A node that is
 * still faulty need not have become a voter. While only such voters are missing, the old voters may stay too.
 */
function shortOf(config: Configuration, roster: Roster, healed: readonly NodeId[]): string | undefined {
  if (isJoint(config)) return 'it is joint';
  const wanted = rosterVoters(roster);
  const missing = wanted.filter((node) => !config.voters.includes(node));
  const late = missing.find((node) => healed.includes(node));
  const canServe = 2 * wanted.filter((node) => healed.includes(node)).length > wanted.length;
  if (!canServe || (missing.length > 0 && late === undefined)) return undefined;
  if (late !== undefined) return `node ${late} is no voter yet`;
  const extra = config.voters.find((node) => !wanted.includes(node));
  if (extra !== undefined) return `node ${extra} still votes`;
  const learners = rosterLearners(roster);
  if (config.learners.join() !== learners.join()) return `its learners are [${config.learners.join(', ')}]`;
  return undefined;
}

type NodeObserver = Observer<NodeState, NodeMessage, NodeRequest, NodeAnswer, Stored>;

/** Adds the membership tracking to an observer. */
export function watched(observer: NodeObserver, { saw }: MemberWatch): NodeObserver {
  return {
    ...observer,
    started(node, boot, step, version) {
      saw(undefined, step.state);
      observer.started(node, boot, step, version);
    },
    stepped(node, before, turn, step, bent) {
      saw(before, step.state);
      observer.stepped(node, before, turn, step, bent);
    },
  };
}
