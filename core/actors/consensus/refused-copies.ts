/**
 * The forwarded writes that a leader has lately refused because a disk or a heap was full. Such a refusal is final, but is not in the
 * log. So the leader refuses a late copy of the request too, although it may have room again by then.
 */

import { emptyOrderedMap, mapGet, mapSet, type OrderedMap } from '../../collections/ordered-map.js';
import { monotonicMs, type MonotonicMs } from '../../machine/units.js';
import type { Execution } from '../../messages/execution.js';
import type { Answer } from '../../partition/contents.js';
import { isTransactionWrite } from '../operation-kinds.js';
import type { Turn } from '../turn.js';

/** By request id, in two generations. */
export interface RefusedCopies {
  readonly newer: OrderedMap<Answer>;
  readonly older: OrderedMap<Answer>;
  /** When all are forgotten. A sender whose refusal was lost may still ask with the same id. */
  readonly until: MonotonicMs;
}

interface Refusing {
  refusedCopies: RefusedCopies | undefined;
}

const REMEMBERED_MS = 5_000;
const GENERATION = 1_024;

/** The refusal that an earlier copy of the request has got. */
export function refusalOfCopy(turn: Turn, own: Refusing, { requestId }: Execution): Answer | undefined {
  if (own.refusedCopies === undefined) return undefined;
  const { newer, older, until } = own.refusedCopies;
  if (turn.now.monotonic < until) return mapGet(newer, requestId) ?? mapGet(older, requestId);
  own.refusedCopies = undefined;
  return undefined;
}

/** Only for a refusal that is final. */
export function rememberRefusal(
  turn: Turn,
  own: Refusing,
  { requestId, operation, replyTo }: Execution,
  refusal: Answer,
): void {
  // A coordinator records the abort of a refused transaction.
  if (replyTo.type !== 'Node' || isTransactionWrite(operation)) return;
  const { newer = emptyOrderedMap<Answer>(), older = newer } = own.refusedCopies ?? {};
  const added = mapSet(newer, requestId, refusal);
  const until = monotonicMs(turn.now.monotonic + REMEMBERED_MS);
  own.refusedCopies =
    added.size < GENERATION
      ? { newer: added, older, until }
      : { newer: emptyOrderedMap(), older: added, until };
}
