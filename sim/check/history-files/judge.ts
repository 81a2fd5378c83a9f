/**
 * Checks a history file: parses the text, converts the operations for the model, runs the checker, and returns the result in one
 * form for all checkers.
 */
import type { Anomaly, IsolationLevel } from '../isolation/anomaly.js';
import { checkIsolation } from '../isolation/check.js';
import type { HistoryModel } from '../isolation/history.js';
import { explainAnomalies } from '../isolation/report.js';
import {
  checkLinearizable,
  type CheckOptions,
  type CheckResult,
  type Verdict,
} from '../linearizability/check.js';
import type { Model } from '../linearizability/model.js';
import { casRegisterModel, registerModel, registerWords } from '../linearizability/register-model.js';
import { explainCounterexample } from '../linearizability/report.js';
import { drawCounterexample } from '../linearizability/svg.js';
import { textModelFor } from '../linearizability/text-model.js';
import { guessFormat, readHistory, type HistoryFormat } from './read.js';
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
  readonly format: HistoryFormat | 'auto';
  /** The initial value of a register, written as in the history. The default is nil. For kv it is the initial text of every key. */
  readonly initial?: string;
  /** The meaning of a `:fail` of a compare-and-set. The default is `not-executed`. */
  readonly failedCas?: FailedCas;
  /** The isolation level against which transactions are checked. The default is strict serializability. */
  readonly level?: IsolationLevel;
  /** The budget that is passed to the checker as `maxSteps`. */
  readonly maxSteps?: number;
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
  const format = options.format === 'auto' ? guessFormat(text) : options.format;
  const recording = readHistory(text, format);
  const { model, initial } = options;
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

function judged<S extends NonNullable<unknown>, I, O>(
  recording: Recording,
  format: HistoryFormat,
  { model, maxSteps }: JudgeOptions,
  specification: Model<S, I, O>,
  { operations, notes: ownNotes }: Converted<I, O>,
): Judgement {
  const limits: CheckOptions = maxSteps === undefined ? {} : { maxSteps };
  const checked = checkLinearizable(specification, operations, limits);
  const result: CheckResult<I, O> = { ...checked, notes: [...ownNotes, ...checked.notes] };
  const answered = operations.filter((operation) => operation.answeredAt !== undefined).length;
  return {
    model,
    format,
    verdict: result.verdict,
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
    explanation: explainCounterexample(result),
    notes: result.notes,
    picture: drawCounterexample(result),
  };
}

function judgedTransactions(
  recording: Recording,
  format: HistoryFormat,
  { level = 'strict-serializable', maxSteps }: JudgeOptions,
  model: HistoryModel,
): Judgement {
  const transactions = toTransactions(recording, model);
  const checked = checkIsolation(transactions, {
    model,
    level,
    ...(maxSteps === undefined ? {} : { maxSteps }),
  });
  const result = { ...checked, notes: [...recording.notes, ...checked.notes] };
  const unanswered = transactions.filter(({ outcome }) => outcome === 'unknown').length;
  return {
    model,
    format,
    verdict: result.verdict,
    operations: transactions.length,
    answered: transactions.length - unanswered,
    unanswered,
    ignored: recording.ignored,
    keys: [],
    anomalies: result.anomalies,
    explanation: explainAnomalies(result),
    notes: result.notes,
    picture: undefined,
  };
}
