/**
 * The roster: the members of the cluster, with their addresses and roles.
 *
 * It is one reserved key of the meta partition, written by compare-and-set, so that there is one agreed order of rosters. It
 * states the desired members: each group's leader moves its own configuration towards it (`reconcile.ts`). A cluster whose
 * members never changed has no roster. Its members are the voters that every node was started with.
 */

import { RESERVED_KEY_PREFIX } from '../operations/command.js';
import { listed, nodesInWords } from '../machine/listed.js';
import type { GroupId, NodeId } from '../machine/units.js';
import { nodeOfMember } from './member-id.js';

/** The group that holds the roster; no client's key hashes to it. */
export const META_GROUP = 0 as GroupId;

export const ROSTER_KEY = `${RESERVED_KEY_PREFIX}roster`;

export interface Roster {
  /** 0 for the roster that the nodes were started with, and one more with each change. The revision of the roster's key is one less. */
  readonly version: number;
  /** In ascending order of nodes. */
  readonly members: readonly Member[];
  /** The cluster's random id. Absent until the roster is first written, and in clusters whose nodes do not check their identity. */
  readonly cluster?: string;
}

export interface Member {
  /** The member's id in all groups (`member-id.ts`). */
  readonly node: NodeId;
  /** The network address at which other nodes reach the member; empty if the host needs no addresses. */
  readonly address: string;
  /** A voter is a learner first, until it has caught up. A learner receives all entries, but counts towards no quorum. */
  readonly role: 'voter' | 'learner';
  /** Leaders are chosen among the voters with the highest priority. A member with priority 0 leads only when no other member can. */
  readonly priority: number;
  /** The version of the roster that added the member. */
  readonly since: number;
  /**
   * The id of the data folder that may act as this member. Empty for a member that was added and has not joined yet; absent in
   * rosters that were written before such ids existed.
   */
  readonly storage?: string;
}

export const DEFAULT_PRIORITY = 1;
export const MAX_PRIORITY = 1_000;
/** More voters than this make every write slower and nothing safer. */
export const MAX_MEMBERS = 64;
export const MAX_ADDRESS_LENGTH = 300;

/** The voters with whom the cluster began, and their addresses and data folders in the same order. */
export interface FoundingVoters {
  readonly voters: readonly NodeId[];
  readonly addresses?: readonly string[];
  readonly storages?: readonly (string | undefined)[];
}

/** The roster of a cluster whose members never changed. */
export function foundingRoster({ voters, addresses, storages }: FoundingVoters): Roster {
  const members = voters.map((node, i): Member => {
    const address = addresses?.[i] ?? '';
    const member = { node, address, role: 'voter', priority: DEFAULT_PRIORITY, since: 0 } as const;
    const storage = storages?.[i];
    return storage === undefined ? member : Object.assign(member, { storage });
  });
  return { version: 0, members };
}

export function memberOf(roster: Roster, node: NodeId): Member | undefined {
  return roster.members.find((member) => member.node === node);
}

/** The roster's entry for a node id, even if the node has rejoined under a different member id. */
export function memberOfNode({ members }: Roster, node: NodeId): Member | undefined {
  return members.find((member) => nodeOfMember(member.node) === node);
}

/** The roster as people see it: members go by the ids of their nodes. */
export function rosterOfNodes(roster: Roster): Roster {
  if (roster.members.every(({ node }) => nodeOfMember(node) === node)) return roster;
  const members = roster.members.map((member) => ({ ...member, node: nodeOfMember(member.node) }));
  return { ...roster, members: members.sort((a, b) => a.node - b.node) };
}

export function rosterVoters({ members }: Roster): readonly NodeId[] {
  return members.filter(({ role }) => role === 'voter').map(({ node }) => node);
}

export function rosterLearners({ members }: Roster): readonly NodeId[] {
  return members.filter(({ role }) => role === 'learner').map(({ node }) => node);
}

/** Returns the problem with a roster, as text; undefined for a valid one. */
export function problemWithRoster({ members }: Roster): string | undefined {
  if (members.length > MAX_MEMBERS)
    return `it has ${members.length} members; at most ${MAX_MEMBERS} are allowed`;
  for (let i = 0; i < members.length; i += 1) {
    const { node, priority, address } = members[i] as Member;
    if (!Number.isSafeInteger(node) || node < 1) return `${node} is no node id`;
    if (i > 0 && node <= (members[i - 1] as Member).node)
      return `node ${node} is out of order, or there twice`;
    if (!Number.isSafeInteger(priority) || priority < 0 || priority > MAX_PRIORITY) {
      return `the priority of node ${node} must be 0 to ${MAX_PRIORITY}, but is ${priority}`;
    }
    if (address.length > MAX_ADDRESS_LENGTH) {
      return `the address of node ${node} has ${address.length} characters; at most ${MAX_ADDRESS_LENGTH} are allowed`;
    }
  }
  if (!members.some(({ role }) => role === 'voter')) return 'no voter is left';
  return undefined;
}

/** "node 1", "nodes 1 and 3", "nodes 1, 3 and 4". */
export function nameNodes(nodes: readonly number[]): string {
  return nodesInWords(nodes.map((member) => nodeOfMember(member as NodeId)));
}

/** The nodes of these members: "1", "1 and 3", "1, 3 and 4". */
export function listedNodes(members: readonly number[]): string {
  return listed(members.map((member) => nodeOfMember(member as NodeId)));
}
