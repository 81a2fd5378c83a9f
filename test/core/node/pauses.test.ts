import { describe, expect, it } from 'vitest';
import { hostRequest } from '../../../core/messages/admin.js';
import { startReadyCluster, type InFlight, type TestCluster } from './support.js';

const GROUPS = [1, 2, 3, 4];

/** The clocks of the nodes advance. Then their timers fire, before any message arrives. */
function pause(cluster: TestCluster, ms: number, ids = cluster.ids): void {
  for (const id of ids) {
    const node = cluster.node(id);
    node.now += ms;
    node.wall += ms;
    if (node.timerAt <= node.now) cluster.turn(id, { type: 'TimerFired' });
  }
}

function roles(cluster: TestCluster) {
  return cluster.ids.flatMap((id) =>
    GROUPS.map((group) => {
      const { role, term, asleep } = cluster.node(id).group(group);
      return { role, term, asleep };
    }),
  );
}

function reportBusy(cluster: TestCluster, id: number, node: number): void {
  const request = hostRequest({ type: 'ReportBusy', node, forMs: 5_000 });
  cluster.turn(id, { type: 'RequestReceived', token: 1, request });
}

const without =
  (dead: number) =>
  ({ from, to }: InFlight) =>
    from !== dead && to !== dead;

describe.each([
  ['active', 0],
  ['quiescent', 300],
])('%s groups', (_, quiesceAfterMs) => {
  it.each([1_100, 2_500, 60_000])('keep their roles when all nodes pause for %i ms, twice', (ms) => {
    const cluster = startReadyCluster(3, { partitions: GROUPS.length, quiesceAfterMs });
    const before = roles(cluster);

    for (const round of [1, 2]) {
      pause(cluster, ms);
      expect(roles(cluster), `pause ${round}`).toEqual(before);
      cluster.pass(200);
    }
    cluster.pass(1_000);

    expect(roles(cluster)).toEqual(before);
  });

  it('keep their roles when the next timer after a pause is late too', () => {
    const cluster = startReadyCluster(3, { partitions: GROUPS.length, quiesceAfterMs });
    const before = roles(cluster);

    pause(cluster, 3_000);
    pause(cluster, 300);

    expect(roles(cluster)).toEqual(before);
  });

  it('keep a leader that has announced a silence, but only as long as it has said', () => {
    const cluster = startReadyCluster(3, { quiesceAfterMs });
    const old = cluster.leader();
    const others = cluster.ids.filter((id) => id !== old.id);
    cluster.pass(1_000);
    const followers = () =>
      others.map((id) => cluster.node(id).group()).map(({ term, asleep }) => ({ term, asleep }));
    const before = followers();

    for (const id of others) reportBusy(cluster, id, old.id);
    cluster.pass(4_900, without(old.id));
    for (const id of others) cluster.turn(id, { type: 'TimerFired' });
    expect(followers()).toEqual(before);
    cluster.pass(5_000, without(old.id));
    expect(cluster.leader().id).not.toBe(old.id);
  });

  it('replace a lost leader although a follower has announced a silence', () => {
    const cluster = startReadyCluster(3, { quiesceAfterMs });
    const old = cluster.leader();
    const [first = 0, second = 0] = cluster.ids.filter((id) => id !== old.id);

    reportBusy(cluster, first, second);
    reportBusy(cluster, second, first);
    cluster.pass(4_000, without(old.id));

    expect(cluster.leader().id).not.toBe(old.id);
  });

  it('keep their leader while its connections recover from a slow call', () => {
    const cluster = startReadyCluster(3, { quiesceAfterMs });
    const old = cluster.leader();

    reportBusy(cluster, old.id, old.id);
    cluster.pass(4_000, ({ to }) => to !== old.id);

    expect(old.group().role).toBe('leader');
  });

  it.each([250, 700, 3_000])('replace a lost leader although the nodes run only every %i ms', (ms) => {
    const cluster = startReadyCluster(3, { quiesceAfterMs });
    const old = cluster.leader();

    for (let passed = 0; passed < 4_000 + 3 * ms; passed += ms) {
      for (const id of cluster.ids) {
        pause(cluster, ms, [id]);
        cluster.settle(without(old.id));
      }
    }

    expect(old.group().role).not.toBe('leader');
    expect(cluster.leader().id).not.toBe(old.id);
  });
});

it('a leader that died in a pause of all nodes is replaced within an election timeout', () => {
  const cluster = startReadyCluster(3);
  const old = cluster.leader();

  pause(cluster, 5_000);
  cluster.pass(1_000, without(old.id));

  expect(old.group().role).not.toBe('leader');
  expect(cluster.leader().id).not.toBe(old.id);
});

it('a pause does not extend the lease of a leader', () => {
  const cluster = startReadyCluster(3, { leaseMs: 800 });
  const leader = cluster.leader();
  cluster.ask(leader.id, 1, { operation: { type: 'Get', key: 'a', mode: 'lease' } });

  pause(cluster, 2_000, [leader.id]);
  cluster.ask(leader.id, 2, { operation: { type: 'Get', key: 'a', mode: 'lease' } });

  expect(leader.group().role).toBe('leader');
  expect([...leader.answers.keys()]).toEqual([1]);
});
