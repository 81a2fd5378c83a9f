import { expect, it, onTestFinished } from 'vitest';
import { readRecording, startMachineServer, type RecordOptions } from '../../../../runtime-node/index.js';
import { SILENT_LOG } from '../../../../runtime-node/adapter/support/log.js';
import {
  createMachine,
  createMachineClient,
  defineSystem,
  type Actor,
} from '../../../../runtime-node/wavetank.js';
import { openRecording, type AnySystem } from '../../../../sim/index.js';
import { buildTimeline } from '../../../sim/store/trace/store-timeline.js';
import { temporaryFolder } from '../../adapter/support/temporary-folder.js';

const store: Actor<Set<bigint>, never, bigint, Set<bigint>> = {
  initial: new Set(),
  durable: true,
  request(own, request, token, { reply }) {
    own.add(request);
    if (request < 0n) throw new RangeError('below zero');
    if (request > 0n) reply(token, own);
  },
};
const system = defineSystem({
  name: 'set',
  nodes: [1],
  settings: () => ({}),
  paceMs: () => 100,
  machine: () => createMachine({ actors: { store } }),
  clients: { ask: () => 1n, accepts: (request) => typeof request === 'bigint' },
  properties: () => [],
});

async function start(
  dataFolder: string,
  name = 'set',
  tuning = {},
  record?: RecordOptions,
  adminApiKeys?: readonly string[],
) {
  const address = { host: '127.0.0.1', port: 0 };
  const { clientAddress, stop } = await startMachineServer(
    { ...system, name },
    {
      cluster: 'test',
      node: 1,
      peers: new Map([[1, address]]),
      clientAddress: address,
      peerAddress: address,
      dataFolder,
      tuning,
      ...(record === undefined ? {} : { record }),
      adminApiKeys,
      log: SILENT_LOG,
      onFatal: expect.unreachable,
    },
  );
  const endpoint = `http://127.0.0.1:${clientAddress.port}`;
  const { ask, close } = createMachineClient(system, { endpoints: [endpoint] });
  onTestFinished(() => close().then(stop));
  return { ask, stop, endpoint, metrics: async () => (await fetch(`${endpoint}/metrics`)).text() };
}

it('a machine keeps its data, and its folder is refused for another system', async () => {
  const folder = await temporaryFolder();
  const first = await start(folder);
  await first.ask(1n);
  await first.stop();

  await expect(start(folder, 'other')).rejects.toThrow('belongs to another node or cluster');
  expect(await (await start(folder)).ask(2n)).toEqual(new Set([1n, 2n]));
});

it('a bad request changes nothing, and does not stop the node', async () => {
  const { ask } = await start(await temporaryFolder());

  expect(await Promise.allSettled([ask(-1n), ask(1n), ask('x' as never)])).toMatchObject([
    { reason: { code: 'invalidInput', reason: expect.stringContaining('below zero') } },
    { value: new Set([1n]) },
    { reason: { code: 'invalidInput', reason: expect.stringContaining('clients.accepts') } },
  ]);
});

it('the recording of a machine replays, with its bad requests, and cannot be redacted', async () => {
  const [data, folder] = [await temporaryFolder(), await temporaryFolder()];
  const { ask, stop } = await start(data, 'set', {}, { folder });
  await Promise.allSettled([ask(-1n), ask(1n)]);
  await stop();

  const { trace, subject } = openRecording(readRecording([folder]), {
    systems: [system as unknown as AnySystem],
  });

  expect(buildTimeline(trace, subject).parted).toBeUndefined();
  expect(JSON.stringify(trace.lines)).toContain('below zero');
  await expect(start(data, 'set', {}, { folder, isRedacted: true })).rejects.toThrow('--record-redacted');
});

it('a request without an answer is given up, and is not repeated', async () => {
  const { ask, metrics } = await start(await temporaryFolder(), 'set', { requestTimeoutMs: 20 });

  await expect(ask(0n)).rejects.toMatchObject({ code: 'unavailable', isOutcomeUnknown: true, attempts: 1 });
  expect(await metrics()).toContain('wavetank_requests_under_way 0');
});

it('an admin key guards the finalization of an upgrade', async () => {
  const { endpoint } = await start(await temporaryFolder(), 'set', {}, undefined, ['k'.repeat(32)]);

  const { status } = await fetch(`${endpoint}/v1/cluster/upgrade/finalize`, { method: 'POST' });

  expect(status).toBe(401);
});
