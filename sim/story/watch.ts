/** Runs a scenario and records everything that its failure report needs. The same run can produce the lines of its trace. */

import { assert, present } from '../../core/machine/assert.js';
import { isInBackground } from '../../core/wal/write-order.js';
import type { Persist } from '../../core/machine/machine.js';
import { withoutLasting } from '../scenario/lasting.js';
import { machinesOf, type Fault, type PlannedOperation, type Scenario } from '../scenario/scenario.js';
import { formOf, formOfSubject } from '../system/form-of.js';
import type { Inspector } from '../system/inspector.js';
import type { FailureMessage, Narration } from '../system/narration.js';
import { withDrawnFaults } from '../system/pin.js';
import { subjectOf } from '../system/plain-subject.js';
import type { AnyRunListener } from '../system/run-listener.js';
import { beginRun, runListened } from '../system/run.js';
import { isStall } from '../system/stall.js';
import type { AnySystem, System } from '../system/system.js';
import type { AnyMachine } from '../trace/any-machine.js';
import { TRACE_FORMAT, type TraceLine } from '../trace/record.js';
import { createObserver, type TraceWriter } from '../trace/recorder.js';
import type { Moment, SystemSubject } from '../trace/subject.js';
import type { Timeline } from '../trace/timeline.js';
import { isObject } from './changes.js';
import { followPlainSystem, withoutVariant } from './divergence.js';
import { stalledUnder, type TakenStep, type InjectedFault, type RunFacts } from './facts.js';
import { spikeWithoutVariant } from './spike-plot.js';

export interface WatchedRun {
  /** The timeline of the run. The scenario in its header lists the faults that the run drew from `StepRule`s, instead of those rules. */
  readonly timeline: Timeline;
  readonly facts: RunFacts;
  /** With `marksVariant`: runs the same scenario without its variant, once. It is for a form that cannot repeat a single step. */
  readonly plain?: () => WatchedRun;
}

export interface WatchOptions {
  /** Whether to record full trace lines, which can be replayed. That is slower, and throws if a request is not plain data. */
  readonly isRecorded?: boolean;
  /** Finds the step in which the scenario's variant matters. */
  readonly marksVariant?: boolean | undefined;
  /** Notes the function of the broken check, for the page. That slows each check down. @internal */
  readonly findsCheck?: boolean;
}

type Hooks = ReturnType<AnySystem['begin']>;
type AnyWorld = Parameters<Hooks['startClients']>[0];

export function watchRun<Settings, S, M, Q, A, D>(
  given: System<Settings, S, M, Q, A, D>,
  scenario: Scenario<Settings>,
  options: WatchOptions = {},
): WatchedRun {
  const { isRecorded = false, marksVariant = false, findsCheck = false } = options;
  const system = given as unknown as AnySystem;
  const subject = subjectOf(system, scenario);
  const form = formOfSubject(subject);
  const nodes = Array.from({ length: machinesOf(scenario) }, (_, i) => i + 1);
  const linesOf = new Map<number, number[]>(nodes.map((node) => [node, []]));
  const lines: TraceLine[] = [];
  const moments: Moment[] = [];
  const injected: InjectedFault[] = [];
  const taken: TakenStep[] = [];
  const drawn: Fault[] = [];
  const operations: PlannedOperation[] = [];
  const unsynced = new Map<number, readonly { readonly effect: Persist<unknown>; readonly n: number }[]>();
  const lostWrites = new Map<number, readonly number[]>();
  const plain = marksVariant ? followPlainSystem(system, scenario, () => lines.length) : undefined;
  const seen: {
    hooks?: Hooks;
    world?: AnyWorld;
    narration?: Narration;
    message?: FailureMessage;
    thrown?: RunFacts['thrown'];
  } = {};

  function add(after: unknown, events: Moment['events'], effects: Moment['effects']): void {
    const line = lines.at(-1) as TraceLine;
    const { n, node } = line;
    assert(
      n === moments.length + 1,
      () => `line ${n} follows ${moments.length} steps, but a story finds a step by its line`,
    );
    const own = present(
      linesOf.get(node),
      () => `node ${node} takes a step, but the scenario has ${nodes.length}`,
    );
    moments.push({ line, before: moments[(own.at(-1) ?? 0) - 1]?.after, after, events, effects });
    own.push(n);
    for (const effect of effects)
      if (effect.type === 'Persist') unsynced.set(node, [...(unsynced.get(node) ?? []), { effect, n }]);
  }

  const nowUs = (): number => seen.world?.nowUs ?? 0;

  function observer(): Hooks['observer'] {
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

  const listener: AnyRunListener = {
    ...observer(),
    begun: (world, hooks) => void Object.assign(seen, { world, hooks }),
    operationBegun: (operation, isFinal) => void (isFinal || operations.push(operation)),
    faultDrawn: (fault) => void drawn.push(fault),
    faultInjected: (fault, node) =>
      void injected.push({ fault, node, atUs: nowUs(), afterLine: lines.length }),
    stepTaken: (step) => void taken.push({ step, afterLine: lines.length }),
  };
  const machineOf = subject.tellingMachineOf?.(scenario);
  // Only the state machines that a user wrote are expected to throw. This wrapper records the step, and `guard.ts` turns the
  // exception into a failure.
  const mayThrow = machineOf === undefined && formOf(system).shrinking.uncheckedMachineOf !== undefined;
  const checks = new Map<string | undefined, object>();
  const inspector: Inspector = {
    see: ({ property }, code) => void checks.set(property, code as object),
    broke: (property, code) => void checks.set(property, code),
    outcome: () => ({}),
  };
  const { failure = null, events } = runListened(system, scenario, {
    listeners: [listener],
    machineOf,
    inspector: findsCheck ? inspector : undefined,
    wrapMachine: mayThrow ? notingThrows((thrown) => (seen.thrown = thrown)) : undefined,
    narration: {
      line: () => lines.length,
      hear: (narration) => void (seen.narration = narration),
      explain(message) {
        seen.message = message;
      },
    },
  });

  const { hooks, world, message, thrown } = seen;
  // The store hosts entities in some seeds. Their steps explain only their own failures.
  const isNarrated = message?.isNarrated === true && message.detail === failure?.detail;
  const heard =
    (seen.narration && form.narrationOf?.(seen.narration)) ?? (isNarrated ? seen.narration : undefined);
  // The laws of a lasting condition are about the nodes, and not about the code that they host.
  const narration = stalledUnder(failure) === undefined ? heard : undefined;
  const faulty = world?.calm === true ? world.nodes.filter(({ calm, idle }) => !calm && !idle) : [];
  const unhealed = faulty.map(({ id }) => id);
  const hasStalled =
    (failure !== null && isStall(failure)) ||
    system.properties?.some(({ type, name }) => type === 'eventually' && name === failure?.property) === true;
  const stall = !hasStalled ? undefined : (hooks?.unfinished() ?? 0) > 0 ? 'clients' : 'nodes';
  const { differSince = (same: Scenario) => unlevelSince(system, same, unhealed) } = form;
  let plainRun: WatchedRun | undefined;
  const header = {
    wavetank: 'trace',
    format: TRACE_FORMAT,
    version: '',
    about: '',
    scenario: withDrawnFaults(
      scenario,
      drawn,
      injected.map(({ fault }) => fault),
    ),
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
      injected,
      events,
      operations,
      taken,
      unhealed,
      scripted: world?.calm === true ? world.network.scripted : undefined,
      stall,
      unlevelSince:
        stall === 'nodes' && narration === undefined && failure?.lasting === undefined
          ? differSince(withoutLasting(scenario))
          : undefined,
      lostWrites,
      thrown,
      divergence: plain?.divergence(failure !== null),
      spikeWithoutVariant:
        marksVariant && scenario.variant !== undefined && failure?.lasting?.spike !== undefined
          ? spikeWithoutVariant(system, scenario)
          : undefined,
      history: hooks?.history?.(),
      narration,
      message,
      check: failure === null ? undefined : checks.get(failure.property),
    },
    ...(marksVariant && { plain: () => (plainRun ??= watchRun(given, withoutVariant(scenario))) }),
  };
}

/** The faults that a run of the scenario really injects. This runs the scenario again. */
export function faultsOfRun<Settings, S, M, Q, A, D>(
  system: System<Settings, S, M, Q, A, D>,
  scenario: Scenario<Settings>,
): readonly InjectedFault[] {
  return watchRun(system, scenario).facts.injected;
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

/**
 * Makes the trace adapter identify messages by object identity. The simulated network delivers the very object that was sent, so
 * no message has to be encoded to match a receipt with its sending step.
 */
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

function notingThrows(
  note: (thrown: RunFacts['thrown']) => void,
): (machine: AnyMachine, node: number) => AnyMachine {
  function noting<Result>(node: number, events: Moment['events'], take: () => Result): Result {
    note({ node, events, again: take });
    const result = take();
    note(undefined);
    return result;
  }
  return (machine, node) => ({
    ...machine,
    start: (boot) => noting(node, [], () => machine.start(boot)),
    step: (state, turn) => noting(node, turn.events, () => machine.step(state, turn)),
  });
}

/**
 * Finds the trace line since which the states of the healed nodes have differed. It runs the scenario again, and compares the
 * nodes after every step.
 */
function unlevelSince(
  system: AnySystem,
  scenario: Scenario,
  unhealed: readonly number[],
): number | undefined {
  const { surround } = formOf(system);
  let since: number | undefined;
  let [lines, wasLevel] = [0, false];
  surround(() => {
    const checked = (): void => {
      lines += 1;
      const healed = run.world.nodes.filter(({ id, idle }) => !idle && !unhealed.includes(id));
      // Skip steps in which a node is down, because that would hide a difference.
      if (healed.some(({ state }) => state === undefined)) return;
      const isLevel = run.hooks.settled(healed.map(({ id }) => id));
      if (wasLevel && !isLevel) since = lines;
      wasLevel = isLevel;
    };
    const run = beginRun(system, scenario, {
      listeners: [{ checked }],
      machineOf: formOf(system).shrinking.uncheckedMachineOf?.(scenario),
      // Stop once the clients are done. The first run stalled, so the nodes do not converge after that.
      endsUnsettled: true,
    });
    run.advance(Infinity);
  });
  return since;
}
