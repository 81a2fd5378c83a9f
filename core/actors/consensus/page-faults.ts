/**
 * Page faults: work that needs keys which are on the disk waits here until they are in memory.
 *
 * The log is applied in order, so one entry that waits holds up all later ones, and the reads that must see them. Raft itself never waits.
 * Loaded pages enter the state only when no message waits, and waiting work continues at once, so writes of one key keep their order.
 */

import { EMPTY_LIST, listWith } from '../../collections/list.js';
import type { Page } from '../../collections/tree-node.js';
import { logIndex } from '../../machine/units.js';
import type { WaitingWork } from '../../messages/to-consensus.js';
import { missingForEntry, missingForOperation, missingForSearch } from '../../partition/paging/footprint.js';
import { entryAt } from '../../raft/log.js';
import { decodeEntry } from '../../wire/operations/command.js';
import { withPageLoaded } from '../../wire/records/leaf-pages.js';
import { answer, overloaded } from '../answer.js';
import { damageRefusal, isDamaged } from '../damage.js';
import { whyFull } from '../mailbox.js';
import { send, type Turn } from '../turn.js';
import { noteDeaths } from './dead-leaves.js';
import { addKeyBytes, changePaging, type Consensus, type OpenGroup, type PageWait } from './state.js';

/** Keeps the work until it can be done. An operation counts as an open read meanwhile, and is refused if there are too many. */
export function awaitPages(turn: Turn, own: Consensus, opened: OpenGroup, work: WaitingWork): void {
  let waits = opened.paging?.waits ?? EMPTY_LIST;
  if (work.type === 'Search') {
    const { to, type } = work.then;
    waits = waits.filter(
      ({ work: other }) => other.type !== 'Search' || other.then.to !== to || other.then.type !== type,
    );
  } else {
    const full = whyFull(turn, 'consensus', own.openReads);
    if (full !== undefined) return answer(turn, work.execution, overloaded(opened, full));
    own.openReads += 1;
  }
  changePaging(opened, { waits: listWith(waits, { work, since: undefined }) });
}

/** Puts the pages that have arrived into the state. */
export function installPages(turn: Turn, own: Consensus, opened: OpenGroup): void {
  for (const record of opened.arrived) {
    const { contents, memory } = withPageLoaded(opened.partition, record, turn.now.monotonic, true);
    opened.partition = contents;
    addKeyBytes(own, opened, memory);
    const { count, census } = record.page;
    noteDeaths(turn, opened, count - (census?.live ?? count));
  }
  opened.arrived = EMPTY_LIST;
}

/** Removes and returns the work that can be done now, and loads what the rest needs. Refuses operations that need a damaged page. */
export function takeReadyWork(turn: Turn, own: Consensus, opened: OpenGroup): readonly WaitingWork[] {
  const { partition, paging } = opened;
  if (paging === undefined || paging.waits.length === 0) return EMPTY_LIST;
  const { group } = opened.raft;
  const ready: WaitingWork[] = [];
  const waits: PageWait[] = [];
  const wanted = loadsOf(EMPTY_LIST);
  for (const wait of paging.waits) {
    const { work } = wait;
    const missing =
      work.type === 'Search'
        ? missingForSearch(partition, work.search)
        : missingForOperation(partition, work.execution.operation);
    const damaged = missing.find((page) => isDamaged(turn, group, page));
    const isEarly = work.type === 'Confirmed' && partition.applied < work.index;
    if (missing.length === 0 && !isEarly) {
      ready.push(work);
      if (work.type !== 'Search') own.openReads -= 1;
    } else if (work.type !== 'Search' && damaged !== undefined) {
      own.openReads -= 1;
      answer(turn, work.execution, damageRefusal(turn, opened, damaged));
    } else if (isEarly || areEnough(turn, wanted)) waits.push(wait);
    else {
      addLoads(wanted, missing);
      waits.push(wait.since === undefined ? { work, since: turn.now.monotonic } : wait);
    }
  }
  changePaging(opened, { waits });
  load(turn, opened, wanted);
  return ready;
}

/** The next entry cannot be applied without these pages. Loads them, together with those of the entries after it. */
export function loadForLog(turn: Turn, opened: OpenGroup, missing: readonly Page[]): void {
  // A node that takes no part in Raft yet (muted) loads no pages. It may not write, so it could not evict the leaves that the
  // entries change.
  if (turn.isMuted) return;
  const { partition, raft, paging } = opened;
  const wanted = loadsOf(missing);
  if ((paging?.prefetch?.through ?? 0) <= partition.applied) {
    const last = Math.min(raft.commit, partition.applied + turn.limits.prefetchedEntries);
    let through = logIndex(partition.applied + 1);
    while (through < last && !areEnough(turn, wanted)) {
      through = logIndex(through + 1);
      const { payload } = entryAt(raft.log, through);
      const entry = decodeEntry(payload);
      if (entry.ok) addLoads(wanted, missingForEntry(partition, entry.value));
      // The leaves that these entries write are not evicted either, until all are applied.
      wanted.bytes += payload.length;
    }
    changePaging(opened, { prefetch: { through, since: turn.now.monotonic } });
  }
  load(turn, opened, wanted);
}

/** The pages that a group loads at a time, for its log or for other work. */
interface Loads {
  readonly pages: Set<Page>;
  bytes: number;
}

/** The loads of eight busy groups fit into `pinnedPageBytes`. */
const PART_OF_LOADS = 1 / 16;

function loadsOf(pages: readonly Page[]): Loads {
  const loads = { pages: new Set<Page>(), bytes: 0 };
  addLoads(loads, pages);
  return loads;
}

function addLoads(loads: Loads, pages: readonly Page[]): void {
  for (const page of pages) {
    if (!loads.pages.has(page)) loads.bytes += page.bytes;
    loads.pages.add(page);
  }
}

function areEnough({ limits }: Turn, { pages, bytes }: Loads): boolean {
  return pages.size >= limits.pageLoads || bytes >= PART_OF_LOADS * limits.pinnedPageBytes;
}

function load(turn: Turn, { raft: { group } }: OpenGroup, { pages }: Loads): void {
  if (pages.size > 0) send(turn, { to: 'background-writer', type: 'LoadPages', group, pages: [...pages] });
}
