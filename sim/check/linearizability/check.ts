/**
 * Checks that the operations of every key have an order that respects real time and the model.
 *
 * There are three verdicts: `unknown` means that the budget ran out, and is not a pass. Every key first gets a small budget. The
 * keys that are still undecided then get four times as much, and so on up to the limit, so that one hard key does not hide an
 * easy illegal one. Each round starts a key's search anew. With a factor of four that costs at most a third more, and only one
 * search is in memory at a time. From the second round on, a long key gets at least a budget that fits its length.
 *
 * A key that the model decides by itself needs no search, except for one round that may explain a violation.
 */
import { assert } from '../../../core/machine/assert.js';
import { counterexample, type Counterexample } from './counterexample.js';
import { findHistoryNotes, findHistoryProblems, partitionByKey, type Operation } from './history.js';
import type { Contradiction, Model } from './model.js';
import { assertComplete, search } from './search.js';
import { prepareSubhistory, type Subhistory } from './subhistory.js';

/** The options of `checkLinearizable`. */
export interface CheckOptions {
  /** The maximum number of calls of the model for one key in one round; at least 1. The default is 4,000,000, or 100 for each operation of the key if that is more. */
  readonly maxSteps?: number;
}

/** The result of a check. It is `unknown` if the check could not decide. */
export type Verdict = 'valid' | 'invalid' | 'unknown';

/** The verdict on the operations of one key. */
export interface KeyResult<I, O> {
  readonly key: string;
  readonly verdict: Verdict;
  readonly answered: number;
  readonly unanswered: number;
  /** The number of calls of the model, over all rounds. */
  readonly steps: number;
  /** When valid: a legal order of all answered operations and of those unanswered ones that had to take effect. */
  readonly order: readonly Operation<I, O>[] | undefined;
  /** Present if the verdict is `invalid`. */
  readonly counterexample: Counterexample<I, O> | undefined;
}

/** The verdict of `checkLinearizable`, for all keys and for each. */
export interface CheckResult<I, O> {
  /** `invalid` when any key is; else `unknown` when any key is; else `valid`. */
  readonly verdict: Verdict;
  /** The result for each key, in the order of the keys' first appearance. */
  readonly keys: readonly KeyResult<I, O>[];
  /** The counterexample of the first invalid key. */
  readonly counterexample: Counterexample<I, O> | undefined;
  /** Caveats on the verdict. */
  readonly notes: readonly string[];
}

const defaultMaxSteps = 4_000_000;
const firstRoundSteps = 10_000;
/** A legal history of ten clients needs 5 to 50. */
const stepsPerOperation = 100;
const problemsShown = 5;

/**
 * Checks that a history is linearizable. The search runs in rounds of growing budgets. It ends after a round that finds an
 * illegal key, and the keys that are undecided then are `unknown`. It throws an Error for a malformed history.
 *
 * @example
 * const set = { type: 'set', value: 'a', condition: unconditional } as const;
 * checkLinearizable(keyValueModel, [
 *   { id: 0, client: 'c1', key: 'x', input: set, invokedAt: 0, answeredAt: 5, output: { type: 'set', revision: 0 } },
 *   { id: 1, client: 'c2', key: 'x', input: { type: 'get' }, invokedAt: 6, answeredAt: 8, output: { type: 'missing' } },
 * ]).verdict; // 'invalid'
 */
export function checkLinearizable<S extends NonNullable<unknown>, I, O>(
  model: Model<S, I, O>,
  operations: readonly Operation<I, O>[],
  options: CheckOptions = {},
): CheckResult<I, O> {
  const maxSteps = options.maxSteps ?? defaultMaxSteps;
  if (!(maxSteps >= 1)) throw new Error(`maxSteps is ${maxSteps}; a search needs a budget of at least 1.`);
  refuseMalformed(operations);
  const tasks = [...partitionByKey(operations)].map(([key, own]) => taskOf(model, key, own));
  for (let budget = Math.min(firstRoundSteps, maxSteps); ; budget = Math.min(budget * 4, maxSteps)) {
    for (const task of tasks) {
      const forLength = budget > firstRoundSteps ? stepsPerOperation * task.operations.length : 0;
      const own = Math.min(Math.max(budget, forLength), options.maxSteps ?? Infinity);
      if (task.result.verdict === 'unknown' && own > task.budget) task.result = attempt(model, task, own);
    }
    const verdict = worst(tasks.map(({ result }) => result.verdict));
    if (verdict !== 'unknown' || budget >= maxSteps) {
      const keys = tasks.map(({ result }) => result);
      return {
        verdict,
        keys,
        counterexample: keys.find((result) => result.verdict === 'invalid')?.counterexample,
        notes: findHistoryNotes(operations),
      };
    }
  }
}

interface Task<I, O> {
  readonly operations: readonly Operation<I, O>[];
  /** Prepared for the first round, and kept while the key is undecided. */
  history: Subhistory<I, O> | undefined;
  readonly contradiction: Contradiction<I, O> | undefined;
  /** The contradiction from `decide`. It explains the key only if the search does not get to its end. */
  readonly refutation: Contradiction<I, O> | undefined;
  /** The budget of the latest search. */
  budget: number;
  result: KeyResult<I, O>;
}

function taskOf<S extends NonNullable<unknown>, I, O>(
  model: Model<S, I, O>,
  key: string,
  operations: readonly Operation<I, O>[],
): Task<I, O> {
  const { order, contradiction: refutation } = model.decide?.(operations) ?? {};
  const result = undecided(key, operations);
  if (order !== undefined) assertLegal(model, order, result.answered);
  return {
    operations,
    history: undefined,
    contradiction: model.contradiction?.(operations),
    refutation,
    budget: 0,
    result: order === undefined ? result : { ...result, verdict: 'valid', steps: order.length, order },
  };
}

/** A pass never rests on `decide` alone. */
function assertLegal<S extends NonNullable<unknown>, I, O>(
  model: Model<S, I, O>,
  order: readonly Operation<I, O>[],
  answered: number,
): void {
  assertComplete(order, answered);
  let state = model.initial;
  for (const { id, input, output } of order) {
    const next = model.step(state, input, output);
    assert(next !== undefined, () => `the model refuses operation ${id} in the order that it has decided on`);
    state = next;
  }
}

/**
 * Searches for a legal order of one key within the budget. If the model has already found contradictory answers, the key is
 * invalid, and the search only shows how far a legal order gets.
 */
function attempt<S extends NonNullable<unknown>, I, O>(
  model: Model<S, I, O>,
  task: Task<I, O>,
  budget: number,
): KeyResult<I, O> {
  const { operations, result, history = prepareSubhistory(model, operations) } = task;
  const { verdict: found, order, steps } = search(model, history, budget);
  task.budget = budget;
  task.history = found === 'unknown' ? history : undefined;
  const contradiction = task.contradiction ?? (found === 'invalid' ? undefined : task.refutation);
  if (found === 'valid' && contradiction !== undefined) {
    throw new Error(
      `Key ${result.key} has a legal order, and yet the model claims: ${contradiction.reason}. ` +
        "The model's contradiction function is wrong, or its step allows what it should not.",
    );
  }
  const verdict = contradiction === undefined ? found : 'invalid';
  return {
    ...result,
    verdict,
    steps: result.steps + steps,
    order: verdict === 'valid' ? order : undefined,
    counterexample:
      verdict === 'invalid' ? counterexample(model, result.key, history, order, contradiction) : undefined,
  };
}

function undecided<I, O>(key: string, operations: readonly Operation<I, O>[]): KeyResult<I, O> {
  const answered = operations.filter((operation) => operation.answeredAt !== undefined).length;
  return {
    key,
    verdict: 'unknown',
    answered,
    unanswered: operations.length - answered,
    steps: 0,
    order: undefined,
    counterexample: undefined,
  };
}

function worst(verdicts: readonly Verdict[]): Verdict {
  if (verdicts.includes('invalid')) return 'invalid';
  return verdicts.includes('unknown') ? 'unknown' : 'valid';
}

function refuseMalformed<I, O>(operations: readonly Operation<I, O>[]): void {
  const problems = findHistoryProblems(operations);
  if (problems.length === 0) return;
  const more = problems.length > problemsShown ? [`… and ${problems.length - problemsShown} more.`] : [];
  throw new Error(
    ['The history is malformed, so it cannot be judged; look at what recorded it.']
      .concat(
        problems.slice(0, problemsShown).map((problem) => `- ${problem}`),
        more,
      )
      .join('\n'),
  );
}
