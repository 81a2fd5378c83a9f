/**
 * The history that a checker judges: the operations of clients, with their times and answers.
 *
 * Operation `a` precedes operation `b` only if `a.answeredAt < b.invokedAt`. Equal times count as concurrent, because two events
 * in one unit of time have no known order. An operation without an answer may take effect at any time after its invocation, or
 * never.
 *
 * After Herlihy and Wing, "Linearizability: a correctness condition for concurrent objects" (1990), section 2.
 */

import { textsOf, type Note } from '../note.js';

/** One operation of one client on one key. `I` is what was asked, `O` what was answered; `O` must not contain `undefined`. */
export interface Operation<I, O> {
  /** Unique in the whole history; it names the operation in reports. */
  readonly id: number;
  readonly client: string;
  /** Operations on different keys are independent, so each key is checked alone (locality: Herlihy and Wing, theorem 1). */
  readonly key: string;
  readonly input: I;
  /** The time of the invocation, as a safe integer in any unit. */
  readonly invokedAt: number;
  /** The time of the answer, in the unit of `invokedAt` and not before it; `undefined` if no answer was seen. */
  readonly answeredAt: number | undefined;
  /** The answer. It is `undefined` exactly when `answeredAt` is. */
  readonly output: O | undefined;
  /**
   * For a simulated client: the node that answered, or else the one that was asked last. Absent if the history comes from an
   * exhaustive exploration.
   */
  readonly node?: number | undefined;
}

/**
 * Returns one sentence for each defect of the history, in the order of the operations, or nothing if it is well-formed. A
 * malformed history is a bug of the harness that recorded it, which no verdict should hide.
 */
export function findHistoryProblems<I, O>(operations: readonly Operation<I, O>[]): readonly string[] {
  const problems: string[] = [];
  const seen = new Set<number>();
  for (const operation of operations) {
    const note = (problem: string): void =>
      void problems.push(`operation ${operation.id} of client ${operation.client} ${problem}`);
    if (!Number.isSafeInteger(operation.id)) {
      note('has an id that is not an integer; number the operations 0, 1, 2 …');
    } else if (seen.has(operation.id)) {
      note('repeats an id; record a retry under its own id, or as the same operation with a later answer');
    }
    seen.add(operation.id);
    timeProblems(operation).forEach(note);
  }
  return problems;
}

function timeProblems<I, O>({ invokedAt, answeredAt, output }: Operation<I, O>): readonly string[] {
  if (!Number.isSafeInteger(invokedAt)) {
    return [`was invoked at ${invokedAt}; times are integers, so choose a smaller unit`];
  }
  if (answeredAt === undefined) {
    return output === undefined ? [] : ['has an output but no time of answer; record both or neither'];
  }
  if (!Number.isSafeInteger(answeredAt)) {
    return [`was answered at ${answeredAt}; times are integers, and undefined means "no answer"`];
  }
  if (answeredAt < invokedAt) {
    return [
      `was answered at ${answeredAt}, before its invocation at ${invokedAt}; ` +
        'were the two read from different clocks? Both must come from one',
    ];
  }
  return output === undefined ? ['was answered but has no output; give answers without content a value'] : [];
}

/** Caveats on a history that is well-formed, for the reader of the verdict. */
export function findHistoryNotes<I, O>(operations: readonly Operation<I, O>[]): readonly string[] {
  return textsOf(notesOfHistory(operations));
}

export function notesOfHistory<I, O>(operations: readonly Operation<I, O>[]): readonly Note[] {
  const notes: Note[] = [];
  if (operations.every((operation) => operation.answeredAt === undefined)) {
    const text =
      'No operation was answered, so every verdict but "valid" was impossible: nothing was tested.';
    notes.push({ rule: 'nothing succeeded', text });
  }
  const overlap = findOverlap(operations);
  if (overlap !== undefined) {
    const [earlier, later] = overlap;
    const text =
      `Client ${later.client} had operations ${earlier.id} and ${later.id} under way at once. ` +
      'That is allowed; they are treated as concurrent, without the order of the client.';
    notes.push({ rule: 'a client overlaps itself', text });
  }
  return notes;
}

function findOverlap<I, O>(
  operations: readonly Operation<I, O>[],
): readonly [Operation<I, O>, Operation<I, O>] | undefined {
  const latestOf = new Map<string, Operation<I, O>>();
  for (const operation of inInvocationOrder(operations)) {
    if (operation.answeredAt === undefined) continue;
    const latest = latestOf.get(operation.client);
    if (latest?.answeredAt !== undefined) {
      if (latest.answeredAt > operation.invokedAt) return [latest, operation];
      if (latest.answeredAt > operation.answeredAt) continue;
    }
    latestOf.set(operation.client, operation);
  }
  return undefined;
}

/** The operations of each key, keys in the order of their first appearance. */
export function partitionByKey<I, O>(
  operations: readonly Operation<I, O>[],
): ReadonlyMap<string, readonly Operation<I, O>[]> {
  const partitions = new Map<string, Operation<I, O>[]>();
  for (const operation of operations) {
    const partition = partitions.get(operation.key);
    if (partition === undefined) partitions.set(operation.key, [operation]);
    else partition.push(operation);
  }
  return partitions;
}

/** A copy sorted by invocation; equal times keep the order of the history, so that the same input gives the same search. */
export function inInvocationOrder<I, O>(operations: readonly Operation<I, O>[]): Operation<I, O>[] {
  return operations.toSorted((a, b) => a.invokedAt - b.invokedAt);
}
