/**
 * Runs a scenario to a verdict. This is a pure function: the same scenario gives the same report, bit for bit.
 *
 * A run has a fault phase (the storm), and then a fault-free phase (the calm). At `calm.atMs` the faults end for the healed
 * nodes. All requests must then be answered, and the nodes must converge, within the time limit. A stall is excused only with a
 * named reason, and only if the scenario says beforehand that it cannot be survived.
 */

import { mixNumber, mixWord } from '../../core/data/digest.js';
import type { Machine } from '../../core/machine/machine.js';
import { endFaults } from '../faults/calm.js';
import { groupsOf, hasGroups } from '../faults/node-groups.js';
import type { ManualRequest } from '../scenario/intervention.js';
import { createOperator } from '../faults/operator.js';
import type { Decision, Fault, PlannedOperation, Scenario } from '../scenario/scenario.js';
import { withoutLasting } from '../scenario/lasting.js';
import { migrateScenario } from '../scenario/migrations/migrate.js';
import { createStepFaults } from '../faults/step-faults.js';
import { createStepKinds } from '../faults/step-kinds.js';
import { scheduleFaults, scheduleLosses, inject } from '../faults/inject.js';
import { OF_NODES, type Wording } from '../scenario/wording.js';
import { LEFT_OUT } from '../schedule/follow.js';
import { hashText } from '../trace/state-hash.js';
import { thrownInWords } from '../world/authored.js';
import { scheduleBranch, type Branch } from '../world/branch.js';
import { nextTime } from '../world/event-queue.js';
import { effectsOfFaults } from '../world/fault-effects.js';
import { PropertyBroken, type Failure, type Observer, type World } from '../world/state.js';
import { callAt, createWorld, runWorld, startNode } from '../world/world.js';
import { firstUnaccepted, type FailureOptions } from './accept.js';
import { concluded } from './findings/conclude.js';
import { fingerprint } from './fingerprint.js';
import { formOf } from './form-of.js';
import { EXCEPTION } from './guard.js';
import { LastingPhase, type Measured } from './lasting-phase.js';
import type { FailureMessage } from './narration.js';
import { addOutcomes } from './outcome.js';
import { CUT_FROM_EVENTS, Repetition } from './repetition.js';
import { withListeners, type RunListener, type RunSetup, type ToolContext } from './run-listener.js';
import type { Report } from './run-report.js';
import { LIVENESS, stalledBy } from './stall.js';
import { createStepCoverage } from './step-coverage.js';
import type { AnySystem, System, RunHooks, Verdict } from './system.js';
import { unknownMessages } from './unknown-messages.js';

export type { Report };

/** Callbacks that follow a simulated run. */
export interface RunOptions<State, Message, Request, Answer, Stored> {
  /** Makes an observer that sees each start, step, sync and crash before the system's own checks do. */
  readonly observer?: (nowUs: () => number) => Observer<State, Message, Request, Answer, Stored>;
  /**
   * Called for every message with the network's decision on whether and when it arrives. Putting the decision into a scenario
   * repeats it.
   */
  readonly onFate?: (fate: Decision) => void;
  /** Called with every fault that a step rule draws. */
  readonly onStepFault?: (fault: Fault) => void;
  /** Called with every operation that a client begins, and whether it is one of the final requests. */
  readonly onOperation?: (operation: PlannedOperation, isFinal: boolean) => void;
  /** A time and a seed. From that time on, the network, disks and nodes make different random choices than in the plain run. */
  readonly branch?: Branch;
  /** Called with the answer to each request that the scenario's `interventions` send. */
  readonly onAnswer?: (ask: ManualRequest, answer: Answer) => void;
}

const US_PER_MS = 1_000;

/** The name for a run in which clients made requests and none got an answer. */
export const VACUOUS = 'vacuous';

/** Runs one scenario of a system, and reports whether all properties held. The same scenario always gives the same report. */
export function runSystem<Settings, State, Message, Request, Answer, Stored>(
  system: System<Settings, State, Message, Request, Answer, Stored>,
  scenario: Scenario<Settings>,
  options: RunOptions<State, Message, Request, Answer, Stored> = {},
): Report {
  return runListened(system, migrateScenario(scenario, system.rules), setupOf(options));
}

/** Converts the public `RunOptions` to the internal `RunSetup`. */
export function setupOf<S, M, Q, A, D>(options: RunOptions<S, M, Q, A, D>): RunSetup<S, M, Q, A, D> {
  const { observer, onFate, onStepFault, onOperation, onAnswer, branch } = options;
  if (Object.keys(options).length === 0) return {};
  let world: World<S, M, Q, A, D> | undefined;
  const callbacks: RunListener<S, M, Q, A, D> = {
    begun: (begun) => void (world = begun),
    ...(onFate && { fateDecided: onFate }),
    ...(onStepFault && { faultDrawn: onStepFault }),
    ...(onOperation && { operationBegun: onOperation }),
    ...(onAnswer && { answered: onAnswer }),
  };
  const own = observer?.(() => world?.nowUs ?? 0);
  // Copy only these four methods. A user's observer may have further methods that happen to be named like those of a listener.
  const seeing: RunListener<S, M, Q, A, D> | undefined = own && {
    started: (...seen) => own.started(...seen),
    stepped: (...seen) => own.stepped(...seen),
    synced: (...seen) => own.synced(...seen),
    crashed: (node) => own.crashed(node),
  };
  return { listeners: seeing === undefined ? [callbacks] : [callbacks, seeing], branch };
}

/**
 * `runSystem` for our tools. If no client got an answer, the scenario is run again without faults, to learn whether the faults
 * were the cause (see `withVacuity`). The setup applies only to the first run.
 */
export function runListened<Settings, State, Message, Request, Answer, Stored>(
  system: System<Settings, State, Message, Request, Answer, Stored>,
  scenario: Scenario<Settings>,
  setup: RunSetup<State, Message, Request, Answer, Stored>,
): Report {
  const run = (): Report => {
    const plain = runOnce(system, scenario, setup);
    // The shrinker and the search for probabilities make steps impossible on purpose.
    const mayBeOutdated =
      plain.verdict === 'valid' && LEFT_OUT in plain.felt && (setup.trial ?? setup.branch) === undefined;
    const findings = mayBeOutdated
      ? unknownMessages(
          system,
          scenario,
          (other, listener) => void runOnce(system, other, { listeners: [listener], skipsCounts: true }),
        )
      : [];
    const report = findings.length === 0 ? plain : concluded({ ...plain, findings }, system.accept);
    return isVacuous(report) && scenario.workload.mayGoUnanswered !== true
      ? withVacuity(report, runOnce(system, withoutFaults(scenario), { skipsCounts: true }))
      : report;
  };
  return formOf(system).surround(run);
}

/**
 * Whether the run passed although clients made requests and none got an answer. A run that is already excused, because its faults
 * destroyed more than the system claims to survive, does not count.
 */
function isVacuous({ verdict, excuse, felt, operations, answered }: Report): boolean {
  const isExcused = excuse !== undefined && !(LEFT_OUT in felt);
  return verdict === 'valid' && !isExcused && operations > 0 && answered === 0;
}

/**
 * Decides a vacuous run by the same run without faults. If clients get answers there, the faults were the cause, which can happen
 * when clients ask only once. If they get none, nothing was tested, and the verdict is `unknown`.
 */
function withVacuity(report: Report, undisturbed: Report): Report {
  const { answered } = undisturbed;
  const cause =
    answered > 0
      ? `because of the faults: without them ${answered} are`
      : 'and none is without faults either';
  const vacuity = `none of ${report.operations} operations was answered, ${cause}`;
  return {
    ...report,
    verdict: answered > 0 ? report.verdict : 'unknown',
    excuse: `${VACUOUS}: ${vacuity}`,
    vacuity,
  };
}

export function withoutFaults<Settings>(scenario: Scenario<Settings>): Scenario<Settings> {
  const { network, disk, bends, calm } = withoutLasting(scenario);
  const { timerTickMs, ...host } = scenario.host;
  const { schedule, ...unscheduled } = scenario;
  return {
    ...(schedule === undefined ? scenario : unscheduled),
    ...(timerTickMs !== undefined && { host }),
    faults: [],
    network: {
      ...network,
      slowChance: 0,
      lossChance: 0,
      duplicateChance: 0,
      corruptChance: 0,
      bytesPerSecond: 0,
    },
    disk: { ...disk, slowChance: 0, failChance: 0, readFailChance: 0 },
    bends: { ...bends, onChance: 0 },
    calm: { ...calm, heal: 'all' },
  };
}

function runOnce<Settings, State, Message, Request, Answer, Stored>(
  system: System<Settings, State, Message, Request, Answer, Stored>,
  scenario: Scenario<Settings>,
  setup: RunSetup<State, Message, Request, Answer, Stored>,
): Report {
  const mayRestart = setup.mayRestart ?? setup.listeners === undefined;
  const timeLimit = mayRestart ? formOf(system).running.timeLimit : undefined;
  return runToEnd(() => beginRun(system, scenario, setup), timeLimit).report();
}

/** With a time limit, a run that is interrupted begins again. */
function runToEnd<S, M, Q, A, D>(
  begin: () => OpenRun<S, M, Q, A, D>,
  timeLimit: ((work: () => void) => boolean) | undefined,
): OpenRun<S, M, Q, A, D> {
  if (timeLimit !== undefined) {
    const sliced = begin();
    if (advanceInSlices(sliced, timeLimit)) return sliced;
  }
  const run = begin();
  run.advance(Infinity);
  return run;
}

const EVENTS_PER_SLICE = 200;

/**
 * Runs to the end in slices of events, each under one call of `timeLimit`. Returns false if a slice was interrupted; the run is
 * then in an unknown state and must be discarded.
 */
function advanceInSlices<S, M, Q, A, D>(
  run: OpenRun<S, M, Q, A, D>,
  timeLimit: (work: () => void) => boolean,
): boolean {
  let [isBegun, isPaused, isOver] = [false, false, false];
  const slice = (): void => {
    // A time limit may call this again after an interruption.
    if (isBegun) return;
    isBegun = true;
    isOver = run.advance(Infinity, EVENTS_PER_SLICE);
    isPaused = !isOver;
  };
  do {
    [isBegun, isPaused] = [false, false];
    timeLimit(slice);
  } while (isPaused);
  return isOver;
}

/** A run that its caller drives. Where it pauses makes no difference to what happens. */
export interface OpenRun<S, M, Q, A, D> {
  readonly world: World<S, M, Q, A, D>;
  readonly hooks: RunHooks<S, M, Q, A, D>;
  /** Runs everything up to and including `untilUs`, but pauses after `events` events. Returns whether the run is over. */
  advance(untilUs: number, events?: number): boolean;
  /** How well the clients were served under the lasting condition. @internal */
  service(): Measured['service'];
  /** Judges a run that is over. */
  report(): Report;
}

/** Sets up a run that the caller then advances. The caller must wrap the whole run in `system.surround`. */
export function beginRun<Settings, State, Message, Request, Answer, Stored>(
  system: System<Settings, State, Message, Request, Answer, Stored>,
  scenario: Scenario<Settings>,
  setup: RunSetup<State, Message, Request, Answer, Stored> = {},
): OpenRun<State, Message, Request, Answer, Stored> {
  const { wrapMachine, branch } = setup;
  const skipsCounts = setup.skipsCounts === true && !mayNeedCounts(system);
  const { listenerOf, variables, isState } = formOf(system).running;
  // The system's listener comes last, so that the others have recorded a step at which it ends the run.
  const own = listenerOf?.(scenario) as RunListener<State, Message, Request, Answer, Stored> | undefined;
  const listeners = [...(setup.listeners ?? []), ...(own === undefined ? [] : [own])];
  const tally = { hash: 0 };
  const reached = new Map<string, number>();
  const nowUs = (): number => world.nowUs;
  const note = (feature: string): void => void reached.set(feature, (reached.get(feature) ?? 0) + 1);
  const coverage = createStepCoverage();
  const context: ToolContext = {
    accept: system.accept,
    skipsCounts,
    listener: setup.narration,
    trial: setup.trial,
    inspector: setup.inspector,
    variables,
    nowUs,
    reach(feature) {
      note(feature);
      if (!skipsCounts) for (const fault of world.underWay) note(`${feature} · ${fault}`);
    },
  };
  const hooks = system.begin(scenario, context);
  const machineOf = setup.machineOf ?? system.machineOf(scenario);
  const world = createWorld(
    scenario,
    wrapMachine === undefined
      ? machineOf
      : (node, version) => wrapMachine(machineOf(node, version), node, version),
    withListeners(withTally(hooks.observer, tally, nowUs), listeners),
    system.parcels,
    isState,
  );
  if (branch !== undefined) scheduleBranch(world, branch);
  scheduleLosses(world);
  world.listeners = listeners;
  if (listeners.some((listener) => listener.fateDecided !== undefined))
    world.network.onFate = (fate) => listeners.forEach((listener) => listener.fateDecided?.(fate));
  world.network.typeOf = system.messageType;
  world.network.hashOf = fingerprint;
  world.reportSpace = hooks.reportSpace;
  world.passFault = hooks.passFault;
  const { assumes = {} } = system;
  if (hasGroups(assumes)) world.groups = groupsOf(assumes, scenario.nodes);
  world.roles = assumes.roles;
  world.hosts = system.rules?.hosts ?? [];
  // A program pays for its events on its own clock, where it can measure them.
  if (world.hosts.length > 0) for (const node of world.nodes) node.eventUs = 0;
  const operator =
    hooks.orders === undefined ? undefined : createOperator(world, hooks.orders, scenario.expect);
  if (scenario.schedule === undefined)
    for (const { id } of world.nodes) callAt(world, 0, () => startNode(world, id));
  const leads = (state: State, group: number, node: number): boolean => system.leads(state, group, node);
  scheduleFaults(world, scenario.faults, leads, operator);
  const { messageType } = system;
  const typeOf = messageType ?? world.network.parcels.kindOf;
  const stepFaults = createStepFaults(
    world,
    scenario,
    typeOf,
    (fault) => inject(world, fault, leads, operator),
    (fault) => listeners.forEach((listener) => listener.faultDrawn?.(fault)),
  );
  const countsKinds = messageType !== undefined && !skipsCounts;
  const { calm, budgets } = scenario;
  const repetition = calm.repeatsMs === undefined ? undefined : new Repetition(calm.atMs, calm.repeatsMs);
  if (stepFaults !== undefined || countsKinds || repetition !== undefined) {
    const kindsOf = createStepKinds(typeOf);
    world.onStep = (node, before, events, step) => {
      if (!countsKinds && world.calm && repetition === undefined) return undefined;
      const kinds = kindsOf(before, events, step);
      if (world.calm) repetition?.see(node, kinds, world.nowUs);
      if (countsKinds) coverage.add(node, kinds, world.underWay);
      return stepFaults?.(node, kinds, events, step.effects);
    };
  }
  let healed = world.nodes.map(({ id }) => id);
  callAt(world, calm.atMs * US_PER_MS, () => {
    healed = [...endFaults(world, calm, operator?.electorates())];
  });
  for (const listener of listeners) listener.begun?.(world, hooks);
  hooks.startClients(world);

  const phase =
    calm.lasting === undefined || hooks.lasting === undefined || setup.endsUnsettled === true
      ? undefined
      : new LastingPhase({
          scenario,
          settings: calm.lasting,
          world,
          hooks,
          own: hooks.lasting,
          context,
          leads,
          runTwin:
            setup.isTwin === true
              ? undefined
              : (twin) => measureTwin(system, twin as Scenario<Settings>, setup),
        });
  const firstLimitUs = (calm.atMs + calm.limitMs) * US_PER_MS;
  const limitUs = (): number =>
    repetition !== undefined && world.events >= CUT_FROM_EVENTS && (phase?.stage ?? 'ahead') === 'ahead'
      ? Math.min(firstLimitUs, repetition.endUs)
      : (phase?.limitUs ?? firstLimitUs);
  const minimumUs = scenario.minimumMs * US_PER_MS;
  // Schedule an empty event. An idle cluster has no events, and the end of a run is checked only after one.
  callAt(world, minimumUs, () => undefined);
  const outOfBudget = (): boolean => world.events > budgets.maxEvents;
  const isComplete = (): boolean =>
    phase?.spike !== undefined ||
    (phase?.stage !== 'on' &&
      world.nowUs >= minimumUs &&
      hooks.unfinished() === 0 &&
      (setup.endsUnsettled === true || (hooks.settled(healed) && hooks.mayEnd?.() !== false)));
  const { linger } = scenario;
  const lingerUs = linger === undefined ? 0 : Math.min(linger.untilMs * US_PER_MS, firstLimitUs);
  if (linger !== undefined) callAt(world, lingerUs, () => undefined);
  const lingers = (): boolean => world.events < (linger?.events ?? 0) && world.nowUs < lingerUs;
  const isOver = (): boolean =>
    world.nowUs > limitUs() || outOfBudget() || (!lingers() && isComplete() && phase?.takesOver() !== true);
  const advance = (untilUs: number, events = Infinity): boolean => {
    const lastEvent = world.events + events;
    let isPaused = false;
    runWorld(
      world,
      () => isOver() || (isPaused = (nextTime(world.queue) ?? 0) > untilUs || world.events >= lastEvent),
    );
    return !isPaused;
  };
  const report = (): Report => {
    phase?.excuseClients();
    const ended = stallOf(hooks, scenario, world, limitUs(), isComplete, healed, system.accept);
    const stalled = ended !== undefined && world.failure === undefined && !outOfBudget();
    const excuse = outOfBudget()
      ? `it needs more than ${budgets.maxEvents} events`
      : stalled && scenario.expect === 'refusal'
        ? 'more was destroyed than the system claims to survive, and it went silent'
        : undefined;
    if (stalled) setup.narration?.explain(ended.message);
    let failure =
      world.failure ??
      (stalled && excuse === undefined ? failureOfStall(ended, hooks.explainStall?.(), context) : undefined);
    let verdict: Verdict = failure !== undefined ? 'invalid' : outOfBudget() ? 'unknown' : 'valid';
    if (verdict === 'valid') ({ verdict, failure } = hooks.judge());
    const gap = verdict === 'invalid' ? hooks.gap?.() : undefined;
    if (gap !== undefined) [verdict, failure] = ['unknown', undefined];
    const { asked, answered } = hooks.operations();
    const effects = effectsOfFaults(world.felt);
    const ofPhase = phase?.outcome();
    const whole: Report = {
      verdict,
      seed: scenario.seed,
      events: world.events,
      operations: asked,
      answered,
      virtualMs: Math.floor(world.nowUs / US_PER_MS),
      hash: hashText([tally.hash, hooks.finalHash()]),
      failure: failure && world.lasting ? { ...failure, lasting: world.lasting } : failure,
      excuse:
        excuse ??
        gap ??
        (verdict === 'unknown'
          ? 'the checker of the history ran out of its budget'
          : verdict === 'valid'
            ? leftOut(scenario, world.felt.get(LEFT_OUT))
            : undefined),
      felt: inOrder(world.felt),
      ...(effects.size > 0 && { effects: inOrder(effects) }),
      reached: inOrder(new Map([...coverage.counts(), ...reached])),
      ...(hooks.checked && { checked: hooks.checked() }),
      ...(hooks.costs && !skipsCounts && { costs: hooks.costs() }),
      ...(ofPhase === undefined ? hooks.outcome?.() : addOutcomes(hooks.outcome?.() ?? {}, ofPhase)),
    };
    return concluded(whole, system.accept);
  };
  return {
    world,
    hooks,
    advance,
    report,
    service: () => phase?.service,
  };
}

/** A system that is written by hand can have a kind of step as a goal, or a point of coverage under a fault. */
function mayNeedCounts({
  sometimes,
  properties = [],
  messageType,
}: Pick<AnySystem, 'sometimes' | 'messageType'> & {
  readonly properties?: readonly { readonly name: string }[];
}): boolean {
  return sometimes.some(
    (goal) =>
      goal.includes(' · ') || (messageType !== undefined && !properties.some(({ name }) => name === goal)),
  );
}

/** The twin has the same seed and faults, so it is the same run until its lasting condition begins. */
function measureTwin<Settings, S, M, Q, A, D>(
  system: System<Settings, S, M, Q, A, D>,
  twin: Scenario<Settings>,
  { branch, machineOf }: RunSetup<S, M, Q, A, D>,
): Measured {
  const begin = (): OpenRun<S, M, Q, A, D> =>
    beginRun(system, twin, {
      isTwin: true,
      skipsCounts: true,
      branch,
      machineOf: machineOf ?? formOf(system).shrinking.uncheckedMachineOf?.(twin),
      wrapMachine: failingAtThrow,
    });
  const run = runToEnd(begin, formOf(system).running.timeLimit);
  return { service: run.service(), failure: run.report().failure };
}

/** The machines of a twin have no guard, but their exceptions must still be failures. */
function failingAtThrow<S, M, Q, A, D>(machine: Machine<S, M, Q, A, D>): Machine<S, M, Q, A, D> {
  return {
    start: (boot) => machine.start(boot),
    ...(machine.mayWait && { mayWait: machine.mayWait.bind(machine) }),
    step(state, turn) {
      try {
        return machine.step(state, turn);
      } catch (error) {
        throw new PropertyBroken(EXCEPTION, thrownInWords(error));
      }
    },
  };
}

/**
 * The excuse for a run that skipped `count` steps of its schedule because they are no longer possible with the current code. Such
 * a run has tested less than it seems to.
 */
function leftOut({ schedule }: Scenario, count: number | undefined): string | undefined {
  if (schedule === undefined || count === undefined) return undefined;
  return `${count} of the schedule's ${schedule.steps.length} steps are not possible with this code, and were left out`;
}

function inOrder(counts: ReadonlyMap<string, number>): Readonly<Record<string, number>> {
  return Object.fromEntries([...counts].sort(([a], [b]) => (a < b ? -1 : a > b ? 1 : 0)));
}

interface Stall {
  readonly failure: Failure;
  readonly message: FailureMessage;
}

/** The system's own explanation of a stall is better. But if that is accepted, it must not hide a broken `eventually`. */
function failureOfStall(
  { failure, message }: Stall,
  explained: Failure | undefined,
  { accept, listener }: ToolContext,
): Failure {
  if (explained === undefined) return failure;
  const candidates = failure.isStall === true ? [explained, failure] : [explained];
  if (firstUnaccepted(accept, candidates, (each) => each) === explained) return explained;
  listener?.explain(message);
  return failure;
}

/**
 * Why the run did not complete: its time was over, or no event was left although something was still to be done. Undefined for
 * a run that completed.
 */
function stallOf<S, M, Q, A, D>(
  hooks: RunHooks<S, M, Q, A, D>,
  { calm }: Scenario,
  world: World<S, M, Q, A, D>,
  limitUs: number,
  isComplete: () => boolean,
  healed: Parameters<RunHooks<S, M, Q, A, D>['settled']>[0],
  accept: FailureOptions['accept'],
): Stall | undefined {
  if (world.failure !== undefined) return undefined;
  const isLate = world.nowUs > limitUs;
  const isStalled = !isLate && nextTime(world.queue) === undefined && !isComplete();
  if (!isLate && !isStalled) return undefined;
  const nowMs = Math.floor(world.nowUs / US_PER_MS);
  const when = (say: Wording): string =>
    isStalled
      ? `at ${say.ms(nowMs)}, when no event is left (no message, timer or write)`
      : limitUs < (calm.atMs + calm.limitMs) * US_PER_MS
        ? `${say.ms(nowMs - calm.atMs)} after the faults ended, when the steps only repeat`
        : `${say.ms(calm.limitMs)} after the faults ended`;
  const unfinished = hooks.unfinished();
  const unmet = firstUnaccepted(accept, unfinished > 0 ? [] : (hooks.unmet?.(healed) ?? []), ({ name }) =>
    stalledBy(name, '', world.nowUs),
  );
  const what = unmet === undefined ? describeWaiting(unfinished) : `"${unmet.name}" does not hold`;
  const why = unmet === undefined ? hooks.describe(healed) : unmet.words;
  const words = (say: Wording): string => `${what} ${when(say)}${why === undefined ? '' : `: ${why}`}`;
  const detail = words(OF_NODES);
  return {
    failure:
      unmet === undefined
        ? { property: LIVENESS, detail, atUs: world.nowUs }
        : stalledBy(unmet.name, detail, world.nowUs),
    message: { detail, isOfUser: unmet !== undefined, words },
  };
}

function describeWaiting(clients: number): string {
  if (clients <= 0) return 'the replicas have not converged';
  return clients === 1 ? '1 client still waits' : `${clients} clients still wait`;
}

/** Folds every step into a running hash: which node, when, how many events and effects. */
function withTally<S, M, Q, A, D>(
  rules: Observer<S, M, Q, A, D>,
  tally: { hash: number },
  nowUs: () => number,
): Observer<S, M, Q, A, D> {
  return {
    ...rules,
    stepped(node, before, turn, step, bent) {
      tally.hash = mixWord(
        mixNumber(tally.hash, nowUs()),
        node * 65_536 + turn.events.length * 256 + step.effects.length,
      );
      rules.stepped(node, before, turn, step, bent);
    },
  };
}
