/**
 * A node with several threads as one pure state machine: the core's machines of its threads, and the channels that carry posts
 * (messages) between them.
 *
 * Each turn is the turn of one thread. Special events from `host.ts`, called orders, say which thread that is and how many posts
 * have arrived. So the simulator, traces and replays need to know nothing of threads, and a trace holds no post.
 *
 * The state is that of the main thread, except that `groups` has the full state of every Raft group, whichever thread runs it.
 */

import type { NodeOptions, ThreadedNodeOptions } from '../../../core/settings/options.js';
import { finish, mixNumber } from '../../../core/data/digest.js';
import {
  radixDelete,
  radixFirstDifference,
  radixGet,
  radixSet,
} from '../../../core/collections/radix-array.js';
import { withFields } from '../../../core/collections/with-fields.js';
import type { Step, Turn } from '../../../core/machine/machine.js';
import { MAIN_THREAD, threadAddress, threadOfAddress } from '../../../core/messages/thread-post.js';
import type { NodeEffect, NodeEvent, NodeMachine } from '../../../core/node/host.js';
import type { NodeState } from '../../../core/node/state.js';
import { originOf, tokenOnMain } from '../../../core/node/threads/direct.js';
import type { GroupTransfer } from '../../../core/node/threads/parcel.js';
import { moveEvent, type PostToMain, type PostToWorker } from '../../../core/node/threads/posts.js';
import { createWorkerThread } from '../../../core/node/threads/worker-thread.js';
import { copyOf } from './copy.js';
import { orderIn } from './orders.js';
import type { ThreadSettings } from './settings.js';

export interface ThreadedState extends NodeState {
  /** The state of each thread. */
  readonly machines: readonly NodeState[];
  /** By worker: the messages in flight from the main thread to it. `toMain` has those in the other direction. */
  readonly toWorkers: readonly (readonly PostToWorker[])[];
  readonly toMain: readonly (readonly PostToMain[])[];
}

/** A message between the main thread and a worker thread, with the number of that worker. */
export interface Posted {
  readonly worker: number;
  readonly post: PostToMain | PostToWorker;
}

/** The step of one thread in a turn of its node. */
export interface ThreadStep {
  readonly thread: number;
  readonly before: NodeState;
  readonly step: Step<NodeState, NodeEffect>;
  readonly received: readonly Posted[];
  readonly sent: readonly Posted[];
}

export interface ThreadedStep extends Step<ThreadedState, NodeEffect> {
  readonly taken: ThreadStep;
}

export function isThreaded(state: NodeState): state is ThreadedState {
  return 'machines' in state;
}

/** The state as the main thread has it. */
export function mainStateOf(state: NodeState): NodeState {
  return isThreaded(state) ? (state.machines[MAIN_THREAD] as NodeState) : state;
}

/** The clients' requests that workers have passed on, and that the main thread has not received yet. */
export function requestsInTransit(state: NodeState): readonly NodeEvent[] {
  const mail = isThreaded(state) ? state.toMain.flat().flatMap((post) => post.mail) : [];
  return mail.flatMap((message) =>
    message.type === 'ClientRequested'
      ? ({ type: 'RequestReceived', token: message.token, request: message.request } as const)
      : [],
  );
}

/** @param createMain makes the machine of the main thread. */
export function createThreadedNode(
  options: NodeOptions,
  { least, most, copiesParcels }: ThreadSettings,
  createMain: (options: ThreadedNodeOptions) => NodeMachine,
): NodeMachine {
  const known: NodeMachine[][] = [];
  const machineOf = (threads: number, thread: number): NodeMachine =>
    ((known[threads] ??= [])[thread] ??=
      thread === MAIN_THREAD ? createMain({ ...options, threads }) : createWorkerThread(options, thread));
  return {
    start(boot) {
      const threads = least + (finish(mixNumber(boot.entropy, most)) % (most - least + 1));
      const main = machineOf(threads, MAIN_THREAD).start(boot);
      const machines = Array.from({ length: threads }, (_, thread) => {
        if (thread === MAIN_THREAD) return main.state;
        const own = { ...boot, incarnation: `${boot.incarnation}/${thread}`, stored: [] };
        return machineOf(threads, thread).start(own).state;
      });
      const empty = machines.map(() => []);
      return { ...main, state: stateOf(main.state.groups, machines, empty, empty) };
    },
    step: (state, turn) => stepThread(machineOf, copiesParcels, state as ThreadedState, turn),
    mayWait(state, event) {
      const main = machineOf((state as ThreadedState).machines.length, MAIN_THREAD);
      return main.mayWait?.(mainStateOf(state), event) === true;
    },
  };
}

function stateOf(
  groups: NodeState['groups'],
  machines: ThreadedState['machines'],
  toWorkers: ThreadedState['toWorkers'],
  toMain: ThreadedState['toMain'],
): ThreadedState {
  const halted = machines.some((machine) => machine.halted);
  return Object.assign({}, machines[MAIN_THREAD], { halted, groups, machines, toWorkers, toMain });
}

function stepThread(
  machineOf: (threads: number, thread: number) => NodeMachine,
  copiesParcels: boolean,
  state: ThreadedState,
  turn: Turn<NodeEvent>,
): ThreadedStep {
  let { toWorkers, toMain } = state;
  let thread = MAIN_THREAD;
  const received: Posted[] = [];
  const events: NodeEvent[] = [];
  const receive = (worker: number, from: number, queued: Posted['post']): void => {
    const isCopied = copiesParcels && queued.parcels.length > 0;
    const post = isCopied ? { ...queued, parcels: copyOf(queued.parcels) } : queued;
    received.push({ worker, post });
    const message = { type: 'ThreadPost', body: post } as const;
    events.push({ type: 'MessageReceived', from: threadAddress(from), message });
  };
  for (const event of turn.events) {
    const order = orderIn(event);
    if (order === undefined) {
      const isDirect = event.type === 'RequestReceived' && thread !== MAIN_THREAD;
      events.push(isDirect ? { ...event, token: originOf(event.token).token } : event);
    } else if (order.type === 'Move') events.push(moveEvent(order.group, order.thread));
    else if (order.type === 'Run') {
      ({ thread } = order);
      const queue = toWorkers[thread] ?? [];
      for (const post of queue.slice(0, order.posts)) receive(thread, MAIN_THREAD, post);
      toWorkers = toWorkers.with(thread, queue.slice(order.posts));
    } else {
      const queue = toMain[order.thread] ?? [];
      for (const post of queue.slice(0, 1)) receive(order.thread, order.thread, post);
      toMain = toMain.with(order.thread, queue.slice(1));
    }
  }

  const before = state.machines[thread] as NodeState;
  const step = machineOf(state.machines.length, thread).step(before, withFields(turn, { events }));

  const sent: Posted[] = [];
  const effects: NodeEffect[] = [];
  for (const effect of step.effects) {
    const to = effect.type === 'Send' ? threadOfAddress(effect.to) : undefined;
    if (effect.type === 'Send' && to !== undefined) {
      const worker = to === MAIN_THREAD ? thread : to;
      for (const message of effect.messages) {
        const post = (message as { readonly body: unknown }).body as PostToMain & PostToWorker;
        sent.push({ worker, post });
        if (to === MAIN_THREAD) toMain = toMain.with(worker, [...(toMain[worker] ?? []), post]);
        else toWorkers = toWorkers.with(worker, [...(toWorkers[worker] ?? []), post]);
      }
    } else if (thread === MAIN_THREAD) effects.push(effect);
    else if (effect.type === 'Reply') effects.push({ ...effect, token: tokenOnMain(thread, effect.token) });
    // Drop a worker's `SetTimer`: the simulator has only one timer for each node. `host.ts` reads the worker's timer from
    // `taken`.
    else if (effect.type !== 'SetTimer') effects.push(effect);
  }

  const taken = { thread, before, step, received, sent };
  const machines = state.machines.with(thread, step.state);
  const next = stateOf(groupsAfter(state.groups, taken), machines, toWorkers, toMain);
  return { ...step, state: next, effects, taken };
}

const NO_PARCELS: readonly GroupTransfer[] = [];

export function parcelsIn(posts: readonly Posted[]): readonly GroupTransfer[] {
  for (const { post } of posts) if (post.parcels.length > 0) return posts.flatMap((one) => one.post.parcels);
  return NO_PARCELS;
}

/** The node's groups after a thread's turn. A group that is moving between threads has the state with which it left. */
function groupsAfter(
  all: NodeState['groups'],
  { thread, before, step, sent }: ThreadStep,
): NodeState['groups'] {
  const [old, own] = [before.groups, step.state.groups];
  // Until the first move, the main thread has all groups, so its table is the result. That is not so in a turn that halts: a
  // group that it had removed for a move is never sent.
  const isAll = thread === MAIN_THREAD && all === old && !step.state.halted;
  let groups = isAll ? own : all;
  if (!isAll && old !== own) {
    let id = radixFirstDifference(old, own, 0);
    for (; id !== undefined; id = radixFirstDifference(old, own, id + 1)) {
      const group = radixGet(own, id);
      if (group === undefined && thread === MAIN_THREAD) groups = radixDelete(groups, id);
      else if (group !== undefined && group.away === undefined) groups = radixSet(groups, id, group);
    }
  }
  for (const { group } of parcelsIn(sent)) groups = radixSet(groups, group.raft.group, group);
  return groups;
}
