/**
 * Checks a history file: parses the text, converts the operations for the model, runs the checker, and returns the result in one
 * form for all checkers.
 */
import { finding, kindOf, sortFindings, type Finding } from '../../system/findings/finding.js';
import { verdictOfKinds } from '../../system/findings/kinds.js';
import { isAtLeast, type Anomaly, type IsolationLevel } from '../isolation/anomaly.js';
import { checkWithNotes } from '../isolation/check.js';
import type { HistoryModel } from '../isolation/history.js';
import { explainAnomalies } from '../isolation/report.js';
import {
  checkLinearizable,
  type CheckOptions,
  type CheckResult,
  type Verdict,
} from '../linearizability/check.js';
import { notesOfHistory, type Operation } from '../linearizability/history.js';
import type { Model } from '../linearizability/model.js';
import { casRegisterModel, registerModel, registerWords } from '../linearizability/register-model.js';
import { explainCounterexample } from '../linearizability/report.js';
import { drawCounterexample } from '../linearizability/svg.js';
import { textModelFor } from '../linearizability/text-model.js';
import { gapsInOperations } from './evidence.js';
import { guessFormat, readRecording, type HistoryFormat } from './read.js';
import type { Recording } from './recording.js';
import {
  beginningWith,
  toCasRegisterOperations,
  toRegisterOperations,
  toTextOperations,
  type Converted,
  type FailedCas,
} from './to-operations.js';
import { toTransactions } from './to-transactions.js';

/**
 * The models against which a history file can be checked. `register`, `cas-register` and `kv` are checked for linearizability,
 * and the models of transactions for isolation.
 */
export type JudgedModel = 'register' | 'cas-register' | 'kv' | HistoryModel;

/** The options of `judgeHistory`. */
export interface JudgeOptions {
  readonly model: JudgedModel;
  /** The default is `auto`, which finds the format from the text. */
  readonly format?: HistoryFormat | 'auto';
  /** The initial value of a register, written as in the history. The default is nil. For kv it is the initial text of every key. */
  readonly initial?: string;
  /** The meaning of a `:fail` of a compare-and-set. The default is `not-executed`. */
  readonly failedCas?: FailedCas;
  /** The isolation level against which transactions are checked. The default is strict serializability. */
  readonly level?: IsolationLevel;
  /** The budget that is passed to the checker as `maxSteps`. */
  readonly maxSteps?: number;
  /** Gaps in the history that shall not make it `unknown`, each with its reason. The names are those of `Judgement.untested`. */
  readonly accept?: Readonly<Record<string, string>>;
}

/** The verdict of `judgeHistory`, with counts of what it read. */
export interface Judgement {
  readonly model: JudgedModel;
  readonly format: HistoryFormat;
  readonly verdict: Verdict;
  /** Operations that were judged. */
  readonly operations: number;
  readonly answered: number;
  readonly unanswered: number;
  /** The number of lines or events that do not belong to a client operation. */
  readonly ignored: number;
  /** The keys in the order of their first appearance. Empty for transactions. */
  readonly keys: readonly JudgedKey[];
  /** For transactions: all anomalies found, including those that the level allows. */
  readonly anomalies: readonly Anomaly[];
  /** The verdict as text of several lines, including the notes. */
  readonly explanation: string;
  readonly notes: readonly string[];
  /** The names of the gaps that keep the history from being `valid`. `notes` has their causes. */
  readonly untested: readonly string[];
  /** An SVG picture of the violation. Undefined if there is none, or if it cannot be drawn. */
  readonly picture: string | undefined;
}

/** The verdict of `judgeHistory` on one key. */
export interface JudgedKey {
  readonly key: string;
  readonly verdict: Verdict;
  readonly answered: number;
  readonly unanswered: number;
  readonly steps: number;
}

/** A register of a history file holds the text of a value, which has its own quotes if it needs any. */
const AS_WRITTEN = registerWords((value) => value ?? 'null');
const REGISTER: typeof registerModel = { ...registerModel, ...AS_WRITTEN };
const CAS_REGISTER: typeof casRegisterModel = { ...casRegisterModel, ...AS_WRITTEN };

/**
 * Reads a history file and checks it, as `wavetank check` does.
 *
 * @throws UnreadableHistory, and nothing else for any text.
 */
export function judgeHistory(text: string, options: JudgeOptions): Judgement {
  const { model, initial, format: given = 'auto' } = options;
  const format = given === 'auto' ? guessFormat(text) : given;
  const recording = readRecording(text, format, {
    defersLists: model === 'list-append' || model === 'rw-register',
  });
  switch (model) {
    case 'register': {
      const specification = initial === undefined ? REGISTER : beginningWith(REGISTER, initial);
      return judged(recording, format, options, specification, toRegisterOperations(recording));
    }
    case 'cas-register': {
      const specification = initial === undefined ? CAS_REGISTER : beginningWith(CAS_REGISTER, initial);
      return judged(
        recording,
        format,
        options,
        specification,
        toCasRegisterOperations(recording, options.failedCas),
      );
    }
    case 'kv': {
      const converted = toTextOperations(recording);
      const specification = textModelFor(converted.operations);
      const begun =
        initial === undefined
          ? specification
          : { ...specification, initial: { text: initial, begunBy: null } };
      return judged(recording, format, options, begun, converted);
    }
    case 'list-append':
    case 'rw-register':
      return judgedTransactions(recording, format, options, model);
  }
}

function judged<S extends NonNullable<unknown>, I extends { readonly type: string }, O>(
  recording: Recording,
  format: HistoryFormat,
  { model, maxSteps, initial, accept }: JudgeOptions,
  specification: Model<S, I, O>,
  { operations, findings = [] }: Converted<I, O>,
): Judgement {
  const limits: CheckOptions = maxSteps === undefined ? {} : { maxSteps };
  const checked = checkLinearizable(specification, operations, limits);
  const types = operations
    .filter(({ answeredAt }) => answeredAt !== undefined)
    .map(({ input }) => input.type);
  const answered = types.length;
  // Without one decided key, nothing was checked, and no reason can make that valid.
  const isUndecided =
    checked.verdict === 'unknown' && checked.keys.every(({ verdict }) => verdict === 'unknown');
  const conclusion = conclude(checked.verdict, isUndecided ? 'nothing' : accept, [
    ...findings,
    ...gapsInOperations(recording, types),
    // `gapsInOperations` has more to say about a history without answers.
    ...notesOfHistory(operations).filter(({ rule }) => rule !== 'nothing succeeded'),
    ...(checked.verdict === 'unknown'
      ? [
          finding(
            'the search gave up',
            `${isUndecided ? 'No key is' : 'Some keys are not'} decided. The command's flag for the budget is --max-steps.`,
          ),
        ]
      : []),
    ...(checked.verdict === 'invalid' && initial === undefined ? adviceOnInitial(operations) : []),
  ]);
  const result: CheckResult<I, O> = { ...checked, notes: conclusion.notes };
  return {
    model,
    format,
    ...conclusion,
    operations: operations.length,
    answered,
    unanswered: operations.length - answered,
    ignored: recording.ignored,
    keys: result.keys.map(({ key, verdict, answered, unanswered, steps }) => ({
      key,
      verdict,
      answered,
      unanswered,
      steps,
    })),
    anomalies: [],
    explanation:
      checked.verdict === conclusion.verdict ? explainCounterexample(result) : explainGaps(conclusion),
    picture: drawCounterexample(result),
  };
}

function judgedTransactions(
  recording: Recording,
  format: HistoryFormat,
  { level = 'strict-serializable', maxSteps, accept }: JudgeOptions,
  model: HistoryModel,
): Judgement {
  const transactions = toTransactions(recording, model);
  const checked = checkWithNotes(transactions, {
    model,
    level,
    ...(maxSteps === undefined ? {} : { maxSteps }),
  });
  const conclusion = conclude(checked.verdict, accept, [
    ...(recording.findings ?? []),
    ...(recording.lacksTimes === true ? [findingWithoutTimes(level)] : []),
    ...checked.notes,
  ]);
  const result = { ...checked, ...conclusion };
  const unanswered = transactions.filter(({ outcome }) => outcome === 'unknown').length;
  return {
    model,
    format,
    ...conclusion,
    operations: transactions.length,
    answered: transactions.length - unanswered,
    unanswered,
    ignored: recording.ignored,
    keys: [],
    anomalies: result.anomalies,
    explanation: explainAnomalies(result),
    picture: undefined,
  };
}

type Conclusion = Pick<Judgement, 'verdict' | 'notes' | 'untested'>;

/** @param checked the checker's own verdict. If that is `unknown`, a finding gives the cause. */
function conclude(
  checked: Verdict,
  accept: JudgeOptions['accept'] | 'nothing',
  findings: readonly Finding[],
): Conclusion {
  const { untested } = sortFindings(findings, accept === 'nothing' ? undefined : accept);
  const verdict = verdictOfKinds([
    ...(checked === 'invalid' ? (['broken'] as const) : []),
    ...untested.map(kindOf),
  ]);
  const textOf = (each: Finding): string =>
    verdict === 'unknown' && accept !== 'nothing' && untested.includes(each)
      ? `${each.text}\n  if intended: --accept "${each.rule}"`
      : each.text;
  return { verdict, notes: findings.map(textOf), untested: [...new Set(untested.map(({ rule }) => rule))] };
}

/** For a verdict that is not the checker's own, because of a gap or because the gap is accepted. */
function explainGaps({ verdict, notes }: Conclusion): string {
  const headline =
    verdict === 'valid'
      ? 'Accepted: the keys that were decided have a legal order. The others are not checked.'
      : 'Unknown: the operations that were judged have a legal order, but this is not a pass.';
  return [headline, ...notes.map((note) => `Note: ${note}`)].join('\n');
}

function findingWithoutTimes(level: IsolationLevel): Finding {
  const text =
    'The history has no invocations, so neither the order of time nor that of sessions was checked.';
  return isAtLeast(level, 'strong-session-serializable')
    ? finding(
        'the order of time is not known',
        `${text} Record the invocations, or say --level serializable.`,
      )
    : finding('the level needs no order of time', text);
}

/** The registers of Jepsen's older tests begin with 0. */
function adviceOnInitial(operations: readonly Operation<object, unknown>[]): readonly Finding[] {
  const fieldOf = (part: unknown, name: string): unknown => Reflect.get(Object(part) as object, name);
  const typeOf = (output: unknown): unknown => fieldOf(output, 'type');
  const seeing = operations.find(({ output }) => typeOf(output) === 'read' || typeOf(output) === 'swapped');
  if (seeing === undefined) return [];
  const isRead = typeOf(seeing.output) === 'read';
  const first = isRead ? fieldOf(seeing.output, 'value') : fieldOf(seeing.input, 'from');
  const { answeredAt = 0 } = seeing;
  const isWritten = operations.some(
    ({ input, invokedAt, output }) =>
      input !== seeing.input &&
      invokedAt <= answeredAt &&
      typeOf(output) !== 'failed' &&
      (fieldOf(input, 'value') ?? fieldOf(input, 'to')) === first,
  );
  if (typeof first !== 'string' || isWritten) return [];
  return [
    finding(
      'the initial value may differ',
      `The first ${isRead ? 'read returns' : 'cas finds'} ${first} before anybody writes it. If the register began with that value, add --initial ${first}.`,
    ),
  ];
}
