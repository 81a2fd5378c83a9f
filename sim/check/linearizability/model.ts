/**
 * The sequential specification against which a history is checked: one object, one operation at a time.
 *
 * A `Model` is deterministic: a state, an input and an output either lead to one state or are illegal.
 *
 * The optional functions only shorten the search. Each states the condition under which that is sound.
 */
import type { Operation } from './history.js';

/** A sequential specification for `checkLinearizable`. `S` is its state, `I` the input of an operation and `O` its output. */
export interface Model<S extends NonNullable<unknown>, I, O> {
  readonly initial: S;
  /**
   * Returns the state after the operation, or `undefined` if `output` is not a legal answer in `state`. If `output` is undefined
   * (no answer was seen), it returns the state after the operation has run here, which may be the same state. It must be pure,
   * and never change `state`.
   */
  step(state: S, input: I, output: O | undefined): S | undefined;
  /** Two states have the same key exactly when no sequence of operations can tell them apart. */
  stateKey(state: S): string;
  describe(input: I, output: O | undefined): string;
  describeState(state: S): string;

  /** Why `output` is not a legal answer in `state`: "a get here answers …". */
  explain?(state: S, input: I, output: O): string;
  /**
   * True only when an operation with this input and output leaves *every* state as it is. Then an unanswered one is left
   * out, and an answered one that fits is placed at once, with no alternative tried.
   */
  readOnly?(input: I, output: O | undefined): boolean;
  /** True only when `output` is illegal in `state` and in every state that any operations can lead to from there. */
  impossibleFrom?(state: S, input: I, output: O): boolean;
  /** Gives hints about the unanswered operations of one key, from the rest of its history. */
  hints?(operations: readonly Operation<I, O>[]): (operation: Operation<I, O>) => Hint<O>;
  /**
   * Returns a few operations of one key whose answers exclude each other, if that is visible without a search. They are far
   * easier to understand than a failed search.
   */
  contradiction?(operations: readonly Operation<I, O>[]): Contradiction<I, O> | undefined;
  /** Judges one key without a search, or returns undefined if it cannot. The checker verifies a returned order. @internal */
  decide?(operations: readonly Operation<I, O>[]): Decision<I, O> | undefined;
}

/** A legal order of one key's operations, or the proof that there is none. */
export type Decision<I, O> =
  | { readonly order: readonly Operation<I, O>[]; readonly contradiction?: undefined }
  | { readonly order?: undefined; readonly contradiction: Contradiction<I, O> };

/** Operations that no order can explain, and the reason. */
export interface Contradiction<I, O> {
  readonly operations: readonly Operation<I, O>[];
  /** Why the operations contradict each other, as a sentence without its full stop. */
  readonly reason: string;
}

/** Facts about one unanswered operation that shorten the search. */
export interface Hint<O> {
  /** The answer that the operation must have had, if it took effect at all; undefined if that is not known. */
  readonly impliedOutput: O | undefined;
  /**
   * A label for interchangeable operations. Unanswered operations with the same label differ only in their invocation times, so
   * only the earliest is tried. `undefined` means that the operation is like no other.
   */
  readonly likeness: string | undefined;
  /** True only when every legal order stays legal without the operation. Then it is left out. @internal */
  readonly isNeedless?: boolean;
}
