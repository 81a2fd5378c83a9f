import { describe, expect, it } from 'vitest';
import { nodeOf } from '../../../core/replicated/roster.js';
import { defineReplicated } from '../../../sim/replicated/define.js';
import { simulatedMember } from '../../../sim/replicated/orders.js';
import { ALL, done, handCluster, map, type Cluster } from './cluster.js';

const batch = (id: string, number = 1, since = 0) => ({
  commands: [['a', 1]],
  session: { id, number, since },
});
const change = (add: number[], remove: number[]) => ({
  change: { add: add.map((node) => simulatedMember(node)), promote: [], remove },
});
const votersOf = (cluster: Cluster) =>
  cluster
    .state(cluster.leader())
    .raft.config.voters.map(nodeOf)
    .sort((a, b) => a - b);

describe('a command', () => {
  it('takes effect once, also after a restart of all nodes from their snapshots', () => {
    const cluster = handCluster(map, { snapshotAfterBytes: 1 });
    cluster.ask(batch('s'));
    cluster.ask({ command: ['b', 2], idempotencyKey: 'k' });
    for (const node of ALL) cluster.start(node);
    cluster.run(5_000);

    expect(cluster.ask(batch('s'))).toMatchObject({ outcomes: [done(1)] });
    expect(cluster.ask({ command: ['b', 2], idempotencyKey: 'k' })).toEqual(done(2));
    expect(cluster.ask({ command: ['b', 3], idempotencyKey: 'k' })).toMatchObject({ code: 'invalidInput' });
    expect(cluster.ask({ read: 'count' })).toEqual(done(2));
  });

  it('is not applied again when its session is forgotten, or has moved on', () => {
    const cluster = handCluster(map, { maxSessionBytes: 500 });
    for (let i = 0; i < 20; i += 1) cluster.ask(batch(`s${i}`, 2, cluster.state(1).applied));

    expect(cluster.state(1).replica?.sessions.table.bytes).toBeLessThanOrEqual(500);
    expect([cluster.ask(batch('s0', 2))?.type, cluster.ask(batch('s19', 1))?.type]).toEqual([
      'Forgotten',
      'Forgotten',
    ]);
    expect(cluster.ask({ read: 'count' })).toEqual(done(20));
  });

  it('takes effect once if the network repeats its way to the leader', () => {
    const cluster = handCluster();
    cluster.delays = () => [0, 5];

    expect([cluster.ask({ command: ['a', 1] }, 2), cluster.ask({ read: 'count' }, 3)]).toEqual([
      done(1),
      done(1),
    ]);
  });

  it('is answered only when a majority has it on its disk', () => {
    const cluster = handCluster();
    cluster.syncMs = (node) => (node === 1 ? 0 : 300);
    const askedAt = cluster.time();

    expect(cluster.ask({ command: ['a', 1] })).toEqual(done(1));
    expect(cluster.time() - askedAt).toBeGreaterThanOrEqual(300);
  });

  it.each([['no'], [null], [{ code: 7 }], ['"'.repeat(5_000)]])(
    'that throws changes nothing on any node (%#)',
    (thrown) => {
      const cluster = handCluster();

      expect(cluster.ask({ command: ['throw', thrown] })).toMatchObject({
        type: 'Refused',
        code: 'handlerFailed',
      });
      expect(cluster.ask({ command: ['a', 1] })).toEqual(done(1));
      cluster.run(500);
      expect(new Set(ALL.map((node) => cluster.state(node).digest)).size).toBe(1);
      expect(cluster.ask({ read: 'keys' })).toEqual(done(['a']));
    },
  );

  it('may not add to a full state, but may change and remove entries', () => {
    const cluster = handCluster(defineReplicated({ ...map.definition, maxBytes: 1_000 }));
    const types = [
      ['a', 'x'.repeat(870)],
      ['b', 1],
      ['a', 'x'.repeat(950)],
      ['a', 'x'.repeat(1_200)],
      ['a'],
      ['b', 1],
    ].map((command) => cluster.ask({ command })?.type);

    expect(types).toEqual(['Done', 'Refused', 'Done', 'Refused', 'Done', 'Done']);
  });

  it("gets a time that the leader's wrong clock does not move, and that never goes back", () => {
    const cluster = handCluster();
    cluster.clockErrors.set(1, 1e10);
    cluster.ask({ command: ['a', 1] });
    const first = cluster.ask({ read: 'now' });
    for (const node of ALL) cluster.clockErrors.set(node, -2_000);
    cluster.run(300);
    cluster.ask({ command: ['a', 1] });

    expect(first).toEqual(done(expect.closeTo(3_000, -2)));
    expect(cluster.ask({ read: 'now' })).toEqual(first);
  });
});

it('a leader that is cut off answers nothing, and the majority goes on', () => {
  const cluster = handCluster();
  cluster.delays = (from, to) => (from === 1 || to === 1 ? [] : [0]);

  expect(cluster.ask({ read: 'count' }, 1)).toMatchObject({ type: 'Retry' });
  cluster.run(5_000);
  expect(cluster.ask({ command: ['a', 1] }, 2)).toEqual(done(1));
});

it('a node gives up the requests that its leader does not answer', () => {
  const cluster = handCluster();
  cluster.delays = (_from, _to, { body }) => (body.type === 'Answer' ? [] : [0]);

  expect(cluster.ask({ command: ['a', 1] }, 2)).toMatchObject({ type: 'Retry', isOutcomeUnknown: true });
  expect(cluster.state(2).forwarded.size).toBe(0);
});

describe('snapshots', () => {
  const SMALL = { snapshotAfterBytes: 2_000, partBytes: 300, keepEntries: 2 };

  it('bound the log in memory and on the disk', () => {
    const cluster = handCluster(map, SMALL);
    for (let i = 0; i < 300; i += 1) cluster.ask({ command: [`k${i % 10}`, i] });

    for (const node of ALL) {
      const { log } = cluster.state(node).raft;
      expect(log.lastIndex - log.baseIndex).toBeLessThan(25);
      expect(cluster.disks.get(node)?.size).toBeLessThan(30);
    }
  });

  it('keep the entries that follow them', () => {
    const cluster = handCluster(map, { snapshotAfterBytes: 1 });
    const first = cluster.state(1).applied + 1;
    // The first command is committed when the second is on all disks.
    cluster.delays = (_from, _to, { body }) =>
      body.type !== 'AppendAccepted' ? [0] : body.index > first ? [] : [15_000];
    for (const value of [1, 2]) cluster.ask({ command: ['a', value] });
    cluster.start(2);

    expect(cluster.state(2).raft).toMatchObject({
      snapshot: { index: first },
      log: { lastIndex: first + 1 },
    });
  });

  it('reach a slow follower in parts, while the leader takes newer ones', () => {
    const cluster = handCluster(map, SMALL);
    cluster.stop(3);
    for (let i = 0; i < 40; i += 1) cluster.ask({ command: [`k${i}`, i] });
    const parts: number[] = [];
    cluster.delays = (_from, _to, { body }) =>
      body.type !== 'Part' ? [0] : parts.push(body.part.rows.length) % 4 === 0 ? [] : [1_000];
    cluster.start(3);
    for (let i = 0; i < 200; i += 1) {
      cluster.ask({ command: ['k0', i] });
      cluster.run(200);
    }

    expect(cluster.state(3).digest).toBe(cluster.state(1).digest);
    expect(Math.max(...parts)).toBe(5);
    expect(cluster.state(1).sending).toEqual([]);
  });
});

describe('members', () => {
  it.each([1, 2])('node %i with an emptied folder does not vote as its former self', (emptied) => {
    const cluster = handCluster();
    const other = 3 - emptied;
    cluster.stop(3);
    cluster.ask({ command: ['a', 1] });
    cluster.stop(other);
    cluster.disks.delete(emptied);
    for (const node of [emptied, 3]) cluster.start(node);
    cluster.run(10_000);
    expect([cluster.leader(), cluster.state(emptied).raft.vote, cluster.state(emptied).cluster]).toEqual([
      0, 0, 0,
    ]);

    cluster.start(other);
    cluster.run(10_000);
    cluster.stop(other);
    cluster.run(10_000);
    expect(cluster.ask({ read: 'keys' })).toEqual(done(['a']));
  });

  it('the first node begins no second cluster after its folder was emptied', () => {
    const cluster = handCluster();
    cluster.ask({ command: ['a', 1] });
    cluster.disks.delete(1);
    cluster.start(1);
    cluster.run(10_000);

    expect(cluster.ask({ read: 'keys' }, 1)).toEqual(done(['a']));
  });

  it('a replaced node votes until the new one can', () => {
    const cluster = handCluster();
    cluster.ask(change([4], [1]));
    cluster.run(3_000);
    expect([votersOf(cluster), cluster.ask({ members: true })]).toMatchObject([ALL, { isSettled: false }]);

    cluster.start(4);
    cluster.run(5_000);
    expect([votersOf(cluster), cluster.ask({ members: true })]).toMatchObject([
      [2, 3, 4],
      { isSettled: true },
    ]);
    expect(cluster.state(4).replica?.roster).toHaveLength(3);
    expect(cluster.ask(change([4], [1]))).toMatchObject({ isNew: false });
    expect(cluster.ask(change([], [2, 3, 4]))).toMatchObject({
      reason: 'the cluster needs at least one voter',
    });
  });
});

describe('a new version', () => {
  const second = {
    ...map.definition,
    version: 2,
    migrate: (old: unknown) => ({ ...(old as typeof map.definition.initial), count: 100 }),
    migrateCommand: () => ['converted', 1] as const,
  };
  const roll = (cluster: Cluster, nodes: number[], system: unknown) => {
    for (const node of nodes) cluster.start(node, system);
    cluster.run(5_000);
  };

  it('begins when all nodes have it, and then needs the old code no more', () => {
    const [cluster, both] = [handCluster(), defineReplicated({ ...second, previous: map })];
    cluster.stop(3);
    roll(cluster, [1, 2], both);
    roll(cluster, [3], map);
    expect(cluster.ask({ command: ['a', 1] })).toEqual(done(1));
    expect(cluster.ask({ command: ['a', 1], version: 2 })?.type).toBe('Retry');
    expect(() => cluster.start(3, defineReplicated(second))).toThrow(
      'give the definition of version 1 as `previous`',
    );

    roll(cluster, [3], both);
    expect(() => cluster.start(3, map)).toThrow('start the node with version 2');
    roll(cluster, ALL, defineReplicated(second));
    expect(cluster.ask({ command: ['b', 1], version: 1 })).toEqual(done(101));
    expect(cluster.ask({ read: 'keys' })).toEqual(done(['a', 'converted']));
  });

  it('runs the migration of each version on its way', () => {
    const cluster = handCluster();
    const previous = defineReplicated({ ...second, previous: map });
    const migrate = (old: typeof map.definition.initial) => ({ ...old, count: 2 * old.count });
    roll(cluster, ALL, defineReplicated({ ...previous.definition, version: 3, previous, migrate }));

    expect(cluster.ask({ command: ['a', 1], version: 3 })).toEqual(done(201));
  });

  it('does not inherit the migration of the one before', () => {
    const previous = defineReplicated(second);
    const cluster = handCluster(previous);
    roll(cluster, ALL, defineReplicated({ ...previous.definition, version: 3, previous }));

    expect(cluster.ask({ command: ['a', 1], version: 3 })).toEqual(done(1));
  });

  it('whose migration throws leaves the old one running, until a later one comes', () => {
    const cluster = handCluster();
    roll(
      cluster,
      ALL,
      defineReplicated({ ...second, previous: map, migrate: () => JSON.parse('') as never }),
    );
    expect(cluster.ask({ command: ['a', 1] })).toEqual(done(1));

    roll(cluster, ALL, defineReplicated({ ...second, previous: map, version: 3 }));
    expect(cluster.ask({ command: ['a', 1], version: 3 })).toEqual(done(101));
  });
});
