/**
 * Fencing tokens of ephemeral locks. A new leader does not know which tokens earlier leaders gave. So each term has its own span
 * of tokens, above those of all earlier terms. No clock is needed, because a partition has one leader in a term.
 *
 * Terms begin again after a restore or a recovery. The spans then begin at the lowest token of the persistent locks, and must not
 * run ahead of the time (`partition/start-floors.ts`). So they are short, and a leader that needs more tokens reserves them in the
 * log. That moves the end of its own span, and the spans of all later terms.
 */

import { mapGet } from '../collections/ordered-map.js';
import type { Term, WallMs } from '../machine/units.js';
import type { Answer, Contents } from '../partition/contents.js';
import { NOTHING_REMOVED, withLeastToken, withRemoved } from '../partition/dead/removed.js';
import { refusalOf } from '../operations/operation.js';
import type { AcquireLockOperation } from '../operations/lock-command.js';

/** One lock can be granted 1,000 times a second for 49 days of one term. Tokens stay below 2^53 for more than a million terms. */
export const TOKENS_PER_TERM = 0x1_0000_0000;
/** The span after a restore. It stands for 33 ms, which is less than an election takes. */
export const TOKENS_PER_RESERVATION = 0x8000;

/** Gives the ephemeral state of a term its lowest token, unless it has one. `replicated` is the state of the same partition. */
export function withTokensOf<C extends Contents>(
  ephemeral: C,
  term: Term,
  replicated: Contents,
  now: WallMs,
): C {
  if (ephemeral.removed?.leastToken !== undefined) return ephemeral;
  const leastToken = isRestored(replicated)
    ? endOfSpan(replicated, term - 1)
    : (withLeastToken(replicated, now).removed?.leastToken ?? 0) + (term - 1) * TOKENS_PER_TERM;
  return leastToken === 0 ? ephemeral : withRemoved(ephemeral, { ...NOTHING_REMOVED, leastToken });
}

/** A request for an ephemeral lock, and the states of the leader that executes it. */
export interface Grant {
  readonly operation: AcquireLockOperation;
  readonly ephemeral: Contents;
  readonly replicated: Contents;
  readonly term: Term;
}

/** The refusal of a grant whose token would lie in the span of the next term; undefined if there is none. */
export function refusedByTokens(grant: Grant): Answer | undefined {
  const { operation, ephemeral, replicated, term } = grant;
  const next = nextToken(grant);
  if (isRestored(replicated) && Number.isSafeInteger(next)) {
    if (next < endOfSpan(replicated, term)) return undefined;
    return { outcome: refusalOf(operation, 'mustRetry'), reason: 'the leader reserves more fencing tokens' };
  }
  if (next < (ephemeral.removed?.leastToken ?? 0) + TOKENS_PER_TERM && Number.isSafeInteger(next))
    return undefined;
  const remedy = Number.isSafeInteger(next) ? 'restart that node, or use' : 'use';
  return {
    outcome: refusalOf(operation, 'errored'),
    reason: `the leader has no fencing token left for this ephemeral lock: ${remedy} a persistent lock`,
  };
}

/** The `reservedTokens` that the partition needs: more than it has, once half of a span is left. */
export function tokensToReserve(grant: Grant): number {
  const { replicated, term } = grant;
  const reserved = replicated.parameters?.reservedTokens ?? 0;
  const isShort =
    isRestored(replicated) && endOfSpan(replicated, term) - nextToken(grant) <= TOKENS_PER_RESERVATION / 2;
  return isShort ? reserved + TOKENS_PER_RESERVATION : reserved;
}

function nextToken({ ephemeral: { locks, removed }, operation }: Grant): number {
  const { leastToken = 0, firstToken = 0 } = removed ?? {};
  const known = mapGet(locks, operation.resource);
  return Math.max(leastToken, known === undefined ? firstToken : known.fencingToken + 1);
}

function isRestored({ parameters }: Contents): boolean {
  return parameters?.startedMs !== undefined;
}

function endOfSpan({ removed, parameters }: Contents, term: number): number {
  return (removed?.leastToken ?? 0) + (parameters?.reservedTokens ?? 0) + term * TOKENS_PER_RESERVATION;
}
