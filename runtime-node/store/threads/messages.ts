/** The messages between the main thread and a worker thread. */

import type { NodeOptions } from '../../../core/settings/options.js';
import type { GroupId } from '../../../core/machine/units.js';
import type { ThreadPost } from '../../../core/messages/thread-post.js';
import type { ClientLimits } from '../../service/http/limits.js';

export interface WorkerData {
  readonly thread: number;
  readonly options: NodeOptions;
  readonly limits: Partial<ClientLimits>;
  /** `monotonicOrigin` of the main thread. */
  readonly origin: number;
}

/** A message between the state machines of two threads, or a message about direct requests. */
type Carried = ThreadPost | { readonly type: 'Direct'; readonly message: unknown };

export type ToWorker =
  | Carried
  /** Tells the worker to copy a partition to the main thread in advance, because the partition is about to move back. */
  | { readonly type: 'Copy'; readonly group: GroupId }
  /** Asks for a full garbage collection. */
  | { readonly type: 'Collect' }
  | { readonly type: 'Ping' };

export type FromWorker =
  | Carried
  | { readonly type: 'Copied'; readonly group: GroupId }
  /** `heapBytes`: the live heap of the worker, without what it had before its first partition. */
  | { readonly type: 'Pong' | 'Collected'; readonly heapBytes: number }
  /** The worker's machine has failed or halted. */
  | { readonly type: 'Fatal'; readonly reason: string; readonly stack: unknown };
