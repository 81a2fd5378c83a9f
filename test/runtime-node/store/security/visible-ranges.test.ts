import fc from 'fast-check';
import { expect, it, onTestFinished } from 'vitest';

import { keySpaceOf } from '../../../../core/keys/partition-of-key.js';
import type { KeySpaceRanges } from '../../../../runtime-node/store/protocol/range-answers.js';
import { visibleRanges } from '../../../../runtime-node/store/service/visible-ranges.js';
import { startSecureNode } from '../../service/security/secure-node.js';

it('REST and gRPC show a split key only to users who may use it, or who manage ranges', async () => {
  const node = await startSecureNode({
    all: ['keys:read:users/'],
    some: ['keys:write:users/a'],
    other: ['keys:read:shop/'],
    operator: ['members:read'],
  });
  onTestFinished(() => node.stop());
  await using admin = node.client('admin');
  await admin.registerKeyRange('users');
  for (const name of ['ada', 'zoe'])
    for (let i = 0; i < 20; i += 1) await admin.keys.set(`users/${name}${i}`, '');
  await expect.poll(async () => (await admin.splitRange('users', 'users/zoe')).status).toBe('Succeeded');
  async function shows(user: string, text: string): Promise<readonly boolean[]> {
    const answers = [
      (await node.rest(user, 'GET', '/v1/ranges')).body,
      (await node.rest(user, 'GET', '/v1/cluster/routing')).body,
      JSON.stringify((await node.grpc(user, 'Cluster.GetRanges', {})).message),
      JSON.stringify((await node.grpc(user, 'Cluster.GetRoutingMetadata', {})).message),
    ];
    return [...new Set(answers.map((answer) => answer.includes(text)))];
  }

  expect([await shows('all', 'zoe'), await shows('operator', 'zoe')]).toEqual([[true], [true]]);
  expect([await shows('some', 'zoe'), await shows('some', 'users/a')]).toEqual([[false], [true]]);
  expect(await shows('other', 'users')).toEqual([false]);
});

it('a user can route each of their keys, and learns no other bound', () => {
  const key = fc.string({ unit: fc.constantFrom('a', 'b', 'c'), maxLength: 3 }).map((rest) => `s/${rest}`);
  const prefix = fc.oneof({ weight: 8, arbitrary: key }, fc.constantFrom('', 's', 't', 's/a/', 'sa'));

  fc.assert(
    fc.property(fc.uniqueArray(key), fc.array(prefix, { maxLength: 3 }), key, (splits, prefixes, asked) => {
      const mayUse = (name: string) =>
        keySpaceOf(name) === 's' && prefixes.some((one) => name.startsWith(one));
      const shownOf = (bounds: readonly string[]) => {
        const descriptors = [null, ...bounds].map((startKey, at) => ({
          startKey,
          endKey: bounds[at] ?? null,
          partitionId: at,
          generation: 1,
        }));
        const space: KeySpaceRanges = { keySpace: 's', routingMode: 'KeyRange', descriptors };
        return visibleRanges([space], new Map([['keys:read', prefixes]])).flatMap(
          (shown) => shown.descriptors,
        );
      };
      const boundsOf = (bounds: readonly string[]) =>
        shownOf(bounds).map(({ startKey, endKey }) => [startKey, endKey]);
      const sorted = splits.toSorted();

      const owners = shownOf(sorted).filter(
        ({ startKey, endKey }) => (startKey ?? '') <= asked && (endKey === null || asked < endKey),
      );

      expect(owners.map(({ partitionId }) => partitionId)).toEqual(
        mayUse(asked) ? [sorted.filter((split) => split <= asked).length] : [],
      );
      expect(boundsOf(sorted)).toEqual(boundsOf(sorted.filter(mayUse)));
    }),
  );
});
