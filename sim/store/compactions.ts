/** An operator who compacts one node after the other, while the faults last. */

import { hostRequest } from '../../core/messages/admin.js';
import { ask, callAt, nodesInUse } from '../world/world.js';
import type { NodeWorld } from './replicas.js';

const EVERY_US = 900_000;

export function compactInTurn(world: NodeWorld, untilMs: number, count: number = 0): void {
  const nodes = nodesInUse(world);
  const node = nodes[(count >>> 1) % nodes.length];
  const step = count % 2 === 0 ? 'retention' : 'checkpoints';
  if (node?.state !== undefined) ask(world, node.id, hostRequest({ type: 'Compact', step }), () => undefined);
  const nextUs = world.nowUs + EVERY_US;
  if (nextUs < untilMs * 1_000) callAt(world, nextUs, () => compactInTurn(world, untilMs, count + 1));
}
