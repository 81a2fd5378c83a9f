/** The reference for the code of one run: an interpreter of parts. Its state is plain data, and it uses no generators. */

import { isOneOf, TIMERS, type Part } from './cases.js';

export type Outcome = { readonly value: unknown } | 'error' | 'cancelled';
export type Cause = 'race' | 'error' | 'cancel' | 'again';

export interface Code {
  readonly isFixed: boolean;
  readonly main: Thread;
  /** The steps that the code waits for, in the order in which it has reached them. */
  readonly open: Map<number, Step>;
  /** The steps that have begun, and that the run has to stop. */
  toStop: Step[];
  readonly ready: [Thread, Part | Outcome][];
  readonly failedChildren: Map<number, Step>;
  reached: number;
  signal: unknown;
  /** From here on, the fixed code may see other times. */
  hasMetBug?: true;
}

export interface Step {
  readonly part: Part;
  readonly thread: Thread;
  readonly signal: unknown;
  /** How many steps the code has reached before it: in all, and in each thread around it. */
  readonly number: number;
  readonly position: string;
  isBegun: boolean;
  stoppedBy?: Cause;
}

interface Thread {
  readonly owner: Thread | undefined;
  readonly stack: { readonly part: Part; readonly outcomes: Outcome[] }[];
  /** The steps that were given up before this point of the code, and those of them for which its steps wait. */
  losers: readonly number[];
  awaited: readonly number[];
  position: string;
  step?: Step;
  group?: {
    readonly type: Part['type'];
    readonly threads: Thread[];
    winner?: Thread;
    error?: 'early' | 'late';
  };
  cancellation?: 'due' | 'thrown';
  outcome?: Outcome;
}

const NULL: Outcome = { value: null };

export function startCode(body: Part, isFixed: boolean): Code {
  const main: Thread = { owner: undefined, stack: [], losers: [], awaited: [], position: '' };
  const code: Code = {
    isFixed,
    main,
    open: new Map(),
    toStop: [],
    ready: [[main, body]],
    failedChildren: new Map(),
    reached: 0,
    signal: null,
  };
  runReady(code);
  return code;
}

/** @param hasFailed the step is a child that gave no output. */
export function endStep(code: Code, id: number, value: unknown, hasFailed = false): void {
  const step = code.open.get(id);
  code.toStop = code.toStop.filter(({ part }) => part.id !== id);
  if (step === undefined) return;
  if (isOneOf(['receive', 'receiveOdd'], step.part)) code.signal = value;
  if (hasFailed) code.failedChildren.set(id, step);
  close(code, step, hasFailed && step.part.type === 'neededChild' ? 'error' : { value });
  runReady(code);
}

/** Whether the code has taken no later step in the step's thread, or in one around it. */
export function isLastStep({ thread, position }: Step): boolean {
  for (let around: Thread | undefined = thread; around !== undefined; around = around.owner)
    if (!`${position}/`.startsWith(`${around.position}/`)) return false;
  return true;
}

export function cancelCode(code: Code, cause: Cause): void {
  cancel(code, code.main, cause);
  runReady(code);
}

/** Whether an error will end the code without a further step, once the steps that it has stopped have ended. */
export function isDoomed(now: Code): boolean {
  const code = structuredClone(now);
  for (;;) {
    const steps = [...code.open.values()].filter(({ stoppedBy }) => stoppedBy === 'error');
    if (steps.length === 0) return code.main.outcome === 'error' && code.reached === now.reached;
    for (const { part } of steps.sort((a, b) => a.number - b.number)) endStep(code, part.id, null);
  }
}

function runReady(code: Code): void {
  for (let next = code.ready.pop(); next !== undefined; next = code.ready.pop()) {
    const [thread, first] = next;
    for (let it: Part | Outcome | undefined = first; it !== undefined;)
      it = typeof it === 'object' && 'type' in it ? enter(code, thread, it) : leave(code, thread, it);
  }
}

function enter(code: Code, thread: Thread, part: Part): Part | Outcome | undefined {
  if (code.isFixed && isOneOf(['bug', 'invalid'], part)) return NULL;
  if (isOneOf(['bug', 'invalid'], part)) code.hasMetBug = true;
  if (isOneOf(['bug', 'throw'], part)) return 'error';
  if (isOneOf(['sequence', 'catch', 'catchAll', 'finally', 'continue'], part)) {
    if (part.parts.length === 0) return { value: [] };
    thread.stack.push({ part, outcomes: [] });
    return part.parts[0];
  }
  return wait(code, thread, part);
}

function wait(code: Code, thread: Thread, part: Part): Outcome | undefined {
  const { type, parts } = part;
  if (thread.cancellation === 'due' && type !== 'uncancellable') return thrownIn(thread, 'cancelled');
  const position = (thread.position += '+');
  if (!isOneOf(['all', 'race', 'uncancellable'], part)) {
    code.reached += 1;
    thread.step = { part, thread, signal: code.signal, number: code.reached, position, isBegun: false };
    return void code.open.set(part.id, thread.step);
  }
  if (parts.length === 0) return { value: [] };
  const { losers } = thread;
  const awaited = type === 'uncancellable' ? losers : thread.awaited;
  const starts = parts.map((inner): [Thread, Part] => [
    { owner: thread, stack: [], losers, awaited, position: `${position}/` },
    inner,
  ]);
  thread.group = { type, threads: starts.map(([inner]) => inner) };
  return void code.ready.push(...starts.toReversed());
}

function leave(code: Code, thread: Thread, outcome: Outcome): Part | Outcome | undefined {
  const frame = thread.stack.pop();
  if (frame === undefined) return void endThread(code, thread, outcome);
  const { part, outcomes } = frame;
  const isValue = typeof outcome === 'object';
  if (part.type === 'continue') return isValue ? wait(code, thread, part) : outcome;
  const next = part.parts[outcomes.push(outcome)];
  const goesOn = { sequence: isValue, catch: outcome === 'error', catchAll: !isValue, finally: true };
  if (next !== undefined && goesOn[part.type as keyof typeof goesOn]) {
    thread.stack.push(frame);
    return next;
  }
  if (isValue && part.type === 'sequence') return { value: outcomes.map(valueOf) };
  return isValue && part.type === 'finally' ? outcomes[0] : outcome;
}

function valueOf(outcome: Outcome | undefined): unknown {
  return typeof outcome === 'object' ? outcome.value : undefined;
}

/** The steps after a cancellation, or after the error of a branch, are a clean-up. */
function thrownIn(thread: Thread, thrown: 'error' | 'cancelled'): Outcome {
  if (thrown === 'cancelled') thread.cancellation = 'thrown';
  thread.awaited = thread.losers;
  return thrown;
}

function endThread(code: Code, thread: Thread, outcome: Outcome): void {
  thread.outcome = outcome;
  const { owner } = thread;
  if (owner?.group === undefined) return;
  const { group } = owner;
  const isDue = owner.cancellation === 'due';
  if (outcome === 'error' && !group.error) {
    group.error = isDue ? 'late' : 'early';
    cancelBranches(code, owner, 'error');
  } else if (typeof outcome === 'object' && group.type !== 'all' && !group.winner && !group.error) {
    group.winner = thread;
    cancelBranches(code, owner, 'race');
  }
  if (group.threads.some((each) => each.outcome === undefined)) return;
  delete owner.group;
  owner.losers = [...new Set(group.threads.flatMap(({ losers }) => losers))];
  let result: Outcome = {
    value:
      group.type === 'all'
        ? group.threads.map((each) => valueOf(each.outcome))
        : valueOf(group.winner?.outcome),
  };
  if (isDue && group.type !== 'uncancellable') result = thrownIn(owner, 'cancelled');
  if (group.error === 'late' || (group.error && result !== 'cancelled')) result = thrownIn(owner, 'error');
  code.ready.push([owner, result]);
}

function cancelBranches(code: Code, { group }: Thread, cause: Cause): void {
  for (const thread of group?.threads.toReversed() ?? []) cancel(code, thread, cause);
}

function cancel(code: Code, thread: Thread, cause: Cause): void {
  if (thread.outcome !== undefined || (thread.cancellation && cause !== 'again')) return;
  thread.cancellation = 'due';
  if (thread.group?.type !== 'uncancellable') cancelBranches(code, thread, cause);
  const { step } = thread;
  if (step === undefined) return;
  step.stoppedBy = cause;
  if (step.isBegun) code.toStop.push(step);
  if (step.isBegun && cause !== 'race' && !isOneOf(TIMERS, step.part)) return;
  thread.losers = [...thread.losers, step.part.id];
  close(code, step, NULL);
}

function close(code: Code, { part, thread }: Step, outcome: Outcome): void {
  code.open.delete(part.id);
  delete thread.step;
  code.ready.push([thread, thread.cancellation === 'due' ? thrownIn(thread, 'cancelled') : outcome]);
}
