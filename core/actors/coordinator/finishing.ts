/**
 * Finishing records without an entry of their own. When all participants of a short commit have settled, its record is finished by the next
 * short commit of this node with the same anchor. If none comes soon, it gets its own request. If either is lost, the intent resolver of the
 * anchor finishes the record.
 */

import { EMPTY_LIST, listWith, listWithout } from '../../collections/list.js';
import type { FinishOperation } from '../../operations/transaction-command.js';
import type { SessionAsk } from '../../transactions/session-state.js';
import { setAlarm } from '../alarms.js';
import { send, type Turn } from '../turn.js';
import type { Coordinator } from './state.js';

/** No session has this number. */
export const FINISHING_ALARM = -1;

const WAIT_MS = 250;
const MAX_WAITING = 256;

export function finishLater(turn: Turn, own: Coordinator, operation: FinishOperation): void {
  if (own.unfinished.length === MAX_WAITING) return finish(turn, operation);
  own.unfinished = listWith(own.unfinished, operation);
  if (own.isFinishingDue) return;
  own.isFinishingDue = true;
  setAlarm(own, FINISHING_ALARM, turn.now.monotonic + WAIT_MS);
}

/** The operation, with a record to finish if it can take one. */
export function withFinish(own: Coordinator, operation: SessionAsk): SessionAsk {
  if (operation.type !== 'CommitAtOnce' || operation.participants === undefined) return operation;
  const at = own.unfinished.findIndex(({ group }) => group === operation.group);
  if (at < 0) return operation;
  const { transaction: finishes } = own.unfinished[at] as FinishOperation;
  own.unfinished = listWithout(own.unfinished, at);
  return { finishes, ...operation };
}

export function finishAll(turn: Turn, own: Coordinator): void {
  for (const operation of own.unfinished) finish(turn, operation);
  own.unfinished = EMPTY_LIST;
  own.isFinishingDue = false;
}

/** The session is over, so nobody gets the answer. */
function finish(turn: Turn, operation: FinishOperation): void {
  send(turn, {
    to: 'gateway',
    type: 'Ask',
    operation,
    asker: { type: 'Session', session: operation.transaction, step: 0 },
  });
}
