/**
 * The actions of a user on a simulated cluster. An action changes the scenario, and the run is repeated from its start. So
 * `wavetank sim --scenario` can reproduce whatever the user does on the page.
 */

import { count, microseconds } from '../scenario/fault-shapes.js';
import { INTERVENTION_SHAPES, type Intervention } from '../scenario/intervention.js';
import type { Fault, Scenario } from '../scenario/scenario.js';
import { stepsShape } from '../scenario/schedule-shape.js';
import type { ScheduledStep } from '../scenario/schedule.js';
import type { RecordShape, Shape } from '../scenario/shape.js';
import type { AnySystem } from '../system/system.js';
import { takeOver, withSteps } from './take-over.js';

const FIXED_STEPS =
  'This run is a fixed list of steps, so it takes no faults or requests. Step by hand or leave out a step instead, or open the run that was not shrunk.';

const NODE_ACTIONS = [
  'Crash',
  'Isolate',
  'SlowDisk',
  'SlowClock',
  'FastClock',
  'JumpClock',
  'Join',
  'Leave',
] as const;

export type NodeAction = (typeof NODE_ACTIONS)[number];

/**
 * Something that the user does to a run in the browser viewer. `atUs` is the last moment that the action leaves unchanged. For a
 * `Lose` it is the time at which the message was sent, and for a `Skip` the time of the step.
 */
export type Action =
  | Intervention
  | { readonly type: NodeAction; readonly atUs: number; readonly node: number }
  | { readonly type: 'Cut'; readonly atUs: number; readonly node: number; readonly other: number }
  /** Ends the fault with this index in the scenario. */
  | { readonly type: 'End'; readonly atUs: number; readonly fault: number }
  /** Leaves the step with this id out of the schedule. */
  | { readonly type: 'Skip'; readonly atUs: number; readonly step: number }
  /**
   * Starts manual stepping: turns the run up to event `n` into a schedule, an explicit list of steps. `Take`, `Drop` and `Wait`
   * then continue it.
   */
  | { readonly type: 'ByHand'; readonly atUs: number; readonly n: number }
  /** Takes a manual step: the schedule is cut to its first `keep` steps, and `steps` are appended. */
  | {
      readonly type: 'Take';
      readonly atUs: number;
      readonly keep: number;
      readonly steps: readonly ScheduledStep[];
    }
  /** Loses a message during manual stepping: the viewer no longer offers to deliver it, so no step does. */
  | { readonly type: 'Drop'; readonly atUs: number; readonly message: number }
  /** Lets time pass: the next step comes at `atUs` or later. */
  | { readonly type: 'Wait'; readonly atUs: number }
  /** Ends the fault phase, so that the run ends and is judged. No client has begun more than `operations` by then. */
  | { readonly type: 'Finish'; readonly atUs: number; readonly operations?: number };

/** An action without its time. */
export type Intent<Timed = Action> = Timed extends unknown ? Omit<Timed, 'atUs'> : never;

/** When an action takes effect. Faults begin at whole milliseconds. */
export function effectiveUs({ type, atUs }: Action): number {
  return type === 'Lose' || type === 'Skip' ? atUs : (Math.floor(atUs / 1_000) + 1) * 1_000;
}

/** @throws Error for an action that would do nothing in this kind of scenario. */
export function withAction(scenario: Scenario, action: Action, system: AnySystem): Scenario {
  if (action.type === 'Skip') return withoutStep(scenario, action.step);
  if (isHandAction(action)) return withHandAction(system, scenario, action);
  if (scenario.schedule !== undefined) {
    if (action.type === 'Finish') return scenario;
    throw new Error(FIXED_STEPS);
  }
  const { faults, calm, workload, interventions = [] } = scenario;
  const atMs = effectiveUs(action) / 1_000;
  const window = { atMs, untilMs: calm.atMs };
  const add = (fault: Fault): Scenario => ({ ...scenario, faults: [...faults, fault] });
  const end = (fault: Fault): Fault =>
    'untilMs' in fault ? { ...fault, untilMs: Math.min(fault.untilMs, atMs) } : fault;
  switch (action.type) {
    case 'Lose':
    case 'Ask':
      return waitingForAnswers({
        ...scenario,
        interventions: [...interventions, { ...action, atUs: effectiveUs(action) }],
      });
    case 'Crash':
    case 'Isolate':
      return add({ type: action.type, ...window, target: { node: action.node } });
    case 'Cut':
      return add({ type: 'Partial', ...window, pairs: [[action.node, action.other]] });
    case 'SlowDisk':
      return add({ type: 'SlowDisk', ...window, target: { node: action.node }, syncMs: 300 });
    case 'SlowClock':
      return add({ type: 'ClockDrift', ...window, target: { node: action.node }, driftPpm: -900_000 });
    case 'FastClock':
      return add({ type: 'ClockDrift', ...window, target: { node: action.node }, driftPpm: 3_000_000 });
    case 'JumpClock':
      return add({ type: 'ClockJump', atMs, target: { node: action.node }, wallMs: 60_000, monotonicMs: 0 });
    case 'Join':
      return add({ type: 'Join', atMs, node: action.node, role: 'voter' });
    case 'Leave':
      return add({ type: 'Leave', atMs, node: action.node, stopAfterMs: 2_000 });
    case 'End':
      return {
        ...scenario,
        faults: faults.map((fault, place) => (place === action.fault ? end(fault) : fault)),
      };
    case 'Finish':
      return waitingForAnswers({
        ...scenario,
        faults: faults.filter((fault) => fault.atMs < atMs).map(end),
        workload: {
          ...workload,
          operationsPerClient: Math.min(workload.operationsPerClient, action.operations ?? Infinity),
        },
        calm: { ...calm, atMs },
        minimumMs: atMs,
      });
  }
}

/** Lets the run last until the user's last request has had as much time as a client gives its own. */
function waitingForAnswers(scenario: Scenario): Scenario {
  const { interventions = [], workload, calm } = scenario;
  const askedUs = Math.max(...interventions.flatMap(({ type, atUs }) => (type === 'Ask' ? atUs : [])));
  const minimumMs = Math.ceil(askedUs / 1_000) + workload.clientTimeoutMs;
  if (minimumMs <= scenario.minimumMs) return scenario;
  return {
    ...scenario,
    minimumMs,
    calm: { ...calm, limitMs: Math.max(calm.limitMs, 2 * (minimumMs - calm.atMs)) },
  };
}

type HandAction = Extract<Action, { readonly type: 'ByHand' | 'Take' | 'Drop' | 'Wait' }>;

/** Whether the action is part of manual stepping. After such an action, the run waits for the user's next step. */
export function isHandAction(action: Action | undefined): action is HandAction {
  return action !== undefined && ['ByHand', 'Take', 'Drop', 'Wait'].includes(action.type);
}

/**
 * Caches the scenario that a `ByHand` action produces. The action alone is enough as a key, because all branches that contain it
 * have the same actions before it.
 */
const takenOver = new WeakMap<Action, Scenario>();

function withHandAction(system: AnySystem, scenario: Scenario, action: HandAction): Scenario {
  const { schedule, calm } = scenario;
  if (action.type === 'ByHand') {
    const scheduled = takenOver.get(action) ?? takeOver(system, scenario, action);
    takenOver.set(action, scheduled);
    return scheduled;
  }
  if (schedule === undefined)
    throw new Error('This run is no list of steps. Was the link made for another run?');
  if (action.type === 'Drop') return scenario;
  if (action.type === 'Take')
    return withSteps(scenario, [...schedule.steps.slice(0, action.keep), ...action.steps]);
  const atMs = Math.max(calm.atMs, Math.floor(action.atUs / 1_000) + 1);
  return { ...scenario, calm: { ...calm, atMs }, minimumMs: atMs };
}

function withoutStep(scenario: Scenario, step: number): Scenario {
  const { schedule } = scenario;
  if (schedule?.steps.some(({ id }) => id === step) !== true)
    throw new Error(
      `This run has no step with the id ${step} to leave out. Was the link made for another run?`,
    );
  return { ...scenario, schedule: { ...schedule, steps: schedule.steps.filter(({ id }) => id !== step) } };
}

function shapeOf(type: string, fields: RecordShape['fields']): RecordShape {
  const about = 'Copy the whole link.';
  return {
    type: 'record',
    about,
    optional: ['operations'],
    fields: { type: { type: 'choice', about, of: [type] }, atUs: microseconds(about), ...fields },
  };
}

const node = count('A node, by number from 1.', 1);

export const ACTIONS_SHAPE: Shape = {
  type: 'list',
  about: 'A branch has up to 1,000 actions.',
  most: 1_000,
  of: {
    type: 'tagged',
    about: 'An action.',
    by: 'type',
    of: {
      ...INTERVENTION_SHAPES,
      ...Object.fromEntries(NODE_ACTIONS.map((type) => [type, shapeOf(type, { node })])),
      Cut: shapeOf('Cut', { node, other: node }),
      Skip: shapeOf('Skip', { step: count('A step of the schedule, by its id.', 1) }),
      ByHand: shapeOf('ByHand', { n: count('A step, by its number.') }),
      Take: shapeOf('Take', { keep: count('The number of steps that stay.'), steps: stepsShape }),
      Drop: shapeOf('Drop', { message: count('A message, by its number.', 1) }),
      Wait: shapeOf('Wait', {}),
      End: shapeOf('End', { fault: count('A fault, by its place from 0.') }),
      Finish: shapeOf('Finish', { operations: count('Operations of each client.') }),
    },
  },
};
