/**
 * The mutable form of an evaluation during one step, and the operations on it.
 *
 * It belongs to that step. Only the evaluation that `evaluationOf` makes is published.
 */

import { mapGet, mapSet } from '../collections/ordered-map.js';
import { utf8Bytes } from '../data/utf8.js';
import type { Clocks } from '../machine/machine.js';
import { ScriptCode, type Answer, type Effect, type Entry } from './effects.js';
import type { Asked, Evaluation, Phase, Result, ScriptOutcome, ScriptStep } from './evaluation.js';
import type { Scope } from './expression.js';
import { describeFailure, type Failure } from './failure.js';
import { guardsAfter } from './guards.js';
import { make, spend, type Meter } from './meter.js';
import { shown } from './statement.js';
import { bytesOf, jsonOf, textOfBytes } from './text.js';
import { arrayOf, FALSE, NULL, sizeOf, VALUE_BYTES, type ScriptValue, type StringValue } from './value.js';

export interface Run {
  /** The evaluation at the start of the step. Fields that the step does not change are read from it. */
  readonly before: Evaluation;
  readonly now: Clocks;
  readonly meter: Meter;
  at: number;
  variables: Evaluation['variables'];
  loops: Evaluation['loops'];
  guards: Evaluation['guards'];
  result: Evaluation['result'];
  deadline: Evaluation['deadline'];
}

export function openRun(before: Evaluation, now: Clocks): Run {
  const { at, variables, loops, guards, result, deadline } = before;
  const meter = { limits: before.limits, steps: before.steps, held: before.heldBytes, made: 0 };
  return { before, now, meter, at, variables, loops, guards, result, deadline };
}

/** Copies field by field: this runs once per step, and a spread with changes costs twenty times as much. */
export function evaluationOf(run: Run, phase: Phase): Evaluation {
  const { before, meter } = run;
  return {
    plan: before.plan,
    limits: before.limits,
    parameters: before.parameters,
    hlcMs: before.hlcMs,
    hlcCounter: before.hlcCounter,
    phase,
    at: run.at,
    variables: run.variables,
    loops: run.loops,
    guards: run.guards,
    result: run.result,
    steps: meter.steps,
    heldBytes: meter.held,
    deadline: run.deadline,
  };
}

export function scopeOf(run: Run): Scope {
  const { before, variables, guards, now, meter } = run;
  const { parameters, hlcMs, hlcCounter } = before;
  return { variables, parameters, guards, wallMs: now.wall, hlcMs, hlcCounter, meter };
}

export function needs(run: Run, phase: Phase, effects: readonly Effect[]): ScriptStep {
  return { type: 'Needs', evaluation: evaluationOf(run, phase), effects, deadline: run.deadline };
}

/** Ends a run with an error of the script itself. */
export function fail(run: Run, failure: Failure): ScriptStep {
  return discard(run, { code: ScriptCode.errored, entries: [], reason: describeFailure(failure) });
}

export function abort(run: Run, reason: string): ScriptStep {
  return discard(run, { code: ScriptCode.aborted, entries: [], reason });
}

/** Discards the writes of the run, and then ends it with this outcome. */
export function discard(run: Run, outcome: ScriptOutcome): ScriptStep {
  if (run.before.plan.mode.type !== 'Transaction') return ended(run, outcome);
  run.deadline = undefined;
  return needs(run, { type: 'Discarding', outcome }, [{ type: 'Rollback' }]);
}

export function ended(run: Run, outcome: ScriptOutcome): ScriptStep {
  return { type: 'Ended', outcome, steps: run.meter.steps };
}

/** The outcome of a script that ended without an error. Without any result it is a success with no entries. */
export function outcomeOf(result: Result | undefined): ScriptOutcome {
  if (result === undefined) return { code: ScriptCode.got, entries: [] };
  if (result.type === 'Value') return { code: ScriptCode.got, entries: entriesOf(result.value) };
  const { code, entries, reason } = result;
  return { code, entries, ...(reason !== undefined && { reason }) };
}

function entriesOf(value: ScriptValue): readonly Entry[] {
  return value.type === 'array' ? value.items.map(entryOf) : [entryOf(value)];
}

function entryOf(value: ScriptValue): Entry {
  const { revision = -1, expires } = value;
  const bytes = value.type === 'array' ? utf8Bytes(jsonOf(value)) : bytesOf(value);
  return { value: bytes, revision, ...(expires && { expires }) };
}

export function assign(run: Run, name: string, value: ScriptValue): void {
  const old = mapGet(run.variables, name);
  spend(run.meter, name.length);
  run.meter.held += sizeOf(value) - (old === undefined ? -VALUE_BYTES - 2 * name.length : sizeOf(old));
  run.variables = mapSet(run.variables, name, value);
}

export function setResult(run: Run, result: Result): void {
  run.meter.held += sizeOfResult(result) - (run.result === undefined ? 0 : sizeOfResult(run.result));
  run.result = result;
}

function sizeOfResult(result: Result): number {
  if (result.type === 'Value') return sizeOf(result.value);
  let size = VALUE_BYTES;
  for (const { key = '', value } of result.entries)
    size += VALUE_BYTES + 2 * key.length + (value?.length ?? 0);
  return size;
}

/** Stores the answer to a statement as the run's result, and in the variable of its LET, if it has one. */
export function takeAnswer(
  run: Run,
  { statement, operation }: Asked,
  answer: Answer & { readonly type: 'Answered' },
): Failure | undefined {
  const { code, entries } = shown(statement, operation, answer);
  const { reason } = answer;
  setResult(run, { type: 'Told', code, entries, ...(reason !== undefined && { reason }) });
  run.guards = guardsAfter(run.guards, statement, code);
  return 'into' in statement ? bind(run, statement, statement.into, code, entries) : undefined;
}

function bind(
  run: Run,
  { type, line }: Asked['statement'],
  name: string,
  code: ScriptCode,
  entries: readonly Entry[],
): Failure | undefined {
  let bytes = 0;
  for (const { value } of entries) bytes += VALUE_BYTES + 2 * (value?.length ?? 0);
  const problem = make(run.meter, bytes, line);
  if (problem !== undefined) return problem;
  const [entry] = entries;
  if (type === 'Bucket' || type === 'Scan') assign(run, name, arrayOf(entries.map(fetched)));
  else if (type === 'Exists') {
    const { revision = -1, expires } = entry ?? {};
    const found = { type: 'bool', value: true, revision, ...(expires && { expires }) } as const;
    assign(run, name, code === ScriptCode.exists ? found : FALSE);
  } else assign(run, name, code === ScriptCode.got && entry !== undefined ? fetched(entry) : NULL);
  run.meter.made = 0;
  return undefined;
}

/** A fetched value is always text, with the attributes of its entry. */
function fetched({ value, revision, expires }: Entry): StringValue {
  const text = value === undefined ? '' : textOfBytes(value);
  return { type: 'string', value: text, revision, ...(expires && { expires }) };
}
