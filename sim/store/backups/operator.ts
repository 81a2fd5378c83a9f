/** A simulated operator who takes backups on any node, again and again. After the faults have ended, one more backup must succeed. */

import type { RunContext } from '../../system/system.js';
import { drawBelow, streamOf } from '../../world/chance.js';
import { callAt, nodesInUse } from '../../world/state.js';
import type { NodeObserver } from '../check/node-observer.js';
import type { NodeWorld } from '../replicas.js';
import type { KeyValueScenario } from '../settings.js';
import type { BackupModel } from './rules.js';
import { createBackupTaker, type TakerParts } from './taker.js';

export interface BackupOperator {
  /** Wraps an observer of the nodes, so that a running backup follows the steps of its node. */
  around(observer: NodeObserver): NodeObserver;
  start(world: NodeWorld): void;
  /** Returns 1 until a backup has succeeded after the faults, and then 0. */
  unfinished(): number;
  /** Restores the backups, and has the model check them. @throws PropertyBroken */
  check(): void;
}

const MS = 1_000;
const BACKUPS_PER_RUN = 20;

export function createBackupOperator(
  scenario: KeyValueScenario,
  model: BackupModel,
  context: RunContext,
  threads?: TakerParts['threads'],
): BackupOperator {
  const random = streamOf(scenario.seed, 'backups');
  let draws = 0;
  const below = (bound: number): number => drawBelow(random, bound, (draws += 1));
  const taker = createBackupTaker(scenario, context, { below, committed: () => model.committed(), threads });
  const { files, taken } = taker;
  let isDone = false;

  function rest(world: NodeWorld): void {
    const ms = 1 + below(world.calm ? 200 : Math.ceil((2 * scenario.calm.atMs) / BACKUPS_PER_RUN));
    callAt(world, world.nowUs + ms * MS, () => begin(world));
  }

  function begin(world: NodeWorld): void {
    const nodes = world.calm ? world.nodes.filter(({ calm }) => calm) : nodesInUse(world);
    taker.take(world, nodes[below(Math.max(1, nodes.length))]?.id, (backup) => {
      isDone = backup?.isInCalm === true;
      if (!isDone) rest(world);
    });
  }

  return {
    around: (observer) => taker.around(observer),
    start: rest,
    unfinished: () => Number(!isDone),
    check: () => model.check({ files, taken, below, reach: (feature) => context.reach(feature) }),
  };
}
