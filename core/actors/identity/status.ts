/** The status of a node's identity check, for people. */

import { NO_NODE, type NodeId } from '../../machine/units.js';
import { exceptions, isSameCluster, newestRoster } from './clusters.js';
import { mayFound, type Identity } from './state.js';
import { nodeOfMember, REJOINING_IDS } from '../../placement/member-id.js';
import type { NodeOptions } from '../../settings/options.js';
import { memberOfNode, nameNodes, rosterVoters, type Roster } from '../../placement/roster.js';

/** The cluster and the disk of a node, and whether the node takes part. */
export interface IdentityStatus {
  /** The id of the cluster. Empty while the node belongs to no cluster, or if the cluster was created before such ids existed. */
  readonly cluster: string;
  /** The id of the data folder. */
  readonly storage: string;
  /**
   * `running`: the node takes part. `starting`: it asks the others whether its data is current. `waiting`: it cannot go on
   * without some nodes. `rejoining`: its storage was lost or is an older copy, and the cluster adds it again as a new member.
   * `refused`: its data does not belong to this cluster, or another process runs under its id.
   */
  readonly phase: 'running' | 'starting' | 'waiting' | 'rejoining' | 'refused';
  /** The reason why the node does not take part, with the remedy; empty when running. */
  readonly reason: string;
  /** The nodes that have not answered, or whose folders cannot act as their members. */
  readonly missing: readonly NodeId[];
}

/** Undefined for a node that does not check its identity. */
export function describeIdentity(
  options: NodeOptions,
  {
    identity,
    membership,
  }: {
    readonly identity?: Identity | undefined;
    readonly membership: { readonly roster: Roster | undefined };
  },
): IdentityStatus | undefined {
  if (identity === undefined) return undefined;
  const { cluster, storage, phase } = identity;
  const known = { cluster, storage };
  switch (phase) {
    case 'running':
      return { ...known, phase, reason: '', missing: [] };
    case 'seeking':
      return { ...known, ...describeSeeking(options, identity) };
    case 'refused': {
      const reason = `the data folder belongs to node ${identity.node}, not to node ${options.node}: give this node its own folder`;
      return { ...known, phase, reason, missing: [] };
    }
    case 'checking':
      return { ...known, ...describeChecking(identity, membership.roster) };
  }
}

/** True for a node with an empty folder that waits for the others, to create a cluster with them. */
export function waitsForFounders({ phase, cluster, missing = [] }: Partial<IdentityStatus> = {}): boolean {
  return phase === 'waiting' && cluster === '' && missing.length > 0;
}

type Described = Omit<IdentityStatus, 'cluster' | 'storage'>;

function describeSeeking(options: NodeOptions, identity: Identity): Described {
  const { node, named, answers, isStale } = identity;
  const members = answers.filter(({ answer }) => answer.member !== NO_NODE);
  const lost = isStale
    ? `the data folder of node ${node} is an older copy: the others have seen newer data of it`
    : `the data folder of node ${node} is empty`;
  if (members.length > 0) {
    const roster = newestRoster(members.map(({ answer }) => answer.roster));
    const own = memberOfNode(roster, node);
    if (own === undefined) {
      const cluster = `the cluster of ${nameNodes(members.map((one) => one.node))}`;
      const reason =
        roster.members.length === 0
          ? `waiting for ${cluster} to name its members`
          : `node ${node} is no member of ${cluster}; add it with \`wavetank members add\``;
      return { phase: 'waiting', reason, missing: [] };
    }
    if (members.some(({ answer }) => answer.isInUse)) {
      const reason = `another process runs as node ${node}: stop one of them, or give this one an id of its own`;
      return { phase: 'refused', reason, missing: [] };
    }
    if (node >= REJOINING_IDS && own.storage !== '') {
      const reason = `${lost}, and nodes with ids of ${REJOINING_IDS} or more do not rejoin by themselves: use \`wavetank members replace\` with another id`;
      return { phase: 'refused', reason, missing: [] };
    }
    const missing = withoutWord(rosterVoters(roster), identity).filter((other) => other !== node);
    const needs = missing.length === 0 ? '' : `. No answer yet from ${nameNodes(missing)}`;
    const reason = `${lost}. It rejoins as a learner as soon as a majority of the other members' storages is there${needs}`;
    return { phase: 'rejoining', reason, missing };
  }
  const without = exceptions(options, identity);
  const missing = named.filter(
    (other) => other !== node && !without.includes(other) && !answers.some((one) => one.node === other),
  );
  if (named.length === 0) {
    const reason = `node ${node} waits to be taken into the cluster, with \`wavetank members add\``;
    return { phase: 'waiting', reason, missing };
  }
  const unwilling = answers.filter(({ answer }) => answer.holdsData).map((one) => one.node);
  if (!mayFound(identity)) unwilling.push(node);
  if (unwilling.length > 0) {
    const reason = `${lost}, and a cluster exists already, according to ${nameNodes(unwilling)}. Start this node with --join and the address of a member`;
    return { phase: 'waiting', reason, missing: [] };
  }
  if (missing.length === 0 && 2 * named.filter((other) => without.includes(other)).length >= named.length) {
    const reason = `the nodes were started with different lists in --bootstrap-without, which together leave no majority: restart them with one list`;
    return { phase: 'waiting', reason, missing };
  }
  if (missing.length === 0) return { phase: 'starting', reason: 'the nodes create a cluster', missing };
  const instead =
    2 * missing.length < named.length
      ? `; only if no data ever was there, start node ${node} once with \`--bootstrap-without ${missing.join(',')}\``
      : '';
  const reason =
    `${lost}, and ${nameNodes(missing)} ${missing.length === 1 ? 'does' : 'do'} not answer and may hold the cluster's data. ` +
    `Start ${missing.length === 1 ? 'it' : 'them'}${instead}`;
  return { phase: 'waiting', reason, missing };
}

/** The nodes of the voters that have not answered as that member: they are silent, or their data folder is empty or stale. */
function withoutWord(voters: readonly NodeId[], { member, answers }: Identity): readonly NodeId[] {
  return voters
    .filter((voter) => voter !== member && !answers.some(({ answer }) => answer.member === voter))
    .map(nodeOfMember);
}

function describeChecking(identity: Identity, known: Roster | undefined): Described {
  const { node, cluster, storage, answers } = identity;
  const others = answers.filter(
    ({ answer }) => answer.member !== NO_NODE && !isSameCluster(cluster, answer.cluster),
  );
  const first = others[0];
  if (first !== undefined) {
    const reason =
      `the data folder of node ${node} (${storage}) belongs to cluster ${cluster}, but ${nameNodes(others.map((one) => one.node))} ` +
      `to cluster ${first.answer.cluster}: give this node its own folder, or other peers. Nothing in the folder was changed`;
    return { phase: 'refused', reason, missing: [] };
  }
  const same = answers.filter(({ answer }) => answer.member !== NO_NODE);
  const founders = identity.founders.map((founder) => founder.node);
  const roster = newestRoster([known, ...same.map(({ answer }) => answer.roster)]);
  const voters = roster.members.length === 0 ? founders : rosterVoters(roster);
  const missing = withoutWord(voters, identity);
  const emptied = missing.filter((other) => answers.some((one) => one.node === other));
  const lost = emptied.length === 0 ? '' : `; the data of ${nameNodes(emptied)} is gone`;
  const reason =
    `node ${node} has its data, and takes part when a majority of the members' storages is there. ` +
    `Missing: ${nameNodes(missing)}${lost}. Until then it serves stale reads only`;
  return { phase: emptied.length === 0 ? 'starting' : 'waiting', reason, missing };
}
