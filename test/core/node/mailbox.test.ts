/** Back-pressure of the actors that take requests from clients. The other limits are tested with their actors. */

import { expect, it } from 'vitest';
import type { NodeRequest } from '../../../core/index.js';
import { OPTIONS } from './driver.js';
import { effectsOf, set, startReadyCluster } from './support.js';

const script = new TextEncoder().encode("set k 'v'");

it.each([
  ['maxRequests', set('k', 'v')],
  ['maxAdminRequests', { admin: { type: 'ListMembers' } }],
  ['maxSessions', { transaction: { type: 'StartTransaction', coordinatorKey: 'c', options: OPTIONS } }],
  ['maxScripts', { transaction: { type: 'RunScript', script, parameters: [], priority: 'normal' } }],
])('a request beyond %s is refused, and the answer names the setting', (limit, request) => {
  const cluster = startReadyCluster(3, { meta: true, [limit]: 2 });
  const { id } = cluster.leader();

  const effects = [1, 2, 3].flatMap((token) => cluster.ask(id, token, request as NodeRequest));

  const refused = effectsOf(effects, 'Reply').filter(({ answer }) =>
    JSON.stringify(answer).includes(`(${limit})`),
  );
  expect(refused.map(({ token }) => token)).toEqual([3]);
});
