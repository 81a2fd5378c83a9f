/**
 * A worker thread: the actors of a node's groups, for those that the main thread has moved here. It has no storage and no peers. Its only
 * effects are posts to the main thread, its timer, answers to direct requests, and `Halt`.
 */

import { compareOwnClock } from '../../clock/cluster-time.js';
import { added, EMPTY_LIST } from '../../collections/list.js';
import { emptyRadixArray, radixDelete, radixForEach, radixGet } from '../../collections/radix-array.js';
import { withFields } from '../../collections/with-fields.js';
import { withDefaultTuning, type FullNodeOptions, type NodeOptions } from '../../settings/options.js';
import { reply, type Addressed } from '../../actors/outbox.js';
import { send, type Shared } from '../../actors/turn.js';
import { assert, ImpossibleState } from '../../machine/assert.js';
import type { Persist, Read, Step, Turn } from '../../machine/machine.js';
import { groupId, monotonicMs, type GroupId } from '../../machine/units.js';
import type { Stored } from '../../messages/disk.js';
import { MAIN_THREAD, MAX_THREADS, threadAddress } from '../../messages/thread-post.js';
import { close } from '../close.js';
import { deliverAll } from '../delivery.js';
import { happen } from '../events.js';
import type { NodeEffect, NodeEvent, NodeMachine } from '../host.js';
import { openNode } from '../open.js';
import { inFixedOrder } from '../option-order.js';
import { restoreNode } from '../restore.js';
import type { GroupState, NodeState } from '../state.js';
import { setClusterTime, type NodeTurn } from '../turn.js';
import { hearClock } from './clock.js';
import { directDue, directRequested } from './direct.js';
import { pack, unpack, withArrived } from './moving.js';
import type { GroupTransfer } from './parcel.js';
import type { PostToMain, PostToWorker, WorkerReport } from './posts.js';
import { usageOfTurn } from './shares.js';
import { ONLY_MAIN, type Threads } from './state.js';
import { allNews, newsSince, type GroupNews } from './summary.js';
import type { OpenThreads } from './turn.js';

/** The machine of a worker thread. It starts without stored records, and with an incarnation of its own. */
export function createWorkerThread(given: NodeOptions, thread: number): NodeMachine {
  assert(
    Number.isInteger(thread) && thread > MAIN_THREAD && thread < MAX_THREADS,
    () => `a worker thread has a number from 1 to ${MAX_THREADS - 1}, not ${thread}`,
  );
  // Turn quiescence off: groups may become quiescent only on the main thread.
  let options = inFixedOrder(withDefaultTuning({ ...given, quiesceAfterMs: 0 }));
  const optionsOf = ({ threads }: NodeState): FullNodeOptions => {
    const node = threads?.shared?.member ?? given.node;
    if (node !== options.node) options = inFixedOrder({ ...options, node });
    return options;
  };
  return {
    start(boot) {
      const empty = restoreNode({ ...options, meta: false, partitions: 0 }, { ...boot, stored: [] });
      return { state: { ...empty, threads: { ...ONLY_MAIN, own: thread } }, effects: EMPTY_LIST };
    },
    step: (state, input) =>
      state.halted ? { state, effects: EMPTY_LIST } : stepWorker(optionsOf, state, input),
  };
}

function postIn(event: NodeEvent): PostToWorker | undefined {
  const isPost = event.type === 'MessageReceived' && event.message.type === 'ThreadPost';
  return isPost ? (event.message.body as PostToWorker) : undefined;
}

function stepWorker(
  optionsOf: (state: NodeState) => FullNodeOptions,
  before: NodeState,
  { now, entropy, bend, events }: Turn<NodeEvent>,
): Step<NodeState, NodeEffect> {
  let state = before;
  let arrived: readonly GroupTransfer[] = EMPTY_LIST;
  for (const event of events) {
    const { shared, parcels = EMPTY_LIST } = postIn(event) ?? {};
    if (shared !== undefined) state = withShared(state, shared);
    for (const transfer of parcels) {
      state = withArrived(state, transfer);
      arrived = added(arrived, transfer);
    }
  }
  const turn = openNode(optionsOf(state), state, now, entropy, bend);
  const own = turn.threads as OpenThreads;
  if (turn.shared !== undefined && turn.shared !== before.threads?.shared)
    setClusterTime(turn, compareOwnClock(turn.shared.time, now, turn.options.maxClockErrorMs));
  for (const transfer of arrived) unpack(turn, transfer);
  for (const event of events) workerEvent(turn, own, event);
  deliverAll(turn);
  let told: Told = NOTHING_TOLD;
  const step = close(turn, (closed) => {
    told = closeWorker(turn, own, closed, arrived.length > 0);
    return own.leaving.reduce((groups, { group }) => radixDelete(groups, group), closed);
  });
  return step.state.halted ? step : withPostToMain(turn, own, step, told);
}

function withShared(state: NodeState, shared: Shared): NodeState {
  const { isDiskLow, reluctant, upgrade, retention, startedMs, fullNodes, memory } = shared;
  return withFields(state, {
    isDiskLow,
    membership: {
      ...state.membership,
      reluctant,
      ...(upgrade && { upgrade }),
      ...(retention && { retention }),
      ...(startedMs !== undefined && { startedMs }),
      ...(fullNodes && { fullNodes }),
    },
    threads: withFields(state.threads as Threads, { shared, memory }),
  });
}

function workerEvent(turn: NodeTurn, own: OpenThreads, event: NodeEvent): void {
  const post = postIn(event);
  if (post !== undefined) return mainHeard(turn, own, post);
  if (event.type === 'RequestReceived' && 'direct' in event.request)
    return directRequested(turn, own, event.token, event.request);
  if (event.type !== 'TimerFired')
    throw new ImpossibleState(`a worker thread takes no ${event.type} of this kind from its host`);
  turn.timerAt = undefined;
  send(turn, { to: 'consensus', type: 'TimerDue' });
  directDue(turn, own);
}

function mainHeard(turn: NodeTurn, own: OpenThreads, post: PostToWorker): void {
  hearClock(turn, post.clock);
  if ((post.durable ?? post.background) !== undefined) {
    const { durable: write = turn.durableWrite, background = turn.durableBackground } = post;
    happen(turn, { type: 'WriteCompleted', write, background });
  }
  for (const completed of post.loaded) happen(turn, completed);
  for (const message of post.mail) send(turn, message);
  for (const { token, answer } of post.replies) reply(turn, token, answer);
  for (const group of post.recalls) own.leaving = added(own.leaving, { group, thread: MAIN_THREAD });
}

/** Estimating the bytes of all groups at each report would take a fifth of a busy worker's time. */
const BYTES_EVERY_MS = 2_000;

type Told = Pick<PostToMain, 'news' | 'parcels' | 'report'>;

const NOTHING_TOLD: Told = { news: EMPTY_LIST, parcels: EMPTY_LIST, report: undefined };

/** A worker's last work in a turn: builds the reports on its groups, and packs the groups that return to the main thread. */
function closeWorker(
  turn: NodeTurn,
  own: OpenThreads,
  groups: NodeState['groups'],
  hasArrived: boolean,
): Told {
  const { state, leaving } = own;
  const now = turn.now.monotonic;
  const stays = (id: GroupId): boolean => !leaving.some(({ group }) => group === id);
  const news: GroupNews[] = [];
  const parcels = leaving.map(({ group }) => pack(turn, groups, group));
  if (now < state.reportAt && !hasArrived && leaving.length === 0) {
    for (const { before, raft } of turn.consensus.open) {
      const one = newsSince(before as GroupState, radixGet(groups, raft.group) as GroupState);
      if (one !== undefined) news.push(one);
    }
    return { news, parcels, report: undefined };
  }
  const reportedAt = state.reportAt - turn.options.heartbeatIntervalMs;
  const withBytes = Math.floor(now / BYTES_EVERY_MS) !== Math.floor(reportedAt / BYTES_EVERY_MS);
  radixForEach(groups, (group, id) => void (stays(groupId(id)) && news.push(allNews(group, withBytes))));
  if (news.length === 0 && parcels.length === 0) return NOTHING_TOLD;
  const work: WorkerReport['work'][number][] = [];
  radixForEach(state.work, (amount, id) => void work.push({ group: groupId(id), amount }));
  state.work = emptyRadixArray();
  state.reportAt = monotonicMs(now + turn.options.heartbeatIntervalMs);
  return { news, parcels, report: { usage: usageOfTurn(turn), work } };
}

/**
 * Bundles everything that the main thread must do for this worker (writes, reads, messages to peers) into one post. The post goes
 * ahead of the answers to clients.
 */
function withPostToMain(
  turn: NodeTurn,
  { posts }: OpenThreads,
  { state, effects }: Step<NodeState, NodeEffect>,
  { news, parcels, report }: Told,
): Step<NodeState, NodeEffect> {
  const { notices, messages } = turn.outbox;
  const toPeers: readonly Addressed[] = messages;
  const mail = posts[0]?.mail ?? EMPTY_LIST;
  let write: Persist<Stored> | undefined;
  let reads: readonly Read[] = EMPTY_LIST;
  const kept: NodeEffect[] = [];
  for (const effect of effects) {
    if (effect.type === 'Persist') write = effect;
    else if (effect.type === 'Read') reads = added(reads, effect);
    else kept.push(effect);
  }
  const lengths = news.length + reads.length + toPeers.length + notices.length + mail.length;
  if (lengths === 0 && write === undefined && report === undefined) return { state, effects: kept };
  const body: PostToMain = {
    clock: state.clock,
    mail,
    parcels,
    news,
    write,
    reads,
    toPeers,
    notices,
    report,
  };
  const post: NodeEffect = {
    type: 'Send',
    to: threadAddress(MAIN_THREAD),
    messages: [{ type: 'ThreadPost', body }],
  };
  return { state, effects: [post, ...kept] };
}
