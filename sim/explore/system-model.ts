/**
 * Turns any system into a model. It has the same machines, `always` properties and clients' judge as a simulated run, and
 * explores every schedule within a bound.
 *
 * `eventually` properties are left to the simulator, because the bound cuts paths off before they finish.
 */

import { nodeId, type NodeId } from '../../core/machine/units.js';
import { groupsOf, type Groups } from '../faults/node-groups.js';
import type { Scenario } from '../scenario/scenario.js';
import { formOf } from '../system/form-of.js';
import { subjectOf } from '../system/plain-subject.js';
import { CheckRunner } from '../system/check-runner.js';
import { uncalledIn } from '../system/definition-mistakes.js';
import { checkOf, viewOfCluster } from '../system/properties.js';
import type { Cluster, Property } from '../system/property.js';
import type { System } from '../system/system.js';
import type { TraceLine } from '../trace/record.js';
import { createObserver } from '../trace/recorder.js';
import { failureBy, PropertyBroken } from '../world/state.js';
import { assumedBy, type AssumedSpec } from './assumed.js';
import { exploredClients, NO_HISTORY, type ClientHistory } from './client-history.js';
import { historyJudge } from './history-judge.js';
import { machineModel } from './machine-model.js';
import type { Bounds, MachineAction, MachineModel, World } from './machine-spec.js';
import type { Property as ModelProperty } from './model.js';
import { checksOf, faultsRuledOut } from './system-checks.js';
import { joinLists } from '../../core/machine/list-records.js';

/** The size of the cluster that `systemModel` explores. */
export interface SystemBound {
  /** Decides the settings of the machines, and what clients ask. */
  readonly seed: number;
  readonly nodes: number;
  readonly disk: 'instant' | 'slow';
  readonly bounds: Bounds;
  /** The number of requests of clients. Each may go to any node. */
  readonly requests: number;
  /** How many clients take turns with the requests; by default as many as in the seed's default scenario. */
  readonly clients?: number;
}

/** The default bound of `wavetank explore --system FILE`. The number of nodes is the system's own. */
export const DEFAULT_SYSTEM_BOUND: Omit<SystemBound, 'nodes'> = {
  seed: 1,
  disk: 'slow',
  bounds: { timers: { timer: 2 }, crashes: 1, losses: 0, duplicates: 0, inFlight: 4 },
  requests: 2,
};

/** The model that `systemModel` returns, for `explore`. */
export type SystemModel<State, Message, Request, Answer, Stored> = MachineModel<
  State,
  Message,
  Request,
  Answer,
  Stored,
  ClientHistory<Answer>
>;

/** Makes a model for `explore` from a system: every schedule within a bound. */
export function systemModel<Settings, State, Message, Request, Answer, Stored>(
  system: System<Settings, State, Message, Request, Answer, Stored>,
  bound: SystemBound,
): SystemModel<State, Message, Request, Answer, Stored> {
  const scenario = scenarioWithin(system, bound);
  const machineOf = system.machineOf(scenario);
  const subject = subjectOf(system);
  const { disk, bounds, nodes } = bound;
  const { workload, properties = [], assumes = {} } = system;
  const turns = {
    clients: bound.clients ?? Math.max(1, system.storm(bound.seed).workload.clients),
    requests: bound.requests,
  };
  const clients = workload && exploredClients(workload, scenario, turns);
  const judged = workload?.judge === undefined ? undefined : historyJudge(workload);
  const spec: AssumedSpec<State, Message, Request, Answer, Stored, ClientHistory<Answer>> = {
    nodes,
    machineOf: (node) => machineOf(node, 0),
    disk,
    bounds,
    ...(clients === undefined
      ? { requests: requestsWithin(system, scenario, turns) }
      : { asks: clients.asks }),
    ...assumedBy(assumes, nodes, judged !== undefined),
    watch: {
      initial: NO_HISTORY,
      after(history, world, happened) {
        const halt = happened.effects.find((effect) => effect.type === 'Halt');
        if (halt !== undefined)
          throw new PropertyBroken('a node halted', `node ${happened.node} halted: ${halt.reason}`);
        const nowMs = judged === undefined ? 0 : (world.nodes[0]?.now ?? 0);
        return clients?.after(history, happened, nowMs) ?? history;
      },
      fingerprint: (into, history) => clients?.fingerprint(into, history),
    },
    properties: [
      ...properties.flatMap((property) =>
        modelled<State, Message, Stored, ClientHistory<Answer>>(
          property,
          assumes.groups && groupsOf(assumes, nodes),
          (node, state) => subject.describeState(node, state),
        ),
      ),
      {
        type: 'Always',
        name: 'the answers are right',
        breach: ({ history }) => judged?.breach(history.value),
      },
    ],
    describeMessage: (message) => subject.describeMessage(message),
    describeRequest: (request) => subject.describeRequest?.(request) ?? JSON.stringify(request),
  };
  const leftOut = formOf(system).exploring.leftOutOfExploration?.(scenario.settings) ?? [];
  const uncalled = uncalledIn(system);
  const explored = properties.filter(({ name }) => leftOut.every((each) => each.name !== name));
  return {
    ...machineModel(spec),
    checks: () => ({
      ...checksOf(explored, workload, judged?.tally, [...leftOut, ...faultsRuledOut(assumes, bounds, nodes)]),
      ...(uncalled.length > 0 && { uncalled }),
    }),
  };
}

/** Records a path through the model as the lines of a trace, with the scenario for the trace's header. */
export function recordWay<Settings, State, Message, Request, Answer, Stored>(
  system: System<Settings, State, Message, Request, Answer, Stored>,
  bound: SystemBound,
  actions: readonly MachineAction<Message, Request>[],
): { readonly scenario: Scenario<Settings>; readonly lines: readonly TraceLine[] } {
  const lines: TraceLine[] = [];
  // An exploration has no real time, so each step takes one millisecond.
  const observer = createObserver<State, Message, Request, Answer, Stored>(
    lines,
    () => lines.length * 1_000,
    subjectOf(system),
  );
  systemModel(system, bound).walk(actions, observer);
  return { scenario: scenarioWithin(system, bound), lines };
}

/** The scenario that supplies the settings and the number of nodes for an exploration. The explorer chooses everything else. */
function scenarioWithin<Settings, S, M, Q, A, D>(
  system: System<Settings, S, M, Q, A, D>,
  { seed, nodes }: SystemBound,
): Scenario<Settings> {
  const storm = system.storm(seed);
  return { ...storm, nodes, faults: [], workload: { ...storm.workload, clients: 0 } };
}

/** Draws the requests of an exploration, from each client in turn. */
function requestsWithin<Settings, S, M, Q, A, D>(
  system: System<Settings, S, M, Q, A, D>,
  scenario: Scenario<Settings>,
  { clients, requests }: { readonly clients: number; readonly requests: number },
): readonly Q[] {
  const { ask } = system;
  if (ask === undefined) return [];
  return Array.from({ length: requests }, (_, i) =>
    ask(scenario, 1 + (i % clients), 1 + Math.floor(i / clients)),
  );
}

function modelled<State, Message, Stored, History>(
  property: Property<State, Stored>,
  groups: Groups | undefined,
  describeState: (node: number, state: State) => readonly string[],
): readonly ModelProperty<World<State, Message, Stored, History>>[] {
  const { type, name } = property;
  if (type === 'eventually') return [];
  const runner = new CheckRunner();
  const check = checkOf(property);
  const verdictIn = (world: World<State, Message, Stored, History>): boolean | string => {
    let verdict: boolean | string = false;
    const failure = failureBy(() => {
      verdict = runner.call(check, viewOfCluster({ ...clusterOf(world), ...(groups && { groups }) }));
    }, 0);
    return failure?.detail ?? verdict;
  };
  if (type === 'sometimes') {
    return [{ type: 'Sometimes', name, optional: true, holds: (world) => verdictIn(world) === true }];
  }
  return [
    {
      type: 'Always',
      name,
      breach(world) {
        const verdict = verdictIn(world);
        if (verdict === true) return undefined;
        const states = world.nodes.flatMap(({ node, state }) =>
          state === undefined ? [`node ${node} is down`] : describeState(node, state),
        );
        return {
          property: name,
          detail: [...(typeof verdict === 'string' ? [verdict] : []), ...states].join('\n'),
        };
      },
    },
  ];
}

function clusterOf<State, Message, Stored>({
  nodes,
}: World<State, Message, Stored, unknown>): Cluster<State, Stored> {
  const ids: readonly NodeId[] = nodes.map((_, i) => nodeId(i + 1));
  return {
    nowMs: Math.max(...nodes.map(({ now }) => Math.floor(now))),
    up: nodes.flatMap(({ node, state, stored }) =>
      state === undefined ? [] : [{ id: node, state, stored: () => joinLists(stored).records }],
    ),
    size: nodes.length,
    healed: ids,
    faults: nodes.flatMap(({ node, state }) =>
      state === undefined ? { type: 'down' as const, nodes: [node], sinceMs: 0, isLasting: false } : [],
    ),
    slow: [],
    sent: () => 0,
  };
}
