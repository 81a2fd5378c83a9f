/** What the live page shows of a replicated service and of a user's own machine. It has nothing of their state's contents. */

import { nodeId } from '../../../core/machine/units.js';
import type { Code } from '../../../core/replicated/code.js';
import type { Answer, ClientRequest, Outcome } from '../../../core/replicated/protocol.js';
import { nodeOf } from '../../../core/replicated/roster.js';
import type { ReplicatedState } from '../../../core/replicated/state.js';
import { groupsOf } from '../../../sim/faults/node-groups.js';
import type { NodeView } from '../../../sim/live/report.js';
import type { AnySystem } from '../../../sim/system/system.js';
import { formatAddress } from '../../adapter/support/address.js';
import { conditionOf, describeReplica, type Links } from '../live/replicas.js';
import { groupStatusOf } from './operator-routes.js';
import type { ProcessOptions } from './process-options.js';
import { healthReportOf } from './replicated-health.js';

export type MachineView = Pick<NodeView, 'system' | 'members' | 'partitions'>;

export function replicatedView(code: Code, state: ReplicatedState, links: Links): MachineView {
  const health = healthReportOf(state);
  return {
    system: { type: 'replicated', name: code.name, reads: [...code.reads.keys()] },
    members: (state.replica?.roster ?? state.founders).map(({ node, address, role }) => ({
      node,
      address,
      status: role,
      ...conditionOf(node, health, links),
    })),
    partitions: [describeReplica(groupStatusOf(state), state.raft, nodeOf)],
  };
}

export function ownView(
  system: AnySystem,
  { node: self, peers }: ProcessOptions,
  state: unknown,
  links: Links,
): MachineView {
  const health = { self: nodeId(self), avoided: [], detours: [] };
  return {
    system: { type: 'machine', name: system.name, isLeader: leadsAny(system, state, self, peers.size) },
    members: [...peers]
      .sort(([a], [b]) => a - b)
      .map(([node, address]) => ({
        node,
        address: formatAddress(address),
        kind: system.deployment?.roleOf?.(node, peers.size)?.name,
        ...conditionOf(node, health, links),
      })),
    partitions: [],
  };
}

function leadsAny(system: AnySystem, state: unknown, node: number, nodes: number): boolean {
  try {
    return groupsOf({ groups: system.assumes?.groups }, nodes).some(
      (members, i) => members.includes(node) && system.leads(state, i + 1, node),
    );
  } catch {
    // These functions of the definition are for the simulator, which reports their errors. They must not stop a real node.
    return false;
  }
}

/** The name under which the page counts a request. Only the definition gives names, and never a client. */
export function operationOf(code: Code, request: ClientRequest): string {
  if (!('read' in request)) return 'position' in request ? 'new session' : 'command';
  const kind = request.seen === undefined ? 'read' : 'watch';
  return code.reads.has(request.read) ? `${kind} ${request.read}` : kind;
}

/** For each command or read in the answer: its code if it was not served, and otherwise undefined. */
export function failuresIn(answer: Answer, count: number): readonly (string | undefined)[] {
  const ofOutcome = (outcome: Outcome | Answer): string | undefined =>
    outcome.type === 'Refused' ? outcome.code : undefined;
  if (answer.type === 'Batch' && answer.outcomes.length > 0) return answer.outcomes.map(ofOutcome);
  const isUnavailable = answer.type === 'Retry' || answer.type === 'Forgotten';
  return Array.from({ length: count }, () => (isUnavailable ? 'unavailable' : ofOutcome(answer)));
}
