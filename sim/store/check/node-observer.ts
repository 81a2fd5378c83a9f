/** An observer of the store's nodes. */

import type { Stored } from '../../../core/messages/disk.js';
import type { NodeMessage } from '../../../core/messages/node-message.js';
import type { NodeState } from '../../../core/node/state.js';
import type { ClientAnswer, ClientCall } from '../../../core/operations/command.js';
import type { Observer } from '../../world/state.js';

/** @opaque */
export type NodeObserver = Observer<NodeState, NodeMessage, ClientCall, ClientAnswer, Stored>;
