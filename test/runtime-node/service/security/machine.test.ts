import { expect, it, onTestFinished } from 'vitest';

import { startMachineServer } from '../../../../runtime-node/index.js';
import {
  createMachine,
  createMachineClient,
  defineSystem,
  type Actor,
} from '../../../../runtime-node/wavetank.js';
import { loneOptions } from '../../adapter/support/lone-server.js';
import { temporaryFolder } from '../../adapter/support/temporary-folder.js';
import { AUTHORITY, fetchAs, tokenOf, writeFiles } from './secure-node.js';

const echo: Actor<object, never, number, number> = {
  initial: {},
  request: (_own, request, token, { reply }) => reply(token, request),
};
const system = defineSystem({
  name: 'echo',
  nodes: [1],
  settings: () => ({}),
  paceMs: () => 100,
  machine: () => createMachine({ actors: { echo } }),
  clients: { ask: () => 1, accepts: (request) => typeof request === 'number' },
  properties: () => [],
});

it('a machine of your own needs machine:ask, and its metrics monitoring:read', async () => {
  const folder = await temporaryFolder();
  const security = await writeFiles(folder, { asker: ['machine:ask'], monitor: ['monitoring:read'] });
  const { partitions: _partitions, tuning: _tuning, limits: _limits, ...options } = loneOptions(folder);
  const { clientAddress, stop } = await startMachineServer(system, { ...options, security });
  onTestFinished(stop);
  const url = `https://127.0.0.1:${clientAddress.port}`;
  const ask = async (user: string) => {
    await using client = createMachineClient(system, {
      endpoints: [url],
      tls: { ca: AUTHORITY.cert },
      token: tokenOf(user),
    });
    return await client.ask(7).catch(({ code }) => code);
  };
  const metrics = async (user: string) => (await fetchAs(user, 'GET', `${url}/metrics`)).status;

  expect([await ask('asker'), await ask('monitor'), await ask('stranger')]).toEqual([
    7,
    'permissionDenied',
    'unauthenticated',
  ]);
  expect([await metrics('monitor'), await metrics('asker')]).toEqual([200, 403]);
});
