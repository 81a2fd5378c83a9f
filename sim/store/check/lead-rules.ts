/**
 * The rules for ephemeral data, which only the leader keeps in its memory: no other node has any, the fencing token of an
 * ephemeral lock never decreases, not even with a new leader, nothing expires early, and every queued request waits for something.
 */

import { mapForEach, mapGet } from '../../../core/collections/ordered-map.js';
import type { GroupState } from '../../../core/node/state.js';
import type { KeyEntry } from '../../../core/operations/entries.js';
import type { LockEntry } from '../../../core/partition/lock-entry.js';
import type { PartitionState } from '../../../core/partition/partition.js';
import { forEachPrepared, intentOn, preparedIn } from '../../../core/partition/transactions/write-intents.js';
import { broken } from './raft/broken.js';
import type { Raft } from './raft/group-history.js';

export interface LeadRules {
  /** Checks a group's state after a turn. */
  check(before: GroupState | undefined, after: GroupState): void;
}

/** Clocks that are slowed down or sped up lose fractions of a millisecond. */
const ROUNDING_US = 2_000;

/** @param trustsClocks whether the clocks stay within the configured drift. */
export function createLeadRules(trustsClocks: boolean, nowUs: () => number): LeadRules {
  /**
   * When each time to live was first seen. The map's key has the node, group and term, the name of the key or lock, and the
   * number of the change that set the time to live.
   */
  const armedAtUs = new Map<string, number>();
  /** By lock: the lowest and the highest token of each term. */
  const spans = new Map<string, Map<number, readonly [least: number, most: number]>>();
  const noteToken = (raft: Raft, name: string, token: number): void => {
    const place = `${raft.group}/${name}`;
    const byTerm = spans.get(place) ?? new Map<number, readonly [number, number]>();
    spans.set(place, byTerm.set(raft.term, [byTerm.get(raft.term)?.[0] ?? token, token]));
    for (const [term, [least, most]] of byTerm) {
      if (term < raft.term ? most < token : term === raft.term || least > token) continue;
      const detail = `the ephemeral lock ${name} has the token ${token}, and had ${least} to ${most} in term ${term}`;
      broken('tokens never go back', raft, detail);
    }
  };
  const checkState = (raft: Raft, was: GroupState['locks'], lead: GroupState['locks']): void => {
    if (lead === undefined) return;
    if (raft.role !== 'leader' || raft.term !== lead.term) {
      broken(
        'only leaders keep things to themselves',
        raft,
        `it keeps what it had as the leader of term ${lead.term}`,
      );
    }
    const known = was?.term === lead.term ? was.ephemeral.state : undefined;
    const { state } = lead.ephemeral;
    if (known === state) return;
    const placeOf = (space: string, name: string, armedAt: number): string =>
      `${raft.self}/${raft.group}/${raft.term}/${space}/${armedAt}/${name}`;
    const noteStart = (space: string, name: string, armedAt: number): void => {
      const place = placeOf(space, name, armedAt);
      if (!armedAtUs.has(place)) armedAtUs.set(place, nowUs());
    };
    forEachPrepared(state, (_, { index, writes, leasesFrom }) => {
      for (const { key } of leasesFrom === undefined ? [] : writes) noteStart('key', key, index);
    });
    const look = (space: string, name: string, now: Armed, old: Armed | undefined, isOver: boolean): void => {
      if (now.armedAt !== 0 && now.armedAt !== old?.armedAt) {
        noteStart(space, name, now.armedAt);
      }
      if (!isOver || old === undefined || old.armedAt === 0 || !trustsClocks) return;
      const livedUs = nowUs() - (armedAtUs.get(placeOf(space, name, old.armedAt)) ?? 0);
      if (livedUs >= old.expiresMs * 1_000 - ROUNDING_US) return;
      const detail = `the ephemeral ${space} ${name} ended ${livedUs} µs after it was given ${old.expiresMs} ms`;
      broken('nothing ends before its time', raft, detail);
    };
    mapForEach(state.locks, (name, lock) => {
      const old = known && mapGet(known.locks, name);
      if (old !== undefined && lock.fencingToken < old.fencingToken) {
        const detail = `the token of the ephemeral lock ${name} went from ${old.fencingToken} to ${lock.fencingToken}`;
        broken('tokens never go back', raft, detail);
      }
      if (lock.fencingToken !== old?.fencingToken) noteToken(raft, name, lock.fencingToken);
      look('lock', name, lock, old, lock.lapsed && lock.fencingToken === old?.fencingToken);
    });
    if (known !== undefined) checkRemoved(raft, known, state);
    mapForEach(state.keys, (name, key) => {
      const old = known && mapGet(known.keys, name);
      look(
        'key',
        name,
        key,
        old && known && shorterOf(known, name, old),
        key.lapsedAt.node !== 0 && key.revision === old?.revision,
      );
    });
  };
  return {
    check(before, { raft, keyValues, locks, sequences }) {
      if (sequences !== undefined && sequences !== before?.sequences) checkLine(raft, sequences);
      checkState(raft, before?.keyValues, keyValues);
      checkState(raft, before?.locks, locks);
    },
  };
}

/** The key's lease, or that of a prepared extension. One turn may settle the extension and end the key. */
function shorterOf(state: PartitionState, name: string, lease: Armed): Armed {
  const transaction = intentOn(state, name);
  const prepared = transaction && preparedIn(state, transaction);
  const write = prepared?.writes.find(({ key }) => key === name);
  return prepared !== undefined && write?.type === 'Extend'
    ? { armedAt: lease.armedAt, expiresMs: Math.min(lease.expiresMs, write.expiresMs ?? Infinity) }
    : lease;
}

/** If a removed key or lock is created again, its revision or token must continue above the old one. */
function checkRemoved(raft: Raft, before: PartitionState, after: PartitionState): void {
  const { firstToken = 0, firstRevision = 0 } = after.removed ?? {};
  mapForEach(before.locks, (name, { fencingToken }) => {
    if (mapGet(after.locks, name) === undefined && firstToken <= fencingToken)
      broken(
        'tokens never go back',
        raft,
        `the ephemeral lock ${name} is removed at token ${fencingToken}, and begins at ${firstToken}`,
      );
  });
  mapForEach(before.keys, (name, { revision }) => {
    if ((mapGet(after.keys, name)?.revision ?? firstRevision - 1) < revision)
      broken(
        'revisions never repeat',
        raft,
        `the ephemeral key ${name} has gone back from revision ${revision}`,
      );
  });
}

/**
 * Checks that requests for values of a sequence are queued only while a log entry for that sequence is in flight. Otherwise they
 * would wait for ever.
 */
function checkLine(raft: Raft, blocks: NonNullable<GroupState['sequences']>): void {
  mapForEach(blocks, (name, { queued, inFlight }) => {
    if (queued === 0 || inFlight > 0) return;
    broken(
      'nobody waits for nothing',
      raft,
      `${queued} reservations of ${name} wait, and no block is on its way`,
    );
  });
}

type Armed = Pick<KeyEntry | LockEntry, 'armedAt' | 'expiresMs'>;
