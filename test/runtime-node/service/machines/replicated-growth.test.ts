/** Real nodes in this process: the lead, backups, stale reads, costs in the log, and the commands of an operator. */

import { once } from 'node:events';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { join } from 'node:path';
import { expect, it, onTestFinished, vi } from 'vitest';
import type { Result } from '../../../../core/machine/target.js';
import { SILENT_LOG } from '../../../../runtime-node/adapter/support/log.js';
import {
  createReplicatedClient,
  defineEffect,
  defineReplicated,
  startReplicated,
  type Leadership,
} from '../../../../runtime-node/wavetank.js';
import { defined } from '../../../support/defined.js';
import { freePorts } from '../../../support/free-ports.js';
import { run } from '../../../upgrades/program.js';
import { temporaryFolder } from '../../adapter/support/temporary-folder.js';

const hook = defineEffect({
  name: 'hook',
  timeoutMs: 600_000,
  idempotencyKey: 'perCall',
  backoff: { firstMs: 3_600_000 },
  run: (_: null): Promise<null> => Promise.reject(new Error('status 503')),
  fake: { initial: {}, receive: () => null },
});
type Command = { type: 'Join'; count: number } | { type: 'Ship' } | { type: 'Shipped'; result: Result<null> };

const system = defineReplicated({
  name: 'shop',
  initial: { results: [] as unknown[], rooms: new Map([['hall', [] as string[]]]) },
  effects: [hook],
  apply({ results, rooms }, command: Command, { call, now }) {
    if (command.type === 'Join') rooms.get('hall')?.push(...Array<string>(command.count).fill('somebody'));
    if (command.type === 'Ship') call(hook, null, { type: 'Shipped' });
    if (command.type === 'Shipped') results.push(command.result);
    return now;
  },
  reads: { members: ({ rooms }) => rooms.get('hall')?.length, results: ({ results }) => results },
});

async function optionsOfTest() {
  const warnings: string[] = [];
  const log = { ...SILENT_LOG, warn: (_: object, text: string) => void warnings.push(text) };
  const dataFolder = join(await temporaryFolder(), 'data');
  const tuning = { electionTimeoutMs: 300, heartbeatIntervalMs: 20 };
  return { warnings, options: { dataFolder, timeoutMs: 600_000, tuning, log } };
}

it('nodes tell when they gain and lose the lead, with rising terms, and the last one answers stale reads', async () => {
  const peers = new Map((await freePorts(3)).map((port, i) => [i + 1, { host: '127.0.0.1', port }]));
  const news: (Leadership & { node: number })[] = [];
  const nodes = await Promise.all(
    [...peers.keys()].map(async (node) => {
      const onLeadership = (each: Leadership) => news.push({ node, ...each });
      const started = await startReplicated(system, {
        ...(await optionsOfTest()).options,
        node,
        peers,
        onLeadership,
      });
      onTestFinished(() => started.close());
      return started;
    }),
  );
  await defined(nodes[0]).send({ type: 'Join', count: 1 });
  for (const node of nodes)
    await expect.poll(() => node.read('members', undefined, { read: 'stale' })).toBe(1);
  const gains = () => news.filter(({ isLeader }) => isLeader);
  const first = defined(gains().at(-1));

  await defined(nodes[first.node - 1]).close();
  await expect.poll(() => gains().at(-1)?.node).not.toBe(first.node);
  const second = defined(gains().at(-1));
  await defined(nodes[6 - first.node - second.node - 1]).close();

  await expect.poll(() => news.length).toBe(2 * gains().length);
  expect(news).toEqual(expect.arrayContaining([first, second].map((gain) => ({ ...gain, isLeader: false }))));
  expect(second.term).toBeGreaterThan(first.term);
  const last = defined(nodes[second.node - 1]);
  expect(await last.read('members', undefined, { read: 'stale' })).toBe(1);
  await expect(last.read('members', undefined, { timeoutMs: 300 })).rejects.toMatchObject({
    code: 'unavailable',
  });
  await expect(last.read('members', undefined, { read: 'lease' as never })).rejects.toThrow(
    'read cannot be "lease"',
  );
});

it('a node takes a backup that `wavetank restore` restores', async () => {
  const { options } = await optionsOfTest();
  const store = join(options.dataFolder, '../backups');
  const restored = join(options.dataFolder, '../restored');
  await using node = await startReplicated(system, { ...options, backups: { store } });
  await node.send({ type: 'Join', count: 3 });

  expect((await node.backup()).sizeBytes).toBeGreaterThan(0);
  await node.close();
  await expect(node.backup()).rejects.toThrow('stopping');
  expect(
    await run(['restore', '--backup-store', store, '--to', restored, '--cluster', 'new', '--nodes', '1']),
  ).toMatchObject({ code: 0, text: expect.stringMatching(/--certs and --access-file[^]*wavetank up/) });

  await using again = await startReplicated(system, {
    ...options,
    cluster: 'new',
    dataFolder: join(restored, 'node-1'),
  });
  expect(await again.read('members')).toBe(3);
  await expect(again.backup()).rejects.toThrow('start it with { backups');
});

it('a restored node refuses --peers that lack a voter of its folder', async () => {
  const { options } = await optionsOfTest();
  const store = join(options.dataFolder, '../backups');
  const restored = join(options.dataFolder, '../restored');
  await using node = await startReplicated(system, { ...options, backups: { store } });
  await node.backup();
  await node.close();
  await run(['restore', '--backup-store', store, '--to', restored, '--cluster', 'new', '--nodes', '2']);

  await expect(
    startReplicated(system, { ...options, cluster: 'new', dataFolder: join(restored, 'node-1') }),
  ).rejects.toThrow('a cluster of nodes 1 and 2, but --peers names node 1');
});

it('without a majority, a backup ends after the timeout of its call or of its node', async () => {
  const { options } = await optionsOfTest();
  const peers = new Map((await freePorts(3)).map((port, i) => [i + 1, { host: '127.0.0.1', port }]));
  const backups = { store: join(options.dataFolder, '../backups') };
  await using node = await startReplicated(system, { ...options, node: 1, peers, backups, timeoutMs: 20 });

  await expect(node.backup()).rejects.toThrow('within 20 ms');
  await expect(node.backup({ timeoutMs: 30 })).rejects.toThrow('within 30 ms');
  await expect(node.backup({ timeout: 30 } as never)).rejects.toThrow('"timeoutMs"');
});

it('a node logs a costly entry once, with its line', async () => {
  const { options, warnings } = await optionsOfTest();
  await using node = await startReplicated(system, options);

  for (const count of [10, 10_000, 1, 1]) await node.send({ type: 'Join', count });

  expect(warnings.filter((text) => text.includes('rooms'))).toEqual([
    expect.stringMatching(/^an entry of `rooms` has \d+ bytes.*replicated-growth\.test\.ts:\d+/),
  ]);
});

it('an operator lists, retries and drops a call, and takes the time back', async () => {
  const { options, warnings } = await optionsOfTest();
  const port = defined((await freePorts(1))[0]);
  const operate = (...args: string[]) =>
    run([...args, '--endpoints', `http://127.0.0.1:${port}`, '--timeout', '120000']);
  const said = (code: number, text: string) => ({ code, text: expect.stringContaining(text) });
  await using node = await startReplicated(system, {
    ...options,
    clientAddress: { host: '127.0.0.1', port },
  });
  await node.send({ type: 'Ship' });
  await expect.poll(() => warnings.join()).toContain('status 503');
  const id = defined(
    /^\s*shop\/1 +(\w+) +effect +hook +status 503/m.exec((await operate('entity', 'stuck')).text)?.[1],
  );

  expect(await operate('entity', 'retry', 'shop/1', id)).toEqual(said(0, 'tried again'));
  expect(await operate('entity', 'drop', 'shop/2', id)).toEqual(said(2, 'those of shop/1'));
  expect(await operate('entity', 'drop', 'shop/1', id)).toEqual(said(0, 'dropped'));
  expect(await node.read('results')).toMatchObject([{ ok: false, isOutcomeUnknown: true }]);

  const wrong = vi.spyOn(Date, 'now').mockReturnValue(Date.now() + 86_400_000);
  await node.send({ type: 'Join', count: 0 });
  wrong.mockRestore();
  await expect.poll(() => warnings.join()).toContain('wavetank reset-clock');
  expect(await operate('reset-clock')).toEqual(said(0, 'follows the clocks again'));
  expect(await node.send({ type: 'Join', count: 0 })).toBeLessThanOrEqual(Date.now());
});

it('a watch outlasts the errors of a proxy, waits longer while idle, and ends when its access is gone', async () => {
  const answers: [number, object][] = [
    [200, { type: 'Done', value: 1, tag: 'a' }],
    [404, { message: 'no route' }],
    [400, {}],
    ...[1, 2, 3, 4].map((): [number, object] => [200, { type: 'Unchanged' }]),
    [200, { type: 'Done', value: 2, tag: 'b' }],
    [403, { message: 'permission denied: no role' }],
  ];
  const waits: number[] = [];
  const proxy = createServer((request, response) => {
    if (request.method !== 'POST') return void response.end();
    request.on('data', (body) => waits.push((JSON.parse(String(body)) as { waitMs: number }).waitMs));
    const [status, body] = defined(answers.shift());
    request.on('end', () => response.writeHead(status).end(JSON.stringify(body)));
  });
  await once(proxy.listen(0, '127.0.0.1'), 'listening');
  onTestFinished(() => void proxy.close());
  const endpoints = [`http://127.0.0.1:${(proxy.address() as AddressInfo).port}`];
  await using client = createReplicatedClient(system, { endpoints, timeoutMs: 600_000 });
  const members = client.watch('members');

  expect([(await members.next()).value, (await members.next()).value]).toEqual([1, 2]);
  await expect(members.next()).rejects.toMatchObject({ code: 'permissionDenied' });
  expect(waits.slice(3)).toEqual([2_000, 4_000, 8_000, 16_000, 20_000, 2_000]);
});
