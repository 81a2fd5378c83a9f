/**
 * Explains the result of a linearizability check in plain text: the key, how far a legal order goes, the state there, and why no
 * operation could come next.
 */
import { withRetelling, type HistoryWords } from '../retelling.js';
import type { CheckResult } from './check.js';
import type { BlockedOperation, Counterexample } from './counterexample.js';
import type { Operation } from './history.js';
import { drawTimeline, quote, type PictureRow } from './picture.js';
import { reasonIn } from './timed-reason.js';

const placedShown = 5;
const blockedShown = 8;

/** Explains the result of `checkLinearizable` in several lines of plain text, whether it is valid, invalid or unknown. */
export function explainCounterexample<I, O>(result: CheckResult<I, O>): string {
  return explain(result, { time: String });
}

/** Lets a report tell a failure with its own clock. The failure's detail is the explanation of `result`. */
export function withCounterexample<I, O, Found extends { readonly detail: string }>(
  failure: Found,
  result: CheckResult<I, O>,
): Found {
  const ids = shownOperations(result).map(({ operation }) => operation.id);
  return withRetelling(failure, ids, (words) => explain(result, words));
}

function explain<I, O>(result: CheckResult<I, O>, words: HistoryWords): string {
  const { counterexample } = result;
  const lines = counterexample === undefined ? explainOther(result) : explainInvalid(counterexample, words);
  return [...lines, ...result.notes.map((note) => `Note: ${note}`)].join('\n');
}

/** One row of the timeline in an explanation, as data. */
export interface ConflictRow {
  readonly text: string;
  readonly invokedAt: number;
  /** The time of the answer; null if the operation has none. */
  readonly answeredAt: number | null;
  /** Whether the operation fits in no legal order. The other rows are the end of the longest legal prefix. */
  readonly isBlocked: boolean;
}

export function conflictRows<I, O>(result: CheckResult<I, O>): readonly ConflictRow[] {
  return shownOperations(result).map(({ operation, description, isBlocked }) => ({
    text: `${nameOf(operation)}: ${description}`,
    invokedAt: operation.invokedAt,
    answeredAt: operation.answeredAt ?? null,
    isBlocked,
  }));
}

interface Shown<I, O> {
  readonly operation: Operation<I, O>;
  readonly description: string;
  readonly isBlocked: boolean;
}

function shownOperations<I, O>({ counterexample: found }: CheckResult<I, O>): readonly Shown<I, O>[] {
  if (found === undefined) return [];
  const placed = found.contradiction === undefined ? found.lastPlaced.slice(-placedShown) : [];
  return [...placed, ...(found.contradiction?.operations ?? mostInformative(found))].map((each, place) => ({
    ...each,
    isBlocked: place >= placed.length,
  }));
}

function explainOther<I, O>({ verdict, keys }: CheckResult<I, O>): readonly string[] {
  const answered = keys.reduce((sum, key) => sum + key.answered, 0);
  if (verdict === 'valid')
    return [
      `Linearizable: every key has a legal order (keys: ${keys.length}, answered operations: ${answered}).`,
    ];
  const undecided = keys.filter((key) => key.verdict === 'unknown');
  return [
    `Unknown: the budget ran out before ${undecided.length} of ${keys.length} keys were decided; this is not a pass.`,
    ...undecided
      .slice(0, 5)
      .map(
        (key) =>
          `  key ${quote(key.key)}: ${key.answered} answered, ${key.unanswered} unanswered, ${key.steps} steps`,
      ),
    'Raise maxSteps above these steps. The search is shorter if fewer operations overlap, and one without an answer overlaps all later ones.',
  ];
}

function explainInvalid<I, O>(found: Counterexample<I, O>, words: HistoryWords): readonly string[] {
  const headline = `Not linearizable: the operations on key ${quote(found.key)} have no legal order.`;
  if (found.contradiction === undefined) return [headline, ...explainDeadEnd(found, words)];
  const rows = found.contradiction.operations.map(({ operation, description }) =>
    row('x', operation, description),
  );
  return [
    headline,
    `These cannot both be true: ${reasonIn(found.contradiction, words)}.`,
    '',
    ...drawTimeline(rows).map((line) => `  ${line}`),
  ];
}

function explainDeadEnd<I, O>(found: Counterexample<I, O>, words: HistoryWords): readonly string[] {
  const shown = mostInformative(found);
  const hidden = found.blocked.length - shown.length;
  const placed = found.lastPlaced
    .slice(-placedShown)
    .map(({ operation, description }) => row(' ', operation, description));
  const blocked = shown.map(({ operation, description }) => row('x', operation, description));
  return [
    `The longest legal beginning has ${found.answeredPlaced} of ${found.answered} answered operations. ` +
      (placed.length === 0 ? 'What might come first (x):' : 'Its end, then what might come next (x):'),
    '',
    ...drawTimeline([...placed, ...blocked]).map((line) => `  ${line}`),
    '',
    `After that beginning the state is: ${found.state}.`,
    `One of the operations marked x must come next, for ${nameOf(found.firstToAnswer)} was answered at ` +
      `${words.time(found.firstToAnswer.answeredAt ?? 0)}, before any other was invoked. None can:`,
    ...shown.map(
      ({ operation, description, reason }) => `  ${nameOf(operation)}: ${description}: ${reason}.`,
    ),
    ...(hidden > 0 ? [`  … nor can ${hidden} more that were under way.`] : []),
  ];
}

/**
 * The blocked operations, the most informative first: those that can never be legal, then the one that was answered first, then
 * the others with a wrong answer.
 */
function mostInformative<I, O>(found: Counterexample<I, O>): readonly BlockedOperation<I, O>[] {
  const weightOf = ({ obstacle, operation }: BlockedOperation<I, O>): number => {
    if (obstacle === 'impossible') return 0;
    if (operation === found.firstToAnswer) return 1;
    return obstacle === 'illegal' ? 2 : obstacle === 'deadEnd' ? 3 : 4;
  };
  return found.blocked.toSorted((a, b) => weightOf(a) - weightOf(b)).slice(0, blockedShown);
}

function row<I, O>(mark: string, operation: Operation<I, O>, text: string): PictureRow {
  const { invokedAt, answeredAt } = operation;
  return { label: `${mark} ${nameOf(operation)}`, invokedAt, answeredAt, text };
}

function nameOf<I, O>(operation: Operation<I, O>): string {
  return `${operation.client} #${operation.id}`;
}
