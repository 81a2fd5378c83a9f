/**
 * The process of a node: its start, its inbox, its turns and their effects. Events wait in the inbox while the node is busy or paused,
 * and one turn takes them all, or only the oldest if events have a cost. `takeTurn` decides how long a turn keeps the node busy.
 *
 * The observer sees each step before any of its effects is performed, so a check fails before the world has acted on the mistake.
 */

import type { Boot, HostEffect, HostEvent, Turn } from '../../core/machine/machine.js';
import type { NodeId } from '../../core/machine/units.js';
import { draw } from './chance.js';
import { readClocks } from './clock.js';
import { crashNode } from './crashes.js';
import { startRead, startSync } from './disk-requests.js';
import { bootRecords, enqueueWrite, readRecord } from './disk.js';
import { pushEvent } from './event-queue.js';
import { countEffect } from './fault-effects.js';
import { armTimer, restartClock } from './node-clocks.js';
import { sendDurable, sendAll } from './sending.js';
import { callAt, nodeOf, NOTHING, PropertyBroken, type SimNode, type World } from './state.js';

const NOT_BUGGIFIED: readonly string[] = [];

/** Hands an event to a node, which takes it when it is free. */
export function arrive<S, M, Q, A, D>(
  world: World<S, M, Q, A, D>,
  node: SimNode<S, M, Q, A, D>,
  event: HostEvent<M, Q, D>,
): void {
  if (node.state === undefined) return;
  // The inbox is a shared empty list until an event comes. A literal avoids the spare capacity that a first `push` would
  // allocate.
  if (node.inbox.length === 0) node.inbox = [event];
  else node.inbox.push(event);
  // Any event for a paused node schedules a turn, even one that could wait. The messages that the node holds back during the
  // pause are sent in that turn.
  node.needsTurn ||= world.nowUs < node.pausedUntilUs || node.machine.mayWait?.(node.state, event) !== true;
  takeTurnIfFree(world, node);
}

/** Gives a client's request to a node, with a new token. The request is dropped if the node is down. */
export function receiveRequest<S, M, Q, A, D>(
  world: World<S, M, Q, A, D>,
  node: SimNode<S, M, Q, A, D>,
  request: Q,
  answered: (answer: A) => void,
): void {
  if (node.state === undefined || world.divert?.(node.id, request, answered) === true) return;
  node.requests += 1;
  const token = node.requests;
  node.waiting.set(token, answered);
  arrive(world, node, { type: 'RequestReceived', token, request });
}

export function takeTurnIfFree<S, M, Q, A, D>(
  world: World<S, M, Q, A, D>,
  node: SimNode<S, M, Q, A, D>,
): void {
  if (!node.needsTurn || node.readyScheduled) return;
  if (world.nowUs < node.busyUntilUs) {
    node.readyScheduled = true;
    pushEvent(world.queue, node.busyUntilUs, { type: 'Ready', node: node.id, run: node.run });
    return;
  }
  takeTurn(world, node);
}

function takeTurn<S, M, Q, A, D>(world: World<S, M, Q, A, D>, node: SimNode<S, M, Q, A, D>): void {
  if (node.state === undefined) return;
  sendDurable(world, node);
  const leavesEvents = node.eventUs > 0 && node.inbox.length > 1;
  const events = leavesEvents ? node.inbox.splice(0, 1) : node.inbox;
  if (!leavesEvents) node.inbox = NOTHING;
  node.needsTurn = leavesEvents;
  node.busyUntilUs = Math.max(node.busyUntilUs, world.nowUs + node.turnUs + node.eventUs);
  takeTurnWith(world, node, events);
  if (leavesEvents) takeTurnIfFree(world, node);
}

/** Takes a turn with these events, regardless of the inbox and of whether the node is busy. This is the turn of another thread. */
export function takeTurnWith<S, M, Q, A, D>(
  world: World<S, M, Q, A, D>,
  node: SimNode<S, M, Q, A, D>,
  events: readonly HostEvent<M, Q, D>[],
): void {
  const before = node.state;
  if (before === undefined) return;
  const key = countTurn(world, node);
  world.events += events.length;
  const now = readClocks(node.clock, world.nowUs);
  const entropy = draw(node.entropy, key);
  if (world.bends === undefined || node.calm) {
    step(world, node, before, { now, entropy, events }, NOT_BUGGIFIED);
    return;
  }
  const bent: string[] = [];
  step(world, node, before, { now, entropy, events, bend: world.bends(node.id, key, bent) }, bent);
}

/** A node may take this number of turns in one microsecond without changing the draws of the next microsecond. */
const TURNS_AT_ONCE = 16;

/** Counts a new turn, and returns the counter from which its random draws are derived. No two turns of a node get the same counter. */
function countTurn<S, M, Q, A, D>(world: World<S, M, Q, A, D>, node: SimNode<S, M, Q, A, D>): number {
  node.turns += 1;
  if (world.settings.draws === undefined) return node.turns;
  node.turnKey = Math.max((node.turnKey ?? 0) + 1, world.nowUs * TURNS_AT_ONCE);
  return node.turnKey;
}

function step<S, M, Q, A, D>(
  world: World<S, M, Q, A, D>,
  node: SimNode<S, M, Q, A, D>,
  before: S,
  turn: Turn<HostEvent<M, Q, D>>,
  bent: readonly string[],
): void {
  const taken = node.machine.step(before, turn);
  node.state = taken.state;
  world.observer.stepped(node.id, before, turn, taken, bent);
  const afterwards = world.onStep?.(node.id, before, turn.events, taken);
  perform(world, node, taken.effects);
  afterwards?.();
}

function perform<S, M, Q, A, D>(
  world: World<S, M, Q, A, D>,
  node: SimNode<S, M, Q, A, D>,
  effects: readonly HostEffect<M, A, D>[],
): void {
  let wrote = false;
  for (const effect of effects) {
    switch (effect.type) {
      case 'Send':
        if ((effect.after ?? 0) > node.durableWrite) node.heldSends.push(effect);
        else sendAll(world, node.id, effect);
        break;
      case 'Persist':
        enqueueWrite(node.disk, effect);
        wrote = true;
        break;
      case 'Read':
        startRead(world, node, effect);
        break;
      case 'SetTimer':
        node.timerAt = effect.at;
        armTimer(world, node);
        break;
      case 'Reply': {
        const answered = node.waiting.get(effect.token);
        node.waiting.delete(effect.token);
        answered?.(effect.answer);
        break;
      }
      case 'Halt':
        halt(world, node, effect.reason);
        return;
    }
  }
  if (!wrote) return;
  const { crashAtWrite } = node;
  if (crashAtWrite === undefined) startSync(world, node);
  else {
    node.crashAtWrite = undefined;
    crashAtWrite();
  }
}

/** Handles a node that halts itself. After a disk fault, the node is restarted. Any other halt fails the run. */
function halt<S, M, Q, A, D>(
  world: World<S, M, Q, A, D>,
  node: SimNode<S, M, Q, A, D>,
  reason: string,
): void {
  if (!node.mayHalt) throw new PropertyBroken('a node halted', `node ${node.id} halted: ${reason}`);
  crashNode(world, node.id);
  callAt(world, world.nowUs + world.settings.host.restartMs * 1_000, () => startNode(world, node.id));
}

/** Starts a spare node for the first time, with an empty disk. From then on it restarts like any other node. */
export function startSpare<S, M, Q, A, D>(world: World<S, M, Q, A, D>, id: NodeId): void {
  nodeOf(world, id).idle = false;
  startNode(world, id);
}

/** Starts a node that is down, from what its disk holds, unless that cannot be trusted. */
export function startNode<S, M, Q, A, D>(world: World<S, M, Q, A, D>, id: NodeId): void {
  const node = nodeOf(world, id);
  if (node.state !== undefined || node.idle) return;
  if (node.refuses !== undefined) {
    countEffect(world.felt, 'start refused');
    return;
  }
  const boot = beginBoot(world, node);
  const step = node.machine.start(boot);
  node.state = step.state;
  world.observer.started(id, boot, step, node.version);
  const afterwards = world.onStep?.(id, undefined, NOTHING, step);
  perform(world, node, step.effects);
  afterwards?.();
  if (node.disk.low > 0) reportSpace(world, node);
}

/** Begins a new run of a node, and returns the boot input of its machine. */
export function beginBoot<S, M, Q, A, D>(world: World<S, M, Q, A, D>, node: SimNode<S, M, Q, A, D>): Boot<D> {
  node.run += 1;
  node.busyUntilUs = world.nowUs;
  node.pausedUntilUs = 0;
  node.mayHalt = false;
  node.clock = restartClock(world, node);
  return {
    now: readClocks(node.clock, world.nowUs),
    entropy: draw(node.entropy, countTurn(world, node)),
    incarnation: `${node.id}.${node.run}`,
    stored: bootRecords(node.disk).map(({ key, value }) => ({
      key,
      value: readRecord(node.disk, key) ?? value,
    })),
  };
}

/** The host of a node that is up tells it how much free space the disk has, as a real one does at each start and change. */
export function reportSpace<S, M, Q, A, D>(world: World<S, M, Q, A, D>, node: SimNode<S, M, Q, A, D>): void {
  if (world.reportSpace === undefined || node.state === undefined) return;
  const isLow = node.disk.low > 0;
  if (isLow) countEffect(world.felt, 'LowDisk');
  receiveRequest(world, node, world.reportSpace(isLow), () => undefined);
}

/** Pauses a process. Its inputs wait, and are handled in one turn when it resumes. */
export function pauseNode<S, M, Q, A, D>(world: World<S, M, Q, A, D>, id: NodeId, untilUs: number): void {
  const node = nodeOf(world, id);
  node.busyUntilUs = Math.max(node.busyUntilUs, untilUs);
  node.pausedUntilUs = Math.max(node.pausedUntilUs, untilUs);
}

/** Lets a process that is paused or busy go on at once. */
export function wakeNode<S, M, Q, A, D>(world: World<S, M, Q, A, D>, node: SimNode<S, M, Q, A, D>): void {
  node.busyUntilUs = Math.min(node.busyUntilUs, world.nowUs);
  node.pausedUntilUs = 0;
  pushEvent(world.queue, world.nowUs, { type: 'Ready', node: node.id, run: node.run });
}
