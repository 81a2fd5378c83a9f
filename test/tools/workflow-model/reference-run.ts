/**
 * The reference for one run. It follows the table "What happens to a step" of the manual, and replays nothing until a `resume`.
 * The fixed code then gets all that has happened to the deployed one (`reference-past.ts`).
 */

import { CALLS, childOf, isOneOf, TIMERS, type Part } from './cases.js';
import { cancelCode, isDoomed, startCode, type Code, type Step } from './reference-code.js';
import { giveEnd, type Ended, type Happening } from './reference-past.js';
import type { WaitState } from './world.js';

/** A step that waits for a child. */
export interface Tie {
  readonly run: string;
  readonly name: string;
  readonly part: number;
}

export type Letter = { readonly to: string; readonly tie: Tie } & (
  | { readonly type: 'start'; readonly name: string; readonly isAskedAgain: boolean }
  | { readonly type: 'cancel'; readonly again: boolean; readonly hasLost: boolean; readonly begunBy: string }
  | { readonly type: 'gone' }
  | {
      readonly type: 'ended';
      readonly value: unknown;
      readonly hasFailed: boolean;
      readonly goesOn?: boolean;
      readonly isEcho?: true;
    }
);

export interface Run {
  readonly id: string;
  readonly isOfClient: boolean;
  /** Differs from that of each other run, and is the same after a restore. */
  name: string;
  status: 'running' | 'failed' | 'done' | 'cancelled';
  code: Code;
  readonly body: Part;
  past: Happening[];
  /** The children whose failures a `resume` has taken back. */
  askedAgain: readonly number[];
  /** The steps that are under way. */
  readonly waits: Map<number, { readonly step: Step; state: WaitState; isLoser?: true }>;
  /** For each call and child: what it asks for, and how many have asked for the same before it. */
  readonly requests: Map<number, readonly [string, number]>;
  readonly signals: number[];
  readonly events: number[];
  readonly letters: Letter[];
  parents: Tie[];
  output?: unknown;
  hasSteps?: boolean;
  /** It has continued as a new run, whose first steps follow the present action. */
  isNew?: boolean;
  isCancelling?: true;
  isGivenUp?: true;
  /** A cancellation has ended the run without reaching its code. */
  isNotUndone?: true;
}

/** Where a cancellation comes from. */
export interface Source {
  readonly hasLost: boolean;
  readonly begunBy: string;
}

export const FAILURE = 'no result';
/** Begins each key that an effect names. */
export const NAMED = 'named ';

export function codesOf(body: Part, isFixed: boolean): Pick<Run, 'code' | 'body' | 'past' | 'askedAgain'> {
  return { code: startCode(body, isFixed), body, past: [], askedAgain: [] };
}

/** Stops and begins steps until the run waits or ends. */
export function goOn(run: Run, source: Source = { hasLost: false, begunBy: run.id }): void {
  const { code } = run;
  const spares = ({ part, stoppedBy }: Step): boolean =>
    stoppedBy === 'error' && childOf(part) !== undefined && !run.isCancelling && run.parents.length === 0;
  const spared: Step[] = [];
  let step: Step | undefined;
  do {
    for (const each of code.toStop.splice(0))
      if (spares(each)) spared.push(each);
      else stop(run, each, source);
    step = [...code.open.values()].find(
      ({ isBegun, thread }) => !isBegun && !thread.awaited.some((id) => run.waits.has(id)),
    );
  } while (step === undefined ? takeSignal(run) : begin(run, step));
  if (step === undefined && spared.length > 0 && isDoomed(code)) {
    code.toStop = spared;
    return end(run, 'failed');
  }
  for (const each of spared) stop(run, each, source);
  const { outcome, cancellation } = code.main;
  if (step?.part.type === 'invalid') end(run, 'failed');
  else if (step !== undefined) continueAsNew(run, step.part.parts[1] as Part);
  else if (outcome === 'error' && run.isGivenUp && cancellation === 'due')
    end(Object.assign(run, { isNotUndone: true }), 'cancelled');
  else if (outcome === 'error') end(run, 'failed');
  else if (outcome === 'cancelled' && run.waits.size === 0) end(run, 'cancelled');
  else if (typeof outcome === 'object') end(Object.assign(run, { output: outcome.value }), 'done');
}

function tieOf({ id, name }: Run, part: Part): Tie {
  return { run: id, name, part: part.id };
}

export function nameOfCall({ id, name, requests, waits }: Run, part: number): string {
  const step = waits.get(part)?.step;
  if (step?.part.type === 'callWithKey') return `${NAMED}${id} ${String(step.signal)}`;
  return `${name}/${requests.get(part)?.join(' #')}`;
}

function begin(run: Run, step: Step): boolean {
  const { part, signal } = step;
  if (isOneOf(['invalid', 'continue'], part)) return false;
  const seesOtherTime = part.type === 'callWithTime' && run.code.hasMetBug === true;
  run.past.push({ type: 'begun', id: part.id, signal, position: step.position, seesOtherTime });
  step.isBegun = run.hasSteps = true;
  run.waits.set(part.id, { step, state: 'open' });
  const to = childOf(part);
  const request = to ?? `${part.type} ${String(signal)}`;
  const earlier = [...run.requests.values()].filter(([other]) => other === request);
  if (!run.requests.has(part.id)) run.requests.set(part.id, [request, earlier.length]);
  if (to !== undefined)
    run.letters.push({
      type: 'start',
      to,
      tie: tieOf(run, part),
      name: nameOfCall(run, part.id),
      isAskedAgain: run.askedAgain.includes(part.id),
    });
  if (part.type === 'publish') {
    run.events.push(part.id);
    stepEnded(run, { id: part.id, value: null });
  }
  return true;
}

function stop(run: Run, { part, stoppedBy }: Step, source: Source): void {
  const wait = run.waits.get(part.id);
  if (wait === undefined) return;
  const hasLost = stoppedBy === 'race' || source.hasLost;
  const isLeft = stoppedBy === 'race' || isOneOf(TIMERS, part);
  if (isLeft && stoppedBy !== 'error') run.past.push({ type: 'left', id: part.id });
  if (isOneOf(TIMERS, part)) return stepEnded(run, { id: part.id, value: null, isCutShort: true });
  if (isLeft) wait.isLoser = true;
  if (isOneOf(CALLS, part) && wait.state !== 'lost') wait.state = hasLost ? 'lost' : 'stopped';
  const to = childOf(part);
  if (to !== undefined)
    run.letters.push({
      ...source,
      type: 'cancel',
      to,
      tie: tieOf(run, part),
      again: stoppedBy === 'again',
      hasLost,
    });
}

export function stepEnded(run: Run, ended: Ended): void {
  run.waits.delete(ended.id);
  run.past.push({ type: 'ended', ...ended });
  giveEnd(run.code, ended);
}

function takeSignal(run: Run): boolean {
  for (const { part, isBegun } of [...run.code.open.values()].sort((a, b) => a.number - b.number)) {
    const found = run.signals.findIndex(
      (signal) => part.type === 'receive' || (part.type === 'receiveOdd' && signal % 2 === 1),
    );
    if (found < 0 || !isBegun) continue;
    stepEnded(run, { id: part.id, value: run.signals.splice(found, 1)[0] });
    return true;
  }
  return false;
}

/** @returns false if the run refuses it. */
export function cancel(run: Run, again: boolean, source?: Source): boolean {
  const { outcome, cancellation } = run.code.main;
  if (run.status === 'done' || run.status === 'cancelled') return run.status === 'cancelled';
  const hasFailed = run.status === 'failed';
  if (hasFailed) {
    if (outcome === 'error' && run.isCancelling && cancellation === 'thrown') return false;
    if (!run.hasSteps || (outcome !== undefined && outcome !== 'cancelled')) {
      if (run.hasSteps) run.isNotUndone = true;
      end(run, 'cancelled');
      return true;
    }
    Object.assign(run, { status: 'running', isGivenUp: true });
  } else if (run.isCancelling && (!again || outcome === 'cancelled')) return !again;
  if (!hasFailed || !run.isCancelling) {
    const cause = run.isCancelling ? 'again' : 'cancel';
    run.past.push({ type: 'cancelled', cause });
    cancelCode(run.code, cause);
  }
  run.isCancelling = run.hasSteps = true;
  goOn(run, source);
  return !hasFailed || run.status !== 'failed';
}

function continueAsNew(run: Run, body: Part): void {
  if (run.isCancelling) return end(run, 'cancelled');
  leaveSteps(run);
  run.requests.clear();
  Object.assign(run, codesOf(body, run.code.isFixed), { name: `${run.name}+`, hasSteps: false, isNew: true });
}

function leaveSteps(run: Run): void {
  for (const { step, isLoser } of run.waits.values()) {
    const to = childOf(step.part);
    if (to !== undefined && !isLoser) run.letters.push({ type: 'gone', to, tie: tieOf(run, step.part) });
  }
  run.waits.clear();
}

export function end(run: Run, status: Run['status']): void {
  run.status = status;
  if (status !== 'failed') leaveSteps(run);
  const value = status === 'done' ? run.output : FAILURE;
  for (const tie of run.parents.splice(0))
    run.letters.push({ type: 'ended', to: tie.run, tie, value, hasFailed: status !== 'done' });
}
