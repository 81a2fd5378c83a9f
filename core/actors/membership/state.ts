/** The state of the membership actor: the known roster, administrative requests, and the groups to reconcile with the roster. */

import { EMPTY_LIST } from '../../collections/list.js';
import { emptyRadixArray, type RadixArray } from '../../collections/radix-array.js';
import type { Health } from '../../health/state.js';
import type { GroupId, MonotonicMs, NodeId } from '../../machine/units.js';
import type { FullNode } from '../turn.js';
import type { AdminCommand, GroupReport } from '../../messages/admin.js';
import type { RetentionPolicies } from '../../partition/mvcc/policies.js';
import type { Upgrade } from '../../versions/cluster-version.js';
import type { Roster } from '../../placement/roster.js';

/** The mutable working copy of the membership actor during one turn. */
export interface MembershipActor {
  state: Membership;
}

export interface Membership {
  /**
   * The newest roster that this node knows to be agreed: applied by its own meta partition, or heard from a node that has applied it. Undefined as long as
   * the members never changed, and on a node that has not joined yet.
   */
  readonly roster: Roster | undefined;
  /**
   * The address book: the newest roster that was in the log at the start, committed or not. It is used only to find the other
   * nodes. With it a restarted node finds a cluster whose members have changed since its command line was written.
   */
  readonly book: Roster | undefined;
  /** Groups that this node leads and that are not as the roster says: they have other members, or should have another leader. */
  readonly work: RadixArray<GroupWork>;
  readonly tasks: readonly AdminTask[];
  readonly nextTask: number;
  /** True once this node was asked to hand over all its leaderships. It then avoids new ones. */
  readonly draining: boolean;
  /** True while this node's disk stalls. The node then hands over its leaderships, as when `draining`. */
  readonly isDiskStalled?: boolean;
  /** True while this node would lose the state of all its groups at a restart. @internal */
  readonly isDatabaseDamaged?: boolean;
  /** Absent until the cluster version has `nodeHealth`, and on a node without peers. */
  readonly health?: Health | undefined;
  /** As the host has last reported. @internal */
  readonly isOverloaded?: boolean;
  /** At most one for each node. @internal */
  readonly fullNodes?: readonly FullNode[];
  /** The nodes that have announced that they drain, and when each announcement expires. */
  readonly leaving: readonly Leaving[];
  /** This node campaigns later than others do, so that they win where they can. */
  readonly reluctant: boolean;
  /** When maintenance is due next; undefined while there is nothing to do. */
  readonly maintenanceAt: MonotonicMs | undefined;
  /** When leaders were last moved for the sake of an even distribution, and how many more may be moved now. */
  readonly placedAt: MonotonicMs;
  readonly movesLeft: number;
  /** Absent in a cluster that began at the current version. */
  readonly upgrade?: Upgrade;
  /** The retention policies, as the meta partition has applied them; absent if none was ever set. */
  readonly retention?: RetentionPolicies;
  /** When a restored or recovered cluster first ran, as the meta partition has applied it. @internal */
  readonly startedMs?: number;
}

export interface Leaving {
  readonly node: NodeId;
  readonly until: MonotonicMs;
}

export interface GroupWork {
  /** Since when this node leads the group with these members, or when it last tried to hand it over. */
  readonly since: MonotonicMs;
  /** Set if the group's preferred leader has just been chosen, so that the transfer need not wait for `placementSettleMs`. */
  readonly isUrgent?: true;
}

/** An administrative request under way, of a client of this node or of another node that forwarded it. */
export interface AdminTask {
  readonly number: number;
  readonly command: AdminCommand;
  readonly origin: AdminOrigin;
  readonly deadline: MonotonicMs;
  readonly stage: AdminStage;
  /** True once this request has proposed its change. If a later attempt finds the change made, the answer is `Done` and not `Unchanged`. */
  readonly wrote: boolean;
  /** A leader had the request and gave no result, so it may have made the change. */
  readonly isInDoubt?: true;
}

export type AdminOrigin =
  | { readonly type: 'Client'; readonly token: number }
  | { readonly type: 'Node'; readonly node: NodeId; readonly id: string };

export type AdminStage =
  /** The request is new or is being retried. It goes to the group's leader as soon as one is known. */
  | { readonly type: 'Seek' }
  /** Forwarded to the leader, whose answer is awaited until `retryAt`. */
  | { readonly type: 'Forwarded'; readonly to: NodeId; readonly retryAt: MonotonicMs }
  /** All members are asked for the status of the groups that they lead. */
  | {
      readonly type: 'Survey';
      readonly number: number;
      readonly begunAt: MonotonicMs;
      readonly askedAt: MonotonicMs;
      readonly reports: readonly MemberSurvey[];
    }
  /** The new roster is proposed. */
  | { readonly type: 'Writing' }
  /** Leadership is being handed over. */
  | { readonly type: 'Transferring'; readonly group: GroupId; readonly target: NodeId };

/** One member's report on the groups that it leads. */
export interface MemberSurvey {
  readonly node: NodeId;
  readonly groups: readonly GroupReport[];
  /** True if the member takes no part in Raft yet. See `SurveyAnswer` for this field and the following fields. */
  readonly isMuted: boolean;
  readonly clusterVersion?: number;
  readonly newestVersion?: number;
  readonly damagedGroups?: readonly GroupId[];
  readonly foundsWith?: number;
}

/** Whether this node hands over what it leads. */
export function isDraining({ draining, isDiskStalled }: Membership): boolean {
  return draining || isDiskStalled === true;
}

/** Whether this node hands over what it leads, or as much of it as it can without a loss. */
export function isUnwilling(state: Membership): boolean {
  return isDraining(state) || state.health?.isAvoided === true;
}

export function emptyMembership(book: Roster | undefined, reluctant: boolean): Membership {
  return {
    roster: undefined,
    book,
    work: emptyRadixArray(),
    tasks: EMPTY_LIST,
    nextTask: 0,
    draining: false,
    isDiskStalled: false,
    leaving: EMPTY_LIST,
    reluctant,
    maintenanceAt: undefined,
    placedAt: 0 as MonotonicMs,
    movesLeft: 0,
  };
}
