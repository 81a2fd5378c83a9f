/** A thread's state about the node's other threads. A node with one thread has none. */

import { emptyFifo, type Fifo } from '../../collections/fifo.js';
import { emptyRadixArray, type RadixArray } from '../../collections/radix-array.js';
import type { MemoryLimits, Shared } from '../../actors/turn.js';
import { monotonicMs, type MonotonicMs, type WriteNumber } from '../../machine/units.js';
import type { ActorMessage } from '../../messages/actor-message.js';
import type { Execution } from '../../messages/execution.js';
import { MAIN_THREAD } from '../../messages/thread-post.js';

export interface Threads {
  readonly own: number;
  /** By group: the operations that were submitted to it and the entries that it has applied. A worker counts since its last report. */
  readonly work: RadixArray<number>;
  /** When the next report is due: of a worker about its groups, or of the main thread about the node. */
  readonly reportAt: MonotonicMs;
  /** The state that the main thread last sent; on a worker, the state that it last received. */
  readonly shared: Shared | undefined;
  /** This thread's part of the node's memory; undefined for all of it. */
  readonly memory: MemoryLimits | undefined;

  // The fields that only the main thread uses.
  /** The workers that have groups, by thread. */
  readonly workers: RadixArray<WorkerView>;
  /** Writes of workers that are not durable yet, each with the write of the main thread that holds it. */
  readonly writes: Fifo<JoinedWrite>;
  /** Writes of workers whose Puts with `inBackground` may not be durable. */
  readonly backgroundWrites?: Fifo<JoinedWrite>;
  /** The groups that a worker was asked to hand back, each with the messages that wait for its arrival. */
  readonly returning: RadixArray<Fifo<ActorMessage>>;

  // The fields that only a worker thread uses.
  /** The clients' requests that the host gave directly to this worker, by token. */
  readonly direct: RadixArray<DirectRequest>;
  readonly directCount: number;
  /** No direct request is overdue before this time. */
  readonly wakeAt: MonotonicMs | undefined;
}

export interface WorkerView {
  readonly groups: number;
  /** The worker's memory usage; undefined until its first report. */
  readonly usage: Usage | undefined;
}

/** The memory usage of the groups of one thread. */
export interface Usage {
  readonly keyBytes: number;
  readonly valueBytes: number;
  readonly unwrittenValueBytes: number;
  readonly waitingValueReads: number;
  readonly snapshotsWriting: number;
  readonly snapshotsSending: number;
  readonly snapshotsReceiving: number;
}

export interface JoinedWrite {
  readonly within: WriteNumber;
  readonly thread: number;
  readonly write: WriteNumber;
}

export interface DirectRequest {
  readonly execution: Execution;
  readonly since: MonotonicMs;
}

export const ONLY_MAIN: Threads = {
  own: MAIN_THREAD,
  work: emptyRadixArray(),
  reportAt: monotonicMs(0),
  shared: undefined,
  memory: undefined,
  workers: emptyRadixArray(),
  writes: emptyFifo(),
  returning: emptyRadixArray(),
  direct: emptyRadixArray(),
  directCount: 0,
  wakeAt: undefined,
};
