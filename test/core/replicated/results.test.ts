/** Only the leader runs the user's code, and the log has the results. */

import { describe, expect, it } from 'vitest';
import { monotonicMs, nodeId, wallMs } from '../../../core/machine/units.js';
import { codeIn } from '../../../core/replicated/carried.js';
import { createReplicatedMachine } from '../../../core/replicated/machine.js';
import type { Message } from '../../../core/replicated/state.js';
import { defineReplicated } from '../../../sim/replicated/define.js';
import { simulatedMember } from '../../../sim/replicated/orders.js';
import { defined } from '../../support/defined.js';
import { ALL, done, handCluster, hostAt, isolate, map, restart, type Cluster } from './cluster.js';

const batch = {
  commands: [
    ['a', 1],
    ['b', 1],
    ['c', 1],
  ],
  session: { id: 's', number: 1, since: 0 },
};
const digestsOf = (cluster: Cluster) => new Set(ALL.map((node) => cluster.state(node).digest));

it('a command runs once in the whole cluster, and not at a start', () => {
  let runs = 0;
  const cluster = handCluster(
    defineReplicated({ ...map.definition, apply: (state) => (state.count = runs += 1) }),
  );

  cluster.ask({ command: 1 }, 2);
  restart(cluster, ALL);
  cluster.run(500);

  expect([runs, cluster.ask({ read: 'count' }), digestsOf(cluster).size]).toEqual([1, done(1), 1]);
});

it('a read does not see a command that is not committed, and a retry of that command waits too', () => {
  const cluster = handCluster();
  cluster.syncMs = () => 400;
  const answers = [1, 1, 2].map((value) => {
    cluster.run(10);
    return cluster.begin({ command: ['a', value], idempotencyKey: 'k' });
  });

  expect(cluster.ask({ read: 'count' })).toEqual(done(0));
  expect(answers.map((answer) => answer())).toEqual([undefined, undefined, undefined]);
  cluster.run(1_000);
  expect(answers.map((answer) => answer())).toMatchObject([done(1), done(1), { code: 'invalidInput' }]);
});

it('a leader that steps down drops what it has computed ahead', () => {
  const cluster = handCluster();
  isolate(cluster, 1);
  expect(cluster.ask({ command: ['lost', 1] }, 1)).toMatchObject({ type: 'Retry', isOutcomeUnknown: true });
  cluster.run(3_000);
  cluster.ask({ command: ['kept', 1] });
  cluster.delays = () => [0];
  cluster.run(1_000);

  cluster.ask({ members: true, transferTo: 1 });
  cluster.run(1_000);

  expect([cluster.leader(), cluster.ask({ command: ['next', 1] })]).toEqual([1, done(2)]);
  expect(cluster.ask({ read: 'keys' })).toEqual(done(['kept', 'next']));
});

it('a leader that learns in one turn of its successor and of other entries takes those', () => {
  const cluster = handCluster();
  isolate(cluster, 1);
  const answer = cluster.begin({ command: ['lost', 1] }, 1);
  cluster.run(5);
  const before = cluster.state(1);
  cluster.run(5_000);
  const appends: Message[] = [];
  cluster.delays = (_from, to, message) => {
    if (to === 1 && message.body.type === 'Append') appends.push(message);
    return [0];
  };
  cluster.run(1_000);

  const { state } = createReplicatedMachine({
    code: defined(codeIn(map)),
    node: 1,
    founders: [],
    host: hostAt(),
  }).step(before, {
    now: { monotonic: monotonicMs(cluster.time()), wall: wallMs(cluster.time()) },
    entropy: 0,
    events: appends.map((message) => ({
      type: 'MessageReceived',
      from: nodeId(cluster.leader()),
      message,
    })),
  });

  expect([answer()?.type, state.applied, state.digest]).toEqual(['Retry', before.applied + 1, before.digest]);
});

it('a change of the members between two open entries is kept', () => {
  const cluster = handCluster();
  cluster.syncMs = () => 50;
  cluster.begin({ command: ['a', 1] });
  cluster.run(5);
  cluster.begin({ change: { add: [simulatedMember(4, 'learner')], promote: [], remove: [] } });

  expect(cluster.ask({ command: ['b', 1] })).toEqual(done(2));
  expect(cluster.state(1).replica?.roster).toHaveLength(4);
});

describe('when the time is up', () => {
  it('a command or a read that had all of it is refused', () => {
    const cluster = handCluster();
    const slow = { code: 'handlerFailed', reason: expect.stringContaining('did not return') };
    cluster.interrupted = { interruptions: { commands: 0, reads: 0, slowCommand: 0, slowReads: 0 } };

    expect([cluster.ask({ command: ['a', 1] }), cluster.ask({ read: 'count' })]).toMatchObject([slow, slow]);
    cluster.interrupted = {};
    expect(cluster.ask({ command: ['a', 1] })).toEqual(done(1));
  });

  it('the rest of a batch runs later, also under another leader', () => {
    const cluster = handCluster();
    cluster.interrupted = { interruptions: { commands: 1 } };
    cluster.begin(batch);
    cluster.run(5);
    cluster.stop(1);
    cluster.run(5_000);

    expect(cluster.ask({ read: 'keys' })).toEqual(done(['a']));
    expect(cluster.ask(batch)).toMatchObject({ outcomes: [1, 2, 3].map(done) });
  });

  it('a batch that is turned away after its first command has an unknown outcome', () => {
    const cluster = handCluster(map, { maxUncommittedBytes: 1 });
    cluster.interrupted = { interruptions: { commands: 1 } };
    isolate(cluster, 1);

    const answer = cluster.begin(batch);
    cluster.run(5_000);

    expect(answer()).toMatchObject({ type: 'Retry', isOutcomeUnknown: true });
  });

  it('a batch whose entries exceed the uncommitted log waits for their commits', () => {
    const cluster = handCluster(map, { maxUncommittedBytes: 1 });
    cluster.interrupted = { interruptions: { commands: 1 } };

    expect(cluster.ask(batch)).toMatchObject({ outcomes: [1, 2, 3].map(done) });
  });

  it('so does one whose next entry is larger than the room that is left', () => {
    const cluster = handCluster(map, { maxUncommittedBytes: 1_000, maxAppendBytes: 1 });
    const commands = ['a', 'b', 'c'].map((key) => [key.repeat(600), 1]);
    isolate(cluster, 1);

    const answer = cluster.begin({ ...batch, commands });
    cluster.run(20);
    cluster.delays = () => [0];
    cluster.run(2_000);

    expect(answer()).toMatchObject({ outcomes: [1, 2, 3].map(done) });
  });
});

it('a retry with a header finds the key that either release has stored', () => {
  const cluster = handCluster(map);
  const withHeader = (header: string, value: number) =>
    cluster.ask({
      command: ['a', value],
      idempotencyKey: `digest of ${header} and ${value}`,
      header,
    } as never);
  cluster.ask({ command: ['a', 1], idempotencyKey: 'digest of old and 1' });

  expect([withHeader('old', 1), withHeader('new', 1), withHeader('new', 1)]).toEqual([1, 2, 2].map(done));
  expect(withHeader('new', 2)).toMatchObject({ code: 'invalidInput' });
});

it('the requests that wait at the leader have a limit', () => {
  const cluster = handCluster(map, { maxUncommittedBytes: 1_000 });
  const answers = [1, 2, 3].map((value) => cluster.begin({ command: ['a', value] }));
  cluster.run(100);

  expect(answers.map((answer) => answer()?.type)).toEqual(['Done', 'Done', 'Retry']);
});

it('a command whose timers are too large for an entry is refused', () => {
  const system = defineReplicated({
    name: 'timers',
    initial: {},
    apply(_, __: string, { after }) {
      for (let i = 0; i < 90; i += 1) after(60_000, 'x'.repeat(200_000));
    },
  });

  expect(handCluster(system, {}, 1).ask({ command: '' })).toMatchObject({ code: 'limitReached' });
});

describe('a command that writes more than an entry holds', () => {
  const filling = defineReplicated({
    ...map.definition,
    apply(state, [key, count]: readonly [string, unknown?]) {
      for (let i = 0; i < Number(count); i += 1) state.values.set(key + i, 'x'.repeat(100));
      return state.values.size;
    },
  });
  const large = {
    ...batch,
    commands: [
      ['a', 1],
      ['b', 100],
      ['c', 1],
    ],
  };
  const whole = { outcomes: [1, 101, 102].map(done) };
  const stagedAt = (cluster: Cluster, node: number) => cluster.state(node).replica?.service?.staged.rows.size;

  function halfStaged() {
    const cluster = handCluster(filling, { partBytes: 100, snapshotAfterBytes: 1 });
    const answer = cluster.begin(large);
    cluster.run(1_000, () => stagedAt(cluster, 2) === 4);
    expect([cluster.ask({ read: 'keys' }), answer()]).toEqual([done(['a0']), undefined]);
    return { cluster, answer };
  }

  it('takes effect whole and once, while a follower restarts and the members change', () => {
    const { cluster, answer } = halfStaged();
    cluster.start(2);
    cluster.begin({ change: { add: [simulatedMember(4, 'learner')], promote: [], remove: [] } });
    cluster.run(5_000);

    expect([answer(), cluster.ask(large)]).toMatchObject([whole, whole]);
    expect([digestsOf(cluster).size, stagedAt(cluster, 2), cluster.state(1).replica?.roster.length]).toEqual([
      1, 0, 4,
    ]);
  });

  it('keeps its leader through two silent seconds', () => {
    const { cluster, answer } = halfStaged();
    isolate(cluster, 1);
    cluster.run(2_000);
    cluster.delays = () => [0];
    cluster.run(5_000);

    expect(answer()).toMatchObject(whole);
  });

  it('leaves nothing if its leader is cut off, and runs again for a retry', () => {
    const { cluster, answer } = halfStaged();
    isolate(cluster, 1);
    cluster.run(5_000);

    expect([answer()?.type, stagedAt(cluster, 2), cluster.ask({ read: 'keys' })]).toEqual([
      'Retry',
      0,
      done(['a0']),
    ]);
    expect(cluster.ask(large)).toMatchObject(whole);
  });
});

describe('an idempotency key whose reply was dropped', () => {
  const send = (cluster: Cluster, key: number) =>
    cluster.ask({ command: ['a', 1], idempotencyKey: `${key}` });
  const SMALL = { maxSessionBytes: 500, snapshotAfterBytes: 1 };

  it('is refused for the stated time, and a full table refuses new keys', () => {
    const cluster = handCluster(defineReplicated({ ...map.definition, idempotencyKeyMs: 20_000 }), SMALL);
    const answers = Array.from({ length: 20 }, (_, key) => send(cluster, key));
    restart(cluster, ALL);
    cluster.run(19_000);

    expect(answers.at(-1)).toMatchObject({ reason: expect.stringContaining('no room') });
    expect(send(cluster, 0)).toMatchObject({ code: 'limitReached', isOutcomeUnknown: true });
    cluster.run(2_000);
    expect(send(cluster, 19)).toEqual(done(answers.filter((answer) => answer?.type === 'Done').length + 1));
  });

  it('has less room in a full heap', () => {
    const cluster = handCluster(map, SMALL, 1, { heaps: { 1: 6_400 } });
    cluster.ask({ host: { isHeapFull: true } });
    for (let key = 0; key < 30; key += 1) send(cluster, key);

    expect(cluster.state(1).replica?.service?.keys.table.bytes).toBeLessThan(200);
  });

  it('is not forgotten for a new key if no time is stated', () => {
    const cluster = handCluster(map, SMALL);
    const answers = Array.from({ length: 30 }, (_, key) => send(cluster, key));
    const { table, droppedEarly } = defined(cluster.state(1).replica?.service).keys;

    expect([answers.at(-1), send(cluster, 0)]).toMatchObject([
      { reason: expect.stringContaining('a lower idempotencyKeyMs') },
      { isOutcomeUnknown: true },
    ]);
    expect(table.bytes).toBeLessThan(1_000);
    expect(droppedEarly).toBe(0);
  });
});

it('`apply` gets the caller, and its reply does not go to another user with the same key', () => {
  const cluster = handCluster(
    defineReplicated({ name: 'who', initial: {}, apply: (_, __, { caller }) => caller?.user }),
  );
  const answers = ['ada', 'ada', 'bob'].map((user) =>
    cluster.ask({ command: 1, idempotencyKey: 'k', caller: { user } }, 2),
  );

  expect(answers).toMatchObject(['ada', 'ada', 'bob'].map(done));
});

it.each([
  [{ ...map.definition.initial, more: 0 }, 'more is new'],
  [{ count: 0, now: 0 }, 'values is gone'],
  [{ count: 0, now: 0, values: [] }, 'values went from Map to Array'],
])('another shape without another version does not start (%#)', (initial, reason) => {
  const changed = defineReplicated({ name: 'map', initial, apply: () => 0 });

  expect(() => handCluster().start(2, changed)).toThrow(reason);
});

it('a node with an empty folder and another shape stops when it gets the data', () => {
  const cluster = handCluster();
  cluster.disks.delete(3);
  cluster.start(3, defineReplicated({ name: 'map', initial: {}, apply: () => 0 }));

  expect(() => cluster.run(10_000)).toThrow('values is gone');
});

describe('a migration in batches', () => {
  const KEYS = Array.from({ length: 30 }, (_, i) => `k${i}`);

  /** Each run of `migrate` gives other keys. The cluster has some batches of the first. */
  function halfMigrated() {
    const cluster = handCluster(map, { partBytes: 50, snapshotAfterBytes: 1 });
    for (const key of KEYS) cluster.ask({ command: [key, 1] });
    let runs = 0;
    const migrate = (old: typeof map.definition.initial) => {
      runs += 1;
      return { ...old, values: new Map([...old.values].map(([key, value]) => [`${runs}${key}`, value])) };
    };
    const second = defineReplicated({ ...map.definition, version: 2, previous: map, migrate });
    restart(cluster, ALL, second);
    cluster.run(5_000, () => cluster.state(cluster.leader()).replica?.service?.staged.rows.size === 3);
    return { cluster, second, follower: (cluster.leader() % 3) + 1 };
  }

  it('lets reads go on and commands wait, and survives the restart of a follower', () => {
    const { cluster, second, follower } = halfMigrated();
    const answer = cluster.begin({ command: ['new', 1], version: 1 });
    cluster.start(follower, second);

    expect([cluster.ask({ read: 'keys' }), answer()]).toEqual([done(KEYS), undefined]);
    cluster.run(5_000);
    expect(cluster.ask({ read: 'keys' })).toEqual(done([...KEYS.map((key) => `1${key}`), 'new']));
    expect([digestsOf(cluster).size, cluster.state(cluster.leader()).migrated]).toEqual([1, undefined]);
  });

  it('begins again under a new leader', () => {
    const { cluster } = halfMigrated();
    cluster.stop(cluster.leader());
    cluster.run(5_000);

    expect(cluster.ask({ read: 'keys' })).toEqual(done(KEYS.map((key) => `2${key}`)));
  });

  it('is given up if a node goes back to the old code', () => {
    const { cluster, follower } = halfMigrated();
    cluster.start(follower, map);
    cluster.run(5_000);

    expect([cluster.ask({ command: ['k0', 2] }), cluster.ask({ read: 'keys' })]).toEqual([
      done(31),
      done(KEYS),
    ]);
  });

  it('that fails is tried again only after a restart, which may correct it', () => {
    const cluster = handCluster();
    const next = { ...map.definition, version: 2, previous: map };
    restart(cluster, ALL, defineReplicated({ ...next, migrate: () => JSON.parse('') as never }));
    cluster.run(2_000);
    expect(cluster.state(1).replica).toMatchObject({
      failedUpgrade: { version: 2 },
      service: { migrations: 1 },
    });

    restart(cluster, ALL, defineReplicated(next));
    cluster.run(2_000);
    expect(cluster.state(1).replica).toMatchObject({ failedUpgrade: null, version: 2 });
  });
});

it('gives a command more time in a large state', () => {
  const cluster = handCluster(map, {}, 1);
  for (const key of ['a', 'b']) cluster.ask({ command: [key, 'x'.repeat(1 << 20)] });
  cluster.interrupted = { interruptions: { commands: 0, slowCommand: 0 } };

  expect(cluster.ask({ command: ['c', 1] })).toMatchObject({
    reason: expect.stringContaining('within 4800 ms'),
  });
});
