/**
 * Shadows: copies of the history of a partition that another node has. Watches read them as they read the node's own replicas.
 *
 * A shadow begins at the cursor of the watch that first needed it. Later watches share it if it reaches back far enough.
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

export interface Shadow extends Source {
  /** The cursor after which the shadow has changes; absent if it began at the present. */
  readonly from: WatchCursor | undefined;
  /** `loading` until the shadow has first caught up with a replica, then `following`; `failed` when no node has the history. */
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

export interface Shadows {
  readonly byPartition: Map<number, Shadow[]>;
  readonly byQuestion: Map<string, Shadow>;
  questions: number;
  outbox: RelayMail[];
}

/** The parts of the feed that a shadow needs. */
export interface Asker {
  readonly shadows: Shadows;
  readonly own: FeedNode;
  readonly state: NodeState;
  readonly layout: Layout;
}

/** A node answers a request that waits for a change after at most this number of calls of `tickRelay`. */
export const WAIT_TICKS = 5;
const ANSWER_TICKS = 4;

export function noShadows(): Shadows {
  return { byPartition: new Map(), byQuestion: new Map(), questions: 0, outbox: [] };
}

/**
 * A shadow that has all changes after the cursor. If there is none, one begins to load.
 *
 * @param isLostHere this node's own history does not reach back so far.
 */
export function shadowFor(
  asker: Asker,
  partition: number,
  from: WatchCursor | undefined,
  isLostHere: boolean,
): Shadow | 'loading' | 'unavailable' {
  const known = asker.shadows.byPartition.get(partition) ?? [];
  const fitting = known.find(
    ({ phase, history }) => phase === 'following' && (from === undefined || reachesBackTo(history, from)),
  );
  if (fitting !== undefined) {
    fitting.unusedTicks = 0;
    return fitting.isUpToDate ? fitting : 'loading';
  }
  if (from !== undefined && known.some((shadow) => provesLoss(shadow, from))) return 'unavailable';
  const loading = known.find(({ phase }) => phase === 'loading');
  if (loading !== undefined) {
    loading.unusedTicks = 0;
    return 'loading';
  }
  const shadow = newShadow(partition, from, isLostHere);
  asker.shadows.byPartition.set(partition, [...known, shadow]);
  askNext(asker, shadow);
  return shadow.phase === 'failed' ? 'unavailable' : 'loading';
}

/**
 * Whether this shadow shows that loading another one for the cursor is useless. Either no node had the history for this cursor or
 * a later one, or this node loaded it for the same cursor and had to drop it.
 */
function provesLoss({ phase, from }: Shadow, cursor: WatchCursor): boolean {
  if (from === undefined || phase === 'loading') return false;
  const order = compareTimestamps(cursor.timestamp, from.timestamp);
  return phase === 'failed'
    ? order <= 0 && cursor.index <= from.index
    : order === 0 && cursor.index === from.index;
}

function newShadow(partition: number, from: WatchCursor | undefined, isLost: boolean): Shadow {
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
 * Sends the shadow's request to the next node: first the partition's replicas, then the other members, which may still have its
 * history. When all were asked in vain, the shadow has failed, or begins again at the next tick.
 */
export function askNext({ shadows, own, state, layout }: Asker, shadow: Shadow): void {
  const { partition, tried, host } = shadow;
  const placed = placedNodes(layout, partition);
  const others = shadow.isLost && placed !== undefined ? [] : nodesOf(state, own);
  const node = [...(host === undefined ? [] : [host]), ...turned(placed ?? [], own.node), ...others].find(
    (one) => one !== own.node && !tried.has(one),
  );
  if (node === undefined) {
    if (shadow.isLost || isRemoved(layout.map, groupId(partition))) shadow.phase = 'failed';
    tried.clear();
    return;
  }
  const id = `${state.incarnation}/${(shadows.questions += 1)}`;
  const after = shadow.standing?.reached ?? shadow.from;
  const mayWait = shadow.isUpToDate && node === host;
  shadow.asked = { id, node, ticksLeft: ANSWER_TICKS + (mayWait ? WAIT_TICKS : 0) };
  shadows.byQuestion.set(id, shadow);
  const continues = shadow.standing !== undefined;
  const cluster = clusterOf({ state, own });
  shadows.outbox.push({
    to: node,
    message: { type: 'HistoryAsk', id, cluster, partition, ...(after && { after }), continues, mayWait },
  });
}

/** Rotates the list, so that different nodes begin with different replicas. */
function turned(nodes: readonly number[], by: number): readonly number[] {
  return nodes.map((_, i) => nodes[(i + by) % nodes.length] as number);
}

/** Forgets the shadow's open request, so that a later answer to it is ignored. */
export function endRequest({ byQuestion }: Shadows, shadow: Shadow): void {
  if (shadow.asked !== undefined) byQuestion.delete(shadow.asked.id);
  shadow.asked = undefined;
}

export function removeShadow(shadows: Shadows, shadow: Shadow): void {
  endRequest(shadows, shadow);
  const rest = shadows.byPartition.get(shadow.partition)?.filter((other) => other !== shadow) ?? [];
  if (rest.length > 0) shadows.byPartition.set(shadow.partition, rest);
  else shadows.byPartition.delete(shadow.partition);
}

export function allShadows({ byPartition }: Shadows): readonly Shadow[] {
  return [...byPartition.values()].flat();
}
