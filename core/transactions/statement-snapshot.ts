/**
 * Statement snapshots: reads with `statement`, which show the state at a past time together with the transaction's own writes.
 *
 * Such a read neither uses nor changes what the session has cached of a key's committed state, so a later read can see later
 * commits. In a session that is optimistic or asks for validation, the commit checks that the keys of these reads have not
 * changed since the time that they read.
 */

import { mapSet } from '../collections/ordered-map.js';
import { assert, present } from '../machine/assert.js';
import {
  KeyValueCode,
  type KeyValueOutcome,
  type KeyValueRead,
  type PageOutcome,
} from '../operations/key-value-command.js';
import { groupOfOperation } from '../operations/operation.js';
import type { Participant, RangeObservation } from '../operations/transaction-command.js';
import { mergePage } from './page.js';
import { nameOfParticipant, participantOf, viewOf, type SessionTurn } from './session-turn.js';

/**
 * The result of a read with `statement`: `past`, the committed state at its time, with the transaction's own writes merged in.
 * Not called for a point read of a key that the transaction has set or deleted.
 */
export function statementRead(
  turn: SessionTurn,
  operation: KeyValueRead,
  past: KeyValueOutcome | PageOutcome,
): KeyValueOutcome | PageOutcome {
  const group =
    operation.type === 'Scan'
      ? groupOfOperation(operation, turn.context.partitions)
      : participantOf(turn, operation.key, operation).group;
  const participant: Participant = operation.ephemeral === true ? { group, ephemeral: true } : { group };
  if (operation.type === 'Scan') {
    assert(past.family === 'page', () => 'a scan was not answered with a page');
    const merged = mergePage(turn, participant, operation, past);
    assert(merged.type === 'Page', () => 'a statement snapshot was compared with earlier reads');
    observe(turn, participant, merged.observation);
    return merged.outcome;
  }
  assert(past.family !== 'page', () => 'a read of one key was answered with a page');
  const { key } = operation;
  const at = present(operation.at, () => 'a statement snapshot has no time');
  observe(turn, participant, { type: 'Range', prefix: key, to: { key, inclusive: true }, at });
  const view = viewOf(turn, key, operation);
  if (view?.staged?.type !== 'Extend' || past.code === KeyValueCode.doesNotExist) return past;
  return { ...past, ...(view.stagedExpires && { expires: view.stagedExpires }) };
}

function observe({ session }: SessionTurn, participant: Participant, observation: RangeObservation): void {
  const { locking, readValidation, readTimestamp } = session.options;
  if (readTimestamp !== undefined || (locking === 'pessimistic' && readValidation === 'none')) return;
  const name = JSON.stringify([nameOfParticipant(participant), observation]);
  session.ranges = mapSet(session.ranges, name, { participant, observation, statement: true });
}
