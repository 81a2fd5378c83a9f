/**
 * Finds the runs that ended before their workflow had `keepMs`. They have no timer, so the search for timers passes over them. New
 * code needs a restart, so each new leader searches once. It loads such a run, which gives it its timer (`workflows/expiry.ts`).
 */

import { forEachLoaded } from '../../collections/paged-map.js';
import type { Page } from '../../collections/tree-node.js';
import type { GroupId } from '../../machine/units.js';
import { entityKey } from '../../operations/entity-command.js';
import { isLive } from '../../partition/mvcc/key-history.js';
import { sizeOf } from '../../partition/value-reference.js';
import { hasTimers } from '../../wire/records/entity-record.js';
import { codeOfWorkflow } from '../../workflows/workflow.js';
import { send, type Turn } from '../turn.js';
import { groupView } from '../views.js';
import { ledPartition, type Entities } from './state.js';
import { searchPauseMs, wakeAt } from './timers.js';

const PAGES_AT_ONCE = 8;

/** Searches the next keys from `from` on, and schedules the rest of the search. */
export function searchEndedRuns(turn: Turn, own: Entities, group: GroupId, from: string): void {
  const { now, options, limits } = turn;
  const [prefix] = (options.entities?.types ?? [])
    .filter((type) => codeOfWorkflow(type)?.keepMs !== undefined)
    .map(({ name }) => entityKey(name, ''))
    .filter((each) => each > from || from.startsWith(each))
    .sort((a, b) => (a < b ? -1 : 1));
  if (prefix === undefined) return;
  const start = prefix > from ? prefix : from;
  const { raft, partition } = groupView(turn, group);
  const missing: Page[] = [];
  let next: string | undefined;
  let seen = 0;
  let found = 0;
  forEachLoaded(
    partition.keys,
    start,
    (key, entry) => {
      if (next !== undefined || !key.startsWith(prefix)) return false;
      if (seen === limits.timerSearchKeys || found === limits.wakeUpsPerTurn) next = key;
      seen += 1;
      const mayLackExpiry = !hasTimers(sizeOf(entry.value));
      // A key with a time to live is that of a destroyed run.
      if (next === undefined && isLive(entry) && entry.expiresMs === 0 && mayLackExpiry) {
        found += 1;
        wakeAt(own, group, now.monotonic, { type: 'Timer', key, number: 0 });
      }
      return next === undefined;
    },
    (page) => {
      if (page.first > start && !page.first.startsWith(prefix)) return false;
      next ??= page.first > start ? page.first : start;
      return missing.push(page) < PAGES_AT_ONCE;
    },
  );
  // `;` follows the `:` that ends the name of a type in a key.
  next ??= `${prefix.slice(0, -1)};`;
  if (missing.length > 0 && found === 0) {
    const then = { to: 'entities', type: 'FindEndedRuns', group, term: raft.term, from: next } as const;
    const work = { type: 'Search', search: { type: 'Pages', pages: missing }, then } as const;
    return send(turn, { to: 'consensus', type: 'AwaitPages', group, work });
  }
  const pauseMs = searchPauseMs(turn, ledPartition(own, group).active.size);
  wakeAt(own, group, now.monotonic + pauseMs, { type: 'EndedRuns', from: next });
}
