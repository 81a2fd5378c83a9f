/** Whose an idempotency key is, and what a request with a used key gets. */

import { describe, expect, it } from 'vitest';
import type { Request } from '../../../core/replicated/protocol.js';
import { defineReplicated } from '../../../sim/replicated/define.js';
import { ALL, done, handCluster, map, restart } from './cluster.js';

const asField = (key: string, value: number) => ({ command: ['a', value], idempotencyKey: key });
const asHeader = (header: string, value: number) => ({ ...asField(`${header} ${value}`, value), header });
const from = (user: string, request: object) => ({ ...request, caller: { user } }) as Request;
const HAS_RUN = { code: 'invalidInput', reason: expect.stringContaining('has already run') };

describe.each([
  ['field', asField],
  ['header', asHeader],
])('a key in the %s', (_, keyed) => {
  it('belongs to its user', () => {
    const cluster = handCluster(map);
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

  it('whose reply was dropped does not run again', () => {
    const cluster = handCluster(map, { maxSessionBytes: 500 });
    for (const key of 'abcdefg') cluster.ask(from('app', keyed(key, 1)));

    const dropped = { code: 'limitReached', isOutcomeUnknown: true };
    expect(['app', 'admin'].map((user) => cluster.ask(from(user, keyed('a', 1))))).toMatchObject([
      dropped,
      { type: 'Done' },
    ]);
  });
});

it('a retry in the form of a newer version is told that its command has run', () => {
  const cluster = handCluster(map);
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
