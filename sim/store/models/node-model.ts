/**
 * A model of whole store nodes for exhaustive exploration: `createNode` with one partition, as production runs it, including
 * request routing and the key/value store.
 *
 * It is slower than the model of a bare Raft group and has more states, because equivalent states are not merged: a state keeps
 * its absolute times and write numbers. It suits small bounds, and its counterexamples can be written as traces for `wavetank
 * replay`.
 */

import { radixGet } from '../../../core/collections/radix-array.js';
import type { StoredRecord } from '../../../core/machine/machine.js';
import { nodeId, revision } from '../../../core/machine/units.js';
import type { NodeAnswer, NodeRequest } from '../../../core/messages/admin.js';
import type { Stored } from '../../../core/messages/disk.js';
import { groupMessagesOf } from '../../../core/messages/group-messages.js';
import type { NodeMessage } from '../../../core/messages/node-message.js';
import { createNode } from '../../../core/node/node.js';
import type { GroupState, NodeState } from '../../../core/node/state.js';
import type { ClientCall } from '../../../core/operations/command.js';
import { SetFlag } from '../../../core/operations/key-value-command.js';
import { DEFAULT_NODE_OPTIONS } from '../../../core/settings/options.js';
import { machineModel } from '../../explore/machine-model.js';
import type { Bounds, MachineAction, MachineModel } from '../../explore/machine-spec.js';
import { sometimesHolds } from '../../explore/model.js';
import type { TraceLine } from '../../trace/record.js';
import { createDurableView, noteChange, type DurableView } from '../check/raft/durable-view.js';
import { scenarioOf as profileScenario } from '../profiles/profiles.js';
import type { KeyValueScenario } from '../settings.js';
import { describeMessage } from '../trace/describe.js';
import { createRecorder } from '../trace/node-notation.js';
import { createWatch, type Lens, type RaftMemory } from './raft/watch.js';
import { nameIn } from '../../../core/operations/operation-table.js';

export interface NodeBound {
  readonly nodes: number;
  readonly disk: 'instant' | 'slow';
  readonly bounds: Bounds;
  /** The number of writes of one key. The reads follow them, and each request may go to any node. */
  readonly writes: number;
  readonly reads: number;
}

/** The default bound of `wavetank explore --model node`. */
export const DEFAULT_NODE_BOUND: NodeBound = {
  nodes: 3,
  disk: 'instant',
  bounds: { timers: { timer: 1 }, crashes: 0, losses: 0, duplicates: 0, inFlight: 4 },
  writes: 1,
  reads: 0,
};

export type NodeModel = MachineModel<NodeState, NodeMessage, NodeRequest, NodeAnswer, Stored, RaftMemory>;

/** This is so long that no request times out or is retried within a bound. That would need one more timer. */
const TIMEOUT_MS = 1_000_000;

const NODE = {
  ...DEFAULT_NODE_OPTIONS,
  partitions: 1,
  // No meta partition: it would be a second Raft group, and one is enough to explore.
  meta: false,
  heartbeatIntervalMs: 500,
  electionTimeoutMs: 1_000,
  quiesceAfterMs: 0,
  sendsNoProbes: true,
  requestTimeoutMs: TIMEOUT_MS,
  forwardTimeoutMs: TIMEOUT_MS,
};
const KEY = 'key';

export function nodeModel({ nodes, disk, bounds, writes, reads }: NodeBound): NodeModel {
  const voters = Array.from({ length: nodes }, (_, i) => nodeId(i + 1));
  const requests: readonly ClientCall[] = [
    ...Array.from({ length: writes }, (_, i): ClientCall => ({
      operation: {
        type: 'Set',
        key: KEY,
        value: Uint8Array.of(i + 1),
        flags: SetFlag.set,
        compareValue: null,
        compareRevision: revision(0),
      },
    })),
    ...Array.from({ length: reads }, (): ClientCall => ({ operation: { type: 'Get', key: KEY } })),
  ];
  const rules = {
    maxInflightAppends: NODE.maxInflightAppends,
    maxInflightBytes: NODE.maxInflightBytes,
    electionTimeoutMs: NODE.electionTimeoutMs,
    heartbeatIntervalMs: NODE.heartbeatIntervalMs,
    rules: 'all' as const,
  };
  return machineModel<NodeState, NodeMessage, NodeRequest, NodeAnswer, Stored, RaftMemory>({
    nodes,
    machineOf: (node) => createNode({ ...NODE, node, voters }),
    disk,
    bounds,
    requests,
    watch: createWatch(rules, LENS),
    properties: [
      sometimesHolds('somebody leads', ({ history }) => history.value.group.leaders.size > 0),
      sometimesHolds('something is committed', ({ history }) => history.value.group.committed.length > 1),
    ],
    describeMessage,
    describeRequest(request) {
      if ('admin' in request) return request.admin.type;
      if ('ranges' in request) return request.ranges.type;
      if ('transaction' in request) return request.transaction.type;
      const { operation } = 'direct' in request ? request.direct : request;
      return `${operation.type.toLowerCase()} ${nameIn(operation)}`;
    },
  });
}

/** Records a path through the model as the lines of a trace, with the scenario for the trace's header. */
export function traceOf(
  bound: NodeBound,
  actions: readonly MachineAction<NodeMessage, NodeRequest>[],
): { readonly scenario: KeyValueScenario; readonly lines: readonly TraceLine[] } {
  const lines: TraceLine[] = [];
  nodeModel(bound).walk(
    actions,
    // An exploration has no real time, so each step takes one millisecond.
    createRecorder(lines, () => lines.length * 1_000),
  );
  return { scenario: scenarioOf(bound), lines };
}

/**
 * A replay needs only the nodes and their options from a scenario. The other fields are those of a run without faults, and are
 * not used.
 */
function scenarioOf({ nodes }: NodeBound): KeyValueScenario {
  const calm = profileScenario('calm', 0);
  const workload = { ...calm.workload, clients: 0 };
  const { partitions, ...node } = NODE;
  return { ...calm, nodes, settings: { ...calm.settings, partitions, node }, workload };
}

function viewOf(stored: readonly StoredRecord<Stored>[]): DurableView {
  const view = createDurableView();
  for (const { key, value } of stored) noteChange(() => view, { type: 'Put', key, value });
  return view;
}

const LENS: Lens<NodeState, NodeMessage, NodeRequest, NodeAnswer, Stored> = {
  raftOf: ({ groups }) => (radixGet(groups, 1) as GroupState).raft,
  viewOf,
  // With one partition, a node's message has at most one Raft message.
  messageOf: (message) => groupMessagesOf(message)[0]?.message,
  isRead: (request) => 'operation' in request && request.operation.type === 'Get',
  indexOf: (answer) => ('servedAt' in answer ? answer.servedAt?.index : undefined),
};
