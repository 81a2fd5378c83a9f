/**
 * The identity of a node: the cluster to which its data folder belongs, and the member as which it may act.
 *
 * Raft is safe only if a member remembers its votes and the entries that it acknowledged. So a node takes part only when it is
 * sure that its folder has lost nothing:
 *
 * - `seeking`: the folder belongs to no member. It is new, or it was emptied, or it is an older copy. The node creates a cluster
 * together with others whose folders are all empty, or is added to one that exists. If it was a member there, it gets a new
 * member id (`member-id.ts`).
 * - `checking`: the folder has a member's data. The node asks the others for the progress that they have seen of this member, and
 * continues when a majority has answered and none of them has seen more. Until then it serves stale reads and nothing else.
 * - `running`: the node takes part.
 * - `refused`: the folder is that of another node, and is left as it is.
 *
 * Only a running node takes part in Raft. `identifying.ts` moves a node from one phase to the next, and `enrolling.ts` is the
 * part of the leader of the meta partition.
 */

import type { StoredRecord } from '../../machine/machine.js';
import { monotonicMs, NO_NODE, type GroupId, type MonotonicMs, type NodeId } from '../../machine/units.js';
import type { Founder, IdentityAnswer, MemberProgress, StoredIdentity } from '../../messages/identity.js';
import type { RaftState } from '../../raft/state.js';
import type { FullNodeOptions, NodeOptions } from '../../settings/options.js';
import { isOfGroup, type Stored } from '../../messages/disk.js';

/** Where the record lies in a node's storage. */
export const IDENTITY_RECORD = 'identity';

/** The mutable working copy of the identity actor during one turn. */
export interface IdentityActor {
  /** Undefined on a node that runs without identity checks. */
  state: Identity | undefined;
}

export interface Identity extends Omit<StoredIdentity, 'type'> {
  readonly phase: 'seeking' | 'checking' | 'running' | 'refused';
  /** The voters that this node was started with, itself included, and where the others reach this node. */
  readonly named: readonly NodeId[];
  readonly address: string;
  /** How many nodes with empty folders would create a cluster by this node's flags (`raft/founders.ts`). */
  readonly foundsWith: number;
  /** True once this node has seen a roster with members that its flags do not name. It then creates no cluster. */
  readonly hasMetCluster: boolean;
  /** Until then the node listens for an existing cluster (`foundingWaitMs`); absent when that time has passed. */
  readonly listensUntil?: MonotonicMs | undefined;
  /** The nodes that have shown this cluster's id (`peers.ts`). */
  readonly verified: readonly NodeId[];
  /**
   * A number that grows with every write of this node's groups: the sum over them of terms, votes, log segments and
   * snapshot indexes. The same when it is computed from what the disk holds.
   */
  readonly progress: number;
  /** The peers' answers about this node's identity since it started; empty when running. */
  readonly answers: readonly HeardIdentity[];
  /** Further nodes to ask, because a message from or to them was dropped. A running node asks them once. */
  readonly met: readonly NodeId[];
  /** The nodes whose data folders this cluster has refused, with the reasons. */
  readonly strangers: readonly Stranger[];
  /**
   * `askAt`: when the peers are next asked about this node's identity. `tellAt`: when they are next sent its `progress`.
   * Undefined if not planned.
   */
  readonly askAt: MonotonicMs | undefined;
  readonly tellAt: MonotonicMs | undefined;
  /**
   * The groups whose commit index is ahead of the commit index on the disk, and when it is written. Without that record a
   * restarted node would need its peers to know what it may return to stale reads.
   */
  readonly committing: readonly GroupId[];
  readonly commitAt: MonotonicMs | undefined;
  /** True if the record on the disk is outdated. The next write updates it. */
  readonly isUnsaved: boolean;
  /**
   * The storage keys of the data that the folder had at the start. They are deleted if the folder is stale and the node rejoins
   * as a new member. Empty when running.
   */
  readonly keys: readonly string[];
}

export interface Stranger {
  readonly node: NodeId;
  /** `other cluster`: the node's folder belongs to another cluster. `in use`: the member that the node would replace is still running. */
  readonly why: 'other cluster' | 'in use';
  readonly storage: string;
  readonly cluster: string;
}

/** The newest answer of one node. */
export interface HeardIdentity {
  readonly node: NodeId;
  readonly answer: IdentityAnswer;
}

/** Whether the node takes no part in Raft yet. */
export function isMuted({ identity }: { readonly identity?: Identity | undefined }): boolean {
  return identity !== undefined && identity.phase !== 'running';
}

/** The identity of a node at its start, from its storage. */
export function recoverIdentity(
  options: NodeOptions,
  stored: readonly StoredRecord<Stored>[],
  newStorage: string,
): Identity {
  const { node, voters, addresses } = options;
  const keys = stored.filter(({ value }) => isOfGroup(value)).map(({ key }) => key);
  const found = stored.map(({ value }) => value).find((value) => value.type === 'Identity');
  // A folder that has data but no identity record was written by an older release. It counts as a member under the node's own id.
  const isOlder = found === undefined && keys.length > 0;
  const known: StoredIdentity = found ?? {
    type: 'Identity',
    node,
    storage: newStorage,
    cluster: '',
    member: isOlder ? node : NO_NODE,
    founders: isOlder ? voters.map((founder) => ({ node: founder })) : [],
    heard: [],
    since: 0,
    isStale: false,
  };
  return {
    node: known.node,
    storage: known.storage,
    cluster: known.cluster,
    member: known.member,
    founders: known.founders,
    heard: known.heard,
    since: known.since,
    isStale: known.isStale,
    phase: known.node !== node ? 'refused' : known.member === NO_NODE ? 'seeking' : 'checking',
    named: voters,
    address: addresses?.[voters.indexOf(node)] ?? '',
    foundsWith: foundersNeeded(options),
    hasMetCluster: false,
    verified: [],
    progress: 0,
    answers: [],
    met: [],
    strangers: [],
    askAt: monotonicMs(0),
    tellAt: undefined,
    committing: [],
    commitAt: undefined,
    isUnsaved: found === undefined,
    keys,
  };
}

/** How many nodes with empty folders would create a cluster by these options. */
export function foundersNeeded(options: NodeOptions): number {
  const { node, voters, named = voters, bootstrapWithout = [] } = options;
  return named.filter((other) => other === node || !bootstrapWithout.includes(other)).length;
}

/** Whether this node's folder may be part of a new cluster. That of a node that is to join may not. */
export function mayFound({ member, isStale, hasMetCluster, named }: Identity): boolean {
  return member === NO_NODE && !isStale && !hasMetCluster && named.length > 0;
}

export function storedIdentity(identity: Identity): StoredIdentity {
  const { node, storage, cluster, member, founders, heard, since, isStale } = identity;
  return { type: 'Identity', node, storage, cluster, member, founders, heard, since, isStale };
}

/** The options of a node, completed with the member that its identity names. */
export function optionsOfMember(options: FullNodeOptions, identity: Identity): FullNodeOptions {
  const { member, founders } = identity;
  const addressOf = (node: NodeId): string => options.addresses?.[options.voters.indexOf(node)] ?? '';
  return {
    ...options,
    node: member === NO_NODE ? options.node : member,
    voters: founders.map(({ node }) => node),
    addresses: founders.map(({ node }) => addressOf(node)),
    storages: founders.map(({ storage }) => storage),
  };
}

/**
 * One group's contribution to `Identity.progress`. A term counts 2 and a vote 1, so the value grows even when a new term clears
 * the vote.
 */
export function progressOf(
  { term, vote, snapshot }: Pick<RaftState<unknown>, 'term' | 'vote' | 'snapshot'>,
  { nextSegment }: { readonly nextSegment: number },
): number {
  return 2 * term + (vote === NO_NODE ? 0 : 1) + nextSegment + (snapshot?.index ?? 0);
}

/** Records a member's progress in the list, unless the list already has the same or a higher value for it. */
export function withProgress(
  heard: readonly MemberProgress[],
  { member, progress }: MemberProgress,
): readonly MemberProgress[] {
  const known = heard.find((one) => one.member === member);
  if (known !== undefined && known.progress >= progress) return heard;
  return [...heard.filter((one) => one !== known), { member, progress }].sort((a, b) => a.member - b.member);
}

/**
 * Whether `storage` is the data folder of a founding node. A founder that was absent when the cluster was created has no recorded folder
 * yet, so any folder of that node matches until one is recorded.
 */
export function isFounder(founders: readonly Founder[], member: NodeId, storage: string): boolean {
  return founders.some(
    (founder) => founder.node === member && (founder.storage === storage || founder.storage === ''),
  );
}
