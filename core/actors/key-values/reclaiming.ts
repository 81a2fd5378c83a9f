/**
 * The leader's part in reclaiming dead keys and locks (`partition/dead/reclaim.ts`), if the settings ask for that.
 *
 * Once in every cleanup interval it makes a pass over the keys and then the locks. It proposes one batch at a time, and the next one as
 * soon as that is applied. A partition without dead entries has no alarm, and none is woken before an entry is due.
 */

import { logIndex, monotonicMs, type LogIndex, type MonotonicMs } from '../../machine/units.js';
import { isEnabled } from '../../messages/cluster-version.js';
import { META_GROUP } from '../../messages/roster.js';
import type { ReclaimRules } from '../../partition/dead/reclaim.js';
import { findDead, hasReclaimable, type DeadSearch } from '../../partition/dead/search.js';
import { leadingState } from '../leader-state.js';
import { limitsHistory, reclaimsSpace } from '../options.js';
import { send, type Turn } from '../turn.js';
import type { KeyValues, Reclaiming } from './state.js';

export function reclaimIfDue(turn: Turn, own: KeyValues): void {
  const { options, now } = turn;
  const { raft, partition } = own.group;
  if (!reclaimsSpace(options) || raft.group === META_GROUP || !isEnabled(turn, 'deadEntries')) return;
  const state = leadingState(own);
  if (state === undefined) return;
  const known = state.reclaiming;
  const remember = (reclaiming: Reclaiming): void => void (own.state = { ...state, reclaiming });
  const nextPassAt = monotonicMs(now.monotonic + options.persistentRevisionCleanupMs);
  if (known === undefined || (known.type === 'Idle' && known.applied !== partition.applied))
    return remember({ type: 'Paused', at: nextPassAt, search: undefined });
  if (known.type === 'Idle') return;
  if (known.type === 'Paused' ? now.monotonic < known.at : partition.applied < known.index) return;
  const next = advance(turn, own, known.search ?? { space: 'key', from: '', ...rulesNow(turn) });
  if (next !== undefined) return remember(next);
  remember(
    hasReclaimable(partition, options.removeDeadEntriesAfterMs > 0)
      ? { type: 'Paused', at: nextPassAt, search: undefined }
      : { type: 'Idle', applied: partition.applied },
  );
}

/** Does the next step of a pass. Undefined when the pass is complete. */
function advance(turn: Turn, own: KeyValues, search: DeadSearch): Reclaiming | undefined {
  const { raft, partition } = own.group;
  const { group } = raft;
  const { names, missing, next } = findDead(partition, search);
  const then = { to: 'key-values', type: 'FindDeadEntries', group } as const;
  const [first] = names;
  const [page] = missing;
  if (first === undefined && page !== undefined) {
    const work = { type: 'Search', search: { type: 'Pages', pages: missing }, then } as const;
    send(turn, { to: 'consensus', type: 'AwaitPages', group, work });
    return { type: 'Paused', at: soon(turn), search: { ...search, from: page.first } };
  }
  if (first === undefined) {
    if (next !== undefined) return { type: 'Paused', at: soon(turn), search: { ...search, from: next } };
    return search.space === 'key' ? advance(turn, own, { ...search, space: 'lock', from: '' }) : undefined;
  }
  if (raft.rest.asleep) {
    send(turn, { to: 'consensus', type: 'Wake', then });
    return { type: 'Paused', at: soon(turn), search };
  }
  const { space, stripBeforeMs, removeBeforeMs } = search;
  const named = space === 'key' ? { keys: names, locks: [] } : { keys: [], locks: names };
  send(turn, {
    to: 'consensus',
    type: 'ProposeOwn',
    from: 'key-values',
    group,
    purpose: 'reclaim',
    // Every command has an operation. This one reads no entry.
    operation: { type: 'GetFloor' },
    addition: { reclaim: { ...named, stripBeforeMs, removeBeforeMs } },
  });
  // A key with a long history needs several commands, so the search continues with the same names.
  const from = page !== undefined && page.first < first ? page.first : first;
  return { type: 'Proposed', index: ASKED, search: { ...search, from } };
}

/** No log reaches this index. */
const ASKED = logIndex(Number.MAX_SAFE_INTEGER);

/** Continues a pass at once, because its pages are in memory now, or the group is awake. */
export function reclaimNow(turn: Turn, own: KeyValues): void {
  const state = leadingState(own);
  if (state?.reclaiming?.type !== 'Paused' || state.reclaiming.search === undefined) return;
  own.state = { ...state, reclaiming: { ...state.reclaiming, at: turn.now.monotonic } };
  reclaimIfDue(turn, own);
}

/** The command is in the log at this index; undefined: it was refused, and is proposed again. */
export function reclaimProposed(turn: Turn, own: KeyValues, index: LogIndex | undefined): void {
  const state = leadingState(own);
  if (state?.reclaiming?.type !== 'Proposed') return;
  const { search } = state.reclaiming;
  const reclaiming: Reclaiming =
    index === undefined ? { type: 'Paused', at: soon(turn), search } : { type: 'Proposed', index, search };
  own.state = { ...state, reclaiming };
}

function soon({ options, now }: Turn): MonotonicMs {
  return monotonicMs(now.monotonic + options.heartbeatIntervalMs);
}

/**
 * The rules by the settings of this node and its clock. An entry stays for one interval at least, so that scans, transactions and backups
 * that are under way still find it.
 */
function rulesNow({ options, now }: Turn): ReclaimRules {
  const keptMs = Math.max(options.persistentRevisionRetentionAgeMs, options.persistentRevisionCleanupMs);
  const { removeDeadEntriesAfterMs: removeAfterMs } = options;
  return {
    stripBeforeMs: limitsHistory(options) ? Math.max(0, now.wall - keptMs) : 0,
    removeBeforeMs: removeAfterMs > 0 ? Math.max(0, now.wall - Math.max(keptMs, removeAfterMs)) : 0,
  };
}
