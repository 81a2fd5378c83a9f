/** The steps that the code of a workflow can take. Each yields a request, and `branches.ts` gives it the value. */

import type { Caller } from '../machine/caller.js';
import type { Result, Target } from '../machine/target.js';
import { hasChanged, keptInput } from './inputs.js';
import { markFinished, markUsed } from './second-use.js';

/** A step of a workflow, or several. `yield*` waits for its value. */
export type FlowStep<Value> = Generator<unknown, Value, unknown>;

/** The first argument of a workflow's `run`. */
export interface Flow<Signal = never, Event = never> {
  /** Runs steps in parallel, and gives the value of the first that ends. The others are cancelled. */
  readonly race: <Steps extends readonly FlowStep<unknown>[]>(
    steps: readonly [...Steps],
  ) => FlowStep<Steps[number] extends FlowStep<infer Value> ? Value : never>;
  /** Starts a run of a workflow unless it exists, and waits for its end. One that exists with another input gives `ok: false`. */
  readonly child: <In, Out>(
    run: Target<{ readonly start: In }, Out | undefined>,
    input: NoInfer<In>,
  ) => FlowStep<Result<Out>>;
  /** Sleeps until a date, or a time in milliseconds since 1970, by the cluster's wall clock. */
  readonly sleepUntil: (time: Date | number) => FlowStep<void>;
  /** Gives an event to the subscribers of the run. */
  readonly publish: (event: Event) => FlowStep<void>;
  /** Runs steps to their end, also when the run is cancelled meanwhile. */
  readonly uncancellable: <Value>(steps: FlowStep<Value>) => FlowStep<Value>;
  /** Replaces the run by a new one of the newest version, without steps. Waiting signals stay. No `finally` block runs. */
  readonly continueAsNew: (input: unknown) => FlowStep<never>;
  readonly id: string;
  /** When the previous step ended, in milliseconds since 1970. It changes, so read it as `flow.now` and do not destructure it. */
  readonly now: number;
  /** The caller that started the run, if that was a client of a cluster with an access file. */
  readonly caller?: Caller | undefined;
  /** Calls an entity or an effect. */
  readonly call: <In, Out>(to: Target<In, Out>, input: NoInfer<In>) => FlowStep<Result<Out>>;
  /** The oldest signal that was not received yet, and that `filter` accepts; undefined if none comes in time. */
  readonly receive: (timeoutMs: number, filter?: (signal: Signal) => boolean) => FlowStep<Signal | undefined>;
  readonly sleep: (ms: number) => FlowStep<void>;
  /** Runs steps in parallel, and gives their values when all have ended. If one throws, the others are cancelled, and this throws. */
  readonly all: <Value>(steps: readonly FlowStep<Value>[]) => FlowStep<Value[]>;
}

/** A step that has a record of its own, unlike `all`, `race` and `uncancellable`, which only group other steps. */
export type SingleStep =
  | {
      readonly step: 'call' | 'child';
      readonly to: Target<unknown, unknown>;
      readonly input: unknown;
      readonly isCopy?: true;
    }
  | {
      readonly step: 'receive';
      readonly ms: number;
      readonly filter: ((signal: unknown) => boolean) | undefined;
    }
  | { readonly step: 'sleep'; readonly ms: number }
  | { readonly step: 'sleepUntil'; readonly time: number }
  | { readonly step: 'publish' | 'continueAsNew'; readonly input: unknown; readonly isCopy?: true };

/** A step that consists of branches. */
export interface GroupStep {
  readonly step: 'all' | 'race' | 'uncancellable';
  readonly steps: readonly FlowStep<unknown>[];
}

/** How the steps of one run behave. */
export interface FlowRules {
  /** See `Run.rules`; 1 for release 0.3.0. */
  readonly rules: number;
  readonly readsLate: boolean;
  /** Called when a step begins whose input the code has changed since it made the step. */
  readonly onChangedInput: ((wanted: SingleStep) => void) | undefined;
  readonly onUsedAgain: () => void;
}

/**
 * Builds the `flow` argument of a workflow's `run`.
 *
 * @param clock has the time of the branch that is executing.
 */
export function flowOf(
  id: string,
  caller: Caller | undefined,
  clock: { readonly now: number },
  { rules, readsLate, onChangedInput, onUsedAgain }: FlowRules,
): Flow<unknown, unknown> {
  function wait<Value>(given: SingleStep | GroupStep): FlowStep<Value> {
    const made = rules === 1 || readsLate ? given : withCopy(given);
    function begin(): SingleStep | GroupStep {
      if (rules > 1) markUsed(step);
      if (onChangedInput && 'isCopy' in made && 'input' in given && hasChanged(given.input, made.input))
        onChangedInput(made);
      return readsLate ? withCopy(given) : made;
    }
    const step: FlowStep<Value> = stepOf(begin, () => rules > 2 && markFinished(step, given, onUsedAgain));
    return step;
  }
  return {
    id,
    caller,
    get now() {
      return clock.now;
    },
    call: (to, input) => wait({ step: 'call', to: to as Target<unknown, unknown>, input }),
    child: (to, input) => wait({ step: 'child', to: to as Target<unknown, unknown>, input }),
    receive: (ms, filter) => wait({ step: 'receive', ms, filter }),
    sleep: (ms) => wait({ step: 'sleep', ms }),
    sleepUntil: (time) => wait({ step: 'sleepUntil', time: typeof time === 'object' ? Number(time) : time }),
    publish: (input) => wait({ step: 'publish', input }),
    continueAsNew: (input) => wait({ step: 'continueAsNew', input }),
    all: (steps) => wait({ step: 'all', steps }),
    race: (steps) => wait({ step: 'race', steps }),
    uncancellable: (steps) => wait({ step: 'uncancellable', steps: [steps] }),
  };
}

function* stepOf<Value>(begin: () => SingleStep | GroupStep, onEnd: () => unknown): FlowStep<Value> {
  const value = (yield begin()) as Value;
  onEnd();
  return value;
}

function withCopy(wanted: SingleStep | GroupStep): SingleStep | GroupStep {
  if (!('input' in wanted)) return wanted;
  return { ...wanted, ...keptInput(wanted.input, wanted.step === 'call' ? wanted.to : undefined) };
}
