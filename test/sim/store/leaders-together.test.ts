import { describe, expect, it } from 'vitest';

import { radixGet } from '../../../core/collections/radix-array.js';
import { nodeId } from '../../../core/machine/units.js';
import { hostRequest, type AdminCommand } from '../../../core/messages/admin.js';
import { ask } from '../../../sim/world/client-link.js';
import { crashNode } from '../../../sim/world/crashes.js';
import { startNode } from '../../../sim/world/turns.js';
import { nodeOf } from '../../../sim/world/state.js';
import { rowNamed } from '../../tools/bench/counted-rows.js';
import {
  countSimulated,
  leaderOf,
  pass,
  simulatedNode,
  startSimulatedCluster,
  type NodeWorld,
} from '../../tools/bench/simulated-counts.js';

const TOGETHER = { leadersTogether: 1 };
const PARTITIONS = [1, 2, 3, 4, 5, 6, 7, 8];

function leaders(world: NodeWorld): readonly (number | undefined)[] {
  return [...new Set(PARTITIONS.map((partition) => leaderOf(world, partition)))].sort(
    (a, b) => Number(a) - Number(b),
  );
}

function order(world: NodeWorld, node: number, admin: AdminCommand): void {
  ask(world, nodeId(node), { admin }, () => undefined);
}

/**
 * The hosts report a load once a second. A node spends `demand` percent of its main thread on leading all partitions, and a tenth of that
 * on following them. Returns after which seconds the leaders were on other nodes than before.
 */
function underLoad(world: NodeWorld, seconds: number, demand: number, idlePercent = 150): readonly number[] {
  const changes: number[] = [];
  for (let second = 1; second <= seconds; second += 1) {
    const before = leaders(world).join();
    for (const { id } of world.nodes) {
      const share = PARTITIONS.filter((partition) => leaderOf(world, partition) === id).length / 8;
      const busyPercent = Math.min(100, Math.round(demand * (share + (1 - share) / 10)));
      const cpu = { busyPercent, availablePercent: 200, idlePercent };
      ask(world, id, hostRequest({ type: 'ReportCpu', cpu }), () => undefined);
    }
    pass(world, 1_000);
    if (leaders(world).join() !== before) changes.push(second);
  }
  return changes;
}

describe('leaders', () => {
  it('are spread by default', () => {
    expect(leaders(startSimulatedCluster())).toEqual([1, 2, 3]);
  });

  it('are on one node with leadersTogether', () => {
    expect(leaders(startSimulatedCluster(TOGETHER))).toEqual([1]);
  });
});

describe('leaders that are together', () => {
  it('spread once under a load that one node cannot carry, and return a minute after it has ended', () => {
    const world = startSimulatedCluster(TOGETHER);

    const busy = underLoad(world, 100, 90);
    const spread = leaders(world);
    const quiet = underLoad(world, 80, 40);

    expect(busy).toHaveLength(1);
    expect(busy[0]).toBeGreaterThanOrEqual(10);
    expect(spread).toEqual([1, 2, 3]);
    expect(quiet).toHaveLength(1);
    expect(quiet[0]).toBeGreaterThanOrEqual(60);
    expect(leaders(world)).toEqual([1]);
  });

  it('stay as they are under a load between the two limits', () => {
    const world = startSimulatedCluster(TOGETHER);

    expect(underLoad(world, 30, 70)).toEqual([]);
    expect(underLoad(world, 15, 200)).toHaveLength(1);
    expect(underLoad(world, 80, 70)).toEqual([]);
  });

  it('stay through short bursts', () => {
    const world = startSimulatedCluster(TOGETHER);

    const changes = [1, 2, 3].flatMap(() => [...underLoad(world, 7, 200), ...underLoad(world, 3, 20)]);

    expect(changes).toEqual([]);
  });

  it('stay while no other node has a core to spare', () => {
    expect(underLoad(startSimulatedCluster(TOGETHER), 30, 200, 40)).toEqual([]);
  });

  it('gather on another node when theirs crashes, and return when it is back', () => {
    const world = startSimulatedCluster(TOGETHER);

    crashNode(world, nodeId(1));
    pass(world, 10_000);
    const without = leaders(world);
    const heir = leaderOf(world, 0);
    countSimulated(world, rowNamed('put (1)'), 20);
    startNode(world, nodeId(1));
    // A node that has restarted gets nothing for the first 10 s.
    pass(world, 20_000);

    expect(heir).toBeGreaterThan(1);
    expect(without).toEqual([heir]);
    expect(leaders(world)).toEqual([1]);
  });

  it('remain spread when the node that has spread them crashes', () => {
    const world = startSimulatedCluster(TOGETHER);
    underLoad(world, 15, 200);

    crashNode(world, nodeId(1));
    underLoad(world, 15, 100);

    expect(leaders(world)).toEqual([2, 3]);
  });

  it('go to the node with the highest priority, and share with no lower one', () => {
    const world = startSimulatedCluster(TOGETHER);
    const priorities = [{ node: nodeId(3), priority: 1_000 }];

    order(world, 1, { type: 'ChangeMembers', add: [], promote: [], remove: [], priorities });
    pass(world, 8_000);

    expect(leaders(world)).toEqual([3]);
    expect(underLoad(world, 20, 200)).toEqual([]);
  });

  it('leave a node that drains', () => {
    const world = startSimulatedCluster(TOGETHER);

    order(world, 1, { type: 'HandOver' });
    pass(world, 2_000);

    expect(leaders(world)).toEqual([2]);
  });

  it('leave the replicas in their zones', () => {
    const placed = { ...TOGETHER, replicationFactor: 2, placementRebalancer: 1, leaderBalancer: 1 };
    const world = startSimulatedCluster(placed, (node) => ({ zone: node === 3 ? 'west' : 'east' }));
    pass(world, 10_000);

    const { state } = nodeOf(world, 3);
    const voters = PARTITIONS.map((group) => state && radixGet(state.groups, group)?.raft.config.voters);

    expect(new Set(voters.map(String))).toEqual(new Set(['1,3', '2,3']));
    for (const [i, partition] of PARTITIONS.entries())
      if (voters[i]?.includes(nodeId(1))) expect(leaderOf(world, partition)).toBe(1);
    expect(underLoad(world, 20, 10)).toEqual([]);
  });

  it('spread when the meta partition gets a leader without the setting', () => {
    const world = startSimulatedCluster(TOGETHER);

    crashNode(world, nodeId(1));
    pass(world, 4_000);
    nodeOf(world, 1).machine = simulatedNode(nodeId(1), {});
    startNode(world, nodeId(1));
    pass(world, 20_000);

    expect(leaders(world)).toEqual([1, 2, 3]);
  });
});
