/** An operator of a `TestCluster`. */

import { nodeId } from '../../../core/machine/units.js';
import type { AdminAnswer, AdminCommand, ChangeMembers } from '../../../core/messages/admin.js';
import type { InFlight, TestCluster } from './support.js';

export type Filter = (one: InFlight) => boolean;

export function without(...nodes: readonly number[]): Filter {
  return ({ from, to }) => !nodes.includes(from) && !nodes.includes(to);
}

export function change(add: readonly number[], remove: readonly number[] = []): ChangeMembers {
  return {
    type: 'ChangeMembers',
    add: add.map((node) => ({ node: nodeId(node), address: `host-${node}:1`, role: 'voter' })),
    promote: [],
    remove: remove.map(nodeId),
    priorities: [],
  };
}

/** Asks, and lets time pass until the answer is there. */
export function order(cluster: TestCluster, at: number, admin: AdminCommand, filter?: Filter): AdminAnswer {
  const token = 1_000_000 + cluster.node(at).told.size;
  cluster.ask(at, token, { admin });
  for (let passed = 0; passed < 12_000; passed += 50) {
    cluster.pass(50, filter);
    const answer = cluster.node(at).told.get(token);
    if (answer !== undefined) return answer;
  }
  throw new Error(`node ${at} never answered`);
}
