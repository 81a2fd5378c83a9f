/** The host of the store's node. */

import type { NodeAnswer, NodeRequest } from '../../core/messages/admin.js';
import type { NodeState } from '../../core/node/state.js';
import type { Host } from '../host/host.js';

export type NodeHost = Host<NodeState, NodeRequest, NodeAnswer>;
