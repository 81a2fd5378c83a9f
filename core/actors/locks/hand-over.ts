/** Executes the writes of locks in the order of their lines (`lines.ts`), and hands a lock that becomes free to its first waiter. */

import type { Execution } from '../../messages/execution.js';
import type { Batch, Operation, Outcome } from '../../operations/command.js';
import { answersIn, asProposed, operationsIn } from '../../operations/joined-writes.js';
import { LockCode, type AcquireLockOperation } from '../../operations/lock-command.js';
import { namedIn, type LogEntry } from '../../operations/log-entry.js';
import { wouldFree } from '../../partition/locks.js';
import { answer, executed } from '../answer.js';
import { executeEphemeral } from '../ephemeral.js';
import { proposeWithExpiries } from '../expiry.js';
import { leadingState, type LeaderActor } from '../leader-state.js';
import { isEphemeral } from '../operation-kinds.js';
import { send, type Turn } from '../turn.js';
import { LOCK_SPACES } from '../waiters.js';
import { admit, contentsOf, hasLine, isOnDisk, leave, takeFirst, takeNews, type Target } from './lines.js';

/** Executes a write of a lock, or keeps it. For an ephemeral lock, it must be confirmed that this node leads. */
export function executeInTurn(turn: Turn, own: LeaderActor, execution: Execution): void {
  const { operation: given } = execution;
  if (given.type !== 'AcquireLock') {
    const isFreeing = frees(own, given);
    execute(turn, own, execution);
    if (isFreeing) handOver(turn, own, given as Target, true);
    return;
  }
  // The lease may have just ended, and this request must not take the lock from the first waiter.
  handOver(turn, own, given, false);
  const operation = admit(turn, own, given, execution);
  if (operation === undefined) handOver(turn, own, given, false);
  else execute(turn, own, operation === given ? execution : { ...execution, operation });
}

/** Like `executeInTurn`, for a batch. An attempt that would come between a release and the first waiter is sent again alone. */
export function executeBatchInTurn(turn: Turn, own: LeaderActor, execution: Execution<Batch>): void {
  const released = new Set<string>();
  const operation = asProposed(execution.operation, (one) => {
    if (one.type === 'ReleaseLock' && frees(own, one)) released.add(one.resource);
    if (one.type !== 'AcquireLock') return one;
    if (released.has(one.resource) && one.waitMs === undefined) return undefined;
    handOver(turn, own, one, false);
    return admit(turn, own, one, undefined);
  });
  proposeWithExpiries(turn, own, { ...execution, operation });
  for (const resource of released) handOver(turn, own, { resource }, true);
}

/** Whether the operation frees a lock for which others wait. A release also ends the wait of its sender. */
function frees(own: LeaderActor, operation: Operation): boolean {
  if (operation.type !== 'ReleaseLock' || !hasLine(own, operation)) return false;
  leave(own, operation);
  return wouldFree(contentsOf(own, operation), operation);
}

function execute(turn: Turn, own: LeaderActor, execution: Execution): void {
  if (!isEphemeral(execution.operation)) return proposeWithExpiries(turn, own, execution);
  const given = executeEphemeral(turn, own, execution);
  answer(turn, execution, executed(given, own.group.partition.applied));
  noteGrant(own, execution.operation, given.outcome);
}

function noteGrant(own: LeaderActor, operation: Operation, { code }: Outcome): void {
  if (operation.type === 'AcquireLock' && code === LockCode.locked) leave(own, operation);
}

/** Gives the lock to its first waiter, ahead of the request that is being executed. */
function handOver(turn: Turn, own: LeaderActor, target: Target, isReleased: boolean): void {
  const first = hasLine(own, target) ? takeFirst(turn, own, target, isReleased) : undefined;
  if (first === undefined) return;
  if (isOnDisk(own, first.operation)) submitAgain(turn, first);
  else execute(turn, own, first);
}

/** Like `handOver`, outside a request. The group may be asleep, and nothing has confirmed its leader. */
function wakeFirst(turn: Turn, own: LeaderActor, target: Target): void {
  const first = hasLine(own, target) ? takeFirst(turn, own, target, false) : undefined;
  if (first !== undefined) submitAgain(turn, first);
}

/** The request goes the whole way again. With `waitMs` 0 it keeps its place, and is not kept a second time. */
function submitAgain(turn: Turn, execution: Execution<AcquireLockOperation>): void {
  const operation = { ...execution.operation, waitMs: 0 };
  send(turn, { to: 'consensus', type: 'Submit', execution: { ...execution, operation } });
}

/** An entry was applied: a waiter may have got its lock, or a lock may be free. */
export function entryApplied(turn: Turn, own: LeaderActor, entry: LogEntry, outcome: Outcome): void {
  if (own.state?.locks?.persistent?.line === undefined) return;
  const named = namedIn(entry);
  named.forEach(({ operation }, place) => {
    if (operation !== undefined) noteGrant(own, operation, answersIn(outcome)?.[place]?.outcome ?? outcome);
  });
  for (const operation of operationsIn(named)) if ('resource' in operation) wakeFirst(turn, own, operation);
  for (const { space, name } of entry.lapsed ?? [])
    if (space === 'lock') wakeFirst(turn, own, { resource: name });
}

/** Refuses the requests whose wait is over, and serves the lines that have moved. It follows each message of the actor. */
export function serveLines(turn: Turn, own: LeaderActor): void {
  if (own.state?.locks === undefined || leadingState(own) === undefined) return;
  for (const space of LOCK_SPACES) {
    for (let news = takeNews(turn, own, space); news !== undefined; news = takeNews(turn, own, space)) {
      for (const target of news.freed) wakeFirst(turn, own, target);
      for (const { execution } of news.due)
        submitAgain(turn, {
          ...execution,
          operation: { ...(execution.operation as AcquireLockOperation), givesUp: true },
        });
    }
  }
}
