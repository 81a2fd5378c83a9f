/**
 * Turns any system into a model. It has the same machines, `always` properties and clients' judge as a simulated run, and
 * explores every schedule within a bound.
 *
 * `eventually` properties are left to the simulator, because the bound cuts paths off before they finish. The search goes
 * on beyond a breach that the system accepts, so that it hides no other.
 */

import { groupsOf, hasGroups } from '../faults/node-groups.js';
import type { Scenario } from '../scenario/scenario.js';
import { findingsOfReads } from '../sweep/blind-checks.js';
import { acceptedAs } from '../system/accept.js';
import { CheckRunner } from '../system/check-runner.js';
import { uncalledIn } from '../system/definition-mistakes.js';
import { finding, type Finding } from '../system/findings/finding.js';
import { formOf } from '../system/form-of.js';
import type { Inspector } from '../system/inspector.js';
import { subjectOf } from '../system/plain-subject.js';
import type { LeftOut, System } from '../system/system.js';
import type { TraceLine } from '../trace/record.js';
import { createObserver } from '../trace/recorder.js';
import { PropertyBroken } from '../world/state.js';
import { assumedBy, type AssumedSpec } from './assumed.js';
import { exploredClients, NO_HISTORY, type ClientHistory } from './client-history.js';
import { historyJudge } from './history-judge.js';
import { machineModel } from './machine-model.js';
import type { Bounds, MachineAction, MachineModel } from './machine-spec.js';
import type { Breach, Property } from './model.js';
import { checksOf, leftOutByAssumptions, skippedCheck } from './system-checks.js';
import { modelled } from './system-properties.js';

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

const JUDGE = { name: 'clients.judge', parameters: ['history'] };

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
  return inspectedModel(system, bound, undefined);
}

/** As `systemModel`, with an inspector that sees each call of a check. Only the runtime can make one. */
export function inspectedModel<Settings, State, Message, Request, Answer, Stored>(
  system: System<Settings, State, Message, Request, Answer, Stored>,
  bound: SystemBound,
  inspector: Inspector | undefined,
): SystemModel<State, Message, Request, Answer, Stored> {
  const { accept } = system;
  const { exploring, sweeping } = formOf(system);
  const scenario = scenarioWithin(system, bound);
  const runner = new CheckRunner({ accept, inspector });
  const plainMachineOf = system.machineOf(scenario);
  const machineOf = exploring.machinesCheckedBy?.(runner, scenario) ?? plainMachineOf;
  const lacking = new Map<string, LeftOut>();
  const subject = subjectOf(system);
  const { disk, bounds, nodes } = bound;
  const { workload, properties = [], assumes = {} } = system;
  const turns = {
    clients: bound.clients ?? Math.max(1, system.storm(bound.seed).workload.clients),
    requests: bound.requests,
  };
  const clients = workload && exploredClients(workload, scenario, turns, assumes.roles);
  const judged =
    workload?.judge === undefined
      ? undefined
      : historyJudge(workload, (history) => inspector?.see(JUDGE, exploring.ownJudge, [history]));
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
        modelled<State, Message, Stored, ClientHistory<Answer>>(property, {
          // The properties of such a system only pass on what its machines have found.
          runner: exploring.machinesCheckedBy === undefined ? runner : new CheckRunner(),
          groups: hasGroups(assumes) ? groupsOf(assumes, nodes) : undefined,
          roles: assumes.roles,
          describeState: (node, state) => subject.describeState(node, state),
          onLacking: (name, part) =>
            void (
              lacking.has(name) ||
              lacking.set(name, skippedCheck(name, `it uses \`${part}\`, which only \`wavetank sim\` has`))
            ),
        }),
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
  const leftOut = [
    ...(exploring.leftOutOfExploration?.(scenario.settings) ?? []),
    // Only a system of `defineSystem` lists all its checks.
    ...(sweeping.machineCode === undefined ? [skippedCheck("the checks in the system's own `begin`")] : []),
  ];
  const uncalled = uncalledIn(system);
  const model = machineModel(spec);
  const accepted = new Set<string>();
  const findings = (): readonly Finding[] => [
    ...uncalled.map((text) => finding('a check is never called', text)),
    // A condition that is never met may lie beyond the bound.
    ...findingsOfReads(inspector?.outcome({}) ?? {}, false),
    ...(model.initial.some(({ breach }) => breach !== undefined)
      ? [finding('no check is explored', 'the nodes fail at their start')]
      : []),
  ];
  return {
    ...model,
    properties: model.properties.map((property) =>
      excusing(property, (breach) => {
        const name = acceptedAs(accept, breach);
        if (name !== undefined) accepted.add(name);
        return name !== undefined;
      }),
    ),
    checks: () => ({
      ...checksOf({
        properties: properties.filter(({ name }) => leftOut.every((each) => each.name !== name)),
        clients: workload,
        tally: judged?.tally,
        leftOut: [...leftOut, ...lacking.values(), ...leftOutByAssumptions(assumes, bounds, nodes)],
        findings: findings(),
        accept,
        accepted,
      }),
      ...(uncalled.length > 0 && { uncalled }),
    }),
  };
}

function excusing<State>(
  property: Property<State>,
  isAccepted: (breach: Breach) => boolean,
): Property<State> {
  if (property.type !== 'Always') return property;
  return {
    ...property,
    breach(state) {
      const breach = property.breach(state);
      return breach === undefined || isAccepted(breach) ? undefined : breach;
    },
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
