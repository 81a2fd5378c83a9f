/**
 * The leader's part in removing dead entries (deleted or expired keys, free locks) or their history, if retention asks for that
 * (`partition/dead/reclaim.ts`).
 *
 * Once in every cleanup interval it makes a pass over the keys and then the locks. It proposes one batch at a time, and the next
 * batch as soon as that is applied. A partition without dead entries has no alarm, and no partition is woken before an entry is
 * due.
 */

import { logIndex, monotonicMs, type LogIndex, type MonotonicMs } from '../../machine/units.js';
import { ROW_PREFIX } from '../../keys/row-keys.js';
import { META_GROUP } from '../../placement/roster.js';
import { findDead, hasReclaimable, type DeadSearch } from '../../partition/dead/search.js';
import { leadingState } from '../leader-state.js';
import { limitsRevisions, nextBorder } from '../../partition/mvcc/policies.js';
import { policiesOf, policyFor, reclaimsDead } from '../policies.js';
import { send, type Turn } from '../turn.js';
import type { KeyValues, Reclaiming } from './state.js';
import { ENTITY_KEY_PREFIX, isEntityKey } from '../../operations/entity-command.js';
import type { Reclaim } from '../../operations/command.js';

export function reclaimIfDue(turn: Turn, own: KeyValues): void {
  const { options, now } = turn;
  const { partition } = own.group;
  if (!mayReclaim(turn, own)) return;
  const state = leadingState(own);
  if (state === undefined) return;
  const known = state.reclaiming;
  const remember = (reclaiming: Reclaiming): void => void (own.state = { ...state, reclaiming });
  const nextPassAt = monotonicMs(now.monotonic + options.persistentRevisionCleanupMs);
  if (known === undefined || (known.type === 'Idle' && known.applied !== partition.applied))
    return remember({ type: 'Paused', at: nextPassAt, search: undefined });
  if (known.type === 'Idle') return;
  if (known.type === 'Paused' ? now.monotonic < known.at : partition.applied < known.index) return;
  const next = advance(turn, own, known.search ?? searchFrom(turn, 'key', ''));
  if (next !== undefined) return remember(next);
  remember(
    hasReclaimable(
      partition,
      options.removeDeadEntriesAfterMs > 0 || policiesOf(turn).some(({ removeAfterMs }) => removeAfterMs > 0),
    )
      ? { type: 'Paused', at: nextPassAt, search: undefined }
      : { type: 'Idle', applied: partition.applied },
  );
}

function mayReclaim(turn: Turn, { group }: KeyValues): boolean {
  return reclaimsDead(turn) && group.raft.group !== META_GROUP;
}

/** Begins a new pass over the dead entries now, and abandons any pass in progress. If no retention is configured, no new pass begins. */
export function beginReclaiming(turn: Turn, own: KeyValues, isUrgent: boolean): void {
  const state = leadingState(own);
  if (state === undefined) return;
  const { reclaiming, ...idle } = state;
  const staysUrgent = isUrgent || (reclaiming?.type !== 'Idle' && reclaiming?.search?.isUrgent === true);
  const search = searchFrom(turn, 'key', '', staysUrgent);
  own.state = mayReclaim(turn, own)
    ? { ...idle, reclaiming: { type: 'Paused', at: turn.now.monotonic, search } }
    : idle;
  reclaimIfDue(turn, own);
}

/** Does the next step of a pass over the dead entries, and returns the new progress. Undefined when the pass is complete. */
function advance(turn: Turn, own: KeyValues, search: DeadSearch): Reclaiming | undefined {
  const { raft, partition } = own.group;
  const { group } = raft;
  const { names, missing, next } = findDead(partition, search, turn.limits);
  const then = { to: 'key-values', type: 'FindDeadEntries', group } as const;
  const [first] = names;
  const [page] = missing;
  if (first === undefined && page !== undefined) {
    const work = { type: 'Search', search: { type: 'Pages', pages: missing }, then } as const;
    send(turn, { to: 'consensus', type: 'AwaitPages', group, work });
    return { type: 'Paused', at: soon(turn), search: { ...search, from: laterOf(search.from, page.first) } };
  }
  if (first === undefined) {
    if (next !== undefined) return { type: 'Paused', at: soon(turn), search: { ...search, from: next } };
    if (search.to !== undefined)
      return advance(turn, own, searchFrom(turn, search.space, search.to, search.isUrgent));
    return search.space === 'key'
      ? advance(turn, own, searchFrom(turn, 'lock', '', search.isUrgent))
      : undefined;
  }
  if (raft.rest.asleep) {
    send(turn, { to: 'consensus', type: 'Wake', then });
    return { type: 'Paused', at: soon(turn), search };
  }
  const { space, stripBeforeMs, removeBeforeMs } = search;
  const named =
    space === 'key'
      ? { keys: names, locks: [], ...policiesAround(turn, search) }
      : { keys: [], locks: names };
  const upkeep = { type: 'Reclaim', reclaim: { ...named, stripBeforeMs, removeBeforeMs } } as const;
  send(turn, { to: 'consensus', type: 'ProposeOwn', from: 'key-values', group, upkeep });
  // Resume the search at the names just proposed, because reclaiming a key with a long history takes several commands.
  const from = page !== undefined && page.first < first ? laterOf(search.from, page.first) : first;
  return { type: 'Proposed', index: ASKED, search: { ...search, from } };
}

function policiesAround(turn: Turn, { from, removeBeforeMs }: DeadSearch): Pick<Reclaim, 'policies'> {
  if (removeBeforeMs === 0) return {};
  const own = policyFor(turn, from).prefix;
  const within = policiesOf(turn).filter(({ prefix }) => prefix !== own && prefix.startsWith(own));
  return { policies: [own, ...within.map(({ prefix }) => prefix)] };
}

/**
 * The later of two keys. A key page may begin before the start of the search, which must not move back into the prefix of another
 * retention policy.
 */
function laterOf(a: string, b: string): string {
  return a > b ? a : b;
}

/** Stands for the index of a proposal until consensus has reported the real index. No log reaches it. */
const ASKED = logIndex(Number.MAX_SAFE_INTEGER);

/** Continues a pass at once, because its pages are in memory now, or the group is awake. */
export function reclaimNow(turn: Turn, own: KeyValues): void {
  const state = leadingState(own);
  if (state?.reclaiming?.type !== 'Paused' || state.reclaiming.search === undefined) return;
  own.state = { ...state, reclaiming: { ...state.reclaiming, at: turn.now.monotonic } };
  reclaimIfDue(turn, own);
}

/** Handles the result of proposing a `Reclaim`. If `index` is undefined the proposal was refused, and is repeated soon. */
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
 * A search for dead entries, from the name `from` to where the next retention policy begins. Its cut-off times come from this
 * node's clock. Unless an operator asks, an entry stays for at least one cleanup interval, so that scans, transactions and
 * backups in progress still find it.
 */
function searchFrom(
  turn: Turn,
  space: DeadSearch['space'],
  from: string,
  isUrgent: boolean = false,
): DeadSearch {
  const { options, now } = turn;
  const policy = policyFor(turn, from);
  const { keepMs, removeAfterMs } = policy;
  const keptMs = Math.max(keepMs, isUrgent ? 0 : options.persistentRevisionCleanupMs);
  const to = nextBorder(
    [...policiesOf(turn), ...[ENTITY_KEY_PREFIX, ROW_PREFIX].map((prefix) => ({ ...policy, prefix }))],
    from,
  );
  return {
    space,
    from,
    // The history of a destroyed entity is removed even if no retention is configured.
    stripBeforeMs:
      limitsRevisions(policy) || isEntityKey(from) || from.startsWith(ROW_PREFIX)
        ? Math.max(0, now.wall - keptMs)
        : 0,
    removeBeforeMs: removeAfterMs > 0 ? Math.max(0, now.wall - Math.max(keptMs, removeAfterMs)) : 0,
    ...(to !== undefined && { to }),
    ...(isUrgent && { isUrgent }),
  };
}
