/**
 * One message to a workflow. Its state is its input and the results of its steps. Each message runs the generator again from its start, up
 * to the steps that are still open. A step is named by its place, so the order in which parallel steps end does not matter.
 */

import { dataCodec, decodeOrThrow } from '../data/codec.js';
import { isEffect } from './effect.js';
import type { EntityAtId, HandlerContext } from './entity.js';
import type { Result, Target } from './target.js';

/** A step of a workflow, or several. `yield*` waits for its value. */
export type FlowStep<Value> = Generator<unknown, Value, unknown>;

/** The first argument of a workflow's `run`. */
export interface Flow<Signal = never> {
  readonly id: string;
  /** When the step before has ended, in milliseconds since 1970. Read it as `flow.now`, because it changes. */
  readonly now: number;
  /** Calls an entity or an effect. */
  readonly call: <In, Out>(to: Target<In, Out>, input: NoInfer<In>) => FlowStep<Result<Out>>;
  /** The oldest signal that was not received yet; undefined if none comes in time. */
  readonly receive: (timeoutMs: number) => FlowStep<Signal | undefined>;
  readonly sleep: (ms: number) => FlowStep<void>;
  /** Runs steps in parallel, and gives their values when all have ended. */
  readonly all: <Value>(steps: readonly FlowStep<Value>[]) => FlowStep<Value[]>;
}

export interface WorkflowCode {
  readonly version: number;
  readonly runs: Readonly<Record<number, (flow: Flow<unknown>, input: unknown) => FlowStep<unknown>>>;
  readonly keepMs: number | undefined;
}

interface Run {
  input?: unknown;
  version?: number;
  startedAt?: number;
  /** By place, such as `2` or `1.0.3`. */
  steps?: Record<string, Recorded>;
  signals?: unknown[];
  output?: unknown;
  isDone?: true;
}

interface Recorded {
  readonly what: string;
  endedAt?: number;
  value?: unknown;
}

type Message =
  | { readonly start: unknown }
  | { readonly signal: unknown }
  | { readonly type: 'Result'; readonly step: string; readonly result: Result<unknown> }
  | { readonly type: 'Timeout' | 'Wake'; readonly step: string }
  | { readonly type: 'Expire' };

type Context = HandlerContext<Message, unknown, unknown>;

type Wanted =
  | { readonly step: 'call'; readonly to: Target<unknown, unknown>; readonly input: unknown }
  | { readonly step: 'receive' | 'sleep'; readonly ms: number }
  | { readonly step: 'all'; readonly steps: readonly FlowStep<unknown>[] };

interface Replay {
  readonly run: Run;
  readonly steps: Record<string, Recorded>;
  readonly context: Context;
  readonly unseen: Set<string>;
  /** The time of the branch that runs. */
  now: number;
}

interface Ended {
  readonly value: unknown;
  readonly at: number;
}

const REMEDY =
  'the code has changed under a running workflow. Raise `version`, and keep the old `run` in `previous`';

export function receiveInWorkflow(code: WorkflowCode, run: Run, message: Message, context: Context): void {
  if ('type' in message && message.type === 'Expire') return context.destroy();
  if (!run.isDone) {
    note(code, run, message, context.now);
    if (run.steps !== undefined) goOn(code, run, run.steps, context);
  }
  if (!('type' in message)) context.reply(run.output);
}

function note({ version }: WorkflowCode, run: Run, message: Message, now: number): void {
  if ('signal' in message) (run.signals ??= []).push(message.signal);
  else if ('step' in message) {
    const value = message.type === 'Result' ? message.result : undefined;
    Object.assign(run.steps?.[message.step] ?? {}, { endedAt: now, value });
  } else if ('start' in message && run.steps === undefined)
    Object.assign(run, { input: message.start, version, startedAt: now, steps: {} });
}

function goOn({ runs, keepMs }: WorkflowCode, run: Run, steps: Replay['steps'], context: Context): void {
  const body = runs[run.version ?? 0];
  if (body === undefined)
    throw new Error(`this run began with version ${run.version}: keep its \`run\` in \`previous\``);
  const replay: Replay = {
    run,
    steps,
    context,
    unseen: new Set(Object.keys(steps)),
    now: run.startedAt ?? 0,
  };
  const ended = runBranch(replay, body(flowOf(replay), copyOf(run.input)), '', replay.now);
  for (const place of replay.unseen)
    throw new Error(`step ${place} was "${steps[place]?.what}", and is now missing: ${REMEDY}`);
  if (ended === undefined) return;
  Object.assign(run, { output: ended.value, isDone: true });
  delete run.steps;
  delete run.signals;
  context.publish({ output: ended.value });
  if (keepMs !== undefined) context.after(keepMs, { type: 'Expire' });
}

function flowOf(replay: Replay): Flow<unknown> {
  function* wait<Value>(wanted: Wanted): FlowStep<Value> {
    return (yield wanted) as Value;
  }
  return {
    id: replay.context.id,
    get now() {
      return replay.now;
    },
    call: (to, input) => wait({ step: 'call', to: to as Target<unknown, unknown>, input }),
    receive: (ms) => wait({ step: 'receive', ms }),
    sleep: (ms) => wait({ step: 'sleep', ms }),
    all: (steps) => wait({ step: 'all', steps }),
  };
}

/** Undefined while one of its steps is open. */
function runBranch(replay: Replay, branch: FlowStep<unknown>, prefix: string, at: number): Ended | undefined {
  if (typeof branch?.next !== 'function')
    throw new Error('`run`, and each step of `all`, must be a generator: write `*run` or `function*`');
  let last: Ended | undefined = { value: undefined, at };
  for (let number = 0; last !== undefined; number += 1) {
    replay.now = last.at;
    const next: IteratorResult<unknown> = branch.next(last.value);
    if (next.done === true) return { value: next.value, at: last.at };
    const wanted = next.value as Wanted | undefined;
    if (wanted?.step === undefined) throw new Error('a workflow waits with `yield*`, not with `yield`');
    last = runStep(replay, wanted, `${prefix}${number}`, last.at);
  }
  return undefined;
}

function runStep(replay: Replay, wanted: Wanted, place: string, at: number): Ended | undefined {
  const { run, steps, context } = replay;
  if (wanted.step === 'all') {
    const ends = wanted.steps.map((branch, i) => runBranch(replay, branch, `${place}.${i}.`, at));
    if (!ends.every((end) => end !== undefined)) return undefined;
    return {
      value: ends.map(({ value }) => value),
      at: ends.reduce((last, end) => Math.max(last, end.at), at),
    };
  }
  const what = wanted.step === 'call' ? `call ${nameOf(wanted.to)}` : wanted.step;
  if (steps[place] === undefined) {
    steps[place] = { what };
    if (wanted.step === 'call') context.call(wanted.to, wanted.input, { type: 'Result', step: place });
    else context.after(wanted.ms, { type: wanted.step === 'sleep' ? 'Wake' : 'Timeout', step: place }, place);
  }
  const step = steps[place];
  if (step.what !== what)
    throw new Error(`step ${place} was "${step.what}", and is now "${what}": ${REMEDY}`);
  replay.unseen.delete(place);
  if (step.endedAt === undefined && wanted.step === 'receive' && run.signals?.length) {
    Object.assign(step, { endedAt: context.now, value: run.signals.shift() });
    context.cancel(place);
  }
  return step.endedAt === undefined ? undefined : { value: copyOf(step.value), at: step.endedAt };
}

function nameOf(target: unknown): string {
  if (isEffect(target)) return target.name;
  const { entity, id } = (target ?? {}) as Partial<EntityAtId>;
  return `${entity?.name} ${id}`;
}

/** The generator may change what it gets. */
function copyOf(value: unknown): unknown {
  if (typeof value !== 'object') return value;
  return decodeOrThrow(dataCodec(), dataCodec().encode(value), 'a result');
}
