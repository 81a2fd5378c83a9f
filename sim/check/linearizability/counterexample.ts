/**
 * Describes a history that has no legal order: how far the search got, the state at that point, and why no operation could come
 * next. It is plain data, so that it can be stored with a trace and read without the model.
 */
import type { Operation } from './history.js';
import type { Contradiction, Model } from './model.js';
import type { Subhistory } from './subhistory.js';
import { reasonIn, withReason } from './timed-reason.js';

/** How many operations at the end of the longest legal prefix are described: as many as fit into a picture. */
const placedShown = 6;

/** Why the operations of a key have no legal order. */
export interface Counterexample<I, O> {
  readonly key: string;
  /** The legal prefix with the most answered operations that the search found, in order. */
  readonly longestPrefix: readonly Operation<I, O>[];
  /** The number of answered operations of the key. `answeredPlaced` counts those in `longestPrefix`. */
  readonly answered: number;
  readonly answeredPlaced: number;
  /** The model's state after the prefix. */
  readonly state: string;
  /** The last operations of `longestPrefix`, with their descriptions. */
  readonly lastPlaced: readonly DescribedOperation<I, O>[];
  /** The operations that real time allows to come next. No legal order continues the prefix with one of them. */
  readonly blocked: readonly BlockedOperation<I, O>[];
  /** Of the operations outside `longestPrefix`, the one that was answered first. Operations invoked after its answer cannot come next. */
  readonly firstToAnswer: Operation<I, O>;
  /**
   * Operations whose answers exclude each other, if the model found any. They alone make the history invalid. The search may then
   * have ended early, so a longer prefix may exist.
   */
  readonly contradiction: DescribedContradiction<I, O> | undefined;
}

/** Operations that no order can explain, with their texts. */
export interface DescribedContradiction<I, O> {
  readonly operations: readonly DescribedOperation<I, O>[];
  readonly reason: string;
}

/** An operation with its text. */
export interface DescribedOperation<I, O> {
  readonly operation: Operation<I, O>;
  readonly description: string;
}

/** An operation that cannot come next, and the reason. */
export interface BlockedOperation<I, O> extends DescribedOperation<I, O> {
  /**
   * Why the operation cannot come next. `illegal`: its answer is wrong in this state. `impossible`: its answer is also wrong in
   * every later state. `deadEnd`: it fits, but leads to no complete order. `noEffect`: it has no answer, and would change nothing
   * here.
   */
  readonly obstacle: 'illegal' | 'impossible' | 'deadEnd' | 'noEffect';
  readonly reason: string;
}

export function counterexample<S extends NonNullable<unknown>, I, O>(
  model: Model<S, I, O>,
  key: string,
  history: Subhistory<I, O>,
  longestPrefix: readonly Operation<I, O>[],
  contradiction: Contradiction<I, O> | undefined,
): Counterexample<I, O> {
  const placed = new Set(longestPrefix);
  const unplaced = history.answered.filter((operation) => !placed.has(operation));
  const firstToAnswer = unplaced.reduce((first, operation) =>
    (operation.answeredAt as number) < (first.answeredAt as number) ? operation : first,
  );
  const state = longestPrefix.reduce<S>(
    (before, { input, output }) => model.step(before, input, output) ?? before,
    model.initial,
  );
  const candidates = [...unplaced, ...history.open].filter(
    (operation) => !placed.has(operation) && operation.invokedAt <= (firstToAnswer.answeredAt as number),
  );
  const describe = (operation: Operation<I, O>): DescribedOperation<I, O> => ({
    operation,
    description: model.describe(operation.input, operation.output),
  });
  return {
    key,
    longestPrefix,
    answered: history.answered.length,
    answeredPlaced: history.answered.length - unplaced.length,
    state: model.describeState(state),
    lastPlaced: longestPrefix.slice(-placedShown).map(describe),
    blocked: candidates.map((operation) => ({
      ...describe(operation),
      ...obstacleTo(model, state, operation),
    })),
    firstToAnswer,
    contradiction:
      contradiction &&
      withReason(contradiction.operations.map(describe), (words) => reasonIn(contradiction, words)),
  };
}

function obstacleTo<S extends NonNullable<unknown>, I, O>(
  model: Model<S, I, O>,
  state: S,
  { input, output }: Operation<I, O>,
): Pick<BlockedOperation<I, O>, 'obstacle' | 'reason'> {
  const next = model.step(state, input, output);
  if (output === undefined) {
    return next === undefined || model.stateKey(next) === model.stateKey(state)
      ? { obstacle: 'noEffect', reason: 'it has no answer, and would change nothing here' }
      : { obstacle: 'deadEnd', reason: 'it has no answer and may have run here, but that leads no further' };
  }
  if (next !== undefined) {
    return { obstacle: 'deadEnd', reason: 'it fits here, but then another operation no longer does' };
  }
  const why =
    model.explain?.(state, input, output) ??
    `its answer is not legal in the state ${model.describeState(state)}`;
  return model.impossibleFrom?.(state, input, output) === true
    ? { obstacle: 'impossible', reason: `${why}, and no later state allows its answer either` }
    : { obstacle: 'illegal', reason: why };
}
