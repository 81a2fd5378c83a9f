/**
 * Runs the generators of one workflow: its `run`, and the branches of `all` and `race`. It knows no records and no messages. It
 * gets the results of steps that have ended, and reports which steps the code has reached and left.
 *
 * A step is named by its place in the code, such as `2` (the third step) or `1.0.3` (in the first branch of step 1). The same
 * results in the same order always lead to the same steps.
 *
 * A cancellation is an error that is thrown at the open step. `return` would not do: a `finally` block of a nested generator that
 * yields makes JavaScript forget it.
 *
 * An error of a branch cancels its siblings. When they have ended, it is thrown in their owner. In a run that began under release
 * 0.3.0 (`Run.rules`) the branch only stops, and stays broken until the run is cancelled.
 */

import { assertOfRun } from './assertions.js';
import type { FlowStep, GroupStep, SingleStep } from './flow.js';
import { claimStep } from './second-use.js';
import type { Measured } from './step-identity.js';

export interface Branches {
  /** The value of `flow.now` for the branch that is executing. */
  now: number;
  /** Both are true for a run that began under release 0.3.0 (`Run.rules`). An error of a branch then never reaches its owner. */
  readonly keepsErrorsInBranches: boolean;
  readonly mayReuseSteps: boolean;
  main: Branch | undefined;
  /** The steps that the code waits for, by their place, such as `1.0.3`. */
  readonly open: Map<string, OpenStep>;
  /** A stack, so that branches run in the order of the code. */
  readonly ready: Resumption[];
  readonly broken: (Failure & { readonly branch: Branch })[];
  outcome: { readonly output: unknown } | Failure | 'cancelled' | undefined;
  readonly observer: StepObserver;
}

export interface Failure {
  readonly thrown: unknown;
}

export interface StepObserver {
  reached(step: OpenStep): void;
  /** A cancelled branch no longer waits for the step. */
  left(step: OpenStep): void;
  /** A cancelled branch waits for the end of this call or child. */
  interrupted(step: OpenStep): void;
}

export interface OpenStep {
  readonly place: string;
  readonly wanted: SingleStep;
  readonly branch: Branch;
  /** True if the step's timer or call is committed, or will be with this message. */
  isBegun: boolean;
  /** When the step first began, if that is recorded. */
  startedAt: number | undefined;
  measured: Measured | undefined;
  /** See `Recorded.request`. */
  request: string | undefined;
  /** See `Recorded.key`. */
  key?: string | undefined;
  stoppedBy: Cause | undefined;
}

/**
 * Why a branch is cancelled: it has lost a race, a sibling has thrown, the run is cancelled, or the run is cancelled a further
 * time (`again`).
 */
export type Cause = 'race' | 'error' | 'cancel' | 'again';

export interface Branch {
  readonly code: FlowStep<unknown>;
  readonly prefix: string;
  readonly group: Group | undefined;
  steps: number;
  now: number;
  waitsFor: OpenStep | Group | undefined;
  /**
   * Whether a cancellation is yet to be thrown in the branch, or was thrown. Only a cancellation with `again` hits a branch
   * twice, so the steps of its `finally` blocks run undisturbed.
   */
  cancellation: 'due' | 'thrown' | undefined;
  /** The branch's number of steps when a cancellation, or the error of another branch, was last thrown into it. */
  unwindsFrom: number | undefined;
  isOver: boolean;
  value: unknown;
}

interface Group {
  readonly kind: GroupStep['step'];
  readonly owner: Branch;
  readonly branches: Branch[];
  left: number;
  winner: Branch | undefined;
  /** The first error that a branch threw. `isLate` if the owner had been cancelled before. */
  error: (Failure & { readonly isLate: boolean }) | undefined;
  /** One of its branches, or a nested one, had stopped with an error, and was ended without a value by the run's cancellation. */
  isBroken: boolean;
}

/** What a branch's generator is resumed with: a value, an error, or a cancellation. */
type Given = { readonly value: unknown } | Failure | 'cancelled';

interface Resumption {
  readonly branch: Branch;
  readonly given: Given;
}

class Cancelled extends Error {
  override readonly name: string = 'Cancelled';
}

const NOTHING: Given = { value: undefined };

/** @param rules see `Run.rules`; 1 for release 0.3.0. */
export function noBranches(now: number, rules: number, observer: StepObserver): Branches {
  const [main, outcome] = [undefined, undefined];
  return {
    now,
    keepsErrorsInBranches: rules === 1,
    mayReuseSteps: rules === 1,
    main,
    open: new Map(),
    ready: [],
    broken: [],
    outcome,
    observer,
  };
}

export function startMain(all: Branches, code: FlowStep<unknown>): void {
  checkGenerator(code);
  all.main = newBranch(code, '', undefined, all.now);
  all.ready.push({ branch: all.main, given: NOTHING });
}

function checkGenerator(code: FlowStep<unknown>): void {
  if (typeof code?.next !== 'function')
    throw new Error('`run`, and each step of `all`, must be a generator: write `*run` or `function*`');
}

function newBranch(code: FlowStep<unknown>, prefix: string, group: Group | undefined, now: number): Branch {
  const [waitsFor, cancellation, unwindsFrom, value] = [undefined, undefined, undefined, undefined];
  return { code, prefix, group, steps: 0, now, waitsFor, cancellation, unwindsFrom, isOver: false, value };
}

/** The error that keeps the run from going on. */
export function failureOf({ outcome, broken }: Branches): Failure | undefined {
  return typeof outcome === 'object' && 'thrown' in outcome ? outcome : broken[0];
}

export function endStep(all: Branches, step: OpenStep, value: unknown, at: number): void {
  const { place, branch } = step;
  assertOfRun(branch.waitsFor === step, () => `step ${place} ends, but its branch does not wait for it`);
  all.open.delete(place);
  resume(all, branch, branch.cancellation === 'due' ? 'cancelled' : { value }, at);
}

export function cancelMain(all: Branches, at: number, cause: 'cancel' | 'again'): void {
  if (all.main !== undefined) cancel(all, all.main, at, cause);
  for (const { branch } of all.broken.splice(0)) {
    // All enclosing groups lack this branch's value, so they cannot complete, even those within `uncancellable`.
    for (let { group } = branch; group !== undefined; { group } = group.owner) group.isBroken = true;
    endBranch(all, branch, 'cancelled');
  }
}

/** Whether the cancellation has yet to reach every open step: none was thrown in a step's branch, or in a branch around it. */
export function isCancellationAhead({ open }: Branches): boolean {
  for (const step of open.values())
    for (let branch: Branch | undefined = step.branch; branch !== undefined; branch = branch.group?.owner)
      if (branch.cancellation === 'thrown') return false;
  return true;
}

/** Runs the code until every branch waits. */
export function runReady(all: Branches): void {
  for (let next = all.ready.pop(); next !== undefined; next = all.ready.pop()) advance(all, next);
}

function resume(all: Branches, branch: Branch, given: Given, at: number): void {
  branch.waitsFor = undefined;
  branch.now = Math.max(branch.now, at);
  all.ready.push({ branch, given });
}

function advance(all: Branches, { branch, given }: Resumption): void {
  assertOfRun(
    !branch.isOver && branch.waitsFor === undefined,
    () =>
      `the code is resumed before step ${branch.prefix}${branch.steps}, but it ${branch.isOver ? 'has ended' : 'still waits'}`,
  );
  all.now = branch.now;
  let next: IteratorResult<unknown>;
  try {
    next = runCode(branch, given);
  } catch (thrown) {
    const isCancelled = thrown instanceof Cancelled && branch.cancellation !== undefined;
    if (isCancelled || !all.keepsErrorsInBranches || branch.group === undefined)
      return endBranch(all, branch, isCancelled ? 'cancelled' : { thrown });
    return void all.broken.push({ branch, thrown });
  }
  if (next.done === true) return endBranch(all, branch, { value: next.value });
  const wanted = next.value as SingleStep | GroupStep | undefined;
  if (wanted?.step === undefined)
    return misused(all, branch, new Error('a workflow waits with `yield*`, not with `yield`'));
  if (branch.cancellation === 'due' && wanted.step !== 'uncancellable')
    return resume(all, branch, 'cancelled', branch.now);
  const place = `${branch.prefix}${branch.steps}`;
  branch.steps += 1;
  if ('steps' in wanted) return startGroup(all, branch, wanted, place);
  const [startedAt, measured, request, stoppedBy] = [undefined, undefined, undefined, undefined];
  const step = { place, wanted, branch, isBegun: false, startedAt, measured, request, stoppedBy };
  branch.waitsFor = step;
  all.open.set(place, step);
  all.observer.reached(step);
}

function misused(all: Branches, branch: Branch, thrown: unknown): void {
  if (all.keepsErrorsInBranches) throw thrown;
  resume(all, branch, { thrown }, branch.now);
}

function runCode(branch: Branch, given: Given): IteratorResult<unknown> {
  if (given !== 'cancelled' && 'value' in given) return branch.code.next(given.value);
  branch.unwindsFrom = branch.steps;
  if (given !== 'cancelled') return branch.code.throw(given.thrown);
  branch.cancellation = 'thrown';
  return branch.code.throw(new Cancelled('the step is cancelled'));
}

function startGroup(all: Branches, owner: Branch, { step: kind, steps }: GroupStep, place: string): void {
  try {
    if (!Array.isArray(steps) || (kind === 'race' && steps.length === 0))
      throw new Error(`${kind} takes an array of steps, such as [flow.call(…), flow.sleep(…)]`);
    steps.forEach(checkGenerator);
    if (!all.mayReuseSteps) for (const step of steps) claimStep(step, kind === 'race');
  } catch (error) {
    return misused(all, owner, error);
  }
  const [winner, error] = [undefined, undefined];
  const group: Group = { kind, owner, branches: [], left: steps.length, winner, error, isBroken: false };
  owner.waitsFor = group;
  steps.forEach((code: FlowStep<unknown>, i) =>
    group.branches.push(newBranch(code, `${place}.${i}.`, group, owner.now)),
  );
  for (const branch of group.branches.toReversed()) all.ready.push({ branch, given: NOTHING });
  if (steps.length === 0) endGroup(all, group);
}

function endBranch(all: Branches, branch: Branch, end: Given): void {
  assertOfRun(!branch.isOver, () => `the branch "${branch.prefix}" ends twice`);
  branch.isOver = true;
  const { group } = branch;
  if (group === undefined) {
    all.outcome = end !== 'cancelled' && 'value' in end ? { output: end.value } : end;
    return;
  }
  group.left -= 1;
  if (end !== 'cancelled' && 'value' in end) {
    branch.value = end.value;
    if (group.kind !== 'all' && group.winner === undefined && group.error === undefined) {
      group.winner = branch;
      cancelAll(all, group, branch.now, 'race');
    }
  } else if (end !== 'cancelled' && group.error === undefined) {
    group.error = { thrown: end.thrown, isLate: group.owner.cancellation === 'due' };
    cancelAll(all, group, branch.now, 'error');
  }
  if (group.left === 0) endGroup(all, group);
}

function endGroup(all: Branches, { kind, owner, branches, winner, error, isBroken }: Group): void {
  assertOfRun(
    branches.every(({ isOver }) => isOver),
    () => `step ${owner.prefix}${owner.steps - 1} ends before one of its branches`,
  );
  const at = branches.reduce((last, { now }) => Math.max(last, now), owner.now);
  const isCancelled = isBroken || (owner.cancellation === 'due' && kind !== 'uncancellable');
  if (error !== undefined && (!isCancelled || error.isLate)) {
    // An error during the clean-up replaces the cancellation, so that a failed clean-up does not look like a completed one.
    if (isCancelled) owner.cancellation = 'thrown';
    return resume(all, owner, error, at);
  }
  const value = kind === 'all' ? branches.map((branch) => branch.value) : winner?.value;
  resume(all, owner, isCancelled ? 'cancelled' : { value }, at);
}

function cancelAll(all: Branches, { branches }: Group, at: number, cause: Cause): void {
  for (const branch of branches.toReversed()) cancel(all, branch, at, cause);
}

/**
 * Cancels a branch. A call or a child run that is under way ends first, so that `finally` blocks come after it; only the loser of
 * a race does not wait for that.
 */
function cancel(all: Branches, branch: Branch, at: number, cause: Cause): void {
  if (branch.isOver || (branch.cancellation !== undefined && cause !== 'again')) return;
  branch.cancellation = 'due';
  const { waitsFor } = branch;
  if (waitsFor === undefined) return;
  if ('kind' in waitsFor) {
    if (waitsFor.kind === 'uncancellable') return;
    return cancelAll(all, waitsFor, at, cause);
  }
  waitsFor.stoppedBy = cause;
  if (cause !== 'race' && waitsFor.isBegun && 'to' in waitsFor.wanted) all.observer.interrupted(waitsFor);
  else {
    endStep(all, waitsFor, undefined, at);
    all.observer.left(waitsFor);
  }
}
