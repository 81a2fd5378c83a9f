/** Loads the entities of a span again when it is due (`timer-room.ts`). That starts their timers, or puts them into new spans. */

import { mapGet, mapSet } from '../../collections/ordered-map.js';
import { forEachLoaded } from '../../collections/paged-map.js';
import type { Page } from '../../collections/tree-node.js';
import { firstSpans, withoutSpan, withRestOfSpan } from '../../leases/paged-leases.js';
import type { GroupId } from '../../machine/units.js';
import { sizeOf } from '../../partition/value-reference.js';
import { hasTimers } from '../../wire/records/entity-record.js';
import { send, type Turn } from '../turn.js';
import { groupView } from '../views.js';
import { changePartition, ledPartition, type Entities } from './state.js';
import { planSpans, searchPauseMs, wakeAt } from './timers.js';

/** Reads a part of the first span, if it is due. */
export function readTimerSpan(turn: Turn, own: Entities, group: GroupId): void {
  const { now, options, limits } = turn;
  const { paged, armed, isSearched, unloaded: known } = ledPartition(own, group);
  const [span] = paged === undefined ? [] : firstSpans(paged, 1);
  if (paged === undefined || span === undefined) return;
  if (span.dueAt > now.monotonic + options.expirySweepMs || !isSearched)
    return planSpans(turn, own, group, options.heartbeatIntervalMs);

  const { raft, partition } = groupView(turn, group);
  let unloaded = known;
  let seen = 0;
  let found = 0;
  let stoppedAt: string | undefined;
  let missing: Page | undefined;
  forEachLoaded(
    partition.keys,
    span.from,
    (key, { value }) => {
      if (key > span.to) return false;
      if (seen === limits.timerSearchKeys || found === limits.wakeUpsPerTurn) {
        stoppedAt = key;
        return false;
      }
      seen += 1;
      if (!hasTimers(sizeOf(value)) || mapGet(armed, key) !== undefined) return true;
      found += 1;
      unloaded = mapSet(unloaded, key, true);
      wakeAt(own, group, now.monotonic, { type: 'Timer', key, number: 0 });
      return true;
    },
    (page) => {
      if (page.first > span.to || !page.timed) return page.first <= span.to;
      missing = page;
      stoppedAt = page.first;
      return false;
    },
  );
  const rest =
    stoppedAt === undefined
      ? withoutSpan(paged, span)
      : withRestOfSpan(withoutSpan(paged, span), span, stoppedAt);
  changePartition(own, group, { paged: rest, unloaded });
  planSpans(
    turn,
    own,
    group,
    missing === undefined ? searchPauseMs(turn, unloaded.size) : options.expirySweepMs,
  );
  if (missing === undefined) return;
  const then = { to: 'entities', type: 'FindTimers', group, term: raft.term, from: undefined } as const;
  const search = { type: 'Pages', pages: [missing] } as const;
  send(turn, { to: 'consensus', type: 'AwaitPages', group, work: { type: 'Search', search, then } });
}
