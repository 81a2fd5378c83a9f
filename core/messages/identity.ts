/**
 * The messages with which nodes establish their identities, and the record that each node stores of its own.
 * `actors/identity/state.ts` describes the rules.
 */

import type { NodeId } from '../machine/units.js';
import type { Roster } from '../placement/roster.js';

export type IdentityMessage = IdentityAsk | IdentityAnswer | ProgressNote;

/** The sender wants to join a cluster, and asks which member the receiver takes it for. Sent to nodes, not to members. */
export interface IdentityAsk {
  readonly type: 'IdentityAsk';
  /** The id of the sender's data folder. */
  readonly storage: string;
  /** The id of the cluster that the folder belongs to. Empty if it belongs to no cluster, or the cluster has no id yet. */
  readonly cluster: string;
  /** The member whose votes and log entries the folder holds; 0 for none. */
  readonly member: NodeId;
  /** A number that grows with every write to the sender's folder, by which an older copy is detected. See `Identity.progress`. */
  readonly progress: number;
  /** The network address of the sender; empty if it has none configured. */
  readonly address: string;
  /** The `incarnation` of the sender. */
  readonly run?: string;
}

export interface IdentityAnswer {
  readonly type: 'IdentityAnswer';
  /** The folder of the node that answers: the same fields as in `IdentityAsk`. */
  readonly storage: string;
  readonly cluster: string;
  readonly member: NodeId;
  /** True if no cluster may be created with this folder: it holds data of one, or its node knows of one, or is to join one. */
  readonly holdsData: boolean;
  /** The highest `Identity.progress` (amount written to the disk) that the asking member has reported to the answering node; 0 for none. */
  readonly progress: number;
  /** True if the member that the asking node would replace was heard recently, so another process runs under its id. */
  readonly isInUse: boolean;
  /** Nodes for which the operator does not want to wait when the cluster is created. */
  readonly without: readonly NodeId[];
  /** The founding members of the cluster; empty if the answering node does not know them. */
  readonly founders: readonly Founder[];
  /** The newest roster that the answering node knows to be committed; absent if it knows none. */
  readonly roster?: Roster;
  /** The `run` of the question. */
  readonly run?: string;
}

/**
 * Reports how much the sender has written to its data folder (`Identity.progress`). Peers remember the number, to detect if the
 * sender later starts from an older copy.
 */
export interface ProgressNote {
  readonly type: 'ProgressNote';
  readonly member: NodeId;
  readonly progress: number;
}

/** A member with whom the cluster began. */
export interface Founder {
  readonly node: NodeId;
  /**
   * The id of the member's data folder. Absent in clusters that were created before such ids existed. Empty for a node that did
   * not answer when the cluster was created.
   */
  readonly storage?: string;
}

export interface MemberProgress {
  readonly member: NodeId;
  readonly progress: number;
}

/** The identity of a data folder. */
export interface StoredIdentity {
  readonly type: 'Identity';
  readonly node: NodeId;
  readonly storage: string;
  readonly cluster: string;
  /** 0 while no cluster has enrolled the folder. */
  readonly member: NodeId;
  readonly founders: readonly Founder[];
  /** The highest `Identity.progress` (amount written to the disk) that each other member has reported. */
  readonly heard: readonly MemberProgress[];
  /** The version of the roster that named the folder when the node was enrolled. Older rosters do not apply to it. */
  readonly since: number;
  /** True if the folder was found to be an older copy. Its other records then belong to no member any more. */
  readonly isStale: boolean;
}
