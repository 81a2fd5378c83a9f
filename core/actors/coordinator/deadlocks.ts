/**
 * Deadlocks of transactions, over all nodes: found by probes that follow which transaction waits for which (Chandy, Misra and
 * Haas, "Distributed Deadlock Detection", ACM TOCS 1(2), 1983).
 *
 * A session waits for one other session at a time, for as long as it repeats its request (`SessionState.waits`). Whenever a
 * session must wait, a probe starts from it and follows the chain of waiting sessions, across nodes if necessary. The probe ends
 * at a session that waits for nothing. If it returns to its first session, and that session still waits for the same transaction,
 * the sessions on its path form a deadlock. The youngest of them is the victim: it has the least to lose, and every probe that
 * finds the same deadlock chooses the same victim. The victim's node aborts it, unless it has stopped waiting for that
 * transaction by then.
 *
 * While a leader keeps a session's request, the lock may pass to another transaction. So a session that a probe reaches asks again for
 * whom it waits, and starts a probe of its own if that has changed.
 *
 * A lost probe does no harm, because each repeated request starts a new probe. A probe that meets a cycle in which it did not
 * start ends there: the sessions of the cycle send their own probes. What a session waits for may change while the probe is
 * elsewhere. So a transaction is aborted needlessly only if another transaction has stopped asking for a lock without ending.
 */

import { compareTimestamps } from '../../clock/hybrid-clock.js';
import { mapGet } from '../../collections/ordered-map.js';
import { radixForEach, radixGet } from '../../collections/radix-array.js';
import type { NodeId } from '../../machine/units.js';
import { MAX_PATH, type Condemn, type WaitProbe } from '../../messages/node-message.js';
import type { TransactionId } from '../../operations/transaction-command.js';
import { timestampOf } from '../../transactions/names.js';
import { sendAtOnce } from '../outbox.js';
import { send, type Turn } from '../turn.js';
import { mayServe } from '../views.js';
import type { Coordinator } from './state.js';

/** A session of this node that must be aborted to break a deadlock. */
export interface Victim {
  readonly number: number;
  readonly reason: string;
}

/**
 * Follows the chain of waiting transactions from `on` through the sessions of this node, and forwards the probe when the chain
 * leads to another node. Returns the victim of a deadlock, if that is a session of this node.
 */
export function probe(
  turn: Turn,
  own: Coordinator,
  { path, on }: Omit<WaitProbe, 'type'>,
): Victim | undefined {
  const way = [...path];
  for (let next = on; ;) {
    const node = nodeOf(next);
    if (node !== turn.options.node) {
      sendTo(turn, node, { type: 'WaitProbe', path: way, on: next });
      return undefined;
    }
    const session = mapGet(own.numbers, next);
    if (session !== undefined && next !== way[0] && hasKeptRequest(own, session))
      send(turn, { to: 'coordinator', type: 'Probed', session });
    const waitsFor = awaitedBy(turn, own, next);
    if (waitsFor === undefined) return undefined;
    if (next === way[0]) return waitsFor === way[1] ? found(turn, own, way) : undefined;
    if (way.length >= MAX_PATH || way.includes(next)) return undefined;
    way.push(next);
    next = waitsFor;
  }
}

/** A deadlock was found. Gives its victim, if that is a session of this node and still waits for the next one of the cycle. */
export function victimOf(
  turn: Turn,
  own: Coordinator,
  { cycle }: Pick<Condemn, 'cycle'>,
): Victim | undefined {
  const [victim, next] = cycle;
  if (victim === undefined || next === undefined || awaitedBy(turn, own, victim) !== next) return undefined;
  const number = mapGet(own.numbers, victim);
  if (number === undefined) return undefined;
  own.deadlocks += 1;
  return { number, reason: reasonOf(cycle) };
}

function found(turn: Turn, own: Coordinator, cycle: readonly TransactionId[]): Victim | undefined {
  const place = cycle.indexOf(cycle.reduce(younger));
  const fromVictim = [...cycle.slice(place), ...cycle.slice(0, place)];
  const node = nodeOf(fromVictim[0] as TransactionId);
  if (node === turn.options.node) return victimOf(turn, own, { cycle: fromVictim });
  sendTo(turn, node, { type: 'Condemn', cycle: fromVictim });
  return undefined;
}

function younger(one: TransactionId, other: TransactionId): TransactionId {
  const [a, b] = [timestampOf(one), timestampOf(other)];
  const difference = a === undefined || b === undefined ? 0 : compareTimestamps(a, b);
  return difference > 0 || (difference === 0 && one > other) ? one : other;
}

function reasonOf(cycle: readonly TransactionId[]): string {
  const [victim] = cycle;
  return `a deadlock: ${[...cycle, victim].join(' waits for ')}; this transaction is the youngest of them and gives way`;
}

/** The transaction for which a session of this node waits now; undefined if it waits for none, or is no session. */
function awaitedBy(
  { now }: Turn,
  { numbers, sessions }: Coordinator,
  transaction: TransactionId,
): TransactionId | undefined {
  const number = mapGet(numbers, transaction);
  const waits = number === undefined ? undefined : radixGet(sessions, number)?.waits;
  return waits !== undefined && waits.until > now.monotonic ? waits.on : undefined;
}

function hasKeptRequest({ sessions }: Coordinator, number: number): boolean {
  let isFound = false;
  const asks = radixGet(sessions, number)?.asks;
  if (asks !== undefined) radixForEach(asks, (asked) => void (isFound ||= 'waiting' in asked));
  return isFound;
}

/** The node that has the session. */
function nodeOf(transaction: TransactionId): NodeId | undefined {
  return timestampOf(transaction)?.node;
}

function sendTo(turn: Turn, node: NodeId | undefined, message: WaitProbe | Condemn): void {
  if (node === undefined || !mayServe(turn, node)) return;
  sendAtOnce(turn, node, message);
}
