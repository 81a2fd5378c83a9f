/** Finds the keys whose reads a partition has accepted for a transaction. `end-rules.ts` checks that their time was not over. */

import { namedIn } from '../../../core/operations/log-entry.js';
import { TransactionCode, type ValidateOperation } from '../../../core/operations/transaction-command.js';
import { decodeEntry } from '../../../core/wire/operations/command.js';
import type { Reference } from './reference.js';
import { isWithin } from './reference/conflicts.js';
import { isThere } from './reference/keys.js';
import { ownsAt } from './reference/ownership.js';
import type { Effect } from './reference/state.js';
import { stateAt } from './reference/timeline.js';
import { intentOf } from './reference/transaction-facts.js';

type Reading = Pick<ValidateOperation, 'transaction' | 'reads'>;

/** The prepares and commits that have taken effect with the entry at `index`, and not before. Refused members are left out. */
export function acceptedAt(
  { effects, transactions }: Reference,
  index: number,
  payload: Uint8Array | undefined,
): readonly Reading[] {
  const effect = effects[index];
  const parts = effect?.parts ?? [effect];
  const entry = payload !== undefined && parts.some(isAccepted) ? decodeEntry(payload) : undefined;
  if (entry?.ok !== true || effect?.first !== index) return [];
  return namedIn(entry.value).flatMap(({ operation }, place) => {
    if (operation === undefined || !('reads' in operation) || !isAccepted(parts[place])) return [];
    const { prepared, records } = transactions;
    const { transaction } = operation;
    const before = stateAt(prepared, transaction, index - 1) ?? stateAt(records, transaction, index - 1);
    if (before !== undefined || parts[place]?.first !== index) return [];
    const accepted = parts[place].members?.filter(({ refusal }) => refusal === undefined);
    return accepted?.map(({ reads }) => ({ transaction, reads })) ?? operation;
  });
}

function isAccepted(effect: Effect | undefined): boolean {
  const { family, code } = effect?.outcome ?? {};
  return (
    family === 'transaction' && (code === TransactionCode.prepared || code === TransactionCode.committed)
  );
}

/** The live keys that a transaction has read, without those that its own write intents keep from expiring. */
export function keysRead(
  reference: Reference,
  { transaction, reads }: Reading,
  index: number,
): readonly string[] {
  const { keys } = reference;
  return reads
    .flatMap((read) => {
      if (read.type === 'Key') return read.key;
      const { prefix, from, to } = read;
      return [...keys.keys()].filter((key) => isWithin({ prefix, from, to }, key));
    })
    .filter((key) => isThere(stateAt(keys, key, index)) && ownsAt(reference, key, index))
    .filter((key) => intentOf(reference, key, index) !== transaction);
}
