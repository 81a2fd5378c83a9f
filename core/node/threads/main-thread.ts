/**
 * The main thread of a node with several threads. It runs the whole node, and does all disk and network I/O for its workers:
 * their writes become part of its own write, and their messages leave with its own. Groups move only between the main thread and
 * a worker.
 */

import { cannotLead } from '../../actors/damage.js';
import { emptyFifo, fifoPeek, fifoPop, fifoPush, fifoToArray } from '../../collections/fifo.js';
import { added, EMPTY_LIST } from '../../collections/list.js';
import { radixDelete, radixGet, radixSet } from '../../collections/radix-array.js';
import { withFields } from '../../collections/with-fields.js';
import { progressOf } from '../../actors/identity/state.js';
import { sendAtOnce, store, type Reply } from '../../actors/outbox.js';
import { send } from '../../actors/turn.js';
import { assert, present } from '../../machine/assert.js';
import type { ReadCompleted } from '../../machine/machine.js';
import type { GroupId } from '../../machine/units.js';
import type { Stored } from '../../messages/disk.js';
import { META_GROUP } from '../../placement/roster.js';
import { MAIN_THREAD, MAX_THREADS, threadAddress, threadOfAddress } from '../../messages/thread-post.js';
import type { NodeEffect, NodeEvent } from '../host.js';
import type { GroupState, NodeState } from '../state.js';
import type { NodeTurn } from '../turn.js';
import { hearClock } from './clock.js';
import { isOfWorker, originOf } from './direct.js';
import { pack, unpack, withArrived } from './moving.js';
import type { MoveOrder, PostToMain, PostToWorker } from './posts.js';
import { notifyWorkers } from './shares.js';
import { allNews, summaryWith } from './summary.js';
import { postTo, type OpenThreads } from './turn.js';

/** The thread that runs a group. Returns the main thread for a group that the node does not have. */
export function threadOfGroup({ groups }: Pick<NodeState, 'groups'>, group: GroupId): number {
  return radixGet(groups, group)?.away?.thread ?? MAIN_THREAD;
}

/** The worker that sent an event; undefined for any other. */
function senderOf(event: NodeEvent): number | undefined {
  if (event.type !== 'MessageReceived' || event.message.type !== 'ThreadPost') return undefined;
  const thread = threadOfAddress(event.from);
  return thread === MAIN_THREAD ? undefined : thread;
}

function forEachPost(events: readonly NodeEvent[], visit: (thread: number, post: PostToMain) => void): void {
  for (const event of events) {
    const thread = senderOf(event);
    if (thread !== undefined)
      visit(thread, (event as { message: { body: unknown } }).message.body as PostToMain);
  }
}

/**
 * Applies the workers' reports on their groups, and the groups that they hand back, to the state. This happens before the turn
 * starts, so all its events see the newest summaries.
 */
export function withWorkersNews(state: NodeState, events: readonly NodeEvent[]): NodeState {
  let next = state;
  forEachPost(events, (thread, { news, parcels }) => {
    let { groups } = next;
    for (const one of news) {
      const known = radixGet(groups, one.group);
      assert(
        known?.away?.thread === thread,
        () => `thread ${thread} reports group ${one.group}, which it does not have`,
      );
      groups = radixSet(groups, one.group, summaryWith(known, thread, one));
    }
    if (groups !== next.groups) next = withFields(next, { groups });
    for (const transfer of parcels) next = withArrived(next, transfer);
  });
  return next;
}

/**
 * Handles the rest of the workers' posts in this turn: their writes, reads, messages and reports.
 *
 * @param before the groups before `withWorkersNews` changed them.
 */
export function workersHeard(
  turn: NodeTurn,
  own: OpenThreads,
  before: NodeState['groups'],
  events: readonly NodeEvent[],
): void {
  const changed = new Set<GroupId>();
  forEachPost(events, (thread, post) => {
    for (const { group } of post.news) changed.add(group);
    for (const { group } of post.parcels) changed.add(group.raft.group);
    workerHeard(turn, own, thread, post);
  });
  for (const id of changed) {
    const [old, now] = [radixGet(before, id), radixGet(turn.before.groups, id)] as [GroupState, GroupState];
    own.progress += progressOf(now.raft, now.journal) - progressOf(old.raft, old.journal);
    if (now.raft.commit > old.raft.commit) own.committed = added(own.committed, id);
  }
}

function workerHeard(turn: NodeTurn, own: OpenThreads, thread: number, post: PostToMain): void {
  const { outbox } = turn;
  const { state } = own;
  const { write, report } = post;
  hearClock(turn, post.clock);
  if (write !== undefined) {
    for (const change of write.changes) store(turn, change);
    state.writes = fifoPush(state.writes, { within: turn.write, thread, write: write.write });
  }
  for (const { read, key } of post.reads)
    outbox.reads = added(outbox.reads, { type: 'Read', read: -(read * MAX_THREADS + thread), key });
  for (const { to, message } of post.toPeers) sendAtOnce(turn, to, message);
  for (const notice of post.notices) outbox.notices = added(outbox.notices, notice);
  for (const message of post.mail) send(turn, message);
  if (report !== undefined) {
    const known = radixGet(state.workers, thread);
    if (known !== undefined)
      state.workers = radixSet(state.workers, thread, { ...known, usage: report.usage });
    for (const { group, amount } of report.work) countWork(own, group, amount);
  }
  for (const transfer of post.parcels) {
    const { group } = transfer.group.raft;
    const waiting = present(radixGet(state.returning, group), () => `group ${group} came back unasked`);
    state.returning = radixDelete(state.returning, group);
    countGroups(own, thread, -1);
    unpack(turn, transfer);
    for (const message of fifoToArray(waiting)) send(turn, message);
  }
}

export function countWork({ state }: OpenThreads, group: GroupId, amount: number): void {
  if (amount > 0) state.work = radixSet(state.work, group, (radixGet(state.work, group) ?? 0) + amount);
}

function countGroups({ state }: OpenThreads, thread: number, by: 1 | -1): void {
  const { groups = 0, usage } = radixGet(state.workers, thread) ?? {};
  state.workers =
    groups + by === 0
      ? radixDelete(state.workers, thread)
      : radixSet(state.workers, thread, { groups: groups + by, usage });
}

/**
 * Passes a completed disk read to the worker that asked for it. The read's negative number encodes the thread and the worker's
 * own number for it.
 */
export function workerReadCompleted(own: OpenThreads, { read, value }: ReadCompleted<Stored>): void {
  const post = postTo(own, -read % MAX_THREADS);
  post.loaded = added(post.loaded, { type: 'ReadCompleted', read: Math.floor(-read / MAX_THREADS), value });
}

export function moveAsked(turn: NodeTurn, own: OpenThreads, order: MoveOrder): void {
  const { group, thread } = order;
  const { state } = own;
  const known = radixGet(turn.before.groups, group);
  if (known === undefined || radixGet(state.returning, group) !== undefined) return;
  if (known.away !== undefined) {
    if (thread !== MAIN_THREAD) return;
    state.returning = radixSet(state.returning, group, emptyFifo());
    const post = postTo(own, known.away.thread);
    post.recalls = added(post.recalls, group);
    return;
  }
  const isWorker = Number.isInteger(thread) && thread > MAIN_THREAD && thread < (turn.options.threads ?? 1);
  if (!isWorker || group === META_GROUP || turn.isMuted) return;
  // Keep a damaged group on the main thread. A worker's summary would not show that its state is lost, and workers cannot see
  // damage of the meta partition.
  if (cannotLead(turn, known)) return;
  if (!own.leaving.some((one) => one.group === group)) own.leaving = added(own.leaving, order);
}

/**
 * The main thread's last work in a turn: hands groups to workers, and tells workers about durable writes and answers. Returns the
 * groups, with a summary in place of each group that has left.
 */
export function closeMain(
  turn: NodeTurn,
  own: OpenThreads,
  closed: NodeState['groups'],
): NodeState['groups'] {
  const { state } = own;
  let groups = closed;
  for (const { group, thread } of own.leaving) {
    // A quiescent group stays here. One heartbeat covers all quiescent groups that two nodes share, so those must all be on the
    // main thread.
    if (radixGet(groups, group)?.raft.rest.asleep !== false) continue;
    const transfer = pack(turn, groups, group);
    groups = radixSet(groups, group, summaryWith(undefined, thread, allNews(transfer.group)));
    const post = postTo(own, thread);
    post.parcels = added(post.parcels, transfer);
    countGroups(own, thread, 1);
  }
  notifyWorkers(turn, own, groups !== closed);
  let behind = state.backgroundWrites ?? emptyFifo();
  for (let joined = fifoPeek(state.writes); joined !== undefined; joined = fifoPeek(state.writes)) {
    if (joined.within > turn.durableWrite) break;
    state.writes = fifoPop(state.writes);
    behind = fifoPush(behind, joined);
    postTo(own, joined.thread).durable = joined.write;
  }
  for (
    let joined = fifoPeek(behind);
    joined !== undefined && joined.within <= turn.durableBackground;
    joined = fifoPeek(behind)
  ) {
    behind = fifoPop(behind);
    postTo(own, joined.thread).background = joined.write;
  }
  state.backgroundWrites = behind;
  const { outbox } = turn;
  if (outbox.replies.some(({ token }) => isOfWorker(token)))
    outbox.replies = passReplies(own, outbox.replies);
  return groups;
}

/** Passes the answers for the workers' clients to those workers, and returns the answers for the main thread's own clients. */
function passReplies(own: OpenThreads, replies: readonly Reply[]): readonly Reply[] {
  let kept: readonly Reply[] = EMPTY_LIST;
  for (const one of replies) {
    const { thread, token } = originOf(one.token);
    if (thread === MAIN_THREAD) kept = added(kept, one);
    else {
      const post = postTo(own, thread);
      post.replies = added(post.replies, { token, answer: one.answer });
    }
  }
  return kept;
}

/** One `Send` for each worker that the turn has something for. */
export function withPostsToWorkers(
  turn: NodeTurn,
  { posts }: OpenThreads,
  effects: readonly NodeEffect[],
): readonly NodeEffect[] {
  if (posts.length === 0) return effects;
  const sends = posts.map(
    ({ thread, mail, parcels, shared, durable, background, loaded, replies, recalls }): NodeEffect => {
      const clock = turn.clock.newest;
      const body: PostToWorker = {
        clock,
        mail,
        parcels,
        shared,
        durable,
        background,
        loaded,
        replies,
        recalls,
      };
      return { type: 'Send', to: threadAddress(thread), messages: [{ type: 'ThreadPost', body }] };
    },
  );
  // The posts come first, so that the workers are busy while this thread encodes its own effects.
  return [...sends, ...effects];
}
