/** Support for shrinking runs of entities: smaller scenarios, and the cost of a step. */

import type { Step } from '../../../core/machine/machine.js';
import { smallerKeyValue } from '../smaller.js';
import { fewerActions } from './operator-plan.js';
import { stormWithoutCluster, type EntityScenario, type EntityShape } from './scenario.js';
import type { HandlerStep } from './without-cluster.js';

export function* smallerEntities(scenario: EntityScenario): Iterable<EntityScenario> {
  const { settings } = scenario;
  for (const operator of fewerActions(settings.operator ?? []))
    yield { ...scenario, settings: { ...settings, operator } };
  const { restoreFrom, ...unrestored } = settings;
  if (restoreFrom !== undefined) yield { ...scenario, settings: unrestored };
  const { full, ...roomy } = settings;
  if (full !== undefined) yield { ...scenario, settings: roomy };
  if (settings.withoutCluster !== true) yield* smallerKeyValue(scenario) as readonly EntityScenario[];
  else if (settings.keys > 1) yield { ...scenario, settings: { ...settings, keys: 1 } };
}

const OPERATIONS = [1, 2, 3, 4, 6, 8, 12, 20, 40];
const SEEDS = 32;

/**
 * Scenarios of a few messages without the cluster, under many seeds. Removing a message changes the delays and faults of all
 * later ones, so a new search is often cheaper than shrinking. The last candidate is the given run with one client and one id,
 * for a bug that needs many messages to one entity.
 */
export function* smallStorms(of: EntityShape, given: EntityScenario): Iterable<EntityScenario> {
  const { settings, workload } = given;
  const shape = { ...of, isOperated: settings.operator !== undefined };
  const isAlone = settings.withoutCluster === true;
  const asked =
    workload.operations?.length ?? workload.clients * workload.operationsPerClient - workload.skip.length;
  for (const count of OPERATIONS.filter((each) => each < asked))
    for (let i = 0; i < SEEDS; i += 1) {
      const seed = given.seed + count * SEEDS + i;
      const storm = isAlone && i % 2 === 0 ? { ...given, seed } : stormWithoutCluster(shape, seed);
      yield withOperations(storm, count, count % 2 === 0 && i % 4 < 2 ? 2 : 1);
    }
  const alone = isAlone ? given : stormWithoutCluster(shape, given.seed);
  yield withOperations({ ...alone, settings: { ...alone.settings, keys: 1 } }, asked, 1);
}

function withOperations(storm: EntityScenario, count: number, clients: number): EntityScenario {
  const { operations: _, seed: __, ...workload } = storm.workload;
  return {
    ...storm,
    workload: { ...workload, clients, operationsPerClient: count / clients, skip: [] },
  };
}

/** The number of bytes of state that cost about as much as one event. Each message decodes and encodes the state of its entity. */
const BYTES_PER_EVENT = 200;

export function handlerWork({ notices = [] }: Step<unknown, unknown>): number {
  return (
    (notices as readonly Partial<HandlerStep>[]).reduce(
      (sum, { record }) => sum + (record?.state?.length ?? 0),
      0,
    ) / BYTES_PER_EVENT
  );
}
