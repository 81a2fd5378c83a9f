/** Reads the spans of paged leases again when they are due (`leases/paged-leases.ts`), and moves the leases that end soon into the table. */

import { forEachLoaded } from '../collections/paged-map.js';
import type { OrderedMap } from '../collections/ordered-map.js';
import type { Page } from '../collections/tree-node.js';
import { armedLease, leaseIn, NO_LEASES, type Leases } from '../leases/leases.js';
import {
  firstSpans,
  withoutSpan,
  withRestOfSpan,
  type PagedLeases,
  type Span,
} from '../leases/paged-leases.js';
import type { Lead } from '../leases/timing.js';
import { present } from '../machine/assert.js';
import { monotonicMs } from '../machine/units.js';
import type { LeaseOwner } from '../messages/to-consensus.js';
import { presentState, type LeaderActor } from './leader-state.js';
import { endOfUnlisted, nextSpanAt, withKeptLease } from './lease-room.js';
import { send, type Turn } from './turn.js';

/** The pages that are loaded together, for the spans that are due next. */
const READ_AHEAD = 16;

interface Search {
  readonly own: LeaderActor;
  readonly lead: Lead;
  readonly space: 'key' | 'lock';
  readonly entries: OrderedMap<unknown>;
  leases: Leases;
  /** The entries that this turn may still look at. */
  budget: number;
  lacksPage: boolean;
}

/** Reads due spans, some entries in each turn. The search for the leases of earlier leaders must be over. */
export function readDueSpans(turn: Turn, own: LeaderActor, actor: LeaseOwner, lead: Lead): void {
  const state = presentState(own);
  const now = turn.now.monotonic;
  const isDue = (leases: Leases): boolean => now >= (nextSpanAt(turn, leases) ?? Infinity);
  if (!isDue(state.leases)) return;
  const { partition, raft } = own.group;
  const search: Search = {
    own,
    lead,
    ...(actor === 'locks'
      ? { space: 'lock', entries: partition.locks }
      : { space: 'key', entries: partition.keys }),
    leases: state.leases,
    budget: turn.limits.leaseSearchEntries,
    lacksPage: false,
  };
  while (search.budget > 0 && !search.lacksPage && isDue(search.leases)) readFirstSpan(turn, search);
  if (search.lacksPage) {
    const { group } = raft;
    const pages = nextPages(turn, search);
    const then = { to: actor, type: 'FindLeases', group } as const;
    send(turn, {
      to: 'consensus',
      type: 'AwaitPages',
      group,
      work: { type: 'Search', search: { type: 'Pages', pages }, then },
    });
  }
  const spansFrom = monotonicMs(now + (search.lacksPage ? turn.options.expirySweepMs : 1));
  own.state = { ...state, leases: withoutEmptyIndex(search.leases), spansFrom };
}

/** Takes the first span out of the index. Its later leases go into new spans, and so does the part that was not read. */
function readFirstSpan(turn: Turn, search: Search): void {
  const { own, lead, space, entries } = search;
  const { partition } = own.group;
  const span = firstSpans(pagedOf(search), 1)[0] as Span;
  search.leases = { ...search.leases, paged: withoutSpan(pagedOf(search), span) };
  const mayLookAt = (name: string, isLoaded: boolean): boolean => {
    if (name > span.to) return false;
    search.lacksPage = !isLoaded;
    if (isLoaded && search.budget > 0) {
      search.budget -= 1;
      return true;
    }
    search.leases = { ...search.leases, paged: withRestOfSpan(pagedOf(search), span, name) };
    return false;
  };
  const visit = (name: string): boolean => {
    if (!mayLookAt(name, true)) return false;
    const lease = leaseIn(partition, space, name);
    if (lease === undefined || armedLease(search.leases, space, name)?.armedAt === lease.armedAt) return true;
    const endsAt = endOfUnlisted(turn, own.group, lead, search.leases, lease);
    if (endsAt !== undefined)
      search.leases = withKeptLease(
        turn,
        search.leases,
        partition,
        { space, name, armedAt: lease.armedAt, endsAt },
        false,
      );
    return true;
  };
  // A page without leases is passed without counting it, so that a turn with a budget of one entry gets past it.
  forEachLoaded(entries, span.from, visit, ({ first, timed }) =>
    timed ? mayLookAt(first, false) : first <= span.to,
  );
}

/** The first pages of the spans that are due. */
function nextPages({ now, options }: Turn, search: Search): readonly Page[] {
  const pages = new Set<Page>();
  for (const { from, to, dueAt } of firstSpans(pagedOf(search), READ_AHEAD)) {
    if (pages.size > 0 && dueAt > now.monotonic + options.expirySweepMs) break;
    const visitPage = (page: Page): boolean => {
      if (page.timed && page.first <= to) pages.add(page);
      return page.first <= to && pages.size < READ_AHEAD;
    };
    if (pages.size < READ_AHEAD) forEachLoaded(search.entries, from, () => false, visitPage);
  }
  return [...pages];
}

function pagedOf({ leases }: Search): PagedLeases {
  return present(leases.paged, () => 'a span is read, but no lease is paged');
}

function withoutEmptyIndex(leases: Leases): Leases {
  if (leases.paged?.nextEnd !== undefined) return leases;
  return leases.armed.size === 0 ? NO_LEASES : { ...leases, paged: undefined };
}
