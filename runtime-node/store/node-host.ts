/** The host of the store's node. */

import type { NodeAnswer, NodeRequest } from '../../core/messages/admin.js';
import type { NodeState } from '../../core/node/state.js';
import type { Host } from '../host/host.js';
import type { WorkCounts } from './observe/work-counts.js';

export interface NodeHost extends Host<NodeState, NodeRequest, NodeAnswer> {
  readonly work: Readonly<WorkCounts>;
}
