/**
 * Follows the splits and merges of key ranges through the committed logs. It checks each version of the partition map, and
 * reports each completed step of a move as a coverage point.
 */

import { META_GROUP } from '../../../core/placement/roster.js';
import type { Operation } from '../../../core/operations/command.js';
import { MAP_HEAD_KEY, type MovePhase } from '../../../core/operations/range-command.js';
import type { RangeMove } from '../../../core/placement/map-records.js';
import type { RunContext } from '../../system/system.js';
import { checkMap, readMap, type KnownMap } from './map-rules.js';
import type { Cluster, Reference } from './reference.js';
import { latest } from './reference/timeline.js';

/** A move whose target does not serve its keys yet. */
export interface Copying extends Pick<RangeMove, 'span'> {
  /** The phases that its source and its target have entered. */
  readonly phases: readonly MovePhase[];
}

export interface RangeRules {
  readonly copying: () => Copying | undefined;
  readonly cluster: Cluster;
  /** The key spaces that were ever registered. */
  readonly spaces: ReadonlySet<string>;
  map(): KnownMap;
  /** Every committed version of the partition map, oldest first. */
  readonly versions: readonly KnownMap[];
  /** The ids of the partitions that serve keys: those to which keys are hashed, and those that own a range. */
  serving(): readonly number[];
  replicaStep(step: ReplicaStep): void;
  /** Called when a group's reference model has executed the entry at `index`. `operation` is the entry's only operation. */
  executed(reference: Reference, index: number, operation: Operation | undefined): void;
}

/** The steps of a range move, each of which a leader commits. `ended` follows the purge or the rollback. */
export const RANGE_STEPS = [
  'planned',
  'sending',
  'receiving',
  'imported',
  'frozen',
  'ceded',
  'active',
  'cut over',
  'purged',
  'cancelled',
  'ended',
] as const satisfies readonly (MovePhase | 'planned' | 'imported' | 'cut over' | 'purged' | 'ended')[];
export type RangeStep = (typeof RANGE_STEPS)[number];

/** The steps of a replica move, each of which a leader commits or a node performs. */
export const REPLICA_STEPS = [
  'replicas planned',
  'replica created',
  'learner added',
  'voters changed',
  'replica dropped',
] as const;
export type ReplicaStep = (typeof REPLICA_STEPS)[number];

export function createRangeRules(
  cluster: Cluster,
  context: Pick<RunContext, 'reach'>,
  onStep?: (name: string, step: RangeStep | ReplicaStep) => void,
): RangeRules {
  const spaces = new Set<string>();
  let map = readMap(cluster, undefined);
  const versions = [map];

  const did = (step: RangeStep, { head }: KnownMap): void => {
    if (head.move === undefined) return;
    context.reach(`${head.move.kind} ${step}`);
    onStep?.(`${head.move.kind} ${step}`, step);
  };

  const replicaStep = (step: ReplicaStep): void => {
    context.reach(step);
    onStep?.(step, step);
  };

  const mapChanged = (meta: Reference): void => {
    const before = map;
    map = readMap(cluster, meta);
    versions.push(map);
    checkMap(cluster, before, map);
    for (const { keySpace } of map.ranges) spaces.add(keySpace);
    const [was, is] = [before.head.move, map.head.move];
    if (map.head.lastMove !== before.head.lastMove) did('cut over', before);
    if (was !== undefined && was.number !== is?.number) did('ended', before);
    if (is !== undefined && was?.number !== is.number) did('planned', map);
    const replicasIn = ({ partitions }: KnownMap, id: number): string =>
      partitions.find((one) => one.id === id)?.replicas.join() ?? '';
    if (map.partitions.some(({ id }) => replicasIn(map, id) !== replicasIn(before, id)))
      replicaStep('replicas planned');
    if (map.partitions.length < before.partitions.length) context.reach('partition removed');
    const isGone = (keySpace: string): boolean => !map.ranges.some((range) => range.keySpace === keySpace);
    if (before.ranges.some(({ keySpace }) => isGone(keySpace))) context.reach('key space unregistered');
  };

  return {
    cluster,
    spaces,
    map: () => map,
    versions,
    copying() {
      const { move } = map.head;
      if (move?.phase !== 'copying') return undefined;
      const phases = [move.source, move.target].flatMap(
        (group) => cluster.references[group]?.stages.filter((stage) => stage.move === move.number) ?? [],
      );
      return { span: move.span, phases: phases.map(({ phase }) => phase) };
    },
    replicaStep,
    serving: () =>
      cluster.references.flatMap((_, group) =>
        group !== META_GROUP && (group <= cluster.pool || ownsRange(cluster.references[group], map))
          ? [group]
          : [],
      ),
    executed(reference, index, operation) {
      if (operation === undefined) return;
      if (operation.type === 'ChangeMap') {
        if ((latest(reference.map, MAP_HEAD_KEY)?.revision ?? 0) !== map.head.version) mapChanged(reference);
        return;
      }
      const stage = reference.stages.at(-1);
      if (!('move' in operation) || stage?.move !== operation.move || stage.move !== map.head.move?.number)
        return;
      if (stage.index === index && stage.phase !== 'none') did(stage.phase, map);
      else if (operation.type === 'ImportRange') did('imported', map);
      else if (operation.type === 'PurgeRange') did('purged', map);
    },
  };
}

function ownsRange(reference: Reference | undefined, { ranges }: KnownMap): boolean {
  const newest = reference?.moves.at(-1);
  return newest?.type === 'arrived' || ranges.some(({ partition }) => partition === reference?.group);
}
