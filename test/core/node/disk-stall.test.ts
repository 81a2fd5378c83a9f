import { expect, it } from 'vitest';

import { KeyValueCode } from '../../../core/operations/command.js';
import { get, set, startReadyCluster, type TestCluster } from './support.js';

/** Without probes, which would notice a slow disk earlier. */
const STALL = { diskStallMs: 2_000, healthyAfterMs: 1 };
let token = 100;

/** Time passes, with a write to the leader in every heartbeat interval. */
function writeFor(cluster: TestCluster, ms: number): void {
  for (let passed = 0; passed < ms; passed += 100) {
    cluster.ask(cluster.leader().id, (token += 1), set('k', `${token}`));
    cluster.pass(100);
  }
}

it.each([false, true])('a leader whose disk ends no write hands over (with a roster: %s)', (meta) => {
  const cluster = startReadyCluster(3, { ...STALL, meta });
  const { id } = cluster.leader();
  cluster.stalled.add(id);

  writeFor(cluster, 1_900);
  const before = cluster.leader().id;
  writeFor(cluster, 600);

  expect(before).toBe(id);
  expect(cluster.leader().id).not.toBe(id);
  expect(cluster.leader().answers.get(token)?.code).toBe(KeyValueCode.set);
});

it.each([false, true])(
  'nodes whose disks stall at each write do not hand over for ever (with a roster: %s)',
  (meta) => {
    const cluster = startReadyCluster(3, { diskStallMs: 100, meta });
    for (const id of cluster.ids) cluster.stalled.add(id);
    const termOf = () => Math.max(...cluster.ids.map((id) => cluster.node(id).group().term));
    const first = termOf();

    for (let round = 0; round < 30; round += 1) {
      cluster.ask(1, (token += 1), set('k', `${token}`));
      cluster.pass(200);
      for (const id of cluster.ids) cluster.complete(id);
    }

    expect(termOf() - first).toBeLessThanOrEqual(2);
  },
);

it('a leader whose disk ends no read hands over', () => {
  const cluster = startReadyCluster(3, {
    ...STALL,
    separateValuesFrom: 1,
    maxValueBytesInMemory: 0,
  });
  writeFor(cluster, 300);
  const { id } = cluster.leader();
  cluster.stalled.add(id);

  cluster.ask(id, (token += 1), get('k'));
  cluster.pass(2_500);

  expect(cluster.node(id).state.diskWork).toMatchObject({ reads: 1 });
  expect(cluster.leader().id).not.toBe(id);
});

it('a disk that is slow but ends writes has not stalled', () => {
  const cluster = startReadyCluster(3, STALL);
  const leader = cluster.leader();
  cluster.stalled.add(leader.id);

  for (let round = 0; round < 4; round += 1) {
    writeFor(cluster, 1_500);
    leader.complete(leader.underWay[0]?.write);
  }

  expect(cluster.leader().id).toBe(leader.id);
});

it('nobody gives a group back during the stall, and the node leads again after it', () => {
  const cluster = startReadyCluster(3, { ...STALL, meta: true, placementSettleMs: 0 });
  cluster.pass(3_000);
  const { id } = cluster.leader();
  cluster.stalled.add(id);
  writeFor(cluster, 2_500);

  const isAvoided = new Set<unknown>();
  for (let passed = 0; passed < 8_000; passed += 100) {
    cluster.pass(100);
    isAvoided.add(
      cluster.leader().state.membership.leaving.some(({ until }) => until > cluster.leader().now),
    );
  }
  cluster.stalled.clear();
  cluster.pass(8_000);

  expect([...isAvoided]).toEqual([true]);
  expect(cluster.node(id).state.diskWork).toBeUndefined();
  expect(cluster.leader().id).toBe(id);
});
