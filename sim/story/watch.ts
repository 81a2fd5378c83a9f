/** Runs a scenario and keeps all that its story needs. The same run can give the lines of its trace. */

import { isInBackground } from '../../core/wal/write-order.js';
import type { Persist } from '../../core/machine/machine.js';
import type { NodeId } from '../../core/machine/units.js';
import { machinesOf, type Fault, type Scenario } from '../scenario/scenario.js';
import type { ListenedContext, Narration } from '../system/narration.js';
import { withDrawnFaults } from '../system/pin.js';
import { subjectOf } from '../system/plain-subject.js';
import { runSystem } from '../system/run.js';
import type { AnySystem, System } from '../system/system.js';
import { TRACE_FORMAT, type TraceLine } from '../trace/record.js';
import { createObserver, type TraceWriter } from '../trace/recorder.js';
import type { Moment, SystemSubject } from '../trace/subject.js';
import type { Timeline } from '../trace/timeline.js';
import { isObject } from './changes.js';
import { followPlainSystem, withoutVariant } from './divergence.js';
import type { TakenStep, InjectedFault, RunFacts } from './facts.js';

export interface WatchedRun {
  /** The scenario in its header lists the faults that step rules drew. */
  readonly timeline: Timeline;
  readonly facts: RunFacts;
  /** Of programs, with `marksVariant`: the run of the same scenario without its variant. */
  readonly plain?: WatchedRun;
}

export interface WatchOptions {
  /** Makes lines that can be replayed. That is slower, and throws where a request is no data. */
  readonly isRecorded?: boolean;
  /** Finds the first step in which the scenario's variant matters. */
  readonly marksVariant?: boolean | undefined;
}

type Hooks = ReturnType<AnySystem['begin']>;
type AnyWorld = Parameters<Hooks['startClients']>[0];

export function watchRun<Settings, S, M, Q, A, D>(
  given: System<Settings, S, M, Q, A, D>,
  scenario: Scenario<Settings>,
  { isRecorded = false, marksVariant = false }: WatchOptions = {},
): WatchedRun {
  const system = given as unknown as AnySystem;
  const subject = subjectOf(system, scenario);
  const nodes = Array.from({ length: machinesOf(scenario) }, (_, i) => i + 1);
  const linesOf = new Map<number, number[]>(nodes.map((node) => [node, []]));
  const lines: TraceLine[] = [];
  const moments: Moment[] = [];
  const strikes: InjectedFault[] = [];
  const taken: TakenStep[] = [];
  const drawn: Fault[] = [];
  const unsynced = new Map<number, readonly { readonly effect: Persist<unknown>; readonly n: number }[]>();
  const lostWrites = new Map<number, readonly number[]>();
  const plain = marksVariant ? followPlainSystem(system, scenario, () => lines.length) : undefined;
  const seen: { hooks?: Hooks; world?: AnyWorld; narration?: Narration; thrown?: RunFacts['thrown'] } = {};

  function add(after: unknown, events: Moment['events'], effects: Moment['effects']): void {
    const line = lines.at(-1) as TraceLine;
    const { n, node } = line;
    const own = linesOf.get(node) ?? [];
    moments.push({ line, before: moments[(own.at(-1) ?? 0) - 1]?.after, after, events, effects });
    own.push(n);
    for (const effect of effects)
      if (effect.type === 'Persist') unsynced.set(node, [...(unsynced.get(node) ?? []), { effect, n }]);
  }

  function observer(nowUs: () => number): Hooks['observer'] {
    const writer = createObserver(lines, nowUs, isRecorded ? subject : onlyInputs(subject));
    return {
      started(node, boot, step, version) {
        writer.started(node, boot, step, version);
        plain?.started(node, boot, step, version);
        add(step.state, [], step.effects);
      },
      stepped(node, before, turn, step, bent) {
        writer.stepped(node, before, turn, step, bent);
        plain?.stepped(node, before, turn, step, bent);
        add(step.state, turn.events, step.effects);
      },
      synced(node, writes) {
        // A crash may leave only a part of a write.
        const isWhole = ({ write, changes }: Persist<unknown>): boolean =>
          writes.some(
            (one) =>
              one.write === write &&
              one.changes.length >= changes.filter((change) => !isInBackground(change)).length,
          );
        unsynced.set(node, unsynced.get(node)?.filter(({ effect }) => !isWhole(effect)) ?? []);
      },
      crashed(node) {
        writer.crashed(node);
        add(undefined, [], []);
        lostWrites.set(lines.length, [...new Set(unsynced.get(node)?.map(({ n }) => n))]);
        unsynced.delete(node);
      },
    };
  }

  const begin: AnySystem['begin'] = (run, context) => {
    // A run without any answer is followed by one without faults.
    if (seen.hooks !== undefined) return system.begin(run, context);
    const listened: ListenedContext = {
      ...context,
      listener: { line: () => lines.length, hear: (narration) => void (seen.narration = narration) },
    };
    seen.hooks = system.begin(run, listened);
    return withWorld(seen.hooks, (world) => {
      seen.world = world;
      world.onInjected = (fault, node) =>
        strikes.push({ fault, node, atUs: world.nowUs, afterLine: lines.length });
      world.onScheduled = (step) => taken.push({ step, afterLine: lines.length });
    });
  };
  const machineOf = subject.tellingMachineOf ?? notingThrows(system, (thrown) => (seen.thrown = thrown));
  const { failure = null } = runSystem({ ...system, begin, machineOf }, scenario, {
    observer,
    onStepFault: (fault) => drawn.push(fault),
  });

  const { hooks, world, narration, thrown } = seen;
  const faulty = world?.calm === true ? world.nodes.filter(({ calm, idle }) => !calm && !idle) : [];
  const unhealed = faulty.map(({ id }) => id);
  const isStall =
    failure?.property === 'liveness' ||
    system.properties?.some(({ type, name }) => type === 'eventually' && name === failure?.property) === true;
  const stall = !isStall ? undefined : (hooks?.unfinished() ?? 0) > 0 ? 'clients' : 'nodes';
  const hasStates = narration === undefined && subject.notesOf === undefined;
  const header = {
    wavetank: 'trace',
    format: TRACE_FORMAT,
    version: '',
    about: '',
    scenario: withDrawnFaults(scenario, drawn),
    failure,
  } as const;
  return {
    timeline: {
      trace: { header, lines },
      subject: byIdentity(subject),
      nodes,
      moments,
      linesOf,
      parted: undefined,
    },
    facts: {
      strikes,
      taken,
      unhealed,
      stall,
      unlevelSince: stall === 'nodes' && hasStates ? unlevelSince(system, scenario, unhealed) : undefined,
      lostWrites,
      thrown,
      divergence: plain?.divergence(),
      history: hooks?.history?.(),
      narration,
    },
    ...(marksVariant &&
      subject.notesOf !== undefined && { plain: watchRun(given, withoutVariant(scenario)) }),
  };
}

/** Runs the scenario again. */
export function faultsOfRun<Settings, S, M, Q, A, D>(
  system: System<Settings, S, M, Q, A, D>,
  scenario: Scenario<Settings>,
): readonly InjectedFault[] {
  return watchRun(system, scenario).facts.strikes;
}

function withWorld(hooks: Hooks, onWorld: (world: AnyWorld) => void): Hooks {
  return {
    ...hooks,
    startClients(world) {
      onWorld(world);
      hooks.startClients(world);
    },
  };
}

function onlyInputs(subject: SystemSubject): TraceWriter {
  return {
    writeRecord: () => '',
    writeEvent: () => ({ message: '', from: 0 }),
    describeEvent: (event) => (event.type === 'MessageReceived' ? '' : subject.describeEvent(event)),
    describeEffect: () => '',
    hashOf: () => 0,
  };
}

/** The simulated network hands on the very object that was sent, so no message has to be encoded to find its sender. */
function byIdentity(subject: SystemSubject): SystemSubject {
  const keys = new Map<object, string>();
  return {
    ...subject,
    messageKey(message) {
      if (!isObject(message)) return subject.messageKey(message);
      if (!keys.has(message)) keys.set(message, `#${keys.size}`);
      return keys.get(message) ?? '';
    },
  };
}

/** Only for a user's machines, which the guard has wrapped already. */
function notingThrows(system: AnySystem, note: (thrown: RunFacts['thrown']) => void): AnySystem['machineOf'] {
  function noting<Result>(node: NodeId, events: Moment['events'], take: () => Result): Result {
    note({ node, events });
    const result = take();
    note(undefined);
    return result;
  }
  return (scenario) => {
    const machineOf = system.machineOf(scenario);
    if (system.uncheckedMachineOf === undefined) return machineOf;
    return (node, version) => {
      const machine = machineOf(node, version);
      return {
        ...machine,
        start: (boot) => noting(node, [], () => machine.start(boot)),
        step: (state, turn) => noting(node, turn.events, () => machine.step(state, turn)),
      };
    };
  };
}

/** Runs the scenario again, and checks after every step whether the nodes that will be healed are level. */
function unlevelSince(
  system: AnySystem,
  scenario: Scenario,
  unhealed: readonly number[],
): number | undefined {
  let since: number | undefined;
  const begin: AnySystem['begin'] = (...given) => {
    const hooks = system.begin(...given);
    const { observer } = hooks;
    let nodes: AnyWorld['nodes'] = [];
    let [lines, wasLevel] = [0, false];
    const count = (): void => {
      lines += 1;
      const healed = nodes.filter(({ id, idle }) => !idle && !unhealed.includes(id));
      // A node that is down hides a difference.
      if (healed.some(({ state }) => state === undefined)) return;
      const isLevel = hooks.settled(healed.map(({ id }) => id));
      if (wasLevel && !isLevel) since = lines;
      wasLevel = isLevel;
    };
    return {
      ...withWorld(hooks, (world) => ({ nodes } = world)),
      // Had the nodes got level once the run could end, it would not have stalled. So the rest is not needed.
      settled: () => true,
      judge: () => ({ verdict: 'unknown', failure: undefined }),
      observer: {
        started: (...seen) => (observer.started(...seen), count()),
        stepped: (...seen) => (observer.stepped(...seen), count()),
        synced: (...seen) => observer.synced(...seen),
        crashed: (node) => (observer.crashed(node), count()),
      },
    };
  };
  const { uncheckedMachineOf } = system;
  runSystem({ ...system, begin, ...(uncheckedMachineOf && { machineOf: uncheckedMachineOf }) }, scenario);
  return since;
}
