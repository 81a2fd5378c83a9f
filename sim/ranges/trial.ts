/** The part of a run that is about ranges and replicas: its operator, its strikes, and what must be true at its end. */

import { describeSpan, mapForEach, radixForEach, type NodeId } from '../../core/index.js';
import type { NodeObserver } from '../check/node-rules.js';
import { createRangeRules, type RangeRules } from '../check/range-rules.js';
import { createCluster, type Reference } from '../check/reference.js';
import { ownsAt } from '../check/reference/ownership.js';
import type { NodeWorld } from '../key-value/replicas.js';
import type { KeyValueScenario } from '../key-value/settings.js';
import type { Desk } from '../system/system.js';
import { PropertyBroken } from '../world/world.js';
import { startOperator } from './operator.js';
import { armStrikes } from './strikes.js';

export interface RangeTrial {
  readonly rules: RangeRules;
  around(observer: NodeObserver): NodeObserver;
  start(world: NodeWorld): void;
  /** The groups that exist now. */
  groups(): readonly number[];
  /** What is still under way, in words; undefined for nothing. */
  unsettled(): string | undefined;
  /** @throws PropertyBroken if a replica that has applied all of its log has keys that its partition does not own. */
  checkPurged(nodes: NodeWorld['nodes']): void;
}

export function createRangeTrial(
  { settings }: KeyValueScenario,
  references: Reference[],
  desk: Desk,
): RangeTrial {
  const { partitions, ranges } = settings;
  let actor = 0 as NodeId;
  let strike: ReturnType<typeof armStrikes> | undefined;
  const rules = createRangeRules(createCluster(partitions, references), desk, (kind, step) =>
    strike?.(actor, kind, step),
  );
  const first = settings.node.meta ? 0 : 1;
  const pool = Array.from({ length: partitions + 1 - first }, (_, i) => first + i);
  const groups = (): readonly number[] => {
    const records = rules.map().partitions;
    return records.length === 0
      ? pool
      : [...pool, ...records.flatMap(({ id }) => (id > partitions ? [id] : []))];
  };
  return {
    rules,
    groups,
    around: (observer) =>
      ranges === undefined
        ? observer
        : {
            ...observer,
            stepped(node, before, turn, step, bent) {
              actor = node;
              observer.stepped(node, before, turn, step, bent);
            },
          },
    start(world) {
      if (ranges === undefined) return;
      strike = armStrikes(world, ranges.strikes, desk);
      startOperator(world, ranges.commands, rules, desk);
    },
    unsettled() {
      const { move, retiring, unregistering } = rules.map().head;
      if (move !== undefined) return `the ${move.kind} of ${describeSpan(move.span)} is ${move.phase}`;
      if (retiring.length > 0) return `partitions ${retiring.join(', ')} are not removed`;
      return unregistering.length > 0 ? `${unregistering.join(', ')} is still registered` : undefined;
    },
    checkPurged(nodes) {
      if (ranges === undefined || rules.map().head.move !== undefined) return;
      for (const { id, state } of nodes) {
        if (state === undefined) continue;
        radixForEach(state.groups, ({ partition }, group) => {
          const reference = references[group];
          if (reference?.effects.length !== partition.applied + 1 || !groups().includes(group)) return;
          mapForEach(partition.keys, (key) => {
            if (ownsAt(reference, key, partition.applied)) return;
            throw new PropertyBroken('moved keys are purged', `group ${group}, node ${id}: ${key} is left`);
          });
        });
      }
    },
  };
}
