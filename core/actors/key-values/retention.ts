/**
 * Retention: the leader's part in limiting the archived revisions of keys (`partition/mvcc/trim.ts`), if the settings ask for that.
 *
 * It looks at all pages of archived revisions in turn, some at a time, and begins again when the interval is over. It proposes which rules
 * apply to which pages; while no page is to be removed, it writes nothing.
 */

import { ZERO_TIMESTAMP } from '../../clock/hybrid-clock.js';
import { mapForEach } from '../../collections/ordered-map.js';
import { logIndex, monotonicMs, wallMs, type LogIndex, type MonotonicMs } from '../../machine/units.js';
import type { Command } from '../../operations/command.js';
import type { PartitionState } from '../../partition/partition.js';
import type { PastPage } from '../../partition/mvcc/archived-revisions.js';
import { isTrimmed, type Retained } from '../../partition/mvcc/trim.js';
import { leadingState } from '../leader-state.js';
import { limitsHistory } from '../options.js';
import { send, type Turn } from '../turn.js';
import type { KeyValues, KeyValuesState, Trimming } from './state.js';
import { missingForSearch } from '../../partition/paging/footprint.js';

/** Pages that a leader looks at in one turn. */
const LOOKED_AT_ONCE = 1_000;

export function trimIfDue(turn: Turn, own: KeyValues): void {
  const { options, now } = turn;
  const { raft, partition } = own.group;
  if (!limitsHistory(options)) return;
  const known = leadingState(own);
  if (known === undefined) return;
  const pages = partition.past?.pages.size ?? 0;
  if (pages === 0) return forget(own, known);
  const trimming = known.trimming ?? {
    from: '',
    at: monotonicMs(now.monotonic + options.persistentRevisionCleanupMs),
    proposed: logIndex(0),
  };
  if (now.monotonic < trimming.at) return remember(own, known, trimming);
  const { group } = raft;
  if (raft.rest.asleep) {
    const then = { to: 'key-values', type: 'Sweep', group } as const;
    return send(turn, { to: 'consensus', type: 'Wake', then });
  }
  if (trimming.proposed > partition.applied) return remember(own, known, { ...trimming, at: soon(turn) });
  const search = { type: 'OldRevisions', from: trimming.from, count: LOOKED_AT_ONCE } as const;
  if (missingForSearch(partition, search).length > 0) {
    remember(own, known, { ...trimming, at: soon(turn) });
    const then = { to: 'key-values', type: 'FindOldRevisions', group } as const;
    return send(turn, { to: 'consensus', type: 'AwaitPages', group, work: { type: 'Search', search, then } });
  }
  const retained = retainedNow(turn);
  const { first, to } = lookFrom(partition, trimming.from, retained);
  const at = to === '' ? monotonicMs(now.monotonic + options.persistentRevisionCleanupMs) : soon(turn);
  remember(own, known, { from: to, at, proposed: trimming.proposed });
  if (first === undefined) return;
  const trim = { from: trimming.from, to, ...retained };
  send(turn, {
    to: 'consensus',
    type: 'ProposeOwn',
    from: 'key-values',
    group,
    purpose: 'trim',
    operation: { type: 'Exists', key: first.key },
    addition: { trim },
  });
}

/** Continues at once, because the keys that were missing are in memory now. */
export function trimNow(turn: Turn, own: KeyValues): void {
  const known = leadingState(own);
  if (known?.trimming === undefined) return;
  remember(own, known, { ...known.trimming, at: turn.now.monotonic });
  trimIfDue(turn, own);
}

/** The command that removes pages is in the log at this index; undefined: it was refused, and is proposed again. */
export function trimProposed(
  turn: Turn,
  own: KeyValues,
  { from }: NonNullable<Command['trim']>,
  index: LogIndex | undefined,
): void {
  const known = leadingState(own);
  if (known?.trimming === undefined) return;
  const { trimming } = known;
  remember(
    own,
    known,
    index === undefined ? { ...trimming, from, at: soon(turn) } : { ...trimming, proposed: index },
  );
}

function soon({ options, now }: Turn): MonotonicMs {
  return monotonicMs(now.monotonic + options.heartbeatIntervalMs);
}

function remember(own: KeyValues, state: KeyValuesState, trimming: Trimming): void {
  if (trimming !== state.trimming) own.state = { ...state, trimming };
}

function forget(own: KeyValues, { trimming, ...state }: KeyValuesState): void {
  if (trimming !== undefined) own.state = state;
}

/** The rules by the settings of this node and its clock. */
function retainedNow({ options, now }: Turn): Retained {
  const { persistentRevisionRetentionCount: keep, persistentRevisionRetentionAgeMs: age } = options;
  const wall = Math.max(0, now.wall - age);
  const before = age === 0 ? ZERO_TIMESTAMP : { node: options.node, wall: wallMs(wall), counter: 0 };
  return { keep, before };
}

interface LookedAt {
  /** The first page that is to be removed; undefined for none. */
  readonly first: PastPage | undefined;
  /** The name of the page that comes next; empty at the end. */
  readonly to: string;
}

function lookFrom(partition: PartitionState, from: string, retained: Retained): LookedAt {
  let first: PastPage | undefined;
  let to = '';
  let count = 0;
  const visit = (name: string, page: PastPage): boolean => {
    if (count === LOOKED_AT_ONCE) {
      to = name;
      return false;
    }
    count += 1;
    if (first === undefined && isTrimmed(partition, page, retained)) first = page;
    return true;
  };
  if (partition.past !== undefined) mapForEach(partition.past.pages, visit, from);
  return { first, to };
}
