/** The hooks for ranges and replicas in a run: the operator, the faults, and the final checks. */

import { mapForEach } from '../../../core/collections/ordered-map.js';
import { radixForEach } from '../../../core/collections/radix-array.js';
import { describeSpan } from '../../../core/keys/key-span.js';
import { nodeId, type NodeId } from '../../../core/machine/units.js';
import { foundingRoster } from '../../../core/placement/roster.js';
import type { RunContext } from '../../system/system.js';
import { PropertyBroken } from '../../world/state.js';
import type { NodeObserver } from '../check/node-observer.js';
import { createRangeRules, type RangeRules } from '../check/range-rules.js';
import { createCluster, type Reference } from '../check/reference.js';
import { ownsAt } from '../check/reference/ownership.js';
import { newestRoster, unsettled } from '../members.js';
import type { NodeWorld } from '../replicas.js';
import type { KeyValueScenario } from '../settings.js';
import { armStrikes, type AtStep } from '../strikes.js';
import { startOperator } from './operator.js';
import { checkNoRemains, misplaced, rosterOfGroup } from './placed.js';
import type { StepName } from './settings.js';

export interface RangeHooks {
  readonly rules: RangeRules;
  around(observer: NodeObserver): NodeObserver;
  start(world: NodeWorld): void;
  /** The voters of each partition for which the partition map names specific replicas. */
  electorates(): readonly (readonly number[])[];
  /** Describes why ranges, members or replicas have not reached their final places; undefined if they have. */
  unsettled(nodes: NodeWorld['nodes'], healed: readonly NodeId[]): string | undefined;
  /** @throws PropertyBroken if a replica that has applied all of its log has keys that its partition does not own. */
  checkPurged(nodes: NodeWorld['nodes']): void;
}

export function createRangeHooks(
  { settings, nodes: founders }: KeyValueScenario,
  references: Reference[],
  context: RunContext,
): RangeHooks {
  const { partitions, ranges } = settings;
  const founding = foundingRoster({ voters: Array.from({ length: founders }, (_, i) => nodeId(i + 1)) });
  let actor = 0 as NodeId;
  let inject: AtStep<StepName> | undefined;
  const rules = createRangeRules(createCluster(partitions, references), context, (name, step) =>
    inject?.(actor, name, step),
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
    electorates: () =>
      rules.map().partitions.flatMap(({ replicas }) => (replicas.length > 0 ? [replicas] : [])),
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
      inject = armStrikes(world, ranges.strikes, context);
      startOperator(world, ranges.commands, rules, context);
    },
    unsettled(nodes, healed) {
      const map = rules.map();
      const { move, retiring, unregistering } = map.head;
      if (move !== undefined) return `the ${move.kind} of ${describeSpan(move.span)} is ${move.phase}`;
      if (retiring.length > 0) return `partitions ${retiring.join(', ')} are not removed`;
      if (unregistering.length > 0) return `${unregistering.join(', ')} is still registered`;
      const well = nodes.filter(({ id }) => healed.includes(id));
      const roster = ranges && (newestRoster(well) ?? founding);
      return (
        unsettled(nodes, healed, groups(), roster && ((group) => rosterOfGroup(map, roster, group))) ??
        (roster && misplaced(settings, map, groups(), roster, well))
      );
    },
    checkPurged(nodes) {
      if ((ranges === undefined && rules.spaces.size === 0) || rules.map().head.move !== undefined) return;
      checkNoRemains(nodes);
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
