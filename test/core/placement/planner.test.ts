import fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { groupId, nodeId } from '../../../core/machine/units.js';
import { placePartitions, planPlacement } from '../../../core/planner/planner.js';
import {
  DEFAULT_PLANNER_LIMITS,
  type PlannerCluster,
  type PlannerPartition,
} from '../../../core/planner/types.js';
import { GIB, node, nodes, partition, partitions, replicaCounts, settle } from './planner-support.js';
import { runs } from '../../support/tiers.js';

const LOST = { liveness: 'lost' } as const;
const DOWN = { liveness: 'down' } as const;
const FULL = { freeDiskBytes: 6 * GIB };
const NOTHING = { replicaMoves: [], leaderMoves: [], blocked: [] };

const movesOf = (cluster: PlannerCluster) => planPlacement(cluster).replicaMoves;
const moving = (kind: 'repair' | 'balance', add: number, remove: number) => ({
  move: { kind, add: nodeId(add), remove: nodeId(remove) },
});

describe('repair', () => {
  it('replaces a lost replica', () => {
    const moves = movesOf({ nodes: nodes(4, { 3: LOST }), partitions: [partition(1, [1, 2, 3])] });

    expect(moves).toEqual([
      {
        partition: 1,
        kind: 'repair',
        add: 4,
        remove: 3,
        replicas: [1, 2, 4],
        leader: 1,
        reason: 'node 3 is lost',
      },
    ]);
  });

  it('waits for a node that is only down', () => {
    expect(planPlacement({ nodes: nodes(4, { 3: DOWN }), partitions: [partition(1, [1, 2, 3])] })).toEqual(
      NOTHING,
    );
  });

  it('keeps a lost replica that no node can replace, until its node is no member', () => {
    const held = [partition(1, [1, 2, 3])];

    expect(movesOf({ nodes: nodes(3, { 3: LOST }), partitions: held })).toEqual([]);
    expect(movesOf({ nodes: nodes(2), partitions: held })).toMatchObject([
      { replicas: [1, 2], reason: 'node 3 is no longer a member' },
    ]);
  });

  it('comes before drain and trim, and starts with the fewest replicas', () => {
    const moves = movesOf({
      nodes: nodes(7, { 6: LOST, 7: { isLeaving: true } }),
      partitions: [
        partition(1, [1, 2, 3, 4]),
        partition(2, [2, 3, 7]),
        partition(3, [3, 4, 6]),
        partition(4, [4]),
      ],
    });

    expect(moves.map((move) => `${move.kind} ${move.partition}`)).toEqual([
      'repair 4',
      'repair 3',
      'drain 2',
      'trim 1',
    ]);
  });

  it('counts the repairs under way', () => {
    const underWay = [
      partition(8, [1, 2, 4], moving('repair', 4, 3)),
      partition(9, [1, 2, 5], moving('repair', 5, 3)),
    ];

    const moves = movesOf({
      nodes: nodes(5, { 3: LOST }),
      partitions: [...partitions(4, [2, 1, 3]), ...underWay],
    });

    expect(moves.filter(({ kind }) => kind === 'repair')).toHaveLength(1);
  });

  it('replaces the target of a move when it is lost', () => {
    const held = [partition(1, [1, 2, 4], moving('balance', 4, 3))];

    expect(movesOf({ nodes: nodes(4, { 4: LOST }), partitions: held })).toMatchObject([
      { replicas: [1, 2, 3] },
    ]);
  });

  it('says why it is not possible', () => {
    const plan = planPlacement({
      nodes: nodes(5, { 3: LOST, 4: DOWN, 5: FULL }),
      partitions: [partition(1, [1, 2, 3]), partition(2, [1, 3, 4])],
    });

    expect(plan.replicaMoves).toEqual([]);
    expect(plan.blocked.map(({ reason }) => reason)).toEqual([
      'node 3 is lost, but no other live node has disk space for it',
      'node 3 is lost, but no majority of its replicas is alive',
    ]);
  });
});

describe('drain and trim', () => {
  it('empty a leaving node and move its leaders', () => {
    const { end } = settle({
      nodes: nodes(5, { 1: { isLeaving: true } }),
      partitions: partitions(8, [1, 2, 3]),
    });

    expect(replicaCounts(end)).toEqual([0, 6, 6, 6, 6]);
    expect(end.partitions.map(({ leader }) => leader).toSorted((a, b) => Number(a) - Number(b))).toEqual([
      2, 2, 3, 3, 4, 4, 5, 5,
    ]);
  });

  it('keep a replica without which there would be no majority', () => {
    const plan = planPlacement({
      nodes: nodes(3, { 2: DOWN, 3: { isLeaving: true } }),
      partitions: [partition(1, [1, 2, 3])],
    });

    expect(plan.replicaMoves).toEqual([]);
    expect(plan.blocked).toHaveLength(1);
  });

  it('convert a fully replicated cluster without copying data', () => {
    const { end, passes } = settle({ nodes: nodes(5), partitions: partitions(10, [1, 2, 3, 4, 5]) });

    expect(replicaCounts(end)).toEqual([6, 6, 6, 6, 6]);
    expect(passes.flatMap(({ plan }) => plan.replicaMoves).filter(({ add }) => add !== undefined)).toEqual(
      [],
    );
  });
});

describe('preferences', () => {
  it('separate replicas that share a zone', () => {
    const zoned = ['a', 'a', 'b', 'b', 'c'].map((zone, i) => node(i + 1, { zone }));

    expect(movesOf({ nodes: zoned, partitions: [partition(1, [1, 2, 3])] })).toMatchObject([
      { add: 5, reason: '2 replicas are in zone a' },
    ]);
  });

  it('give way to a repair', () => {
    const zoned = nodes(4, {
      1: { zone: 'a' },
      2: { zone: 'b' },
      3: { zone: 'c', ...LOST },
      4: { zone: 'a' },
    });

    expect(movesOf({ nodes: zoned, partitions: [partition(1, [1, 2, 3])] })).toMatchObject([{ add: 4 }]);
  });

  it('bring every leader to the node with the highest priority', () => {
    const { end } = settle({ nodes: nodes(5, { 5: { priority: 1 } }), partitions: partitions(4, [1, 2, 3]) });

    expect(end.partitions.map(({ leader }) => leader)).toEqual([5, 5, 5, 5]);
  });

  it('take the largest replica from a disk that is nearly full', () => {
    const moves = movesOf({
      nodes: nodes(4, { 2: { freeDiskBytes: GIB } }),
      partitions: [partition(1, [1, 2, 3], { bytes: GIB }), partition(2, [1, 2, 3], { bytes: 4 * GIB })],
    });

    expect(moves).toMatchObject([{ partition: 2, remove: 2, reason: 'the disk of node 2 is nearly full' }]);
  });
});

describe('balancing', () => {
  const even = (count: number, fields: (id: number) => Partial<PlannerPartition> = () => ({})) =>
    Array.from({ length: count }, (_, i) =>
      partition(
        i + 1,
        [i, i + 1, i + 2].map((n) => 1 + (n % 5)),
        fields(i + 1),
      ),
    );

  it('gives a new node its share with the fewest copies', () => {
    const { end, passes } = settle({ nodes: nodes(6), partitions: even(20) });

    const moves = passes.flatMap(({ plan }) => plan.replicaMoves);
    expect(replicaCounts(end)).toEqual([10, 10, 10, 10, 10, 10]);
    expect(moves).toHaveLength(10);
    expect(moves[0]?.reason).toBe('uneven number of replicas: 12 on node 5, 0 on node 6, mean 10');
  });

  it('copies no replica if the two nodes would only swap their numbers', () => {
    const [ledBy1, ledBy3] = [
      [1, 2, 3],
      [3, 1, 2],
    ];
    const fixed = [ledBy1, ledBy1, ledBy3, ledBy3, ledBy3, ledBy3, ledBy3, [2, 1, 3]].map((on, i) =>
      partition(i + 1, on, { isCoolingDown: true }),
    );
    const cluster = {
      nodes: nodes(3),
      partitions: [...fixed, partition(9, [3, 2], { replicationFactor: 2 })],
    };

    const plan = planPlacement(cluster, { ...DEFAULT_PLANNER_LIMITS, leaderMovesPerPass: 0 });

    expect(plan.replicaMoves).toEqual([]);
  });

  it('separates two busy partitions by moving a leader', () => {
    const plan = planPlacement({
      nodes: nodes(5),
      partitions: even(10, (id) => ({ load: id % 5 === 1 ? 1000 : 0 })),
    });

    expect(plan.leaderMoves[0]).toMatchObject({
      from: 1,
      reason: expect.stringContaining('uneven load') as string,
    });
  });

  it('ignores the noise of an idle cluster', () => {
    const noisy = even(10, (id) => (id % 5 === 1 ? { load: 2, bytes: 100_000 } : {}));

    expect(planPlacement({ nodes: nodes(5), partitions: noisy })).toEqual(NOTHING);
  });

  it('waits until all repairs have started', () => {
    const held = [...partitions(4, [1, 2, 6]), partition(8, [1, 2, 3]), partition(9, [1, 2, 3])];

    const moves = movesOf({ nodes: nodes(7, { 6: LOST }), partitions: held });

    expect(moves.map(({ kind }) => kind)).toEqual(['repair', 'repair', 'repair']);
  });

  it('copies no busy replica while a busy partition cools down', () => {
    const busy = (isCoolingDown: boolean) => ({
      nodes: nodes(6),
      partitions: [
        ...partitions(5, [1, 2, 3], { load: 500 }),
        partition(6, [1, 2, 3], { load: 500, isCoolingDown }),
      ],
    });

    const limits = { ...DEFAULT_PLANNER_LIMITS, leaderMovesPerPass: 0 };

    expect(planPlacement(busy(true), limits).replicaMoves).toEqual([]);
    expect(planPlacement(busy(false), limits).replicaMoves).toHaveLength(1);
  });

  it('leaves a partition alone while it cools down', () => {
    const cooling = partitions(6, [1, 2, 3], { isCoolingDown: true });

    expect(planPlacement({ nodes: nodes(6), partitions: cooling })).toEqual(NOTHING);
  });

  it('does not follow loads that vary by a few percent', () => {
    const { end } = settle({ nodes: nodes(5), partitions: even(11, () => ({ load: 1000 })) });

    fc.assert(
      fc.property(
        fc.array(fc.integer({ min: 980, max: 1020 }), { minLength: 11, maxLength: 11 }),
        (loads) => {
          const varied = end.partitions.map((each, i) => ({ ...each, load: loads[i] ?? 0 }));
          expect(planPlacement({ ...end, partitions: varied })).toEqual(NOTHING);
        },
      ),
    );
  });
});

describe('new partitions', () => {
  const wanted = (count: number, replicationFactor = 3) =>
    Array.from({ length: count }, (_, i) => ({ id: groupId(100 + i), bytes: 0, load: 0, replicationFactor }));

  it('go to separate zones, and evenly to the nodes', () => {
    const zoned = ['a', 'a', 'b', 'b', 'c', 'c'].map((zone, i) => node(i + 1, { zone }));

    const placed = placePartitions({ nodes: zoned, partitions: [] }, wanted(12));

    const held = placed.map(({ partition: id, replicas }) => partition(id, replicas));
    expect(replicaCounts({ nodes: zoned, partitions: held })).toEqual([6, 6, 6, 6, 6, 6]);
    for (const { replicas } of placed)
      expect(replicas.map((id) => zoned[id - 1]?.zone)).toEqual(['a', 'b', 'c']);
  });

  it('avoid nodes that are full, down or leaving', () => {
    const cluster = { nodes: nodes(5, { 1: FULL, 2: DOWN, 3: { isLeaving: true } }), partitions: [] };

    expect(placePartitions(cluster, wanted(1))[0]?.replicas).toEqual([4, 5]);
  });

  it('are on all nodes with replication factor 0', () => {
    expect(placePartitions({ nodes: nodes(4), partitions: [] }, wanted(1, 0))[0]?.replicas).toEqual([
      1, 2, 3, 4,
    ]);
  });
});

describe('in any cluster', () => {
  const rarely = <T>(usual: T, ...others: T[]) =>
    fc.oneof(
      { arbitrary: fc.constant(usual), weight: 5 },
      { arbitrary: fc.constantFrom(...others), weight: 1 },
    );
  const anyNode = fc.record({
    liveness: rarely<'alive' | 'down' | 'lost'>('alive', 'down', 'lost'),
    isLeaving: rarely(false, true),
    zone: fc.constantFrom('', 'a', 'b', 'c'),
    priority: rarely(0, 1, -1),
    freeDiskBytes: rarely(90 * GIB, GIB, 6 * GIB, 10 * GIB),
  });
  const anyCluster = fc.array(anyNode, { minLength: 1, maxLength: 9, size: 'max' }).chain((fields) => {
    const anyPartition = fc.record({
      on: fc.uniqueArray(fc.integer({ min: 1, max: fields.length + 1 }), { minLength: 1, maxLength: 5 }),
      bytes: fc.nat(2 * GIB),
      load: fc.nat(3000),
      replicationFactor: rarely(3, 0, 1, 2, 5),
    });
    return fc.array(anyPartition, { maxLength: 20, size: 'max' }).map((all) => ({
      nodes: fields.map((each, i) => node(i + 1, each)),
      partitions: all.map(({ on, ...rest }, i) => partition(i + 1, on, rest)),
    }));
  });
  const parameters = { numRuns: runs(150) };

  it('plans end, and no state occurs twice', () => {
    fc.assert(
      fc.property(anyCluster, (start) => {
        const states = settle(start).passes.map(({ cluster }) => JSON.stringify(cluster.partitions));
        expect(new Set(states).size).toBe(states.length);
      }),
      parameters,
    );
  });

  it('moves keep the limits, a live majority and the reserve of each disk', () => {
    fc.assert(
      fc.property(anyCluster, (start) => {
        const faults: string[] = [];
        for (const { cluster, plan } of settle(start).passes) {
          const free = cluster.nodes.map(({ freeDiskBytes }) => freeDiskBytes);
          const ids = [...plan.replicaMoves, ...plan.leaderMoves].map((move) => move.partition);
          if (new Set(ids).size < ids.length) faults.push('two moves of one partition');
          if (plan.replicaMoves.length > DEFAULT_PLANNER_LIMITS.movesPerPass) faults.push('too many moves');
          for (const [kind, most] of Object.entries(DEFAULT_PLANNER_LIMITS.atOnce)) {
            if (plan.replicaMoves.filter((move) => move.kind === kind).length > most)
              faults.push(`too many of ${kind}`);
          }
          for (const { partition: id, add, replicas, leader } of plan.replicaMoves) {
            const alive = replicas.filter((each) => cluster.nodes[each - 1]?.liveness === 'alive');
            if (2 * alive.length <= replicas.length) faults.push('no majority');
            if (new Set(replicas).size < replicas.length) faults.push('a node twice');
            if (leader !== undefined && !alive.includes(leader)) faults.push('the leader is no live replica');
            if (add === undefined) continue;
            const left = (free[add - 1] ?? 0) - (cluster.partitions[id - 1]?.bytes ?? 0);
            free[add - 1] = left;
            if (left < 8 * GIB) faults.push('a full disk');
            if (!alive.includes(add) || cluster.nodes[add - 1]?.isLeaving) faults.push('an unfit target');
          }
        }
        expect(faults).toEqual([]);
      }),
      parameters,
    );
  });

  it('each partition ends with its replication factor on nodes that stay, or is reported', () => {
    fc.assert(
      fc.property(anyCluster, (start) => {
        const { end, passes } = settle(start);

        const staying = end.nodes
          .filter((each) => each.liveness !== 'lost' && !each.isLeaving)
          .map((each) => each.node);
        fc.pre(staying.length > 0);
        const blocked = passes.at(-1)?.plan.blocked.map((each) => each.partition) ?? [];
        for (const { id, replicas, replicationFactor } of end.partitions) {
          if (blocked.includes(id)) continue;
          const wanted = Math.min(replicationFactor || Infinity, staying.length);
          expect(replicas.filter((each) => staying.includes(each))).toHaveLength(wanted);
          expect(replicas.filter((each) => end.nodes[each - 1]?.isLeaving ?? true)).toEqual([]);
        }
      }),
      parameters,
    );
  });

  it('with healthy nodes, replicas end in as many zones as possible', () => {
    fc.assert(
      fc.property(anyCluster, (start) => {
        const healthy = start.nodes.map(({ node: id, zone, priority }) => node(id, { zone, priority }));
        const all = [...healthy, node(healthy.length + 1)];

        const { end } = settle({ nodes: all, partitions: start.partitions });

        const zones = new Set(all.map(({ zone }) => zone)).size;
        for (const { replicas } of end.partitions) {
          expect(new Set(replicas.map((id) => all[id - 1]?.zone)).size).toBe(
            Math.min(zones, replicas.length),
          );
        }
      }),
      parameters,
    );
  });

  it('the plan does not depend on the order of the nodes', () => {
    fc.assert(
      fc.property(anyCluster, (cluster) => {
        expect(planPlacement({ ...cluster, nodes: cluster.nodes.toReversed() })).toEqual(
          planPlacement(cluster),
        );
      }),
    );
  });
});
