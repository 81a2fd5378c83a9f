/**
 * Mirrors: copies of the history of a partition that another node has. Watches read them as they read the node's own replicas.
 *
 * A mirror begins at the cursor of the watch that first needed it. Later watches share it if it reaches back far enough.
 */

import { compareTimestamps } from '../clock/hybrid-clock.js';
import { groupId } from '../machine/units.js';
import type { NodeState } from '../node/state.js';
import { EMPTY_PARTITION } from '../partition/partition.js';
import { isRemoved } from '../placement/partition-map.js';
import type { WatchCursor } from '../watches/cursor.js';
import { historyFrom, reachesBackTo } from '../watches/history.js';
import type { RelayMail } from '../watches/relay-messages.js';
import type { Layout } from '../watches/scope.js';
import { clusterOf, nodesOf, placedNodes, type FeedNode } from './layout.js';
import type { Source } from './source.js';

export interface Mirror extends Source {
  /** The cursor after which the mirror has changes; absent if it began at the present. */
  readonly from: WatchCursor | undefined;
  /** `loading` until the mirror has first caught up with a replica, then `following`; `failed` when no node has the history. */
  phase: 'loading' | 'following' | 'failed';
  /** The newest answer brought all changes that its sender had, and `standing.owned` is as of that answer. */
  isUpToDate: boolean;
  /** The request that waits for its answer. */
  asked: { readonly id: string; readonly node: number; ticksLeft: number } | undefined;
  /** The node that answered last, which is asked first. */
  host: number | undefined;
  /**
   * The nodes that were asked in vain since the last answer, and whether one of them said that its history does not reach back
   * far enough.
   */
  readonly tried: Set<number>;
  isLost: boolean;
  silentTicks: number;
  unusedTicks: number;
}

export interface Mirrors {
  readonly byPartition: Map<number, Mirror[]>;
  readonly byQuestion: Map<string, Mirror>;
  questions: number;
  outbox: RelayMail[];
}

/** The parts of the feed that a mirror needs. */
export interface Asker {
  readonly mirrors: Mirrors;
  readonly own: FeedNode;
  readonly state: NodeState;
  readonly layout: Layout;
}

/** A node answers a request that waits for a change after at most this number of calls of `tickRelay`. */
export const WAIT_TICKS = 5;
const ANSWER_TICKS = 4;

export function noMirrors(): Mirrors {
  return { byPartition: new Map(), byQuestion: new Map(), questions: 0, outbox: [] };
}

/**
 * A mirror that has all changes after the cursor. If there is none, one begins to load.
 *
 * @param isLostHere this node's own history does not reach back so far.
 */
export function mirrorFor(
  asker: Asker,
  partition: number,
  from: WatchCursor | undefined,
  isLostHere: boolean,
): Mirror | 'loading' | 'unavailable' {
  const known = asker.mirrors.byPartition.get(partition) ?? [];
  const fitting = known.find(
    ({ phase, history }) => phase === 'following' && (from === undefined || reachesBackTo(history, from)),
  );
  if (fitting !== undefined) {
    fitting.unusedTicks = 0;
    return fitting.isUpToDate ? fitting : 'loading';
  }
  if (from !== undefined && known.some((mirror) => provesLoss(mirror, from))) return 'unavailable';
  const loading = known.find(({ phase }) => phase === 'loading');
  if (loading !== undefined) {
    loading.unusedTicks = 0;
    return 'loading';
  }
  const mirror = newMirror(partition, from, isLostHere);
  asker.mirrors.byPartition.set(partition, [...known, mirror]);
  askNext(asker, mirror);
  return mirror.phase === 'failed' ? 'unavailable' : 'loading';
}

/**
 * Whether this mirror shows that loading another one for the cursor is useless. Either no node had the history for this cursor or
 * a later one, or this node loaded it for the same cursor and had to drop it.
 */
function provesLoss({ phase, from }: Mirror, cursor: WatchCursor): boolean {
  if (from === undefined || phase === 'loading') return false;
  const order = compareTimestamps(cursor.timestamp, from.timestamp);
  return phase === 'failed'
    ? order <= 0 && cursor.index <= from.index
    : order === 0 && cursor.index === from.index;
}

function newMirror(partition: number, from: WatchCursor | undefined, isLost: boolean): Mirror {
  return {
    partition,
    history: historyFrom(partition, EMPTY_PARTITION),
    standing: undefined,
    readers: 0,
    from,
    phase: 'loading',
    isUpToDate: false,
    asked: undefined,
    host: undefined,
    tried: new Set(),
    isLost,
    silentTicks: 0,
    unusedTicks: 0,
  };
}

/**
 * Sends the mirror's request to the next node: first the partition's replicas, then the other members, which may still have its
 * history. When all were asked in vain, the mirror has failed, or begins again at the next tick.
 */
export function askNext({ mirrors, own, state, layout }: Asker, mirror: Mirror): void {
  const { partition, tried, host } = mirror;
  const placed = placedNodes(layout, partition);
  const others = mirror.isLost && placed !== undefined ? [] : nodesOf(state, own);
  const node = [...(host === undefined ? [] : [host]), ...turned(placed ?? [], own.node), ...others].find(
    (one) => one !== own.node && !tried.has(one),
  );
  if (node === undefined) {
    if (mirror.isLost || isRemoved(layout.map, groupId(partition))) mirror.phase = 'failed';
    tried.clear();
    return;
  }
  const id = `${state.incarnation}/${(mirrors.questions += 1)}`;
  const after = mirror.standing?.reached ?? mirror.from;
  const mayWait = mirror.isUpToDate && node === host;
  mirror.asked = { id, node, ticksLeft: ANSWER_TICKS + (mayWait ? WAIT_TICKS : 0) };
  mirrors.byQuestion.set(id, mirror);
  const continues = mirror.standing !== undefined;
  const cluster = clusterOf({ state, own });
  mirrors.outbox.push({
    to: node,
    message: { type: 'HistoryAsk', id, cluster, partition, ...(after && { after }), continues, mayWait },
  });
}

/** Rotates the list, so that different nodes begin with different replicas. */
function turned(nodes: readonly number[], by: number): readonly number[] {
  return nodes.map((_, i) => nodes[(i + by) % nodes.length] as number);
}

/** Forgets the mirror's open request, so that a later answer to it is ignored. */
export function endRequest({ byQuestion }: Mirrors, mirror: Mirror): void {
  if (mirror.asked !== undefined) byQuestion.delete(mirror.asked.id);
  mirror.asked = undefined;
}

export function removeMirror(mirrors: Mirrors, mirror: Mirror): void {
  endRequest(mirrors, mirror);
  const rest = mirrors.byPartition.get(mirror.partition)?.filter((other) => other !== mirror) ?? [];
  if (rest.length > 0) mirrors.byPartition.set(mirror.partition, rest);
  else mirrors.byPartition.delete(mirror.partition);
}

export function allMirrors({ byPartition }: Mirrors): readonly Mirror[] {
  return [...byPartition.values()].flat();
}
