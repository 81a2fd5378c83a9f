/**
 * Marks the records of committed transactions as finished, if possible without an extra log entry. When all participants have
 * applied a commit, its `Finish` rides on the actor's next short or one-round commit in the partition that has the record.
 * If no such commit comes soon, the `Finish` is sent as its own request. If either is lost, that partition's intent
 * resolver finishes the record.
 */

import { EMPTY_LIST, listWith, listWithout } from '../collections/list.js';
import { NOBODY } from '../messages/asking.js';
import type { FinishOperation } from '../operations/transaction-command.js';
import { setAlarm, type Alarms } from './alarms.js';
import { send, type Turn } from './turn.js';
import type { Operation } from '../operations/command.js';

/** The `Finish` operations that the coordinator or the scripts actor has yet to send for committed transactions. */
export interface Finishing {
  /** The `Finish` operations that wait to be sent, oldest first. */
  unfinished: readonly FinishOperation[];
  isFinishingDue: boolean;
}

export const NOTHING_TO_FINISH: Readonly<Finishing> = { unfinished: EMPTY_LIST, isFinishingDue: false };

/** The id of the alarm that sends all waiting `Finish` operations. No session or script has this number. */
export const FINISHING_ALARM = -1;

const WAIT_MS = 250;

export function finishLater(turn: Turn, own: Finishing & Alarms, operation: FinishOperation): void {
  if (own.unfinished.length === turn.limits.waitingFinishes) return finish(turn, operation);
  own.unfinished = listWith(own.unfinished, operation);
  if (own.isFinishingDue) return;
  own.isFinishingDue = true;
  setAlarm(own, FINISHING_ALARM, turn.now.monotonic + WAIT_MS);
}

/** If the request opens the record of a short or one-round commit, attaches a waiting `Finish` for the same partition to it. */
export function withUnfinished(own: Finishing, request: Operation): Operation {
  const isShort = request.type === 'CommitAtOnce' && request.participants !== undefined;
  const isOneRound = request.type === 'Prepare' && request.oneRound === true;
  if (!isShort && !isOneRound) return request;
  const at = own.unfinished.findIndex(({ group }) => group === request.group);
  if (at < 0) return request;
  const { transaction } = own.unfinished[at] as FinishOperation;
  own.unfinished = listWithout(own.unfinished, at);
  return { finishes: transaction, ...request };
}

export function finishAll(turn: Turn, own: Finishing): void {
  for (const operation of own.unfinished) finish(turn, operation);
  own.unfinished = EMPTY_LIST;
  own.isFinishingDue = false;
}

function finish(turn: Turn, operation: FinishOperation): void {
  send(turn, { to: 'gateway', type: 'Ask', operation, asker: NOBODY });
}
