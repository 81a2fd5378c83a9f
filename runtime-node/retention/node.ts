/** What the retention routes need of their node. */

import type {
  ClientAnswer,
  ClientCall,
  NodeAnswer,
  NodeId,
  NodeOptions,
  NodeRequest,
  NodeState,
} from '../../core/index.js';
import type { Host } from '../host/index.js';
import type { Log } from '../observe/log.js';
import type { Storage } from '../storage/open.js';

export interface RetentionNode {
  readonly options: NodeOptions;
  readonly host: Pick<Host<NodeState, NodeRequest, NodeAnswer>, 'request' | 'state'>;
  readonly storage: Pick<Storage<unknown>, 'folder' | 'compact'>;
  readonly clientUrlOf: (node: NodeId) => string | undefined;
  /** Absent on a node with one thread. */
  readonly onMainThread?: (<T>(work: () => Promise<T>) => Promise<T>) | undefined;
  readonly log: Log;
}

/** @throws HostStopped */
export function ask({ host }: RetentionNode, operation: ClientCall['operation']): Promise<ClientAnswer> {
  return host.request({ operation, isInternal: true }) as Promise<ClientAnswer>;
}
