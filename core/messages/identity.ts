/**
 * What nodes say to each other about who they are, and what each keeps of that on its disk. `identity.ts` has the rules.
 */

import type { NodeId } from '../machine/units.js';
import type { Roster } from '../placement/roster.js';

export type IdentityMessage = IdentityAsk | IdentityAnswer | ProgressNote;

/** The sender wants to take part in a cluster: who does the receiver say that it is? Sent to nodes, not to members. */
export interface IdentityAsk {
  readonly type: 'IdentityAsk';
  /** The id of the sender's data folder. */
  readonly storage: string;
  /** The cluster that the folder belongs to; empty for none, or one that has no id yet. */
  readonly cluster: string;
  /** The member whose promises the folder holds; 0 for none. */
  readonly member: NodeId;
  /** See `Identity.progress`. */
  readonly progress: number;
  /** Where the sender is reached; empty when it does not say. */
  readonly address: string;
}

export interface IdentityAnswer {
  readonly type: 'IdentityAnswer';
  /** The folder of the node that answers: the same fields as in `IdentityAsk`. */
  readonly storage: string;
  readonly cluster: string;
  readonly member: NodeId;
  /** The folder holds data of a cluster, even if it cannot speak for a member any more. */
  readonly holdsData: boolean;
  /** The highest progress that anybody has told the answering node of the asking member; 0 for none. */
  readonly progress: number;
  /** The member that the asking node would replace was heard of just now. */
  readonly isInUse: boolean;
  /** Nodes for which the operator does not want to wait when the cluster is created. */
  readonly without: readonly NodeId[];
  /** Those with whom the cluster began; empty where the answering node does not know. */
  readonly founders: readonly Founder[];
  /** The newest roster that it knows to be agreed; absent where it knows none. */
  readonly roster?: Roster;
}

/** How far the sender's storage is. */
export interface ProgressNote {
  readonly type: 'ProgressNote';
  readonly member: NodeId;
  readonly progress: number;
}

/** A member with whom the cluster began. */
export interface Founder {
  readonly node: NodeId;
  /** Its folder. Absent in clusters that are older than these ids, empty for a node that was not there yet. */
  readonly storage?: string;
}

export interface MemberProgress {
  readonly member: NodeId;
  readonly progress: number;
}

/** Who the owner of a folder is. */
export interface StoredIdentity {
  readonly type: 'Identity';
  readonly node: NodeId;
  readonly storage: string;
  readonly cluster: string;
  /** 0 while no cluster has taken the folder in. */
  readonly member: NodeId;
  readonly founders: readonly Founder[];
  /** The newest that was heard of others. */
  readonly heard: readonly MemberProgress[];
  /** The version of the roster that named the folder when the node was taken in: older ones say nothing about it. */
  readonly since: number;
  /** The folder was found to be an older copy: the records beside this one speak for no member any more. */
  readonly isStale: boolean;
}
