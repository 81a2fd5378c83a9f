/**
 * Fencing tokens of ephemeral locks. A new leader does not know which tokens earlier leaders gave. So each term has its own span
 * of tokens, above those of all earlier terms. No clock is needed, because a partition has one leader in a term.
 *
 * Terms begin again after a restore or a recovery. The spans then begin at the lowest token of the persistent locks.
 */

import { mapGet } from '../collections/ordered-map.js';
import type { Term, WallMs } from '../machine/units.js';
import type { Answer, Contents } from '../partition/contents.js';
import { NOTHING_REMOVED, withLeastToken, withRemoved } from '../partition/dead/removed.js';
import { refusalOf } from '../operations/operation.js';
import type { AcquireLockOperation } from '../operations/lock-command.js';

/** One lock can be granted 1,000 times a second for 49 days of one term. Tokens stay below 2^53 for more than a million terms. */
export const TOKENS_PER_TERM = 0x1_0000_0000;

/** Gives the ephemeral state of a term its lowest token, unless it has one. `replicated` is the state of the same partition. */
export function withTokensOf<C extends Contents>(
  ephemeral: C,
  term: Term,
  replicated: Contents,
  now: WallMs,
): C {
  if (ephemeral.removed?.leastToken !== undefined) return ephemeral;
  const base = withLeastToken(replicated, now).removed?.leastToken ?? 0;
  const leastToken = base + (term - 1) * TOKENS_PER_TERM;
  return leastToken === 0 ? ephemeral : withRemoved(ephemeral, { ...NOTHING_REMOVED, leastToken });
}

/** The refusal of a grant whose token would lie in the span of the next term; undefined if there is none. */
export function refusedByTokens(
  { locks, removed }: Contents,
  operation: AcquireLockOperation,
): Answer | undefined {
  const { leastToken = 0, firstToken = 0 } = removed ?? {};
  const known = mapGet(locks, operation.resource);
  const next = Math.max(leastToken, known === undefined ? firstToken : known.fencingToken + 1);
  if (next < leastToken + TOKENS_PER_TERM && Number.isSafeInteger(next)) return undefined;
  const remedy = Number.isSafeInteger(next) ? 'restart that node, or use' : 'use';
  return {
    outcome: refusalOf(operation, 'errored'),
    reason: `the leader has no fencing token left for this ephemeral lock: ${remedy} a persistent lock`,
  };
}
