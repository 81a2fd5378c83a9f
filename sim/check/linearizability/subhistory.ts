/**
 * Prepares one key's history for the search. It separates answered from unanswered operations, sorts both by invocation, and adds
 * the model's hints. It drops unanswered operations that can change nothing, or that no order needs.
 */
import { inInvocationOrder, type Operation } from './history.js';
import type { Model } from './model.js';

export interface Subhistory<I, O> {
  readonly answered: readonly Operation<I, O>[];
  /** 1 where the model says that the operation leaves every state as it is; by index in `answered`. */
  readonly isReadOnly: Uint8Array;
  /** The unanswered operations that could change the state. An explanation shows them, and the search tries those in `unanswered`. */
  readonly open: readonly Operation<I, O>[];
  readonly unanswered: readonly Operation<I, O>[];
  /** By index in `unanswered`: the output it must have had if it took effect, where the model could tell. */
  readonly impliedOutputs: readonly (O | undefined)[];
  /** By index in `unanswered`: the operation just before it that is interchangeable with it and must go first, or -1. */
  readonly elderTwin: Int32Array;
}

export function prepareSubhistory<S extends NonNullable<unknown>, I, O>(
  model: Model<S, I, O>,
  operations: readonly Operation<I, O>[],
): Subhistory<I, O> {
  const ordered = inInvocationOrder(operations);
  const answered = ordered.filter((operation) => operation.answeredAt !== undefined);
  const open = ordered.filter(
    (operation) =>
      operation.answeredAt === undefined && model.readOnly?.(operation.input, undefined) !== true,
  );
  const hintOf = open.length === 0 ? undefined : model.hints?.(operations);
  const unanswered = open.filter((operation) => hintOf?.(operation).isNeedless !== true);
  const hints = unanswered.map((operation) => hintOf?.(operation));
  return {
    answered,
    isReadOnly: Uint8Array.from(answered, ({ input, output }) =>
      model.readOnly?.(input, output) === true ? 1 : 0,
    ),
    open,
    unanswered,
    impliedOutputs: hints.map((hint) => hint?.impliedOutput),
    elderTwin: elderTwins(hints.map((hint) => hint?.likeness)),
  };
}

function elderTwins(likenesses: readonly (string | undefined)[]): Int32Array {
  const latest = new Map<string, number>();
  const elders = new Int32Array(likenesses.length).fill(-1);
  likenesses.forEach((likeness, index) => {
    if (likeness === undefined) return;
    elders[index] = latest.get(likeness) ?? -1;
    latest.set(likeness, index);
  });
  return elders;
}
