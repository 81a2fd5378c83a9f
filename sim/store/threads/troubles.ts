/** The faults of a node's threads: groups move between threads, a thread stalls, or a thread crashes the node. */

import { radixFirstDifference, radixForEach, radixGet } from '../../../core/collections/radix-array.js';
import { groupId, type GroupId, type NodeId } from '../../../core/machine/units.js';
import { MAIN_THREAD } from '../../../core/messages/thread-post.js';
import type { GroupState, NodeState } from '../../../core/node/state.js';
import { threadOfGroup } from '../../../core/node/threads/main-thread.js';
import { isJoint } from '../../../core/raft/configuration.js';
import type { NodeWorld } from '../replicas.js';
import type { KeyValueScenario } from '../settings.js';
import { drawBelow, streamOf, type Stream } from '../../world/chance.js';
import { countEffect } from '../../world/fault-effects.js';
import { crashNode } from '../../world/crashes.js';
import { arrive, startNode } from '../../world/turns.js';
import { callAt, nodeOf } from '../../world/state.js';
import type { ThreadHost } from './host.js';
import { mainStateOf, type ThreadedState, type ThreadStep } from './machine.js';
import { orderEvent } from './orders.js';
import type { ThreadSettings } from './settings.js';

export interface Troubles {
  /** Called after each turn of a thread. */
  stepped(node: NodeId, before: NodeState, after: NodeState, taken: ThreadStep): void;
  /** Orders all of a node's groups back from its workers to the main thread. Returns whether they are all there already. */
  recall(node: NodeId): boolean;
  /** Keeps all groups of this node on the main thread. Undefined lifts the restriction. */
  keepHome(node: NodeId | undefined): void;
}

const MS = 1_000;
/**
 * The factor by which a group is likelier to move to another thread during a rare event, such as an election or a snapshot (see
 * `isRare`).
 */
const RARE = 8;
/**
 * The factor by which a group is likelier to return to the main thread than to leave it. A turn on a worker costs the simulator
 * several steps.
 */
const HOMEWARD = 2;

export function startTroubles(
  world: NodeWorld,
  host: ThreadHost,
  { seed, calm, disk, network, settings: ofNodes }: KeyValueScenario,
  settings: ThreadSettings,
): Troubles {
  const drawer = (purpose: string): ((node: NodeId, bound: number) => number) => {
    const streams = world.nodes.map(({ id }) => streamOf(seed, purpose, id));
    world.otherStreams.push(...streams);
    const draws = streams.map(() => 0);
    return (node, bound) =>
      drawBelow(streams[node - 1] as Stream, bound, (draws[node - 1] = (draws[node - 1] ?? 0) + 1));
  };
  const below = drawer('thread moves');
  const calmUs = calm.atMs * MS;
  let keptHome: NodeId | undefined;
  // The minimum time between two moves of a group. A move restarts disk reads and read confirmations, which would never finish if
  // moves came faster.
  const restUs = (ofNodes.transactions?.orderly === true ? 20 : 3) * (disk.maxSyncUs + network.maxDelayUs);
  /** By node and group: the time before which the group does not move again. */
  const restsUntilUs: number[][] = [];

  function order(node: NodeId, group: GroupId, thread: number): void {
    arrive(world, nodeOf(world, node), orderEvent({ type: 'Move', group, thread }));
  }

  /** Moves a group to a worker, or back to the main thread. */
  function moveLater(node: NodeId, group: GroupId, inUs: number): void {
    callAt(world, world.nowUs + inUs, () => {
      const state = nodeOf(world, node).state as ThreadedState | undefined;
      if (state === undefined || world.calm) return;
      if (threadOfGroup(mainStateOf(state), group) === MAIN_THREAD) {
        if (node !== keptHome) order(node, group, 1 + below(node, state.machines.length - 1));
        return;
      }
      // Do not order back a replica that is about to be deleted. The node must recall it by itself, and the run tests that it
      // does.
      if (state.hosting?.unsettled.includes(group) !== true) order(node, group, MAIN_THREAD);
    });
  }

  function every(
    purpose: string,
    meanMs: number,
    inject: (node: NodeId, draw: (bound: number) => number) => void,
  ): void {
    if (meanMs === 0) return;
    const draw = drawer(purpose);
    const plan = (node: NodeId): void => {
      const atUs = world.nowUs + 1 + draw(node, 2 * meanMs * MS);
      if (atUs >= calmUs) return;
      callAt(world, atUs, () => {
        const state = nodeOf(world, node).state as ThreadedState | undefined;
        if (state !== undefined && state.machines.length > 1) inject(node, (bound) => draw(node, bound));
        plan(node);
      });
    };
    for (const { id } of world.nodes) plan(id);
  }

  every('thread stalls', settings.stallEveryMs, (node, draw) => {
    const thread = draw((nodeOf(world, node).state as ThreadedState).machines.length);
    const ms = 1 + draw(settings.maxStallMs);
    const length = ms > ofNodes.node.electionTimeoutMs ? ' for more than an election timeout' : '';
    countEffect(world.felt, `${thread === MAIN_THREAD ? 'main' : 'worker'} thread stalled${length}`);
    host.stall(node, thread, Math.min(calmUs, world.nowUs + ms * MS));
  });

  every('thread crashes', settings.crashEveryMs, (node) => {
    countEffect(world.felt, 'worker thread crashed its node');
    crashNode(world, node);
    callAt(world, Math.min(calmUs - 1, world.nowUs + world.settings.host.restartMs * MS), () =>
      startNode(world, node),
    );
  });

  return {
    stepped(node, before, after, { thread, step }) {
      if (world.calm || before.groups === after.groups || (after as ThreadedState).machines.length === 1)
        return;
      let id = radixFirstDifference(before.groups, after.groups, 0);
      for (; id !== undefined; id = radixFirstDifference(before.groups, after.groups, id + 1)) {
        const group = radixGet(after.groups, id);
        if (group === undefined || world.nowUs < (restsUntilUs[node]?.[id] ?? 0)) continue;
        const weight = (isRare(group, step.state) ? RARE : 1) * (thread === MAIN_THREAD ? 1 : HOMEWARD);
        if (below(node, 1_000_000) >= weight * settings.moveChance) continue;
        (restsUntilUs[node] ??= [])[id] = world.nowUs + restUs;
        moveLater(node, groupId(id), 0);
        // Sometimes order a second move while the first is in flight or has just finished.
        if (below(node, 6) === 0) moveLater(node, groupId(id), below(node, 2 * settings.maxDelayUs));
      }
    },
    recall(node) {
      const { state } = nodeOf(world, node);
      let isHome = true;
      if (state === undefined) return isHome;
      const { groups, threads } = mainStateOf(state);
      radixForEach(groups, ({ away }, id) => {
        if (away === undefined) return;
        isHome = false;
        if (threads === undefined || radixGet(threads.returning, id) === undefined)
          callAt(world, world.nowUs, () => order(node, groupId(id), MAIN_THREAD));
      });
      return isHome;
    },
    keepHome: (node) => void (keptHome = node),
  };
}

/**
 * Whether the group is in a rare state: an election, a change of leader or members, a snapshot transfer, or a wait for the disk.
 *
 * @param state the state of the thread that has the group.
 */
function isRare({ raft, paging }: GroupState, { sending, receiving, values }: NodeState): boolean {
  return (
    raft.role === 'candidate' ||
    raft.transfer !== undefined ||
    isJoint(raft.config) ||
    (paging?.waits.length ?? 0) > 0 ||
    (values?.waitingReads ?? 0) > 0 ||
    sending.some(({ group }) => group === raft.group) ||
    receiving.some(({ group }) => group === raft.group)
  );
}
