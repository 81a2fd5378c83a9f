/**
 * What the retry table keeps of an outcome. A replica of an earlier release applies a request for a lock without a claim too, and
 * does not know `grantedMs`. All replicas must store the same record, so only the first answer has that field.
 */

import type { Outcome } from '../operations/command.js';

export function rememberedOutcome<O extends Outcome>(outcome: O): O {
  if (isUnclaimedGrant(outcome)) {
    const { grantedMs: _, ...kept } = outcome as O & { readonly grantedMs: number };
    return kept as unknown as O;
  }
  if (outcome.family !== 'transaction' || outcome.joined?.some(hasUnclaimedGrant) !== true) return outcome;
  const joined = outcome.joined.map((answer) => ({ ...answer, outcome: rememberedOutcome(answer.outcome) }));
  return { ...outcome, joined };
}

function hasUnclaimedGrant({ outcome }: { readonly outcome: Outcome }): boolean {
  return isUnclaimedGrant(outcome);
}

function isUnclaimedGrant(outcome: Outcome): boolean {
  return outcome.family === 'lock' && outcome.grantedMs !== undefined && outcome.isClaimed !== true;
}
