/** The model of erasing a key, or an entity with its rows and kept replies. */

import { compareTimestamps } from '../../../../core/clock/hybrid-clock.js';
import { repliesOf, rowsOf } from '../../../../core/keys/row-keys.js';
import type { Outcome } from '../../../../core/operations/command.js';
import { isEntityKey } from '../../../../core/operations/entity-command.js';
import type { DeleteOperation } from '../../../../core/operations/key-value-command.js';
import { refusalOf } from '../../../../core/operations/operation.js';
import { deathOf, reclaimDead } from './dead.js';
import { isThere, unlessRemoved, writeKey, type KeyFact, type Moment } from './keys.js';
import type { Reference } from './state.js';
import { latest } from './timeline.js';

/**
 * Executes one delete with `erases`. The first deletes a live key, the next the live rows of an entity, and the last drops all values
 * and history. A hold, a write intent or a move protects them.
 *
 * @returns with the outcome, the other keys that it may have changed.
 */
export function eraseKey(
  reference: Reference,
  moment: Moment,
  operation: DeleteOperation & { readonly belowRevision?: number },
): { readonly outcome: Outcome; readonly wrote: readonly string[] } {
  const { key, belowRevision = Infinity } = operation;
  const { keys } = reference;
  const { floor } = moment;
  const factOf = (name: string): KeyFact | undefined => unlessRemoved(latest(keys, name));
  const within = (prefixOf: (key: string) => string): readonly string[] =>
    isEntityKey(key)
      ? [...keys.keys()].filter((name) => name.startsWith(prefixOf(key))).sort((a, b) => (a < b ? -1 : 1))
      : [];
  const again = refusalOf(operation, 'mustRetry');
  const now = factOf(key);
  reference.cluster.erased.add(key);

  const liveRows = isThere(now) ? [] : within(rowsOf).filter((row) => isThere(factOf(row)));
  for (const row of liveRows) writeKey(keys, moment, { type: 'Delete', key: row });
  if (liveRows.length > 0) return { outcome: again, wrote: liveRows };

  const death = now && deathOf(now);
  if (
    now !== undefined &&
    floor !== undefined &&
    (death === undefined || compareTimestamps(death, floor) > 0)
  )
    return { outcome: refusalOf(operation, 'errored'), wrote: [] };
  if (now !== undefined && death === undefined)
    return { outcome: now.revision < belowRevision ? writeKey(keys, moment, operation) : again, wrote: [] };

  const wrote = [...within(rowsOf), ...within(repliesOf)].filter((name) => hasRemains(factOf(name)));
  const all = [key, ...wrote];
  reclaimDead(reference, moment, { keys: all, locks: [], stripBeforeMs: Infinity, removeBeforeMs: 0 });
  const isProtected = all.some((name) => hasRemains(factOf(name)));
  return { outcome: isProtected ? again : writeKey(keys, moment, operation), wrote };
}

function hasRemains(fact: KeyFact | undefined): boolean {
  return fact !== undefined && (fact.kept.length > 0 || (fact.value !== null && fact.isStripped !== true));
}
