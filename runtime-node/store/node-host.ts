/** The host of the store's node. */

import type { NodeAnswer, NodeRequest } from '../../core/messages/admin.js';
import type { NodeState } from '../../core/node/state.js';
import type { Host } from '../host/host.js';

export interface WorkCounts {
  turns: number;
  syncs: number;
  frames: number;
}

export interface NodeHost extends Host<NodeState, NodeRequest, NodeAnswer> {
  readonly work: Readonly<WorkCounts>;
}
