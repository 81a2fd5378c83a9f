/** Whether the model of a partition accepts the writes and reads of a transaction. */

import { compareTimestamps, ZERO_TIMESTAMP } from '../../../../core/clock/hybrid-clock.js';
import type { KeyBound } from '../../../../core/keys/key-span.js';
import { bucketNamed, keySpaceOf } from '../../../../core/keys/partition-of-key.js';
import type { Observation, StagedWrite } from '../../../../core/operations/transaction-command.js';
import { floorsAt, untilOfKey, untilOfRange } from './floors.js';
import { isThere, unlessRemoved } from './keys.js';
import { canValidate, isWritable, ownsAt } from './ownership.js';
import { latest, stateAt } from './timeline.js';
import { intentOf, type HasFacts } from './transaction-facts.js';

/** Whether the partition owns the keys, and none of them is moving. */
export function isServed(
  facts: HasFacts,
  index: number,
  writes: readonly StagedWrite[],
  reads: readonly Observation[],
): boolean {
  return (
    writes.every(({ key }) => isWritable(facts, key)) &&
    reads.every((read) => canValidate(facts, read, index))
  );
}

/**
 * The conflict of a transaction, if it has one. `prepareExhausted`: another one has an intent on a key that it writes.
 * `stagedBaseMoved`: a key that it extends does not exist, or a read is no longer valid.
 */
export function conflictOf(
  facts: HasFacts,
  index: number,
  transaction: string,
  writes: readonly StagedWrite[],
  reads: readonly Observation[],
): 'prepareExhausted' | 'stagedBaseMoved' | undefined {
  if (writes.some(({ key }) => (intentOf(facts, key, index) ?? transaction) !== transaction))
    return 'prepareExhausted';
  const isValid =
    writes.every(({ type, key }) => type !== 'Extend' || isThere(latest(facts.keys, key))) &&
    reads.every((read) => holds(facts, index, transaction, read));
  return isValid ? undefined : 'stagedBaseMoved';
}

/**
 * Whether a transaction's earlier read (an observation) is still true in the state at an index, and no other transaction has a
 * write intent that would change it.
 */
export function holds(
  facts: HasFacts,
  index: number,
  transaction: string,
  observation: Observation,
): boolean {
  const { keys, transactions } = facts;
  const isForeign = (key: string): boolean => {
    const holder = stateAt(transactions.intents, key, index) ?? transaction;
    return holder !== transaction;
  };
  // A key that was removed may have been written after the read, and left no trace. So a read that is older than such a removal
  // cannot be validated.
  const floors = floorsAt(facts.floors, index);
  const until =
    observation.type === 'Key' ? untilOfKey(floors, observation.key) : untilOfRange(floors, observation);
  const isTooOld = compareTimestamps(observation.at ?? ZERO_TIMESTAMP, until) < 0;
  if (observation.type === 'Key') {
    const { key, exists, revision, expires } = observation;
    const fact = unlessRemoved(stateAt(keys, key, index));
    if (fact === undefined && isTooOld) return false;
    if (expires !== undefined && compareTimestamps(fact?.expires ?? ZERO_TIMESTAMP, expires) !== 0)
      return false;
    return !isForeign(key) && (fact?.revision ?? -1) === revision && isThere(fact) === exists;
  }
  if (isTooOld) return false;
  const { prefix, from, to, at } = observation;
  const isNested = (key: string): boolean =>
    observation.inBucket === true && keySpaceOf(key) !== bucketNamed(prefix);
  const isMeant = (key: string): boolean =>
    isWithin({ prefix, from, to }, key) && !isNested(key) && ownsAt(facts, key, index);
  for (const key of transactions.intents.keys()) if (isMeant(key) && isForeign(key)) return false;
  for (const key of keys.keys()) {
    if (!isMeant(key)) continue;
    const fact = stateAt(keys, key, index);
    if (fact === undefined) continue;
    const { lastModified, lapsedAt, extendedAt = ZERO_TIMESTAMP } = fact;
    if ([lastModified, lapsedAt, extendedAt].some((changed) => compareTimestamps(changed, at) > 0))
      return false;
  }
  return true;
}

interface Range {
  readonly prefix: string;
  readonly from: KeyBound | undefined;
  readonly to: KeyBound | undefined;
}

export function isWithin({ prefix, from, to }: Range, key: string): boolean {
  return (
    key.startsWith(prefix) &&
    (from === undefined || key > from.key || (from.inclusive && key === from.key)) &&
    (to === undefined || key < to.key || (to.inclusive && key === to.key))
  );
}
