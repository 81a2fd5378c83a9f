/**
 * Where a watch begins: in which partitions, and at which cursor in each.
 *
 * The partition map says which partitions have the keys now. A watch that resumes also needs the partitions that had them since
 * its cursors. The change histories record each range move as a handover, which leads to those partitions: forward to the target
 * of the move, and back to its source.
 *
 * Replicas apply a move at different times. So a watch opens only when each of its partitions owns the ranges that the map says.
 * Then the histories have all moves that the map has, and no later one.
 */

import { compareTimestamps, type Timestamp } from '../clock/hybrid-clock.js';
import { groupId } from '../machine/units.js';
import { isRemoved } from '../placement/partition-map.js';
import { earlierOf, isAfter, type WatchCursor } from '../watches/cursor.js';
import type { WatchRequest } from '../watches/frames.js';
import type { RangeHandover } from '../watches/handover.js';
import { isAllowed, partitionsOfWatch, touches, type Layout } from '../watches/scope.js';
import { agreementWithMap } from './agreement.js';
import type { Source, Standing } from './source.js';

export interface Start {
  readonly source: Source;
  /** The cursor after which the watch reads this source; absent to begin at the present. */
  readonly from: WatchCursor | undefined;
  /** True if the partition owns watched keys now, or may own them in a newer partition map. */
  readonly isOwner: boolean;
}

export type Plan =
  | {
      readonly type: 'Ready';
      readonly starts: readonly Start[];
      /**
       * The cursors of former owners of the keys that have nothing left to read. The client gets them, so that its next resume
       * can prove that too.
       */
      readonly otherCursors: readonly WatchCursor[];
      /** The range moves whose source partition the watch has yet to read up to the move. */
      readonly moves: readonly number[];
    }
  | { readonly type: 'Wait'; readonly reason: string }
  /** The history of `partition` is gone. The cursors are those of the request, so that the client can try them on another node. */
  | {
      readonly type: 'Unavailable';
      readonly partition: number;
      readonly otherCursors: readonly WatchCursor[];
    };

export interface Sources {
  readonly layout: Layout;
  /** The id of the cluster; empty if it has none. */
  readonly cluster: string;
  /** Finds a source that has all changes after the cursor. */
  find(partition: number, from: WatchCursor | undefined): Source | 'loading' | 'unavailable';
  standingOf(source: Source): Standing;
}

interface Search {
  readonly sources: Sources;
  readonly request: WatchRequest;
  readonly owners: ReadonlySet<number>;
  readonly agreesWithMap: ReturnType<typeof agreementWithMap>;
  readonly given: ReadonlyMap<number, WatchCursor>;
  readonly starts: Map<number, Start>;
  readonly finished: Map<number, WatchCursor>;
  /** The range moves after the start cursors whose other partition has not been examined yet. */
  readonly handovers: RangeHandover[];
  readonly moves: number[];
  /**
   * The earliest cursor time among former owners of the keys whose history is gone. Such a partition may have handed over keys at
   * any time since.
   */
  unreadSince: Timestamp | undefined;
  waitsFor: string | undefined;
  lacks: number | undefined;
}

export function planWatch(sources: Sources, request: WatchRequest): Plan {
  const owners = partitionsOfWatch(request, sources.layout);
  const search: Search = {
    sources,
    request,
    owners: new Set(owners),
    agreesWithMap: agreementWithMap(request.scope, sources.layout),
    given: new Map(request.cursors?.map((cursor) => [cursor.partition, cursor])),
    starts: new Map(),
    finished: new Map(),
    handovers: [],
    moves: [],
    unreadSince: undefined,
    waitsFor: undefined,
    lacks: undefined,
  };
  const unplaced = owners.filter((partition) => cursorFor(search, partition) === undefined);
  for (const partition of owners) {
    const from = cursorFor(search, partition);
    if (from !== undefined) add(search, partition, from);
  }
  if (sources.layout.version > 0) addOthers(search, unplaced.length > 0);
  while (search.handovers.length > 0 && search.waitsFor === undefined) followOldest(search);
  for (const partition of unplaced) {
    if (search.starts.has(partition)) continue;
    if (mayBeginNow(search, partition)) add(search, partition, undefined);
    else search.lacks ??= partition;
  }
  if (search.waitsFor !== undefined) return { type: 'Wait', reason: search.waitsFor };
  if (search.lacks !== undefined) {
    const named = [...new Set([...search.given.keys(), ...owners])];
    const otherCursors = named.flatMap((partition) => cursorFor(search, partition) ?? []);
    return { type: 'Unavailable', partition: search.lacks, otherCursors };
  }
  const starts = [...search.starts.values()].sort((a, b) => a.source.partition - b.source.partition);
  const finished = [...search.finished.values()].filter(({ partition }) => !search.starts.has(partition));
  return { type: 'Ready', starts, otherCursors: finished, moves: search.moves };
}

function cursorFor({ given, request: { resumeFrom } }: Search, partition: number): WatchCursor | undefined {
  return given.get(partition) ?? (resumeFrom && { partition, timestamp: resumeFrom, index: 0 });
}

/**
 * Whether the watch may begin at the present in a partition for which it has no cursor. That could miss changes of keys that came
 * from a partition with a cursor, unless all partitions involved are the original hashed ones.
 */
function mayBeginNow({ given, sources: { layout } }: Search, partition: number): boolean {
  return given.size === 0 || [partition, ...given.keys()].every((one) => one <= layout.map.pool);
}

function add(search: Search, partition: number, from: WatchCursor | undefined): void {
  const source = settledSource(search, partition, from);
  if (source === 'unavailable') search.lacks ??= partition;
  else if (source !== undefined) begin(search, source, from, search.owners.has(partition));
}

function begin(search: Search, source: Source, from: WatchCursor | undefined, isOwner: boolean): void {
  search.starts.set(source.partition, { source, from, isOwner });
  if (from !== undefined) search.handovers.push(...handoversAfter(search, source, from));
}

function handoversAfter({ request }: Search, { history }: Source, from: WatchCursor): RangeHandover[] {
  return history.handovers.filter((handover) => isAfter(handover, from) && touches(request.scope, handover));
}

/**
 * The change history of a partition, once the partition agrees with the partition map. Undefined if the watch has to wait;
 * `search.waitsFor` then says why.
 */
function settledSource(
  search: Search,
  partition: number,
  from: WatchCursor | undefined,
): Source | 'unavailable' | undefined {
  const { sources, given, owners } = search;
  const { layout, cluster } = sources;
  // A cluster that was restored or created anew may have the same address, and has another log.
  if ((from?.cluster ?? cluster) !== cluster) return 'unavailable';
  const source = sources.find(partition, from);
  if (source === 'unavailable') return source;
  if (source === 'loading') {
    search.waitsFor ??= `the changes of partition ${partition} have not come from another node yet`;
    return undefined;
  }
  const { owned, reached } = sources.standingOf(source);
  // The cursors may come from a newer partition map than this node has. A cursor of a partition that has none of the keys by this
  // map may then be needed, so wait for the replica.
  const isBehind =
    reached.index < (from?.index ?? 0) &&
    layout.version > 0 &&
    [...given.keys()].some((one) => !owners.has(one));
  if (!isBehind && search.agreesWithMap(partition, owned)) return source;
  search.waitsFor ??= unsettled(partition);
  return undefined;
}

function unsettled(partition: number): string {
  return `the range map is not settled: a range of partition ${partition} is being moved`;
}

/**
 * Adds the partitions for which the request has a cursor, but which have no keys of the scope now. They are needed if they have
 * handed over such keys since the cursor, or may be about to receive some.
 */
function addOthers(search: Search, lacksCursors: boolean): void {
  const { sources, starts, owners, request } = search;
  // A cursor without an index may have any time. If that time is ahead of a replica, this node may or may not be behind.
  const mayBeBehind = [...starts.values()].some(
    ({ source, from }) =>
      from?.index === 0 &&
      compareTimestamps(sources.standingOf(source).reached.timestamp, from.timestamp) < 0,
  );
  if (!lacksCursors && !mayBeBehind && search.handovers.length === 0) return;
  for (const [partition, from] of search.given) {
    if (owners.has(partition) || !isAllowed(request, partition)) continue;
    const source = settledSource(search, partition, from);
    if (source === undefined) continue;
    if (source === 'unavailable')
      search.unreadSince = earlierOf(from.timestamp, search.unreadSince ?? from.timestamp);
    else if (handoversAfter(search, source, from).length > 0) begin(search, source, from, false);
    else if (mayBeBehind && !isRemoved(sources.layout.map, groupId(partition)))
      begin(search, source, from, true);
  }
}

function followOldest(search: Search): void {
  const { handovers, sources, starts } = search;
  const handover = handovers.reduce((a, b) => (b.move < a.move ? b : a));
  handovers.splice(handovers.indexOf(handover), 1);
  const { move, other } = handover;
  if (move > sources.layout.lastMove) search.waitsFor ??= unsettled(handover.partition);
  if (handover.type === 'Ceded') search.moves.push(move);
  if (search.waitsFor !== undefined || !isAllowed(search.request, other)) return;
  if (!starts.has(other)) {
    if (handover.type === 'Ceded') addTarget(search, handover);
    else addSource(search, handover);
  }
  const source = starts.get(other)?.source;
  if (source === undefined) return;
  const span = sources.standingOf(source).owned.find(({ keySpace }) => keySpace === handover.keySpace);
  if ((span?.move ?? 0) < move) search.waitsFor ??= unsettled(other);
}

function addTarget(search: Search, { other, cededAt }: RangeHandover): void {
  const timestamp = earlierOf(cededAt, search.unreadSince ?? cededAt);
  add(search, other, cursorFor(search, other) ?? { partition: other, timestamp, index: 0 });
}

function addSource(search: Search, { other, cededAt }: RangeHandover): void {
  const from = cursorFor(search, other);
  if (from === undefined) search.lacks ??= other;
  else if (compareTimestamps(from.timestamp, cededAt) >= 0) search.finished.set(other, from);
  else add(search, other, from);
}
