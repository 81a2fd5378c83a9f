/**
 * Injects the faults of a scenario into a world.
 *
 * Each fault is counted when it is injected (the counter "Isolate struck"), and again when it has an effect (see
 * `world/fault-effects.ts`).
 */

import { nodeId, type NodeId } from '../../core/machine/units.js';
import { isOrder, type Fault, type MemberFault, type Target } from '../scenario/fault.js';
import { canActOn, kindOf, nameOf } from '../scenario/fault-kinds.js';
import type { ClockChange } from '../scenario/schedule.js';
import { withoutRules } from '../scenario/timed-rules.js';
import { countEffect, INJECTED } from '../world/fault-effects.js';
import { beginSquall, cutLink, endSquall, linkOf, mendLink } from '../world/network.js';
import { crashNode, destroyDisk, rotDisk, swapDisk } from '../world/crashes.js';
import { resumeDisk } from '../world/disk-requests.js';
import { setClock } from '../world/node-clocks.js';
import { pauseNode, receiveRequest, reportSpace, startNode, startSpare } from '../world/turns.js';
import { callAt, nodeOf, type SimNode, type World } from '../world/state.js';
import { isInGroup } from './node-groups.js';
import type { Operator } from './operator.js';

/** Says whether a node in this state leads a group, so that faults can target leaders. */
export type LeaderOf<State> = (state: State, group: number, node: number) => boolean;

const MS = 1_000;

/**
 * Schedules all faults, except step rules and faults that wait for a step (`step-faults.ts`).
 *
 * @param operator performs membership changes, and suppresses faults that would destroy too much data. Without one, neither
 * happens.
 */
export function scheduleFaults<S, M, Q, A, D>(
  world: World<S, M, Q, A, D>,
  faults: readonly Fault[],
  leads: LeaderOf<S>,
  operator?: Operator,
): void {
  for (const fault of withoutRules(faults)) {
    if (fault.atStep !== undefined) continue;
    callAt(world, fault.atMs * MS, () => {
      if (!world.calm) inject(world, fault, leads, operator);
    });
  }
}

/** Schedules the scenario's `Lose` interventions. Call it before the nodes start, so that their first messages are counted. */
export function scheduleLosses<S, M, Q, A, D>(world: World<S, M, Q, A, D>): void {
  for (const loss of world.settings.interventions ?? []) {
    if (loss.type !== 'Lose') continue;
    const link = linkOf(world.network, loss.from, loss.to);
    callAt(world, loss.atUs, () => (link.losses = [...link.losses, loss.nth]));
  }
}

/** Injects a fault now. A fault that does not apply to the system is counted as refused, and not as injected. */
export function inject<S, M, Q, A, D>(
  world: World<S, M, Q, A, D>,
  fault: Fault,
  leads: LeaderOf<S>,
  operator: Operator | undefined,
): void {
  if (isOrder(fault) ? operator === undefined : fault.type === 'LowDisk' && world.reportSpace === undefined)
    return countEffect(world.felt, `${fault.type} refused`);
  if (fault.type === 'OperatorStep') {
    if (operator?.takeStep === undefined) return countEffect(world.felt, `${nameOf(fault)} refused`);
    return operator.takeStep(fault, (node) => begin(world, fault, node));
  }
  const isFatal = destroys(fault) && (operator?.canLose(fault.node) === false || isHidden(world, fault));
  if (isFatal || (fault.type === 'Blackout' && world.mayStop !== undefined))
    return countEffect(world.felt, `${fault.type} held back`);
  const stops = fault.type === 'BitRot' || fault.type === 'LoseDisk' || fault.type === 'Upgrade';
  if (stops && !mayStop(world, fault, fault.node)) return;
  if ('target' in fault) {
    const target = resolve(world, fault.target, leads);
    if (target === undefined) return;
    if (!canActOn(fault, world.hosts[target - 1] ?? 'machine'))
      return countEffect(world.felt, `${nameOf(fault)} refused`);
    if ((fault.type === 'Crash' || fault.type === 'Signal') && !mayStop(world, fault, target)) return;
    begin(world, fault, target);
    injectAtNode(world, fault, nodeOf(world, target));
    return;
  }
  begin(world, fault);
  switch (fault.type) {
    case 'Squall':
      beginSquall(world.network, fault);
      callAt(world, fault.untilMs * MS, () => endSquall(world.network, fault));
      return;
    case 'MessageFault': {
      const { messageFaults } = world.network;
      messageFaults.push(fault);
      callAt(world, fault.untilMs * MS, () => messageFaults.splice(messageFaults.indexOf(fault), 1));
      return;
    }
    case 'Split':
    case 'Partial':
    case 'Bridge':
      return cut(world, fault, fault.untilMs);
    case 'SlowLink': {
      const link = linkOf(world.network, fault.from, fault.to);
      const slow = (byUs: number): void => {
        link.lagUs += byUs;
        link.ownLagUs += byUs;
      };
      slow(fault.delayMs * MS);
      callAt(world, fault.untilMs * MS, () => slow(-fault.delayMs * MS));
      return;
    }
    case 'Blackout':
      countEffect(world.felt, fault.type);
      for (const { id } of world.nodes) {
        crashNode(world, id);
        const gapMs = Math.floor(((fault.untilMs - fault.atMs) * id) / world.nodes.length);
        callAt(world, (fault.atMs + gapMs) * MS, () => startNode(world, id));
      }
      return;
    case 'BitRot':
      return damageDisk(world, fault, operator);
    case 'LoseDisk':
      countEffect(world.felt, 'LoseDisk');
      return destroyDisk(world, nodeId(fault.node), 'everything that was on its disk is gone');
    case 'SwapDisk':
      return exchangeDisk(world, fault, operator);
    case 'Upgrade': {
      const node = nodeOf(world, fault.node);
      countEffect(world.felt, fault.type);
      crashNode(world, node.id);
      node.machine = world.machineOf(node.id, fault.version);
      node.version = fault.version;
      startAfter(world, node, fault.downMs);
      return;
    }
    case 'Join':
    case 'Promote':
    case 'Leave':
    case 'Replace':
    case 'Reshape':
    case 'Transfer':
    case 'HandOver':
      return order(world, fault, operator);
  }
}

/** Whether the system allows that this node is down now. */
function mayStop<S, M, Q, A, D>(world: World<S, M, Q, A, D>, { type }: Fault, node: number): boolean {
  if (world.mayStop?.(nodeId(node)) !== false) return true;
  countEffect(world.felt, `${type} held back`);
  return false;
}

/**
 * Damages a node's stored data, and restarts the node, because damage shows at a start. If nodes check their disks' identity, the
 * node then sets its data aside and starts with an empty disk. Otherwise, or if its peers could not detect the loss, it stays
 * down.
 */
function damageDisk<S, M, Q, A, D>(
  world: World<S, M, Q, A, D>,
  fault: Extract<Fault, { readonly type: 'BitRot' }>,
  operator: Operator | undefined,
): void {
  const node = nodeOf(world, fault.node);
  const wasDown = node.refuses !== undefined;
  rotDisk(world, node.id, fault.how);
  if (!wasDown && node.refuses !== undefined && operator?.mayForget(node.id, NO_RECORDS) === true) {
    countEffect(world.felt, 'damaged data set aside');
    node.refuses = undefined;
    swapDisk(world, node.id, NO_RECORDS);
  }
  startNode(world, node.id);
}

const NO_RECORDS: ReadonlyMap<string, never> = new Map<string, never>();

/** Gives a node another disk: temporarily that of its neighbour, or permanently an empty one or an older copy of its own. */
function exchangeDisk<S, M, Q, A, D>(
  world: World<S, M, Q, A, D>,
  fault: Extract<Fault, { readonly type: 'SwapDisk' }>,
  operator: Operator | undefined,
): void {
  const node = nodeOf(world, fault.node);
  const { durable } = node.disk;
  const exchange = (records: ReadonlyMap<string, D>): void => {
    countEffect(world.felt, fault.type);
    countEffect(world.felt, `disk swapped: ${fault.disk}`);
    swapDisk(world, node.id, records);
  };
  if (node.idle || node.refuses !== undefined || operator?.knowsDisks === false) return;
  switch (fault.disk) {
    case 'empty':
    case 'older copy': {
      const records = new Map(fault.disk === 'empty' ? [] : durable);
      callAt(world, world.nowUs + (fault.disk === 'empty' ? 0 : fault.ageMs * MS), () => {
        if (world.calm || node.refuses !== undefined || node.disk.isForeign) return;
        if (operator?.mayForget(node.id, records) === false)
          return countEffect(world.felt, 'SwapDisk held back');
        if (!mayStop(world, fault, node.id)) return;
        exchange(records);
        for (const listener of world.listeners)
          listener.diskSwapped?.(
            node.id,
            fault.disk === 'empty' ? undefined : world.nowUs - fault.ageMs * MS,
          );
        startAfter(world, node, fault.downMs);
      });
      return;
    }
    case 'of another node': {
      const other = nodeOf(world, 1 + (node.id % world.nodes.length));
      if (node.disk.isForeign || other.disk.isForeign || other.disk.durable.size === 0) return;
      if (!mayStop(world, fault, node.id)) return;
      crashNode(world, node.id);
      const own = new Map(durable);
      exchange(other.disk.durable);
      node.disk.isForeign = true;
      startNode(world, node.id);
      callAt(world, world.nowUs + fault.downMs * MS, () => {
        swapDisk(world, node.id, own);
        node.disk.isForeign = false;
        startNode(world, node.id);
      });
    }
  }
}

/** Whether the fault destroys a disk for good. Without membership changes, the scenario was drawn so that the cluster can survive it. */
function destroys(
  fault: Fault,
): fault is Extract<Fault, { readonly type: 'BitRot' | 'LoseDisk' | 'Replace' }> {
  return fault.type === 'BitRot' || fault.type === 'LoseDisk' || fault.type === 'Replace';
}

/**
 * Whether the fault is a `BitRot` on a node that currently has another node's disk. The damage would go unnoticed, because the
 * node refuses that disk before it reads it.
 */
function isHidden<S, M, Q, A, D>(world: World<S, M, Q, A, D>, { type, ...fault }: Fault): boolean {
  return type === 'BitRot' && 'node' in fault && nodeOf(world, fault.node).disk.isForeign;
}

/** Performs an operator's action. Joining nodes are started first, so that the cluster can reach them. */
function order<S, M, Q, A, D>(
  world: World<S, M, Q, A, D>,
  fault: Exclude<MemberFault, { readonly type: 'OperatorStep' }>,
  operator: Operator | undefined,
): void {
  if (operator === undefined) return;
  const wish: Operator['wish'] = (wished, node, then) =>
    operator.wish(wished, node, (how) => {
      if (how === 'done') countEffect(world.felt, fault.type);
      then?.(how);
    });
  const start = (node: number): void => {
    countEffect(world.felt, 'spare started');
    startSpare(world, nodeId(node));
  };
  const stopLater = (nodes: readonly number[], afterMs: number): void => {
    for (const node of nodes) callAt(world, world.nowUs + afterMs * MS, () => operator.stopForGood(node));
  };
  switch (fault.type) {
    case 'Join':
      start(fault.node);
      return wish(
        { type: 'Change', add: [{ node: fault.node, role: fault.role }], promote: [], remove: [] },
        undefined,
      );
    case 'Promote':
      return wish({ type: 'Change', add: [], promote: [fault.node], remove: [] }, undefined);
    case 'Leave':
      return wish({ type: 'Change', add: [], promote: [], remove: [fault.node] }, undefined, (how) => {
        if (how === 'done') stopLater([fault.node], fault.stopAfterMs);
      });
    case 'Replace':
      destroyDisk(world, nodeId(fault.node), 'its machine died, and was replaced');
      start(fault.spare);
      return wish(
        { type: 'Change', add: [{ node: fault.spare, role: 'voter' }], promote: [], remove: [fault.node] },
        undefined,
      );
    case 'Reshape': {
      fault.join.forEach(start);
      const add = fault.join.map((node) => ({ node, role: 'voter' as const }));
      return wish({ type: 'Change', add, promote: [], remove: fault.leave }, undefined, (how) => {
        if (how === 'done') stopLater(fault.leave, fault.stopAfterMs);
      });
    }
    case 'Transfer':
      return wish({ type: 'Transfer', group: fault.group, node: fault.node }, undefined);
    case 'HandOver': {
      const { node, downMs } = fault;
      return wish({ type: 'HandOver' }, node, (how) => {
        if (how === 'given up' || world.calm) return;
        crashNode(world, nodeId(node));
        startAfter(world, nodeOf(world, node), downMs);
      });
    }
  }
}

function begin<S, M, Q, A, D>(world: World<S, M, Q, A, D>, fault: Fault, target?: number): void {
  const { underWay } = world;
  for (const listener of world.listeners) listener.faultInjected?.(fault, target);
  const name = nameOf(fault);
  countEffect(world.felt, `${name}${INJECTED}`);
  if (!('untilMs' in fault)) return;
  underWay.push(name);
  callAt(world, fault.untilMs * MS, () => underWay.splice(underWay.indexOf(name), 1));
}

function injectAtNode<S, M, Q, A, D>(
  world: World<S, M, Q, A, D>,
  fault: Extract<Fault, { readonly target: Target }>,
  node: SimNode<S, M, Q, A, D>,
): void {
  const target = node.id;
  const later = (undo: () => void): void => {
    if ('untilMs' in fault) callAt(world, fault.untilMs * MS, undo);
  };
  const pass = (isOver: boolean): boolean => {
    const request = world.passFault?.(fault, isOver);
    if (request !== undefined) receiveRequest(world, node, request, () => undefined);
    return request !== undefined;
  };
  if (pass(false)) {
    later(() => pass(true));
    // The machine applies the fault itself, so the simulator is done. Only a `SlowDisk`, and a `FullDisk` without `freeBytes`,
    // also act on the simulated disk's syncs.
    if (fault.type !== 'SlowDisk' && (fault.type !== 'FullDisk' || fault.freeBytes !== undefined)) return;
  }
  switch (fault.type) {
    case 'Isolate':
    case 'Deafen':
    case 'Mute':
      return cut(world, fault, fault.untilMs, target);
    case 'Flap':
      for (let atMs = fault.atMs; atMs < fault.untilMs; atMs += 2 * fault.periodMs)
        callAt(world, atMs * MS, () =>
          cut(world, fault, Math.min(fault.untilMs, atMs + fault.periodMs), target),
        );
      return;
    case 'Lag':
      for (const { id } of world.nodes) linkOf(world.network, id, target).lagUs += fault.delayMs * MS;
      return later(() => {
        for (const { id } of world.nodes) linkOf(world.network, id, target).lagUs -= fault.delayMs * MS;
      });
    case 'Throttle':
      for (const { id } of world.nodes) {
        linkOf(world.network, target, id).bytesPerSecond = fault.bytesPerSecond;
      }
      return later(() => {
        for (const { id } of world.nodes) {
          linkOf(world.network, target, id).bytesPerSecond = world.settings.network.bytesPerSecond;
        }
      });
    case 'SlowDisk':
      node.disk.slowUs += fault.syncMs * MS;
      return later(() => {
        if (!node.calm) node.disk.slowUs -= fault.syncMs * MS;
      });
    case 'StuckDisk':
      node.disk.stuck += 1;
      return later(() => {
        if (node.calm) return;
        node.disk.stuck -= 1;
        resumeDisk(world, node);
      });
    case 'FullDisk':
      node.disk.full += 1;
      return later(() => {
        if (!node.calm) node.disk.full -= 1;
      });
    case 'LowDisk':
      node.disk.low += 1;
      if (node.disk.low === 1) reportSpace(world, node);
      return later(() => {
        if (node.calm) return;
        node.disk.low -= 1;
        if (node.disk.low === 0) reportSpace(world, node);
      });
    case 'FailSync':
      node.disk.failNext = true;
      return;
    case 'TornWrite':
    case 'CrashAtWrite':
      node.crashAtWrite = () => {
        if (!mayStop(world, fault, target)) return resumeDisk(world, node);
        countEffect(world.felt, fault.type);
        crashNode(world, target, fault.type === 'TornWrite');
        startAfter(world, node, fault.downMs);
      };
      return;
    case 'ClockJump':
      countEffect(world.felt, fault.type);
      return setClock(world, node, { addWallMs: fault.wallMs, addMonotonicMs: fault.monotonicMs });
    case 'ClockFreeze':
      return disturbClock(
        world,
        node,
        fault,
        () => ({ frozen: true }),
        () => ({ frozen: false }),
      );
    case 'ClockDrift':
      node.drifts.push(fault.driftPpm);
      return disturbClock(
        world,
        node,
        fault,
        () => ({ driftPpm: fault.driftPpm }),
        () => {
          const place = node.drifts.indexOf(fault.driftPpm);
          if (place >= 0) node.drifts.splice(place, 1);
          return { driftPpm: node.drifts[node.drifts.length - 1] ?? node.driftPpm };
        },
      );
    case 'Crash':
    case 'Signal':
      countEffect(world.felt, fault.type);
      crashNode(world, target);
      return later(() => startNode(world, target));
    case 'CrashLoop':
      for (let atMs = fault.atMs; atMs < fault.untilMs; atMs += fault.upMs + fault.downMs) {
        callAt(world, atMs * MS, () => {
          if (node.calm || !mayStop(world, fault, target)) return;
          countEffect(world.felt, fault.type);
          crashNode(world, target);
          startAfter(world, node, fault.downMs);
        });
      }
      return;
    case 'Pause':
      countEffect(world.felt, fault.type);
      return pauseNode(world, target, fault.untilMs * MS);
    case 'SlowNode':
      countEffect(world.felt, fault.type);
      node.turnUs += fault.turnUs;
      return later(() => {
        if (!node.calm) node.turnUs -= fault.turnUs;
      });
    case 'Deploy':
    case 'KillAtFileChange':
    case 'KillChild':
    case 'SlowReader':
    case 'BreakConnection':
    case 'FailLookups':
    case 'SessionFault':
    case 'Failover':
    case 'ServiceFault':
      return countEffect(world.felt, `${nameOf(fault)} refused`);
  }
}

function disturbClock<S, M, Q, A, D>(
  world: World<S, M, Q, A, D>,
  node: SimNode<S, M, Q, A, D>,
  fault: { readonly type: string; readonly untilMs: number },
  change: () => ClockChange,
  back: () => ClockChange,
): void {
  countEffect(world.felt, fault.type);
  setClock(world, node, change());
  callAt(world, fault.untilMs * MS, () => setClock(world, node, back()));
}

function startAfter<S, M, Q, A, D>(
  world: World<S, M, Q, A, D>,
  node: SimNode<S, M, Q, A, D>,
  downMs: number,
): void {
  callAt(world, world.nowUs + downMs * MS, () => startNode(world, node.id));
}

function cut<S, M, Q, A, D>(
  world: World<S, M, Q, A, D>,
  fault: Fault,
  untilMs: number,
  target?: NodeId,
): void {
  const { cuts } = kindOf(fault);
  const endMs = Math.min(untilMs, world.settings.calm?.atMs ?? Infinity);
  for (const { id: from } of world.nodes) {
    for (const { id: to } of world.nodes) {
      if (from === to || cuts?.(fault, from, to, target) !== true) continue;
      cutLink(world.network, from, to, fault.type, endMs * MS);
      callAt(world, untilMs * MS, () => mendLink(world.network, from, to, fault.type));
    }
  }
}

function resolve<S, M, Q, A, D>(
  world: World<S, M, Q, A, D>,
  target: Target,
  leads: LeaderOf<S>,
): NodeId | undefined {
  if ('node' in target) return nodeId(target.node);
  const group = target.leaderOf;
  return world.nodes.find(
    ({ id, state }) => isInGroup(world.groups, group, id) && state !== undefined && leads(state, group, id),
  )?.id;
}
