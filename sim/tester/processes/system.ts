/** Makes a `System` from simulated hosts, so that sweeps, traces, shrinking and `why` handle programs like any state machine. */

import type { Scenario } from '../../scenario/scenario.js';
import { failureOptionsOf, type FailureOptions } from '../../system/accept.js';
import { fingerprint } from '../../system/fingerprint.js';
import { plainSubject } from '../../system/plain-subject.js';
import type { HintedSystem, System, Variant } from '../../system/system.js';
import type { AnyMachine } from '../../trace/any-machine.js';
import type { TurnLine } from '../../trace/record.js';
import type { TraceSubject } from '../../trace/subject.js';
import { readActions } from './actions.js';
import type { Apis } from './api-words.js';
import { ANSWERS } from './clients.js';
import { NO_OPEN_TRANSACTION } from './database-checks.js';
import { earlierKills } from './file-faults.js';
import { programsForm } from './form.js';
import { KEEPS_RUNNING } from './lives.js';
import type {
  Environment,
  HostRequest,
  HostInput,
  HostMachine,
  HostOutput,
  HostState,
  HostStep,
  Segment,
} from './protocol.js';
import { isRunNotice } from './protocol.js';
import { createProcessHooks } from './run-hooks.js';
import type { ProcessChecks } from './run-state.js';
import { SERVICE_SHRINKING } from './shrink.js';
import { inSituation } from './situations.js';
import { createStartTimes } from './start-time.js';
import { readHostRequest } from './migrations/stored-requests.js';
import { calmStorm, processProfiles, processStorm, singleFaults, type ProcessStormPlan } from './storms.js';
import {
  contentOf,
  describeHostRequest,
  describeInput,
  describeLoss,
  describeNotice,
  describeOutput,
  describeSegment,
  segmentType,
} from './words.js';

/** The result of `defineProcesses`: a system for `check`, `runSystem` and `--system`. */
export type ProcessSystem = System<Environment, HostState, Segment, HostRequest, never, string>;

export interface ProcessPlan extends ProcessStormPlan, ProcessChecks, FailureOptions {
  readonly sometimes: readonly string[];
  readonly variants: Readonly<Record<string, Variant>> | undefined;
  /** The machine of a host, by its number from 1. */
  machine(
    node: number,
    scenario: Scenario<Environment>,
    isForStory: boolean,
    traceFormat?: number,
  ): HostMachine;
  /** The hosts of Postgres, which report their statements as notices. */
  readonly postgresHosts: readonly number[];
  readonly apis: Apis;
  /** Called before each run, and not before a replay. */
  readonly prepare: () => void;
  readonly surround: <Result>(run: () => Result) => Result;
  readonly stopInProgram: () => () => boolean;
}

const HEADER_BYTES = 40;
/** The cost of loading a program, as an equivalent number of events, for the budget of shrinking. */
const LOADING_WORK = 50;

export function processSystem(plan: ProcessPlan): ProcessSystem {
  const kindOf = (message: unknown): string => segmentType(message as Segment);
  const system: HintedSystem<Environment, HostState, Segment, HostRequest, never, string> = {
    name: plan.name,
    ...failureOptionsOf(plan),
    sometimes: plan.sometimes,
    ...(plan.variants !== undefined && { variants: plan.variants }),
    rules: {
      settings: { type: 'anything', about: 'The variables that all programs get.' },
      groups: () => 0,
      versions: 1,
      variants: Object.keys(plan.variants ?? {}),
      hosts: plan.databases.map((database, place) =>
        database !== undefined
          ? 'database'
          : plan.serviceFaults[place] === undefined
            ? 'program'
            : 'outside service',
      ),
      check: ({ nodes }) =>
        nodes === plan.names.length
          ? []
          : [
              {
                path: 'nodes',
                seen: String(nodes),
                expected: String(plan.names.length),
                advice: `The hosts are ${plan.names.join(', ')}.`,
              },
            ],
    },
    *smaller(scenario) {
      yield* singleFaults(scenario, plan.paceMs);
      yield* earlierKills(scenario);
    },
    extraWork: (_, isStart) => (isStart ? LOADING_WORK : 0),
    sizes: [plan.names.length],
    paceMs: () => plan.paceMs,
    parcels: { kindOf, bytesOf: (message) => HEADER_BYTES + (message as Segment).data.length },
    messageType: kindOf,
    storm: (seed) => arrange(processStorm(plan, seed)),
    profiles: processProfiles(plan).map((profile) => ({
      ...profile,
      storm: (seed) => arrange(profile.storm(seed)),
    })),
    firstProfile: 'calm',
    toolHooks: SERVICE_SHRINKING,
    surround: plan.surround,
    leads: () => false,
    machineOf: (scenario) => (node) => plan.machine(node, scenario, false),
    begin(scenario, context) {
      plan.prepare();
      return createProcessHooks(plan, scenario, context);
    },
  };
  const arrange = createArranger(system, plan);
  const tellingMachineOf: ProcessSystem['machineOf'] = (scenario) => (node) =>
    plan.machine(node, scenario, true);
  const subject = plainSubject(
    { ...system, machineOf: tellingMachineOf },
    {
      describe: {
        message: (segment) => describeSegment(segment, plan.apis),
        messageType: segmentType,
        request: describeHostRequest,
        draw: ({ name, status }) => ({ role: name, facts: { process: status } }),
        state: ({ name, status, notices }) =>
          [`${name} (${status})`, ...notices.filter(isRunNotice).map(describeNotice)].join('; '),
      },
    },
  );
  const { names, background, stopInProgram, databases, apis } = plan;
  return {
    ...system,
    subject: {
      ...subject,
      form: programsForm((timeline, facts) => readActions(plan, timeline, facts)),
      names,
      background,
      stopInProgram,
      hashOf,
      contentOf: (message) => contentOf(message as Segment),
      tellingMachineOf: tellingMachineOf as unknown as NonNullable<TraceSubject['tellingMachineOf']>,
      ...(databases.some((each) => each !== undefined) && {
        machineOf: ({ scenario, format }, node) =>
          plan.machine(node, scenario as Scenario<Environment>, true, format) as AnyMachine,
        answersIn,
      }),
      turnOf(line) {
        const turn = subject.turnOf(line);
        return {
          ...turn,
          events: turn.events.map((event) =>
            event.type === 'RequestReceived' ? { ...event, request: readHostRequest(event.request) } : event,
          ),
          ...(databases[line.node - 1] && { answers: line.answers ?? [] }),
        };
      },
      retriedProperties: [ANSWERS, KEEPS_RUNNING, NO_OPEN_TRANSACTION],
      notesOf(state) {
        const { name, notices } = state as HostState;
        const tellsFiles = !background.includes(names.indexOf(name) + 1);
        // Warnings are left out here, because the report lists each of them once.
        return notices
          .filter(isRunNotice)
          .filter(({ type }) => type !== 'Warning' && (tellsFiles || type !== 'File'))
          .map(describeNotice);
      },
      lossOf: (state, isCutOff) => describeLoss(state as HostState, isCutOff),
      describeEvent: (event) =>
        describeInput(event as HostInput, names, apis) ?? subject.describeEvent(event),
      describeEffect: (effect) =>
        describeOutput(effect as HostOutput, names, apis) ?? subject.describeEffect(effect),
    },
  };
}

/**
 * Returns a function that adds a situation such as a burst of requests (see `situations.ts`) to a drawn scenario, and delays the
 * scenario until the service answers.
 */
function createArranger(
  system: ProcessSystem,
  plan: ProcessPlan,
): (drawn: Scenario<Environment>) => Scenario<Environment> {
  const { clients } = plan;
  if (clients === undefined) return (drawn) => drawn;
  const startOf = createStartTimes(system, { ...plan, clients }, () => calmStorm(plan));
  const situations = { ...plan, clients, hasJudge: plan.judge !== undefined };
  return (drawn) => {
    const epochMs = clients.epochOf?.(drawn.seed);
    const scenario = inSituation(situations, drawn, clients.waitsForStart ? startOf(drawn) : 0);
    return epochMs === undefined ? scenario : { ...scenario, epochMs };
  };
}

function answersIn(step: unknown): Pick<TurnLine, 'server' | 'answers'> {
  const { version, answers = [] } = (step as HostStep).database ?? {};
  return { ...(version !== undefined && { server: version }), ...(answers.length > 0 && { answers }) };
}

/** Log lines and stack traces hold paths, and differ between versions of Node. So they are not in the hash of a trace. */
function hashOf(value: unknown): number {
  if (Array.isArray(value)) return fingerprint(value);
  const { status, notices } = value as HostState;
  return fingerprint([
    status,
    notices
      .filter(isRunNotice)
      .map((notice) => (notice.type === 'Log' || notice.type === 'Failed' ? notice.type : notice)),
  ]);
}
