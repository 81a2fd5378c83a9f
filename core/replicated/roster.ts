/**
 * The nodes that the operator wants in the cluster. The leader brings Raft's configuration into line with them (`members.ts`).
 *
 * Raft knows data folders, and not nodes: a member id is a random number that ends in the node's id. So a node with an emptied
 * folder is another member, and nothing that it says counts for its former self.
 */

import { finish, mixText } from '../data/digest.js';
import type { NodeId } from '../machine/units.js';
import { MAX_NODE } from './limits.js';

export interface RosterMember {
  readonly node: number;
  readonly address: string;
  /** A node that leaves is listed while Raft may need its address. */
  readonly role: 'voter' | 'learner' | 'leaving';
}

/** The address of a restored member, until a change adds it again with its real one. */
export const NO_ADDRESS = '';

export interface RosterChange {
  readonly add: readonly RosterMember[];
  readonly promote: readonly number[];
  readonly remove: readonly number[];
}

/** It has 42 random bits. */
export function newMemberId(node: number, incarnation: string, entropy: number): NodeId {
  const folder = finish(mixText(entropy, incarnation)) * 1_024 + (finish(mixText(1, incarnation)) >>> 22);
  return (folder * (MAX_NODE + 1) + node) as NodeId;
}

export function nodeOf(member: number): NodeId {
  return (member % (MAX_NODE + 1)) as NodeId;
}

export function stayingNodes(roster: readonly RosterMember[]): readonly number[] {
  return roster.flatMap(({ node, role }) => (role === 'leaving' ? [] : node));
}

/** The roster after a change, or why the change is refused. A repeated change gives an equal roster. */
export function changeRoster(
  roster: readonly RosterMember[],
  { add, promote, remove }: RosterChange,
): readonly RosterMember[] | string {
  const members = new Map(roster.map((member) => [member.node, member]));
  for (const node of remove) {
    const member = members.get(node);
    if (member !== undefined) members.set(node, { ...member, role: 'leaving' });
  }
  for (const { node, address, role } of add) {
    if (remove.includes(node)) return `node ${node} cannot be both added and removed`;
    const known = members.get(node);
    if (known?.address === NO_ADDRESS) members.set(node, { ...known, address });
    const staying = [...members.values()].filter((member) => member.role !== 'leaving');
    const other = staying.find((member) => (member.node === node) !== (member.address === address));
    if (other !== undefined)
      return `node ${other.node} is a member at ${other.address}: remove it first, or choose another id and address`;
    if (members.get(node)?.role !== 'voter') members.set(node, { node, address, role });
  }
  for (const node of promote) {
    const member = members.get(node);
    if (member === undefined || member.role === 'leaving') return `node ${node} is no member: add it first`;
    members.set(node, { ...member, role: 'voter' });
  }
  const next = [...members.values()].sort((a, b) => a.node - b.node);
  return next.some(({ role }) => role === 'voter') ? next : 'the cluster needs at least one voter';
}
