/**
 * Checks that a leader returns no key and no lock whose time to live has run out by its own clock. That holds for reads of the
 * present, for the later pages of a listing, and for reads at a time after the expiry. Nor does it accept a transaction that has read such a key.
 *
 * The rule uses only the leader's clock, so it holds under any clock fault. A time to live counts from when the leader applied
 * the entry that set it. If it was set in an earlier term, the ticks in the log bound what remains. It may last longer by the
 * drift that two clocks may have between them. A key must also have ended once the clocks of a majority are past its date.
 */

import { compareTimestamps, type Timestamp } from '../../../core/clock/hybrid-clock.js';
import { radixGet } from '../../../core/collections/radix-array.js';
import { MARK_EVERY_MS } from '../../../core/leases/paged-leases.js';
import type { GroupState } from '../../../core/node/state.js';
import type { Operation, Outcome } from '../../../core/operations/command.js';
import { KeyValueCode, type ScanOperation } from '../../../core/operations/key-value-command.js';
import { LockCode } from '../../../core/operations/lock-command.js';
import { TransactionCode } from '../../../core/operations/transaction-command.js';
import { decodeEntry } from '../../../core/wire/operations/command.js';
import { PropertyBroken } from '../../world/state.js';
import type { Reference } from './reference.js';
import { acceptedAt, keysRead } from './validated-keys.js';
import { isThere, type KeyFact } from './reference/keys.js';
import { mostLeft, type Lease } from './reference/lease-clock.js';
import { isFrozenAt } from './reference/ownership.js';
import { stateAt } from './reference/timeline.js';
import { intentOf } from './reference/transaction-facts.js';

export interface EndRules {
  /**
   * Records a group's state after a turn. `nowMs` is the node's monotonic time.
   */
  noted(before: GroupState | undefined, after: GroupState, nowMs: number, node: NodeFacts): void;
  /** Checks a read that a leader has answered from the state at `index`. */
  checkShown(node: number, reference: Reference, operation: Operation, read: Shown): void;
  /** Checks the prepares and commits that a leader has applied in a turn. It must follow `noted`. */
  checkCommits(reference: Reference, before: GroupState | undefined, after: GroupState): void;
  crashed(node: number): void;
}

export interface NodeFacts {
  /** A key must have ended by its date if its `expires` is before this wall time (`date-rules.ts`). */
  readonly overdueBefore?: number | undefined;
}

export interface Shown {
  readonly index: number;
  readonly told: Outcome;
  readonly nowMs: number;
  /** Whether the read itself is the log entry at that index. */
  readonly isLogged: boolean;
}

/** One term of a leader, with times by its own clock. */
interface Leadership {
  readonly term: number;
  /** The index of the leader's first entry. */
  readonly start: number;
  /** The time at which the leader applied each entry of the term. `proposed` has the time at which it proposed each. */
  readonly appliedAtMs: number[];
  readonly proposed: Proposal[];
  /** Until this time the leader may not have known all leases, or may have been unable to remove an expired one. */
  unsureUntilMs: number;
  /** Whether it has had leases for which its table had no room. */
  hasPaged?: true;
  /** As of its last turn. */
  overdueBefore?: number | undefined;
}

interface Proposal {
  readonly atMs: number;
  readonly payload: Uint8Array | undefined;
  readonly overdueBefore: number | undefined;
}

/** A leader's use of a key or lock at the time `atMs`. */
interface Use {
  readonly node: number;
  readonly name: string;
  readonly lease: (Lease & Partial<Pick<KeyFact, 'expires' | 'isUndated'>>) | undefined;
  readonly atMs: number;
  readonly answeredMs: number;
  /** Only for a use of a key at the present time. */
  readonly overdueBefore?: number | undefined;
  readonly what: string;
}

const VALIDATES = 'it accepts a transaction that has read';

/** @param driftPercent the clock drift that the nodes are configured to assume. */
export function createEndRules(driftPercent: number, reach: (feature: string) => void): EndRules {
  const leaderships = new Map<number, Map<number, Leadership>>();
  const ofNode = (node: number): Map<number, Leadership> => {
    let known = leaderships.get(node);
    if (known === undefined) leaderships.set(node, (known = new Map()));
    return known;
  };

  const lastMomentOf = ({ start, appliedAtMs }: Leadership, { ticks }: Reference, lease: Lease): number => {
    const { armedAt, expiresMs } = lease;
    const leftMs = armedAt < start ? mostLeft(ticks, lease, start) : expiresMs;
    if (leftMs < expiresMs) reach('lease continued by the next leader');
    const startMs = appliedAtMs[Math.max(0, armedAt - start)] ?? Number.POSITIVE_INFINITY;
    return startMs + Math.ceil((leftMs * (100 + driftPercent)) / (100 - driftPercent));
  };

  const checkLease = (leadership: Leadership, reference: Reference, use: Use): void => {
    const { node, name, lease, atMs, answeredMs, what, overdueBefore = -Infinity } = use;
    if (lease === undefined || lease.expiresMs === 0) return;
    const overdueMs = lease.isUndated === true ? 0 : overdueBefore - (lease.expires?.wall ?? Infinity);
    // A command that is proposed before the key's write is applied is concurrent with that write, and may take effect right after it.
    const { start, appliedAtMs } = leadership;
    const isConcurrent = lease.armedAt >= start && (appliedAtMs[lease.armedAt - start] ?? Infinity) >= atMs;
    if (overdueMs > 0 && !isConcurrent)
      throw new PropertyBroken(
        'no key outlives its date',
        `group ${reference.group}, node ${node}: ${what} ${name}, although the clocks of a majority have been well past its date for ${Math.ceil(overdueMs)} ms`,
      );
    const lateMs = atMs - lastMomentOf(leadership, reference, lease);
    if (lateMs <= allowanceOf(leadership, lease, answeredMs)) return;
    throw new PropertyBroken(
      'what is over is not shown',
      `group ${reference.group}, node ${node}: ${what} ${name}, armed at index ${lease.armedAt} for ${lease.expiresMs} ms, ${lateMs} ms after its end`,
    );
  };

  return {
    checkCommits(reference, before, { raft, partition }) {
      const leadership = raft.role === 'leader' ? ofNode(raft.self).get(raft.group) : undefined;
      if (leadership === undefined || before === undefined || reference.stages.length > 0) return;
      const { start, proposed, appliedAtMs } = leadership;
      for (
        let index = Math.max(start, before.partition.applied + 1);
        index <= partition.applied;
        index += 1
      ) {
        const proposal = proposed[index - start];
        if (proposal === undefined) continue;
        const { atMs, payload, overdueBefore } = proposal;
        const use = {
          node: raft.self,
          atMs,
          answeredMs: appliedAtMs[index - start] ?? atMs,
          what: VALIDATES,
          overdueBefore,
        };
        for (const accepted of acceptedAt(reference, index, payload))
          for (const name of keysRead(reference, accepted, index - 1))
            checkLease(leadership, reference, {
              ...use,
              name,
              lease: stateAt(reference.keys, name, index - 1),
            });
      }
    },
    noted(before, { raft, partition, keyValues, locks }, nowMs, { overdueBefore }) {
      const mine = ofNode(raft.self);
      if (raft.role !== 'leader') {
        if (before?.raft.role === 'leader') mine.delete(raft.group);
        return;
      }
      let leadership = mine.get(raft.group);
      if (leadership?.term !== raft.term) {
        leadership = {
          term: raft.term,
          start: raft.termStart,
          appliedAtMs: [],
          proposed: [],
          unsureUntilMs: nowMs,
        };
        mine.set(raft.group, leadership);
      }
      const { start, appliedAtMs, proposed } = leadership;
      while (start + appliedAtMs.length <= partition.applied) appliedAtMs.push(nowMs);
      for (let index = start + proposed.length; index <= raft.log.lastIndex; index += 1)
        proposed.push({
          atMs: nowMs,
          payload: radixGet(raft.log.entries, index)?.payload,
          overdueBefore,
        });
      leadership.overdueBefore = overdueBefore;
      if ((keyValues?.leases.paged ?? locks?.leases.paged) !== undefined) leadership.hasPaged = true;
      if (!sweepsAll(keyValues, nowMs) || !sweepsAll(before?.keyValues, nowMs))
        leadership.unsureUntilMs = nowMs;
    },
    checkShown(node, reference, operation, { index, told, nowMs: answeredMs, isLogged }) {
      const leadership = leaderships.get(node)?.get(reference.group);
      if (leadership === undefined) return;
      const proposal = isLogged ? leadership.proposed[index - leadership.start] : undefined;
      // Skip a logged read if the partition ever took part in a range move: the move may have frozen the keys, and frozen keys do
      // not expire.
      if (isLogged && (proposal === undefined || reference.stages.length > 0)) return;
      const nowMs = proposal?.atMs ?? answeredMs;
      const check = (name: string, lease: Lease | undefined, atMs: number, what: string): void =>
        checkLease(leadership, reference, { node, name, lease, atMs, answeredMs, what });
      const { overdueBefore } = proposal ?? leadership;
      const checkNow = (name: string, what: string): void =>
        checkLease(leadership, reference, {
          node,
          name,
          lease: leaseOf(name),
          atMs: nowMs,
          answeredMs,
          what,
          overdueBefore,
        });
      // A key that is frozen for a move to another partition does not expire in this one.
      const leaseOf = (key: string): Lease | undefined =>
        isFrozenAt(reference, key, index) ? undefined : stateAt(reference.keys, key, index);
      if (operation.type === 'GetLock' && told.family === 'lock' && told.code === LockCode.got)
        return check(
          operation.resource,
          stateAt(reference.locks, operation.resource, index),
          nowMs,
          'it shows',
        );
      if (operation.type === 'Validate') {
        for (const key of told.code === TransactionCode.done ? keysRead(reference, operation, index) : [])
          checkNow(key, VALIDATES);
        return;
      }
      const at = 'at' in operation ? operation.at : undefined;
      if (at === undefined) {
        for (const key of keysShown(operation, told)) checkNow(key, 'it shows');
        if (operation.type !== 'Scan' || told.family !== 'page' || !told.hasMore) return;
        if (leadership.unsureUntilMs >= nowMs || reference.stages.length > 0) return;
        for (const key of keysAfter(reference, operation, told.lastKey, index))
          check(key, leaseOf(key), nowMs, 'the time of its page is one at which later pages show');
        return;
      }
      // A read at the time of a write shows no key that had expired when the write was proposed.
      const wrote = reference.stages.length > 0 ? undefined : writeAt(reference, leadership.start, at);
      const wroteMs = wrote === undefined ? undefined : leadership.proposed[wrote - leadership.start]?.atMs;
      if (wrote !== undefined && wroteMs !== undefined && leadership.unsureUntilMs < wroteMs) {
        for (const key of keysShown(operation, told))
          check(
            key,
            stateAt(reference.keys, key, wrote),
            wroteMs,
            'a read at the time of a later write shows',
          );
      }
      const stampedAt = stampOf(proposal);
      if (stampedAt === undefined || leadership.unsureUntilMs >= nowMs) return;
      const thenMs = nowMs - Math.max(0, stampedAt.wall - at.wall) - 2;
      for (const key of keysShown(operation, told)) {
        // A key that has expired since the read's timestamp has no time to live any more, so take that from an earlier state of
        // the key.
        const { revision, lapsedAt } = stateAt(reference.keys, key, index) ?? {};
        if (lapsedAt === undefined || lapsedAt.node === 0) continue;
        const fact = reference.keys
          .get(key)
          ?.findLast(({ state }) => state.revision === revision && state.expiresMs > 0)?.state;
        if (fact === undefined || fact.lastModified.wall >= at.wall || leadership.unsureUntilMs >= thenMs)
          continue;
        check(key, fact, thenMs, 'a read of a time shows');
      }
    },
    crashed(node) {
      leaderships.delete(node);
    },
  };
}

/** A paged lease of this term may be late by the time between two marks, and by 1 % of its age. */
function allowanceOf(
  { start, appliedAtMs, hasPaged }: Leadership,
  { armedAt }: Lease,
  nowMs: number,
): number {
  const startMs = appliedAtMs[armedAt - start];
  return hasPaged && startMs !== undefined ? MARK_EVERY_MS + Math.ceil((nowMs - startMs) / 100) : 0;
}

function sweepsAll(keyValues: GroupState['keyValues'], nowMs: number): boolean {
  if (keyValues === undefined || keyValues.unseen !== undefined) return false;
  return keyValues.leases.postponed === 0 && nowMs <= (keyValues.leases.paged?.nextEnd ?? nowMs);
}

/** The log index of the successful `Set` that got the timestamp `at`; undefined if there is none, or if its index is below `from`. */
function writeAt({ effects }: Reference, from: number, at: Timestamp): number | undefined {
  const index = effects.findIndex((effect) =>
    (effect.parts ?? [effect]).some(
      ({ outcome }) =>
        outcome !== undefined &&
        outcome.family === undefined &&
        outcome.code === KeyValueCode.set &&
        compareTimestamps(outcome.lastModified, at) === 0,
    ),
  );
  return index >= from ? index : undefined;
}

function stampOf(proposal: Proposal | undefined): Timestamp | undefined {
  const command = proposal?.payload && decodeEntry(proposal.payload);
  return command?.ok === true ? command.value.stampedAt : undefined;
}

function keysShown(operation: Operation, told: Outcome): readonly string[] {
  if (told.family === 'page') return told.items.map(({ key }) => key);
  if ((operation.type !== 'Get' && operation.type !== 'Exists') || operation.revision !== undefined)
    return [];
  return told.code === KeyValueCode.got || told.code === KeyValueCode.exists ? [operation.key] : [];
}

/**
 * The keys that later pages of this scan would list. Keys with a write intent (a prepared write of a transaction) are left out,
 * because they cannot expire.
 */
function keysAfter(
  reference: Reference,
  { prefix }: ScanOperation,
  last: string,
  index: number,
): readonly string[] {
  return [...reference.keys.keys()].filter(
    (key) =>
      key > last &&
      key.startsWith(prefix) &&
      isThere(stateAt(reference.keys, key, index)) &&
      intentOf(reference, key, index) === undefined,
  );
}
