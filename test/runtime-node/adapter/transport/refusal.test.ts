/** Real nodes of every kind, whose peer refuses them, say so at `/readyz`. */

import { expect, it, onTestFinished } from 'vitest';

import { startMachineServer, startServer, type ServerOptions } from '../../../../runtime-node/index.js';
import { SILENT_LOG } from '../../../../runtime-node/adapter/support/log.js';
import { createMachine, defineReplicated, defineSystem } from '../../../../runtime-node/wavetank.js';
import { freePorts } from '../../../support/free-ports.js';
import { temporaryFolder } from '../support/temporary-folder.js';

const own = defineSystem({
  name: 'idle',
  nodes: [2],
  settings: () => ({}),
  paceMs: () => 100,
  machine: () => createMachine({ actors: {} }),
  properties: () => [],
});
const replicated = defineReplicated({ name: 'idle', initial: {}, apply: () => undefined });
const KINDS = {
  'an own machine': ({ partitions: _, ...options }: ServerOptions) => startMachineServer(own, options),
  'a replicated service': ({ partitions: _, ...options }: ServerOptions) =>
    startMachineServer(replicated, options),
  'the store': startServer,
};
type Kind = keyof typeof KINDS;

async function clusterOf(kind: Kind, nodes: number) {
  const addresses = (await freePorts(nodes)).map((port) => ({ host: '127.0.0.1', port }));
  const peers = new Map(addresses.map((address, i) => [i + 1, address]));
  return async (node: number, more: Partial<ServerOptions> = {}) => {
    const server = await KINDS[kind]({
      cluster: 'ours',
      node,
      peers,
      partitions: 1,
      clientAddress: { host: '127.0.0.1', port: 0 },
      peerAddress: peers.get(node) ?? expect.unreachable(),
      dataFolder: await temporaryFolder(),
      log: SILENT_LOG,
      onFatal: expect.unreachable,
      ...more,
    });
    onTestFinished(() => server.stop());
    async function readiness(): Promise<string> {
      const response = await fetch(`http://127.0.0.1:${server.clientAddress.port}/readyz`);
      return `${response.status} ${await response.text()}`;
    }
    return { readiness, stop: () => server.stop() };
  };
}

it.each(Object.keys(KINDS) as Kind[])('a refused node of %s is not ready, and says why', async (kind) => {
  const start = await clusterOf(kind, 2);
  await start(1);

  const refused = await start(2, { cluster: 'other' });

  await expect.poll(refused.readiness).toMatch(/^503 .*cannot talk to node 1 at .*: it is of cluster/);
});

it('a node with another secret is refused', async () => {
  const start = await clusterOf('an own machine', 2);
  await start(1, { nodeAuth: { mode: 'SharedSecret', secret: 'a'.repeat(32) } });

  const refused = await start(2, { nodeAuth: { mode: 'SharedSecret', secret: 'b'.repeat(32) } });

  await expect.poll(refused.readiness).toMatch(/^503 it cannot talk to node 1/);
});

it('an own machine is ready without its peers, and beside a minority that it refuses', async () => {
  const start = await clusterOf('an own machine', 3);
  const first = await start(1);
  expect(await first.readiness()).toBe('200 ok\n');

  const stranger = await start(3, { cluster: 'other' });
  await expect.poll(first.readiness).toMatch(/^503/);
  const second = await start(2);

  await expect.poll(first.readiness).toMatch(/^200/);
  await expect.poll(stranger.readiness).toMatch(/^503/);
  for (const node of [first, second]) await node.stop();
  await expect.poll(stranger.readiness).toMatch(/^200/);
});
