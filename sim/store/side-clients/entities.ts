/**
 * Adds entities and workflows to a run of the store. Their clients and rules are those of `entitySystem`, and run beside the store's
 * own. So entities meet splits, backups, changes of members and tiny limits.
 */

import type { NodeOptions } from '../../../core/settings/options.js';
import type { RunContext } from '../../system/system.js';
import { sizesOf } from '../../faults/storm.js';
import { beginOnCluster } from '../entities/on-cluster.js';
import { drawActions } from '../entities/operator-plan.js';
import type { EntityScenario } from '../entities/scenario.js';
import type { NodeHooks } from '../final-checks.js';
import type { KeyValueScenario } from '../settings.js';
import { ALWAYS, EFFECTS, ENTITY_TYPES, EVENTUALLY } from './application.js';
import { DIARY_TYPES } from './diaries.js';

const CLIENTS = 3;
const MESSAGES_OF_A_CLIENT = 14;

export function hostedIn({ settings }: KeyValueScenario): Pick<NodeOptions, 'entities'> {
  if (settings.sideClients?.includes('diaries') === true) return { entities: { types: DIARY_TYPES } };
  return settings.entities === true ? { entities: { types: ENTITY_TYPES, effects: EFFECTS } } : {};
}

export function withEntities(store: NodeHooks, scenario: KeyValueScenario, context: RunContext): NodeHooks {
  if (scenario.settings.entities !== true) return store;
  const entities = beginOnCluster(ofEntities(scenario), context, {
    versions: [ENTITY_TYPES],
    effects: EFFECTS,
    options: { mayFail: true, always: ALWAYS, eventually: EVENTUALLY },
  });
  const both = [store, entities];
  return {
    ...store,
    observer: {
      started: (...seen) => both.forEach(({ observer }) => observer.started(...seen)),
      stepped: (...seen) => both.forEach(({ observer }) => observer.stepped(...seen)),
      synced: (...seen) => both.forEach(({ observer }) => observer.synced(...seen)),
      crashed: (node) => both.forEach(({ observer }) => observer.crashed(node)),
    },
    startClients: (world) => both.forEach((hooks) => hooks.startClients(world)),
    unfinished: () => store.unfinished() + entities.unfinished(),
    // The store's hooks wait for the replicas, because they know which node has which partition.
    settled: (healed) => entities.settled([]) && store.settled(healed),
    describe: (healed) => `${entities.describe([])}; ${store.describe(healed)}`,
    judge() {
      const ofStore = store.judge();
      return ofStore.verdict === 'valid' ? entities.judge() : ofStore;
    },
    checked: () => ({ ...store.checked?.(), entities: true }),
  };
}

/** The scenario as the clients of entities see it. The store's operator takes the backups. */
function ofEntities(scenario: KeyValueScenario): EntityScenario {
  const { seed, calm, workload } = scenario;
  const { backups: _, ...settings } = scenario.settings;
  // The reserve of entities counts only on a full node.
  const fillsDisks = settings.tinyLimits?.includes('entityReserveBytes') === true;
  const operator = sizesOf(seed)('operator of workflows', [false, true])
    ? drawActions(seed, ['trip'], false)
    : [];
  return {
    ...scenario,
    settings: {
      ...settings,
      keys: 3,
      readPercent: 10,
      variety: 1_000,
      speedUp: 1,
      operator,
      ...(fillsDisks && { full: { what: 'disk', atMs: calm.atMs >>> 1 } }),
    },
    workload: {
      seed: seed + 1,
      clients: CLIENTS,
      operationsPerClient: MESSAGES_OF_A_CLIENT,
      thinkMs: Math.ceil(calm.atMs / MESSAGES_OF_A_CLIENT),
      clientTimeoutMs: workload.clientTimeoutMs,
      giveUpChance: workload.giveUpChance,
      skip: [],
      untilCalm: true,
    },
  };
}
