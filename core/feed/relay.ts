/**
 * The exchange of change histories between nodes. It keeps this node's shadows (its copies of other nodes' histories) up to date,
 * and answers the requests of other nodes' shadows.
 *
 * The host carries the messages, and calls `tickRelay` at regular times while `isRelayActive`.
 */

import { EMPTY_PARTITION } from '../partition/partition.js';
import { excerptFor } from './excerpt.js';
import { append, endReaders, ownSource, retryOpenings, tidy, type Feed } from './feed.js';
import { LagReason } from '../watches/frames.js';
import { historyFrom } from '../watches/history.js';
import { clusterOf, nodesOf } from './layout.js';
import { allShadows, askNext, endRequest, removeShadow, WAIT_TICKS, type Shadow } from './shadows.js';
import type { HistoryAnswer, HistoryAsk, RelayMail, RelayMessage } from '../watches/relay-messages.js';
import { ownedBy, reachedBy } from './source.js';

export const RELAY_TICK_MS = 200;

/** A shadow that gets no answer for this number of ticks ends its watches. */
const SILENT_TICKS = 25;
/** The number of ticks for which a shadow is kept after its last watch has closed, because that watch may resume. */
const UNUSED_TICKS = 50;
/** The number of ticks for which a failed shadow is kept, to answer the watches that wanted it. */
const FAILED_TICKS = 15;

/**
 * Handles a message from the feed of another node.
 *
 * @param isReady whether this node is in touch with the cluster. If not, its replicas may be far behind.
 */
export function receiveRelay(feed: Feed, from: number, message: RelayMessage, isReady: boolean): void {
  if (message.type === 'HistoryAsk') return asked(feed, from, message, isReady);
  const shadow = feed.shadows.byQuestion.get(message.id);
  if (shadow?.asked?.node !== from) return;
  if (message.type === 'HistoryAnswer') answered(feed, shadow, from, message);
  else {
    shadow.isLost ||= message.isLost;
    turnAway(feed, shadow, from);
  }
}

/** The messages to send. The host calls it after steps, and after each other call of the feed. */
export function takeRelayMail(feed: Feed): readonly RelayMail[] {
  for (const partition of feed.grown) {
    for (const { node, ask } of feed.waiting.get(partition) ?? []) answer(feed, node, ask);
    feed.waiting.delete(partition);
  }
  feed.grown.clear();
  return feed.shadows.outbox.splice(0);
}

export function hasRelayMail({ grown, shadows }: Feed): boolean {
  return grown.size > 0 || shadows.outbox.length > 0;
}

export function isRelayActive({ shadows, waiting, opening }: Feed): boolean {
  return shadows.byPartition.size > 0 || waiting.size > 0 || opening.size > 0;
}

export function tickRelay(feed: Feed): void {
  for (const [partition, questions] of feed.waiting) {
    for (const question of questions) if ((question.ticksLeft -= 1) <= 0) feed.grown.add(partition);
  }
  for (const shadow of allShadows(feed.shadows)) tickShadow(feed, shadow);
  for (const opening of feed.opening.values()) opening.ticksLeft -= 1;
  retryOpenings(feed);
}

function asked(feed: Feed, node: number, ask: HistoryAsk, isReady: boolean): void {
  const { state, own, waiting } = feed;
  if (!isReady || ask.cluster !== clusterOf(feed) || !nodesOf(state, own).includes(node))
    return refuse(feed, node, ask);
  const source = ownSource(feed, ask.partition);
  const newest = source?.history.changes.at(-1)?.index ?? source?.history.lost.index;
  if (!ask.mayWait || newest === undefined || newest > (ask.after?.index ?? 0))
    return answer(feed, node, ask);
  waiting.set(ask.partition, [...(waiting.get(ask.partition) ?? []), { node, ask, ticksLeft: WAIT_TICKS }]);
}

function answer(feed: Feed, node: number, ask: HistoryAsk): void {
  const source = ownSource(feed, ask.partition);
  if (source === undefined) return refuse(feed, node, ask);
  const standing = { reached: reachedBy(feed.state, source), owned: ownedBy(feed.state, source) };
  feed.shadows.outbox.push({
    to: node,
    message: excerptFor(ask, source.history, standing, feed.limits.watchMaxBufferedBytes),
  });
}

function refuse({ shadows }: Feed, node: number, { id }: HistoryAsk): void {
  shadows.outbox.push({ to: node, message: { type: 'HistoryRefusal', id, isLost: false } });
}

function answered(feed: Feed, shadow: Shadow, node: number, message: HistoryAnswer): void {
  const { lost, items, reached, hasMore, owned } = message;
  endRequest(feed.shadows, shadow);
  if (lost !== undefined) shadow.history = { ...historyFrom(shadow.partition, EMPTY_PARTITION), lost };
  shadow.standing = { reached, owned: owned ?? shadow.standing?.owned ?? [] };
  shadow.isUpToDate = !hasMore && (shadow.isUpToDate || owned !== undefined);
  if (shadow.isUpToDate) shadow.phase = 'following';
  shadow.host = node;
  shadow.tried.clear();
  shadow.isLost = false;
  shadow.silentTicks = 0;
  for (const item of items) append(feed, shadow, item);
  tidy(feed, shadow);
  // A replica that is behind the shadow answers at once, and with nothing. It is asked again at the next tick.
  if (hasMore || shadow.isUpToDate) askNext(feed, shadow);
  if (owned !== undefined) retryOpenings(feed);
}

function turnAway(feed: Feed, shadow: Shadow, node: number): void {
  endRequest(feed.shadows, shadow);
  shadow.tried.add(node);
  askAgain(feed, shadow);
}

function askAgain(feed: Feed, shadow: Shadow): void {
  askNext(feed, shadow);
  if (shadow.phase !== 'failed') return;
  shadow.unusedTicks = 0;
  endReaders(feed, shadow, LagReason.stateReplaced);
  // A failed shadow is kept to show that its start cursor is unavailable. One that failed after its first answer does not show
  // that, so remove it.
  if (shadow.standing !== undefined) removeShadow(feed.shadows, shadow);
  retryOpenings(feed);
}

function tickShadow(feed: Feed, shadow: Shadow): void {
  const isFailed = shadow.phase === 'failed';
  shadow.unusedTicks = shadow.readers > 0 && !isFailed ? 0 : shadow.unusedTicks + 1;
  if (shadow.unusedTicks > (isFailed ? FAILED_TICKS : UNUSED_TICKS))
    return removeShadow(feed.shadows, shadow);
  if (isFailed) return;
  shadow.silentTicks += 1;
  if (shadow.silentTicks > SILENT_TICKS && shadow.phase === 'following') {
    endReaders(feed, shadow, LagReason.shutdown);
    return removeShadow(feed.shadows, shadow);
  }
  const { asked: question } = shadow;
  if (question === undefined) askAgain(feed, shadow);
  else if ((question.ticksLeft -= 1) <= 0) turnAway(feed, shadow, question.node);
}
