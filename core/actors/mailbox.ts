/**
 * Back-pressure: every actor that keeps requests until it can answer them has one limit on their number, which is a setting.
 *
 * The queue of messages between actors is empty after every turn, so it needs no limit. Identity and the intent resolver keep no
 * requests. `waiters.ts` limits those that wait for locks.
 */

import { NOTHING } from '../machine/refusals.js';
import type { TunableName } from '../settings/tuning.js';
import type { Turn } from './turn.js';

/** For each actor: the setting that limits it, and the kind of request that it keeps. */
const MAILBOXES = {
  gateway: ['maxRequests', 'requests of clients are under way on this node'],
  consensus: ['maxOpenReads', 'reads wait on this node for their leaders to be confirmed'],
  'key-values': [
    'maxBlockedOperations',
    'operations on this partition wait for transactions that are prepared',
  ],
  sequences: ['maxWaitingReservations', 'reservations wait for the next block of this sequence'],
  entities: ['maxEntityMessages', 'messages wait for this entity'],
  holds: ['maxWaitingHolds', 'acquisitions of holds wait until all partitions have their floor'],
  'background-writer': ['maxValueReads', 'reads wait on this node for values from its disk'],
  coordinator: ['maxSessions', 'transactions are open on this node'],
  scripts: ['maxScripts', 'scripts run on this node'],
  membership: ['maxAdminRequests', 'administrative requests are under way on this node'],
} as const satisfies Readonly<Record<string, readonly [TunableName, string]>>;

/** Why an actor with this number of unanswered requests accepts no more; undefined if it still does. */
export function whyFull(
  { options }: Pick<Turn, 'options'>,
  actor: keyof typeof MAILBOXES,
  unanswered: number,
  outcome: string = NOTHING.executed,
): string | undefined {
  const [limit, kept] = MAILBOXES[actor];
  if (unanswered < options[limit]) return undefined;
  return `${unanswered} ${kept}, and no more may (${limit}); ${outcome}: retry it later`;
}
