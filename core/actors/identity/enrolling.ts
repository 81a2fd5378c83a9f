/**
 * Enrolment of data folders, on the leader of the meta partition: it records each node's folder id in the roster, and gives a new
 * member id to a node that came back without its data.
 *
 * The new member replaces the old member as with `members replace`: it is a learner first, and votes when it has caught up. The
 * old member's vote is never needed for that. If the members that still have their data are not a majority, the meta partition
 * has no leader, and nothing happens here.
 */

import { NO_NODE, type NodeId } from '../../machine/units.js';
import type { IdentityAsk } from '../../messages/identity.js';
import { nodeOfMember, rejoinedMember } from '../../placement/member-id.js';
import { memberOfNode, META_GROUP, type Member } from '../../placement/roster.js';
import { send, type Turn } from '../turn.js';
import { groupView, leadsMeta, memberHeardAt, rosterOf } from '../views.js';

/** Enrols the data folder that a node reports, if this node leads the meta partition. Idempotent. */
export function enrol(turn: Turn, node: NodeId, ask: IdentityAsk): void {
  if (!turn.options.meta || !leadsMeta(turn)) return;
  const roster = rosterOf(turn);
  const known = memberOfNode(roster, node);
  if (known === undefined) return;
  const version = roster.version + 1;
  const next = enrolled(known, ask, version);
  if (next === undefined || (next.node !== known.node && isInUse(turn, known.node))) return;
  const members = roster.members.map((member) => (member === known ? next : member));
  const changed = { version, members: members.sort((a, b) => a.node - b.node) };
  send(turn, { to: 'membership', type: 'WriteRoster', roster: changed });
}

/** The new roster entry for a node that reports this data folder; undefined if the roster need not change. */
function enrolled(known: Member, ask: IdentityAsk, version: number): Member | undefined {
  const { storage, member } = ask;
  if (known.storage === storage) return undefined;
  if (isFirstFolder(known, ask)) return { ...known, storage };
  // The folder holds a member's data, so it is not enrolled anew. The node either acts as that member, or finds out by itself
  // that the folder is stale.
  if (member !== NO_NODE) return undefined;
  const node = rejoinedMember(nodeOfMember(known.node), version);
  if (node === undefined) return undefined;
  return {
    ...known,
    node,
    storage,
    since: version,
    address: ask.address === '' ? known.address : ask.address,
  };
}

/**
 * Whether the roster has no folder id for this member yet, and the asking node has that folder. The member was just added, or the
 * roster was written before such ids existed.
 */
export function isFirstFolder(known: Member, { member }: IdentityAsk): boolean {
  return member === NO_NODE ? known.storage === '' : (known.storage ?? '') === '' && member === known.node;
}

/**
 * Whether this leader has heard from a member within an election timeout. If a node with a different folder claims the same id
 * then, two processes run under that id.
 */
export function isInUse(turn: Turn, member: NodeId): boolean {
  const { raft } = groupView(turn, META_GROUP);
  const peer = raft.peers.find((progress) => progress.peer === member);
  if (raft.role !== 'leader' || peer === undefined) return false;
  const heardAt = memberHeardAt(turn, raft, member, peer.heardAt);
  return turn.now.monotonic - heardAt < turn.options.electionTimeoutMs;
}
