/** A post is the output of one turn of a thread for another thread. Workers exchange posts only with the main thread. */

import type { Timestamp } from '../../clock/hybrid-clock.js';
import type { Addressed, Reply } from '../../actors/outbox.js';
import type { Shared } from '../../actors/turn.js';
import type { Persist, Read, ReadCompleted } from '../../machine/machine.js';
import type { GroupId, WriteNumber } from '../../machine/units.js';
import type { ActorMessage } from '../../messages/actor-message.js';
import type { Stored } from '../../messages/disk.js';
import { MAIN_THREAD, threadAddress } from '../../messages/thread-post.js';
import type { ChangeNotice } from '../../watches/change.js';
import type { NodeEvent } from '../host.js';
import type { GroupTransfer } from './parcel.js';
import type { Usage } from './state.js';
import type { GroupNews } from './summary.js';

interface Post {
  /** The newest timestamp that the sender gave. */
  readonly clock: Timestamp;
  readonly mail: readonly ActorMessage[];
  readonly parcels: readonly GroupTransfer[];
}

export interface PostToWorker extends Post {
  /** The node-wide state that workers need; undefined while it has not changed. */
  readonly shared: Shared | undefined;
  /** The newest write of the worker that is durable; undefined for no news. */
  readonly durable: WriteNumber | undefined;
  /** The newest write of the worker whose Puts with `inBackground` are durable too. */
  readonly background?: WriteNumber | undefined;
  readonly loaded: readonly ReadCompleted<Stored>[];
  /** The answers to requests that the worker took directly and then passed to the main thread. */
  readonly replies: readonly Reply[];
  /** The groups that the worker must hand back to the main thread. No message for them follows. */
  readonly recalls: readonly GroupId[];
}

export interface PostToMain extends Post {
  readonly news: readonly GroupNews[];
  readonly write: Persist<Stored> | undefined;
  readonly reads: readonly Read[];
  readonly toPeers: readonly Addressed[];
  readonly notices: readonly ChangeNotice[];
  /** The worker's memory usage and load. Sent once in a heartbeat interval, and when groups come or go. */
  readonly report: WorkerReport | undefined;
}

export interface WorkerReport {
  readonly usage: Usage;
  /** For each group: the operations submitted and the writes applied since the last report. See `Threads.work`. */
  readonly work: readonly { readonly group: GroupId; readonly amount: number }[];
}

export interface MoveOrder {
  readonly group: GroupId;
  readonly thread: number;
}

/**
 * The event that asks the main thread to move a group to a worker, or back. It is ignored for the meta partition, for a quiescent
 * group, and for a group that is already moving. It is also ignored until the node takes part in the cluster.
 */
export function moveEvent(group: GroupId, thread: number): NodeEvent {
  const body: MoveOrder = { group, thread };
  return { type: 'MessageReceived', from: threadAddress(MAIN_THREAD), message: { type: 'ThreadPost', body } };
}
