/** An operator who compacts one node after the other, or changes the retention policies, during the fault phase. */

import { revision } from '../../core/machine/units.js';
import { RETENTION_POLICIES_KEY } from '../../core/operations/hold-command.js';
import { SetFlag } from '../../core/operations/key-value-command.js';
import { encodePolicies } from '../../core/partition/mvcc/policies.js';
import { hostRequest } from '../../core/messages/admin.js';
import { ask } from '../world/client-link.js';
import { callAt, nodesInUse } from '../world/state.js';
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

/**
 * Gives policies to some keys in use, and to their prefixes. Half of the policies keep everything, and the others remove dead
 * keys at once.
 *
 * @param keys the keys that were written so far.
 */
export function changePoliciesInTurn(
  world: NodeWorld,
  untilMs: number,
  keys: () => readonly string[],
  count: number = 0,
): void {
  const nodes = nodesInUse(world);
  const node = nodes[count % nodes.length];
  const chosen = keys()
    .filter((_, i) => (i + count) % 3 === 0)
    .slice(0, 4);
  const prefixes = new Set(chosen.flatMap((key) => [key, key.slice(0, -1)]));
  const policies = [...prefixes].map((prefix, i) => ({
    prefix,
    keepRevisions: 0,
    keepMs: 0,
    removeAfterMs: (i + count) % 2,
  }));
  const operation = {
    type: 'Set',
    key: RETENTION_POLICIES_KEY,
    value: encodePolicies(policies),
    flags: SetFlag.set,
    compareRevision: revision(0),
    compareValue: null,
  } as const;
  if (node?.state !== undefined) ask(world, node.id, { operation, isInternal: true }, () => undefined);
  const nextUs = world.nowUs + 2 * EVERY_US;
  if (nextUs < untilMs * 1_000)
    callAt(world, nextUs, () => changePoliciesInTurn(world, untilMs, keys, count + 1));
}
