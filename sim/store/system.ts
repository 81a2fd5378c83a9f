/** The store as a system for the simulator: the nodes of `core/node`, their clients, and all their properties. */

import { isStateKey } from '../../core/actors/background-writer/journal.js';
import { radixGet } from '../../core/collections/radix-array.js';
import type { NodeId } from '../../core/machine/units.js';
import type { NodeAnswer, NodeRequest } from '../../core/messages/admin.js';
import type { Stored } from '../../core/messages/disk.js';
import type { NodeMessage } from '../../core/messages/node-message.js';
import type { NodeMachine } from '../../core/node/host.js';
import { createNode } from '../../core/node/node.js';
import type { NodeState } from '../../core/node/state.js';
import type { NodeOptions } from '../../core/settings/options.js';
import { STORE_SYSTEM } from '../system/forms.js';
import { runSystem, type Report } from '../system/run.js';
import type { HintedSystem, System } from '../system/system.js';
import type { NodeObserver } from './check/node-observer.js';
import { checkingWaits } from './check/waiting-rules.js';
import { APPEND_GOALS, MUST_REACH } from './check/raft/coverage-points.js';
import { LIMIT_GOALS, withLimitGoals } from './limits/goals.js';
import { bytesOf, kindOf } from './message-info.js';
import { typesOf } from './message-types.js';
import { beginMonths } from './months/run-hooks.js';
import { changesOf, nodeOptionsOf } from './node-options.js';
import { flagsOf } from './operator/flags.js';
import { beginOperated, OPERATOR_GOALS } from './operator/run-hooks.js';
import { STORE_ON_PAGE } from './playground.js';
import { FOCUSED_PROFILES, scenarioOf } from './profiles/profiles.js';
import { beginRun } from './run-hooks.js';
import { keyValueRules } from './schema.js';
import type { KeyValueScenario, KeyValueSettings } from './settings.js';
import { hostedIn, withEntities } from './side-clients/entities.js';
import { smallerKeyValue } from './smaller.js';
import { createThreadedNode } from './threads/machine.js';

/** The store as a system of the simulator. */
export type KeyValueSystem = System<
  KeyValueSettings,
  NodeState,
  NodeMessage,
  NodeRequest,
  NodeAnswer,
  Stored
>;

/** The options of `run`. */
export interface KeyValueRunOptions {
  /** Sees everything that happens, in addition to the rules. */
  readonly observer?: (nowUs: () => number) => NodeObserver;
  /** Replaces the store's machine, to test a changed node against the same checks. */
  readonly machineOf?: (options: NodeOptions) => NodeMachine;
}

/** Runs one scenario of the store. */
export function run(scenario: KeyValueScenario, options: KeyValueRunOptions = {}): Report {
  const { observer, machineOf } = options;
  return runSystem(keyValueSystem(machineOf), scenario, observer === undefined ? {} : { observer });
}

/** Makes the store as a system. `makeMachine` replaces `createNode`, for instance to test a changed node. */
export function keyValueSystem(
  makeMachine: (options: NodeOptions) => NodeMachine = createNode,
): KeyValueSystem {
  const machineOf =
    (scenario: KeyValueScenario) =>
    (node: NodeId, version: number): NodeMachine => {
      const options = {
        ...nodeOptionsOf(scenario, node),
        ...(flagsOf(version) ?? changesOf(scenario.settings, version)),
        ...hostedIn(scenario),
      };
      const { threads } = scenario.settings;
      const makeMain = (given: NodeOptions): NodeMachine => checkingWaits(makeMachine(given));
      return threads === undefined ? makeMain(options) : createThreadedNode(options, threads, makeMain);
    };
  const system: HintedSystem<KeyValueSettings, NodeState, NodeMessage, NodeRequest, NodeAnswer, Stored> = {
    name: STORE_SYSTEM,
    rules: keyValueRules,
    storm: (seed) => scenarioOf('storm', seed),
    flavours: FOCUSED_PROFILES.map((name) => (seed) => scenarioOf(name, seed)),
    sometimes: MUST_REACH,
    rareGoals: [...LIMIT_GOALS, ...APPEND_GOALS, ...OPERATOR_GOALS],
    parcels: { kindOf, bytesOf, typesOf },
    isState: isStateKey,
    toolHooks: STORE_ON_PAGE,
    smaller: smallerKeyValue,
    leads: (state, group) => radixGet(state.groups, group)?.raft.role === 'leader',
    machineOf,
    begin(scenario, context) {
      const { months, guides } = scenario.settings;
      if (months === true) return beginMonths(scenario, context);
      if (guides !== undefined) return beginOperated(scenario, guides, context);
      const hooks = withEntities(beginRun(scenario, context), scenario, context);
      return withLimitGoals(hooks, scenario, context, machineOf);
    },
  };
  return system;
}
