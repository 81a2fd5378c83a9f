/**
 * Checks that the locks of a transaction end with it. The rule applies when no fault excuses a delay: after the faults have
 * ended, and in runs without faults.
 *
 * A lock is stray when the node that coordinates its transaction no longer has a session for it. If all transactions are scripts,
 * it is also stray when the session has no script any more. The release is then in flight, so a stray lock may be held only
 * briefly.
 *
 * A late request can get a lock from a leader that has not seen the transaction's end. The coordinator learns of that lock only
 * from the leader's answer. If that answer is lost, the lock lasts until its lease ends, and is not stray.
 */

import { hasEnded } from '../../../core/actors/key-values/ended-transactions.js';
import { mapForEach, mapGet } from '../../../core/collections/ordered-map.js';
import { radixForEach, radixGet } from '../../../core/collections/radix-array.js';
import type { NodeId } from '../../../core/machine/units.js';
import type { NodeMessage } from '../../../core/messages/node-message.js';
import type { NodeState } from '../../../core/node/state.js';
import {
  TransactionCode,
  transactionIdOf,
  type TransactionId,
} from '../../../core/operations/transaction-command.js';
import { memberOf } from '../../../core/placement/roster.js';
import { timestampOf } from '../../../core/transactions/names.js';
import type { SessionState } from '../../../core/transactions/session-state.js';
import { readClocks, type NodeClock } from '../../world/clock.js';
import { PropertyBroken } from '../../world/state.js';
import type { NodeObserver } from '../check/node-observer.js';

interface Known {
  readonly id: NodeId;
  readonly state: NodeState | undefined;
  readonly clock: NodeClock;
  readonly calm: boolean;
}

export interface LockOwnerWatch {
  readonly nowUs: () => number;
  /** The nodes that are in use. */
  readonly nodes: () => readonly Known[];
  /** Whether the run has no faults at all. */
  readonly orderly: boolean;
  readonly onlyScripts: boolean;
}

/** How long a lock may outlive its transaction. That allows for a few messages, and for one retry of the release. */
export const MAX_STRAY_US = 3_000_000;
const LOOK_EVERY_US = 100_000;

/** Adds a periodic check for stray locks to an observer. */
export function watchLockOwners(observer: NodeObserver, watch: LockOwnerWatch): NodeObserver {
  let since = new Map<string, number>();
  let lookAtUs = 0;
  /** The late grants whose answer has not reached the coordinator. */
  const unheard = new Set<string>();
  const look = (): void => {
    const nowUs = watch.nowUs();
    if (nowUs < lookAtUs) return;
    lookAtUs = nowUs + LOOK_EVERY_US;
    const found = new Map<string, number>();
    for (const { place, detail } of strayLocks(watch, nowUs, unheard)) {
      const sinceUs = since.get(place) ?? nowUs;
      found.set(place, sinceUs);
      if (nowUs - sinceUs <= MAX_STRAY_US) continue;
      const ms = Math.floor((nowUs - sinceUs) / 1_000);
      throw new PropertyBroken('locks end with their transactions', `${detail}, for ${ms} ms by now`);
    }
    since = found;
  };
  return {
    ...observer,
    stepped(node, before, turn, step, bent) {
      for (const event of turn.events) {
        const grant = event.type === 'MessageReceived' ? grantIn(event.message) : undefined;
        if (grant !== undefined && timestampOf(grant.transaction)?.node === node)
          unheard.delete(nameOf(grant));
      }
      for (const effect of step.effects) {
        if (effect.type !== 'Send') continue;
        for (const message of effect.messages) {
          const grant = grantIn(message);
          if (grant !== undefined && isLate(watch, step.state, grant)) unheard.add(nameOf(grant));
        }
      }
      look();
      observer.stepped(node, before, turn, step, bent);
    },
  };
}

interface Grant {
  readonly group: number;
  readonly transaction: TransactionId;
}

const nameOf = ({ group, transaction }: Grant): string => `${group}/${transaction}`;

function grantIn(message: NodeMessage): Grant | undefined {
  if (message.type === 'MemberMessage' || message.type === 'Detour') return grantIn(message.message);
  if (message.type !== 'ForwardAnswer' || message.result.type !== 'Executed') return undefined;
  const { outcome } = message.result;
  if (outcome.family !== 'transaction' || outcome.code !== TransactionCode.locked) return undefined;
  return outcome.blocker === undefined ? undefined : { group: message.group, transaction: outcome.blocker };
}

/** Whether the transaction has ended or is ending, and the leader does not know that. A leader that knows must refuse the lock. */
function isLate({ nodes }: LockOwnerWatch, leader: NodeState, { group, transaction }: Grant): boolean {
  if (hasEnded(radixGet(leader.groups, group)?.keyValues?.ended, transaction)) return false;
  const coordinator = timestampOf(transaction)?.node;
  const session = sessionOf(nodes().find(({ id }) => id === coordinator)?.state, transaction);
  return session === undefined || session.phase.type === 'Finalizing';
}

function sessionOf(state: NodeState | undefined, transaction: TransactionId): SessionState | undefined {
  const coordination = state?.coordination;
  if (coordination === undefined) return undefined;
  const number = mapGet(coordination.numbers, transaction);
  return number === undefined ? undefined : radixGet(coordination.sessions, number);
}

interface Stray {
  readonly place: string;
  readonly detail: string;
}

function strayLocks(
  { nodes, orderly, onlyScripts }: LockOwnerWatch,
  nowUs: number,
  unheard: ReadonlySet<string>,
): readonly Stray[] {
  const strays: Stray[] = [];
  const well = nodes().filter(({ calm }) => calm || orderly);
  const scripted = new Set<TransactionId>();
  for (const { state } of onlyScripts ? well : []) {
    if (state?.scripts === undefined) continue;
    radixForEach(state.scripts.runs, ({ handle }) => {
      if (handle !== undefined) scripted.add(transactionIdOf(handle.id, state.incarnation));
    });
  }
  for (const { id, state, clock } of well) {
    if (state === undefined) continue;
    const { monotonic } = readClocks(clock, nowUs);
    radixForEach(state.groups, ({ raft, keyValues: lead }, group) => {
      for (const table of [lead?.locks?.persistent, lead?.locks?.ephemeral]) {
        if (table === undefined) continue;
        mapForEach(table.locks, (name, { transaction, endsAt }) => {
          if (endsAt <= monotonic) return;
          const why = whyStray(well, transaction, onlyScripts ? scripted : undefined);
          if (why === undefined || unheard.has(nameOf({ group, transaction }))) return;
          strays.push({
            place: `${id}/${group}/${raft.term}/${name}`,
            detail: `node ${id} keeps a lock of transaction ${transaction} in group ${group}, but ${why}`,
          });
        });
      }
    });
  }
  return strays;
}

/** The reason why the locks of a transaction are stray; undefined if they may still be needed. */
function whyStray(
  well: readonly Known[],
  transaction: TransactionId,
  scripted: ReadonlySet<TransactionId> | undefined,
): string | undefined {
  const stamp = timestampOf(transaction);
  const state = well.find(({ id }) => id === stamp?.node)?.state;
  // The locks of a coordinator that crashed or was removed end only when they expire.
  if (stamp === undefined || state === undefined || isRemoved(state, stamp.node)) return undefined;
  if (transactionIdOf(stamp, state.incarnation) !== transaction) return undefined;
  if (state.coordination === undefined) return undefined;
  const session = sessionOf(state, transaction);
  if (session === undefined) return 'its coordinator knows of no such transaction any more';
  const isOpen = session.phase.type === 'Open' || session.phase.type === 'Draining';
  return isOpen && scripted?.has(transaction) === false ? 'its script is over' : undefined;
}

/** A node that has left the cluster learns of no leaders any more, so it cannot send a release. */
function isRemoved({ membership: { roster } }: NodeState, node: NodeId): boolean {
  return roster !== undefined && memberOf(roster, node) === undefined;
}
