/**
 * The exchange of change histories between nodes. It keeps this node's mirrors (its copies of other nodes' histories) up to date,
 * and answers the requests of other nodes' mirrors.
 *
 * The host carries the messages, and calls `tickRelay` at regular times while `isRelayActive`.
 */

import { EMPTY_PARTITION } from '../partition/partition.js';
import { excerptFor } from './excerpt.js';
import { append, endReaders, ownSource, retryOpenings, tidy, type Feed } from './feed.js';
import { LagReason } from '../watches/frames.js';
import { historyFrom } from '../watches/history.js';
import { clusterOf, nodesOf } from './layout.js';
import { allMirrors, askNext, endRequest, removeMirror, WAIT_TICKS, type Mirror } from './mirrors.js';
import type { HistoryAnswer, HistoryAsk, RelayMail, RelayMessage } from '../watches/relay-messages.js';
import { ownedBy, reachedBy } from './source.js';

export const RELAY_TICK_MS = 200;

/** A mirror that gets no answer for this number of ticks ends its watches. */
const SILENT_TICKS = 25;
/** The number of ticks for which a mirror is kept after its last watch has closed, because that watch may resume. */
const UNUSED_TICKS = 50;
/** The number of ticks for which a failed mirror is kept, to answer the watches that wanted it. */
const FAILED_TICKS = 15;

/**
 * Handles a message from the feed of another node.
 *
 * @param isReady whether this node is in touch with the cluster. If not, its replicas may be far behind.
 */
export function receiveRelay(feed: Feed, from: number, message: RelayMessage, isReady: boolean): void {
  if (message.type === 'HistoryAsk') return asked(feed, from, message, isReady);
  const mirror = feed.mirrors.byQuestion.get(message.id);
  if (mirror?.asked?.node !== from) return;
  if (message.type === 'HistoryAnswer') answered(feed, mirror, from, message);
  else {
    mirror.isLost ||= message.isLost;
    turnAway(feed, mirror, from);
  }
}

/** The messages to send. The host calls it after steps, and after each other call of the feed. */
export function takeRelayMail(feed: Feed): readonly RelayMail[] {
  for (const partition of feed.grown) {
    for (const { node, ask } of feed.waiting.get(partition) ?? []) answer(feed, node, ask);
    feed.waiting.delete(partition);
  }
  feed.grown.clear();
  return feed.mirrors.outbox.splice(0);
}

export function hasRelayMail({ grown, mirrors }: Feed): boolean {
  return grown.size > 0 || mirrors.outbox.length > 0;
}

export function isRelayActive({ mirrors, waiting, opening }: Feed): boolean {
  return mirrors.byPartition.size > 0 || waiting.size > 0 || opening.size > 0;
}

export function tickRelay(feed: Feed): void {
  for (const [partition, questions] of feed.waiting) {
    for (const question of questions) if ((question.ticksLeft -= 1) <= 0) feed.grown.add(partition);
  }
  for (const mirror of allMirrors(feed.mirrors)) tickMirror(feed, mirror);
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
  feed.mirrors.outbox.push({
    to: node,
    message: excerptFor(ask, source.history, standing, feed.limits.watchMaxBufferedBytes),
  });
}

function refuse({ mirrors }: Feed, node: number, { id }: HistoryAsk): void {
  mirrors.outbox.push({ to: node, message: { type: 'HistoryRefusal', id, isLost: false } });
}

function answered(feed: Feed, mirror: Mirror, node: number, message: HistoryAnswer): void {
  const { lost, items, reached, hasMore, owned } = message;
  endRequest(feed.mirrors, mirror);
  if (lost !== undefined) mirror.history = { ...historyFrom(mirror.partition, EMPTY_PARTITION), lost };
  mirror.standing = { reached, owned: owned ?? mirror.standing?.owned ?? [] };
  mirror.isUpToDate = !hasMore && (mirror.isUpToDate || owned !== undefined);
  if (mirror.isUpToDate) mirror.phase = 'following';
  mirror.host = node;
  mirror.tried.clear();
  mirror.isLost = false;
  mirror.silentTicks = 0;
  for (const item of items) append(feed, mirror, item);
  tidy(feed, mirror);
  // A replica that is behind the mirror answers at once, and with nothing. It is asked again at the next tick.
  if (hasMore || mirror.isUpToDate) askNext(feed, mirror);
  if (owned !== undefined) retryOpenings(feed);
}

function turnAway(feed: Feed, mirror: Mirror, node: number): void {
  endRequest(feed.mirrors, mirror);
  mirror.tried.add(node);
  askAgain(feed, mirror);
}

function askAgain(feed: Feed, mirror: Mirror): void {
  askNext(feed, mirror);
  if (mirror.phase !== 'failed') return;
  mirror.unusedTicks = 0;
  endReaders(feed, mirror, LagReason.stateReplaced);
  // A failed mirror is kept to show that its start cursor is unavailable. One that failed after its first answer does not show
  // that, so remove it.
  if (mirror.standing !== undefined) removeMirror(feed.mirrors, mirror);
  retryOpenings(feed);
}

function tickMirror(feed: Feed, mirror: Mirror): void {
  const isFailed = mirror.phase === 'failed';
  mirror.unusedTicks = mirror.readers > 0 && !isFailed ? 0 : mirror.unusedTicks + 1;
  if (mirror.unusedTicks > (isFailed ? FAILED_TICKS : UNUSED_TICKS))
    return removeMirror(feed.mirrors, mirror);
  if (isFailed) return;
  mirror.silentTicks += 1;
  if (mirror.silentTicks > SILENT_TICKS && mirror.phase === 'following') {
    endReaders(feed, mirror, LagReason.shutdown);
    return removeMirror(feed.mirrors, mirror);
  }
  const { asked: question } = mirror;
  if (question === undefined) askAgain(feed, mirror);
  else if ((question.ticksLeft -= 1) <= 0) turnAway(feed, mirror, question.node);
}
