/**
 * The invariants between the threads of a node. The rules for nodes also apply to each thread (`threads/view.ts`).
 *
 * A thread's belief that a write is durable is checked against the disk. The main thread's summary of a group that runs on a
 * worker is checked against the group itself.
 */

import { isMuted } from '../../../core/actors/identity/state.js';
import { fifoToArray } from '../../../core/collections/fifo.js';
import { radixForEach, radixGet } from '../../../core/collections/radix-array.js';
import type { Persist } from '../../../core/machine/machine.js';
import type { Stored } from '../../../core/messages/disk.js';
import { META_GROUP } from '../../../core/placement/roster.js';
import { MAIN_THREAD } from '../../../core/messages/thread-post.js';
import type { NodeEvent } from '../../../core/node/host.js';
import { restoredProgress } from '../../../core/node/restore.js';
import type { GroupState, NodeState } from '../../../core/node/state.js';
import { tokenOnMain } from '../../../core/node/threads/direct.js';
import type { GroupTransfer } from '../../../core/node/threads/parcel.js';
import type { PostToMain } from '../../../core/node/threads/posts.js';
import { parcelsIn, type ThreadedState, type ThreadStep } from '../threads/machine.js';
import { PropertyBroken } from '../../world/state.js';

export interface ThreadRules {
  started(node: number): void;
  stepped(
    node: number,
    before: ThreadedState,
    events: readonly NodeEvent[],
    after: ThreadedState,
    taken: ThreadStep,
  ): void;
  synced(node: number, writes: readonly Persist<Stored>[]): void;
  /** The number of unanswered requests that the host gave directly to a worker thread of the node. */
  unanswered(node: number): number;
}

/** The rules' record of a node from one start to the next crash. */
interface Run {
  /** The newest write of the main thread that the disk has made durable. */
  synced: number;
  /**
   * By worker and the number of its write: the number of the main thread's write that includes it. Only the main thread writes to
   * the disk.
   */
  readonly within: number[][];
  /** The tokens of the unanswered requests that the host gave directly to a worker thread. */
  readonly open: Set<number>;
}

type Broken = (property: string, detail: string) => never;

export function createThreadRules(): ThreadRules {
  const runs: Run[] = [];
  return {
    started: (node) => void (runs[node] = { synced: 0, within: [], open: new Set() }),
    synced(node, writes) {
      const run = runs[node] as Run;
      for (const { write } of writes) run.synced = Math.max(run.synced, write);
    },
    unanswered: (node) => runs[node]?.open.size ?? 0,
    stepped(node, before, events, after, taken) {
      if (after.halted) return;
      const { thread, received, sent, step } = taken;
      const broken: Broken = (property, detail) => {
        throw new PropertyBroken(property, `node ${node}, thread ${thread}: ${detail}`);
      };
      const run = runs[node] as Run;
      if (thread === MAIN_THREAD) {
        checkJoined(run, taken, broken);
        checkSummaries(after, broken);
        if (received.length > 0) checkProgress(taken.before, step.state, broken);
      } else {
        checkDurable(run, taken, broken);
        checkDirect(run, events, taken, broken);
        checkAwake(step.state, broken);
        checkMail(taken, broken);
        if (sent.length === 0) checkSummaries(after, broken);
      }
      const [arrived, left] = [parcelsIn(received), parcelsIn(sent)];
      if (arrived.length + left.length === 0 && (before.groups === after.groups || !hasLost(before, after)))
        return;
      checkPlaces(after, broken);
      checkCounts(step.state, broken);
      for (const transfer of arrived) checkRenumbered(transfer, taken, broken);
      for (const transfer of left)
        checkLeft(radixGet(before.groups, transfer.group.raft.group), transfer, taken, broken);
      for (const transfer of arrived)
        checkKept(transfer.group, radixGet(after.groups, transfer.group.raft.group), broken);
    },
  };
}

function hasLost(before: NodeState, after: NodeState): boolean {
  let isLost = false;
  radixForEach(before.groups, (_, id) => void (isLost ||= radixGet(after.groups, id) === undefined));
  return isLost;
}

/** The main thread issues all writes of a worker in the turn in which it receives them. */
function checkJoined({ within }: Run, { received, step }: ThreadStep, broken: Broken): void {
  for (const { worker, post } of received) {
    const { write } = post as PostToMain;
    if (write === undefined) continue;
    const own = step.effects.find((effect) => effect.type === 'Persist');
    const first = own?.changes.indexOf(write.changes[0] as never) ?? -1;
    if (own === undefined || write.changes.some((change, i) => own.changes[first + i] !== change))
      broken(
        'writes of workers reach the disk',
        `write ${write.write} of thread ${worker} is not written whole`,
      );
    (within[worker] ??= [])[write.write] = own.write;
  }
}

function checkDurable({ within, synced }: Run, { thread, before, step }: ThreadStep, broken: Broken): void {
  const { durableWrite } = step.state;
  if (durableWrite === before.durableWrite || (within[thread]?.[durableWrite] ?? Infinity) <= synced) return;
  broken(
    'workers are told only what is durable',
    `it takes its write ${durableWrite} for durable, but the disk has not synced it`,
  );
}

function checkDirect(
  { open }: Run,
  events: readonly NodeEvent[],
  { thread, step }: ThreadStep,
  broken: Broken,
): void {
  for (const event of events)
    if (event.type === 'RequestReceived' && 'direct' in event.request) open.add(event.token);
  for (const effect of step.effects) {
    if (effect.type === 'Reply' && !open.delete(tokenOnMain(thread, effect.token)))
      broken('answers are given once', `it answers request ${effect.token}, which nobody waits for`);
  }
}

/**
 * Checks that a worker gets no Raft message for a group that has left it. Raft would resend a message that is dropped there, so
 * no other check would notice.
 */
function checkMail({ before, received }: ThreadStep, broken: Broken): void {
  for (const { post } of received) {
    for (const message of post.mail) {
      if (message.type !== 'RaftReceived' || radixGet(before.groups, message.group) !== undefined) continue;
      if (!parcelsIn(received).some(({ group }) => group.raft.group === message.group))
        broken('messages reach their group', `it gets a message for group ${message.group}, which has left`);
    }
  }
}

/** No worker has a quiescent group, because one heartbeat of the main thread covers all of them. */
function checkAwake({ groups }: NodeState, broken: Broken): void {
  radixForEach(groups, ({ raft }) => {
    if (raft.rest.asleep)
      broken('quiescent groups are on the main thread', `group ${raft.group} is quiescent`);
  });
}

/**
 * The main thread keeps a summary of each group that runs on a worker. These fields of a summary only grow, and its decisions
 * depend on them.
 */
const GROWING = {
  term: ({ raft }: GroupState) => raft.term,
  commit: ({ raft }: GroupState) => raft.commit,
  applied: ({ partition }: GroupState) => partition.applied,
} as const;

const FACTS = Object.entries({
  ...GROWING,
  vote: ({ raft }: GroupState) => raft.vote,
  role: ({ raft }: GroupState) => raft.role,
  leader: ({ raft }: GroupState) => raft.leader,
  'last index': ({ raft }: GroupState) => raft.log.lastIndex,
  snapshot: ({ raft }: GroupState) => raft.snapshot?.index ?? 0,
  'next segment': ({ journal }: GroupState) => journal.nextSegment,
  digest: ({ partition }: GroupState) => partition.digest,
  'newest configuration': ({ raft }: GroupState) => raft.configs.at(-1)?.index ?? 0,
});

/**
 * Checks the main thread's summary of each group that runs on a worker. It is never ahead of the group, and equals it when no
 * message from the worker is in flight.
 */
function checkSummaries({ machines, groups, toMain }: ThreadedState, broken: Broken): void {
  const main = machines[MAIN_THREAD] as NodeState;
  if (main.groups === groups) return;
  radixForEach(main.groups, (summary, id) => {
    const group = summary.away && radixGet(groups, id);
    if (summary.away === undefined || group === undefined) return;
    const isLevel = toMain[summary.away.thread]?.length === 0;
    for (const [name, of] of FACTS) {
      const [told, real] = [of(summary), of(group)];
      if (told !== real && (isLevel || (name in GROWING && told > real)))
        broken('summaries are true', `the summary of group ${id} has ${name} ${told}, the group has ${real}`);
    }
  });
}

/** The storage progress that the node reports to others includes the writes of workers. */
function checkProgress(before: NodeState, after: NodeState, broken: Broken): void {
  if (before.identity === undefined || after.identity === undefined) return;
  const counted = after.identity.progress - before.identity.progress;
  const written = restoredProgress(after) - restoredProgress(before);
  if (counted !== written)
    broken(
      'progress is what is written',
      `its progress grows by ${counted}, but that of its records by ${written}`,
    );
}

/** Every group is on exactly one thread or in one channel, and the main thread knows which. */
function checkPlaces({ machines, toWorkers, toMain, groups }: ThreadedState, broken: Broken): void {
  const places = new Map<number, number[]>();
  const note = (group: number, thread: number): void =>
    void places.set(group, [...(places.get(group) ?? []), thread]);
  machines.forEach((machine, thread) => {
    radixForEach(machine.groups, ({ away }, id) => void (away === undefined && note(id, thread)));
    for (const { parcels } of [...(toWorkers[thread] ?? []), ...(toMain[thread] ?? [])])
      for (const { group } of parcels) note(group.raft.group, thread);
  });
  radixForEach(groups, (_, id) => void (places.has(id) || places.set(id, [])));
  for (const [id, threads] of places) {
    const known = radixGet((machines[MAIN_THREAD] as NodeState).groups, id);
    const told = known === undefined ? 'none' : (known.away?.thread ?? MAIN_THREAD);
    if (threads.length !== 1 || threads[0] !== told)
      broken(
        'a group is on one thread',
        `group ${id} is with threads [${threads.join(', ')}]; the main thread says ${told}`,
      );
  }
}

/** Checks that a thread's counters of memory and open reads, which enforce its limits, equal what its groups really hold. */
function checkCounts({ groups, keyBytes, openReads, reads, values }: NodeState, broken: Broken): void {
  const real = {
    keyBytes: 0,
    openReads: 0,
    heldBytes: 0,
    unwrittenBytes: 0,
    waitingReads: 0,
    reservedBytes: 0,
  };
  radixForEach(reads, () => void (real.openReads += 1));
  radixForEach(groups, (group) => {
    real.keyBytes += group.keyBytes;
    real.openReads += group.paging?.waits.filter(({ work }) => work.type !== 'Search').length ?? 0;
  });
  if (values !== undefined) {
    radixForEach(values.waits, (wait) => {
      if (wait.type !== 'Read') return;
      real.waitingReads += 1;
      real.reservedBytes += wait.reservedBytes ?? 0;
    });
    radixForEach(values.groups, ({ held }) =>
      radixForEach(held, ({ type, bytes }) => {
        real.heldBytes += bytes.length;
        if (type === 'Unwritten') real.unwrittenBytes += bytes.length;
      }),
    );
  }
  const { heldBytes = 0, unwrittenBytes = 0, waitingReads = 0, reservedBytes = 0 } = values ?? {};
  for (const [name, counted] of Object.entries({
    keyBytes,
    openReads,
    heldBytes,
    unwrittenBytes,
    waitingReads,
    reservedBytes,
  })) {
    const held = real[name as keyof typeof real];
    if (counted !== held)
      broken('threads count what they hold', `it counts ${counted} as ${name}, but has ${held}`);
  }
}

function checkLeft(
  known: GroupState | undefined,
  { group, reads }: GroupTransfer,
  { before }: ThreadStep,
  broken: Broken,
): void {
  const { raft } = group;
  if (raft.group === META_GROUP || raft.rest.asleep || isMuted(before))
    broken('only active partitions move', `group ${raft.group} leaves it`);
  const confirming = fifoToArray(raft.readRounds).reduce(
    (sum, { tokens }) => sum + tokens.length,
    raft.earlyReads.length,
  );
  if (reads.length < confirming)
    broken(LOSES_NOTHING, `group ${raft.group} leaves with ${reads.length} of its ${confirming} open reads`);
  if (known !== undefined) checkKept(known, group, broken);
}

/**
 * Write numbers of another thread mean nothing on this one. An arriving group must wait for a new write of this thread, which
 * comes after its earlier writes.
 */
function checkRenumbered({ group }: GroupTransfer, { before, step }: ThreadStep, broken: Broken): void {
  const { raft } = radixGet(step.state.groups, group.raft.group) ?? {};
  for (const { write } of raft === undefined ? [] : fifoToArray(raft.unsynced)) {
    if (write <= before.lastWrite || write !== step.state.lastWrite)
      broken(
        'groups wait for writes of their thread',
        `group ${group.raft.group} arrives with write ${step.state.lastWrite}, and waits for write ${write}`,
      );
  }
}

const LOSES_NOTHING = 'a move loses nothing';

/** Checks that a leader's ephemeral state survives a turn in which its group leaves or reaches a thread. */
function checkKept(before: GroupState, after: GroupState | undefined, broken: Broken): void {
  if (after === undefined || before.ledIn === undefined || after.raft.role !== 'leader') return;
  if (after.raft.term !== before.ledIn) return;
  const lost = (what: string): never => broken(LOSES_NOTHING, `group ${after.raft.group} has lost ${what}`);
  for (const actor of ['keyValues', 'locks'] as const) {
    const [old, now] = [
      before[actor]?.ephemeral.state.applied ?? 0,
      after[actor]?.ephemeral.state.applied ?? 0,
    ];
    if (now < old) lost(actor === 'locks' ? 'ephemeral locks' : 'ephemeral keys');
  }
  if (
    after.raft.lease.until < before.raft.lease.until &&
    after.raft.askedToCampaign === before.raft.askedToCampaign
  )
    lost('its lease');
  radixForEach(before.waiting, ({ requestId }, index) => {
    if (index > after.partition.applied && radixGet(after.waiting, index) === undefined)
      lost(`request ${requestId}`);
  });
}
