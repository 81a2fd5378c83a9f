/** Whose an idempotency key is, and what a request with a used key gets. */

import { describe, expect, it } from 'vitest';
import type { Request } from '../../../core/replicated/protocol.js';
import { defineReplicated } from '../../../sim/replicated/define.js';
import { ALL, done, handCluster, hostAt, map, restart, type Cluster } from './cluster.js';

const clusterAt = (version: 8 | 9, tuning = {}) => handCluster(map, tuning, 3, { host: hostAt(version) });
const asField = (key: string, value: number) => ({ command: ['a', value], idempotencyKey: key });
const asHeader = (header: string, value: number) => ({ ...asField(`${header} ${value}`, value), header });
const from = (user: string, request: object) => ({ ...request, caller: { user } }) as Request;
const HAS_RUN = { code: 'invalidInput', reason: expect.stringContaining('has already run') };

function finalize(cluster: Cluster, nodes: readonly number[] = ALL): void {
  for (const node of nodes) cluster.ask({ host: { clusterVersion: 9 } }, node);
}

describe.each([
  ['field', asField],
  ['header', asHeader],
])('a key in the %s', (_, keyed) => {
  it('belongs to its user', () => {
    const cluster = clusterAt(9);
    const requests = [
      keyed('k', 1) as Request,
      from('app', keyed('k', 1)),
      from('admin', keyed('k', 1)),
      from('ada', keyed('k', 2)),
      from('ad', keyed('ak', 2)),
    ];

    const answers = [...requests, ...requests].map((request) => cluster.ask(request, 2));

    expect(answers).toEqual([1, 2, 3, 4, 5, 1, 2, 3, 4, 5].map(done));
    expect(cluster.ask(from('app', keyed('k', 2)))).toMatchObject(HAS_RUN);
  });

  it('that was stored before the upgrade holds for its user, and gives no other one the reply', () => {
    const cluster = clusterAt(8);
    const ask = (user: string) => cluster.ask(from(user, keyed('k', 1)));
    const before = ['app', 'app', 'admin'].map(ask);

    finalize(cluster);

    const expected = [done(1), done(1), HAS_RUN];
    expect([before, ['app', 'app', 'admin'].map(ask)]).toMatchObject([expected, expected]);
  });

  it('that was stored without its user still holds', () => {
    const cluster = clusterAt(8);
    cluster.ask(from('app', keyed('k', 1)));

    finalize(cluster);

    expect(cluster.ask(from('app', keyed('k', 1)))).toEqual(done(1));
  });

  it('is found by a leader that has not heard of the end of the upgrade', () => {
    const cluster = clusterAt(8);
    finalize(cluster, [1]);
    cluster.ask(from('app', keyed('k', 1)));

    cluster.stop(1);
    cluster.run(5_000);

    expect(cluster.ask(from('app', keyed('k', 1)))).toEqual(done(1));
  });

  it('keeps its user through a follower that has not heard of it', () => {
    const cluster = clusterAt(8);
    finalize(cluster, [1]);

    const answers = [2, 1].map((node) => cluster.ask(from('app', keyed('k', 1)), node));

    expect(answers).toEqual([1, 1].map(done));
  });

  it.each([8, 9] as const)('whose reply was dropped at cluster version %i does not run again', (version) => {
    const cluster = clusterAt(version, { maxSessionBytes: 500 });
    for (const key of 'abcdefg') cluster.ask(from('app', keyed(key, 1)));

    finalize(cluster);

    const dropped = { code: 'limitReached', isOutcomeUnknown: true };
    expect(['app', 'admin'].map((user) => cluster.ask(from(user, keyed('a', 1))))).toMatchObject([
      dropped,
      version === 8 ? dropped : { type: 'Done' },
    ]);
  });
});

it('a retry in the form of a newer version is told that its command has run', () => {
  const cluster = clusterAt(9);
  cluster.ask({ ...asField('k', 5), version: 1 });
  const second = defineReplicated({
    ...map.definition,
    version: 2,
    previous: map,
    migrate: (old: typeof map.definition.initial) => old,
  });
  restart(cluster, ALL, second);
  cluster.run(5_000);

  expect(cluster.ask({ ...asField('k', 500), version: 2 })).toMatchObject(HAS_RUN);
  expect(cluster.ask({ read: 'count', version: 2 })).toEqual(done(1));
});
