/** Messages to membership, which has the roster and administrative requests, and brings groups closer to the roster. */

import type { ClusterVersion } from '../versions/cluster-version.js';
import type { GroupId, MonotonicMs, NodeId } from '../machine/units.js';
import type { TransferStart } from '../raft/transfer.js';
import type { AdminAnswer, AdminCommand } from './admin.js';
import type { ClusterMessage, ForwardResult } from './node-message.js';
import type { Roster } from '../placement/roster.js';

export type ToMembership =
  /** A client of this node has an administrative request. */
  | {
      readonly to: 'membership';
      readonly type: 'AdminRequested';
      readonly token: number;
      readonly command: AdminCommand;
    }
  /** A message about the members, from another node. */
  | {
      readonly to: 'membership';
      readonly type: 'MessageReceived';
      readonly from: NodeId;
      readonly message: ClusterMessage;
    }
  /** The meta partition has applied a change of its keys: there may be a new roster. */
  | { readonly to: 'membership'; readonly type: 'MetaApplied' }
  /** This node leads the group anew, or its members have changed. */
  | { readonly to: 'membership'; readonly type: 'GroupChanged'; readonly group: GroupId }
  /** The partition map may want other members or another leader for a group that this node leads. */
  | { readonly to: 'membership'; readonly type: 'RecordChanged'; readonly group: GroupId }
  /**
   * The node that is to lead all partitions has changed, or the leaders are to be spread again. Unless `isUrgent`, the transfers
   * wait for `placementSettleMs`.
   */
  | { readonly to: 'membership'; readonly type: 'LeaderPlaceChanged'; readonly isUrgent: boolean }
  /** Placement has proposed the change that the request asks for. */
  | { readonly to: 'membership'; readonly type: 'PlacementProposed'; readonly task: number }
  | {
      readonly to: 'membership';
      readonly type: 'PlacementAnswered';
      readonly task: number;
      readonly answer: AdminAnswer;
    }
  /** No leader of the meta partition is known any more. */
  | { readonly to: 'membership'; readonly type: 'MetaLeaderLost' }
  /** The answer to `Reconcile`. `isSettled` is true if the group's members are those in the roster. */
  | {
      readonly to: 'membership';
      readonly type: 'Reconciled';
      readonly group: GroupId;
      /** The roster of the request. A worker thread may answer after the roster has changed. */
      readonly roster: Roster;
      readonly isSettled: boolean;
    }
  /** The answer to `MoveLeader`. */
  | {
      readonly to: 'membership';
      readonly type: 'LeaderMoved';
      readonly group: GroupId;
      readonly isStarted: boolean;
    }
  /** The answer to `Transfer`. `target` is undefined if no other node can take the leadership. */
  | {
      readonly to: 'membership';
      readonly type: 'TransferStarted';
      readonly task: number;
      readonly target: NodeId | undefined;
      readonly start: TransferStart | undefined;
    }
  /** The result of the write of a roster. */
  | {
      readonly to: 'membership';
      readonly type: 'RosterWritten';
      readonly task: number;
      readonly summary: string;
      readonly result: ForwardResult;
    }
  /** Propose a roster that records the data folder of a member. */
  | { readonly to: 'membership'; readonly type: 'WriteRoster'; readonly roster: Roster }
  /** The disk has stalled, or answers again. */
  | { readonly to: 'membership'; readonly type: 'DiskStallChanged'; readonly isStalled: boolean }
  | { readonly to: 'membership'; readonly type: 'HeapReported' | 'DiskReported'; readonly isFull: boolean }
  | { readonly to: 'membership'; readonly type: 'OverloadReported'; readonly isOverloaded: boolean }
  | { readonly to: 'membership'; readonly type: 'DatabaseReported'; readonly isDamaged: boolean }
  /** Another node says that the upgrade of the cluster to this version is finalized. */
  | {
      readonly to: 'membership';
      readonly type: 'UpgradeHeard';
      readonly version: ClusterVersion;
      readonly beganLater: boolean;
    }
  /** The holds actor has something to do at this time. */
  | { readonly to: 'membership'; readonly type: 'WakeHolds'; readonly at: MonotonicMs }
  | { readonly to: 'membership'; readonly type: 'TimerDue' };
