/** Today's machine opens the records of a replicated service that the machine of an earlier release has written. */

import { describe, expect, it } from 'vitest';

import { recoverReplica } from '../../core/recovery/replicated.js';
import { codeIn } from '../../core/replicated/carried.js';
import type { Message } from '../../core/replicated/state.js';
import { defineReplicated } from '../../sim/replicated/define.js';
import { ALL, done, isolate, map, recordsOf, restart, type Cluster } from '../core/replicated/cluster.js';
import { defined } from '../support/defined.js';
import { clustersOfRelease } from './machine-of-release.js';

const ofFirstRelease = await clustersOfRelease(6);
const upgradingFromFirst = await clustersOfRelease(7, 6);

const keyed = { command: ['a', 1], idempotencyKey: 'k' };
const batch = (id: string, number = 1, since = 0) => ({
  commands: [['a', 1]],
  session: { id, number, since },
});
const doubling = defineReplicated({ ...map.definition, apply: (state) => (state.count += 2) });
const second = defineReplicated({
  ...map.definition,
  version: 2,
  previous: map,
  migrate: (old) => ({ ...(old as typeof map.definition.initial), count: 100 }),
  migrateCommand: () => ['converted', 1] as const,
});

/** The entries reach all disks, but no node learns that they are committed. */
function withoutCommits(cluster: Cluster): void {
  cluster.delays = (_from, _to, { body }: Message) => (body.type === 'AppendAccepted' ? [] : [0]);
}

describe('the commands in a log of release 0.5.0', () => {
  it.each([
    ['the log', {}],
    ['a snapshot', { snapshotAfterBytes: 1 }],
  ])('take effect once, and their retries get the first answers from %s', (_, tuning) => {
    const cluster = ofFirstRelease(map, tuning);
    for (const request of [keyed, keyed, batch('s'), batch('s')]) cluster.ask(request);

    cluster.convert();

    expect([cluster.ask(keyed), cluster.ask(batch('s'))]).toMatchObject([done(1), { outcomes: [done(2)] }]);
    expect(cluster.ask({ read: 'count' })).toEqual(done(2));
  });

  it('stay refused if their session had moved on, or the state was full', () => {
    const small = defineReplicated({ ...map.definition, maxBytes: 1_000 });
    const cluster = ofFirstRelease(small);
    for (const request of [batch('s', 2), batch('s', 1), { command: ['b', 'x'.repeat(2_000)] }])
      cluster.ask(request);

    cluster.convert(map);

    expect([cluster.ask({ read: 'count' }), cluster.ask({ read: 'keys' })]).toEqual([done(1), done(['a'])]);
  });

  it('are applied if only the new release commits them, also on a node that was behind', () => {
    const cluster = ofFirstRelease(map);
    cluster.stop(3);
    withoutCommits(cluster);
    expect(cluster.ask(keyed)).toBeUndefined();

    cluster.convert();
    cluster.run(2_000);

    expect(ALL.map((node) => cluster.ask({ read: 'count', stale: true }, node))).toEqual([1, 1, 1].map(done));
    expect(cluster.ask(keyed)).toEqual(done(1));
  });

  it('go through only the newest `migrateCommand`, and later ones through each', () => {
    const suffixed = (version: number, previous: typeof map) =>
      defineReplicated({
        ...map.definition,
        version,
        previous,
        migrateCommand: (old) => [`${(old as string[])[0]} ${version}`, 1] as const,
      });
    const third = suffixed(3, suffixed(2, map));
    const cluster = ofFirstRelease(third);
    cluster.ask({ command: ['old', 1], version: 1 });

    cluster.convert();
    cluster.ask({ command: ['new', 1], version: 1 });

    expect(cluster.ask({ read: 'keys' })).toEqual(done(['old 3', 'new 2 3']));
  });

  it('stay refused if they asked for a timer while the upgrade was pending', () => {
    const timing = defineReplicated({
      ...map.definition,
      apply: (state, _, { after }) => (after(60_000, ['a']), (state.count += 1)),
    });
    const cluster = upgradingFromFirst(timing);
    cluster.ask(keyed);

    cluster.convert();

    expect([cluster.ask({ read: 'count' }), cluster.ask({ command: 1 })]).toEqual([done(0), done(1)]);
  });

  it('are skipped if they follow an entry with results', () => {
    const cluster = upgradingFromFirst(map);
    cluster.begin({ host: { clusterVersion: 7 as never } });
    cluster.run(5);
    cluster.stop(1);
    cluster.run(5_000, () => cluster.leader() > 0);
    withoutCommits(cluster);
    cluster.ask({ command: ['skipped', 1] });

    cluster.convert();

    expect(cluster.ask({ read: 'keys' })).toEqual(done([]));
  });

  it('leave a longer time limit', () => {
    const cluster = ofFirstRelease(map);
    cluster.ask(keyed);

    cluster.convert();
    cluster.run(2_000);
    restart(cluster, ALL);
    cluster.interrupted = { interruptions: { commands: 0, slowCommand: 0 } };

    expect(cluster.ask({ command: 1 })).toMatchObject({ reason: expect.stringContaining('within 30000 ms') });
  });

  it('run only until the first snapshot, so the code may then change, but not the shape', () => {
    const cluster = ofFirstRelease(map);
    cluster.ask(keyed);

    cluster.convert();
    cluster.run(2_000);
    restart(cluster, ALL, doubling);

    expect(cluster.ask({ command: 1 })).toEqual(done(3));
    const reshaped = defineReplicated({ name: 'map', initial: { more: 0 }, apply: () => 0 });
    expect(() => cluster.start(2, reshaped)).toThrow('more is new');
  });
});

describe('a change of the version in a log of release 0.5.0', () => {
  /** The leader has proposed it, and a command after it. Neither is committed. */
  function upgrading(next: unknown) {
    const cluster = ofFirstRelease(map);
    cluster.ask(keyed);
    for (const node of ALL) cluster.start(node, next);
    withoutCommits(cluster);
    cluster.run(20_000, () => cluster.leader() > 0);
    cluster.run(300);
    cluster.ask({ command: ['b', 1], version: 1 });
    return cluster;
  }

  it('migrates the state at its place among the commands', () => {
    const cluster = upgrading(second);

    cluster.convert(second);

    expect([cluster.ask({ read: 'count' }), cluster.ask({ read: 'keys' })]).toEqual([
      done(101),
      done(['a', 'converted']),
    ]);
  });

  it('that fails leaves the old version, until a restart brings a corrected `migrate`', () => {
    const broken = defineReplicated({
      ...second.definition,
      previous: map,
      migrate: () => JSON.parse('') as never,
    });
    const cluster = upgrading(broken);

    cluster.convert(broken);
    cluster.run(2_000);
    expect(cluster.ask({ read: 'keys' })).toEqual(done(['a', 'b']));
    restart(cluster, ALL, second);
    cluster.run(2_000);

    expect(cluster.ask({ read: 'count' })).toEqual(done(100));
  });
});

describe('code that makes another state of the commands of release 0.5.0', () => {
  function applied(tuning = {}) {
    const cluster = ofFirstRelease(map, tuning);
    for (let i = 0; i < 4; i += 1) cluster.ask({ command: ['a', 1] });
    cluster.run(2_000);
    return cluster;
  }

  it('does not start', () => {
    expect(() => applied().convert(doubling)).toThrow('makes another state');
  });

  it('recovers no folder', () => {
    const stored = recordsOf(defined(applied().disks.get(1)));
    const folder = { name: 'node-1', cluster: 'old', node: 1, partitions: 1, voters: [], stored };
    const service = { code: defined(codeIn(doubling)), acceptsOtherState: false };

    expect(() => recoverReplica([folder], service)).toThrow('makes another state');
  });

  it('starts once the operator has accepted the other state', () => {
    const tuning = { acceptsOtherState: true };
    const cluster = applied(tuning);

    cluster.convert(doubling);
    cluster.run(5_000);
    tuning.acceptsOtherState = false;
    restart(cluster, ALL, doubling);

    expect(cluster.ask({ read: 'count' })).toEqual(done(8));
  });

  it('does not lead if it has run on the followers before', () => {
    const cluster = ofFirstRelease(map);
    for (const node of [2, 3]) cluster.start(node, doubling);
    for (let i = 0; i < 5; i += 1) cluster.ask({ command: ['a', 1] });
    isolate(cluster, 1);
    cluster.run(2_000);

    cluster.convert(doubling, [2, 3]);
    expect(cluster.leader()).toBe(0);
    restart(cluster, [1], map);

    expect(cluster.ask({ read: 'count' })).toEqual(done(5));
  });
});

const ofSharedKeys = await clustersOfRelease(8);

describe.each([
  ['field', keyed],
  ['header', { command: ['a', 1], idempotencyKey: 'digest of k and its command', header: 'k' }],
])('an idempotency key in the %s that release 0.7.0 has stored', (_, request) => {
  const from = (user: string, key = request.idempotencyKey) =>
    ({ ...request, idempotencyKey: key, caller: { user } }) as never;

  it('still gives its retry the first answer', () => {
    const cluster = ofSharedKeys(map);
    cluster.ask(from('app'));

    cluster.convert();

    expect(cluster.ask(from('app'))).toEqual(done(1));
  });

  it('does not run again if its reply was dropped', () => {
    const cluster = ofSharedKeys(map, { maxSessionBytes: 500 });
    for (const key of 'abcdefg') cluster.ask(from('app', key));

    cluster.convert();

    expect(cluster.ask(from('app', 'a'))).toMatchObject({ code: 'limitReached', isOutcomeUnknown: true });
  });
});
