/** One write has hundreds of readers on a real node with a small heap. Each reader gets its own copy, and the node survives. */

import { once } from 'node:events';
import { writeFileSync } from 'node:fs';
import { request, type IncomingMessage } from 'node:http';
import { join } from 'node:path';

import { Client, credentials } from '@grpc/grpc-js';
import { expect, it, onTestFailed, onTestFinished, vi } from 'vitest';

import { createClient, createReplicatedClient, defineEntity } from '../../runtime-node/client/index.js';
import { temporaryFolder } from '../runtime-node/adapter/support/temporary-folder.js';
import { methodOf } from '../tools/bench/grpc-wire.js';
import { createRealCluster, UNHURRIED_FLAGS } from './real-cluster.js';

const PACKAGE = JSON.stringify(new URL('../../dist/runtime-node/wavetank.js', import.meta.url).href);
const FEED = `wavetank.defineEntity({ name: 'feed', initial: {}, authorize: () => true,
  receive: (_, text, { publish }) => text.split(' ').forEach(publish) })`;
const NOTE = `wavetank.defineReplicated({ name: 'note', initial: { notes: new Map() },
  apply: ({ notes }, text) => void notes.set(1, text), reads: { note: ({ notes }) => notes.get(1) ?? '' } })`;
const TEXT = 'x'.repeat(250_000);
const STREAM = { subscriptions: [{ name: 'feed', id: 'one', after: 0 }] };
const READERS = 600;
/** These limits only end a test that hangs. */
const TIMEOUT_MS = 240_000;
const PATIENT = { timeout: TIMEOUT_MS, interval: 100 };

async function start(system: string, flags: readonly string[] = ['--partitions', '1', ...UNHURRIED_FLAGS]) {
  const file = join(await temporaryFolder(), 'system.mjs');
  writeFileSync(file, `import * as wavetank from ${PACKAGE}; export const system = ${system};`);
  const nodeFlags = { 1: ['--max-old-space-size=128'] };
  const cluster = await createRealCluster(1, 1, ['--system', file, ...flags], { nodeFlags });
  onTestFinished(() => cluster.destroy());
  onTestFailed(() => void process.stderr.write(cluster.logs() + cluster.describeProcesses()));
  const url = cluster.endpoints[0] as string;
  cluster.start(1);
  await vi.waitFor(async () => expect((await fetch(`${url}/readyz`)).status).toBe(200), PATIENT);

  /** Waits for the condition, and for the work. It fails as soon as the node has died. */
  async function survives(work: Promise<unknown>, isDone: () => boolean): Promise<boolean> {
    let hasEnded = false;
    const ended = work.finally(() => (hasEnded = true));
    ended.catch(() => undefined);
    await vi.waitUntil(() => cluster.pidOf(1) === undefined || (hasEnded && isDone()), PATIENT);
    return cluster.pidOf(1) !== undefined && (await ended, (await fetch(`${url}/readyz`)).ok);
  }
  return { url, survives };
}

async function readers<Reader>(open: () => Promise<Reader>): Promise<Reader[]> {
  const all: Reader[] = [];
  while (all.length < READERS) all.push(await open());
  return all;
}

async function answerTo(url: string, body?: object): Promise<IncomingMessage> {
  const post = { method: 'POST', headers: { 'content-type': 'application/json' } };
  const asked = request(url, { agent: false, ...(body && post) }).on('error', () => undefined);
  onTestFinished(() => void asked.destroy());
  const [answer] = (await once(asked.end(JSON.stringify(body)), 'response')) as [IncomingMessage];
  return answer.on('error', () => undefined);
}

/** Counts the bytes of a stream from now on. */
function counting(stream: NodeJS.ReadableStream): () => number {
  let bytes = 0;
  stream.on('data', (chunk: Buffer) => (bytes += chunk.length)).resume();
  return () => bytes;
}

async function write(url: string, keys: number, bytes: number): Promise<void> {
  await using client = createClient({ endpoints: [url], timeoutMs: TIMEOUT_MS });
  const value = 'v'.repeat(bytes);
  await client.keys.setMany(Array.from({ length: keys }, (_, i) => ({ key: `w/${i}`, value })));
}

it('watchers over REST get a batch', async () => {
  const { url, survives } = await start(FEED);
  const watch = { scopeKind: 1, scopeValue: 'w/', durability: 1 };
  const read = await readers(async () => counting(await answerTo(`${url}/v1/kv/watch`, watch)));

  const haveAll = () => read.every((bytes) => bytes() > (200 * 2_000 * 4) / 3);

  expect(await survives(write(url, 200, 2_000), haveAll)).toBe(true);
});

it('watchers over gRPC get a batch of small changes that they read late', async () => {
  const { url, survives } = await start(FEED);
  const { path, request: type } = methodOf('keyvalues.proto', 'Watch');
  // A small window lets the node's messages wait.
  const channel = new Client(new URL(url).host, credentials.createInsecure(), {
    'grpc-node.flow_control_window': 1_024,
    'grpc-node.max_session_memory': 1_024,
  });
  onTestFinished(() => channel.close());
  const calls = await readers(async () => {
    const call = channel.makeBidiStreamRequest(
      path,
      (message: object) => Buffer.from(type.encode(message).finish()),
      (bytes) => bytes,
    );
    onTestFinished(() => call.cancel());
    call.on('error', () => undefined).write({ WatchId: 1, ScopeKind: 1, ScopeValue: 'w/', Durability: 1 });
    await once(call, 'data');
    return call.pause();
  });

  expect(await survives(write(url, 2_000, 20), () => true)).toBe(true);
  const read = calls.map(counting);
  expect(await survives(Promise.resolve(), () => read.every((bytes) => bytes() > 2_000 * 40))).toBe(true);
});

it.each([
  ['on streams get a large event', '', STREAM, TEXT],
  ['with requests that wait get a large event', '?name=feed&id=one&after=0', undefined, TEXT],
  ['on streams get many small events', '', STREAM, 'x '.repeat(5_000)],
])('subscribers %s', async (_, query, body, text) => {
  const { url, survives } = await start(FEED);
  await using client = createClient({ endpoints: [url], timeoutMs: TIMEOUT_MS });
  const feed = client.entity(defineEntity({ name: 'feed', initial: {}, receive: () => undefined }), 'one');
  await feed.ask('first');
  const read = Array.from({ length: READERS }, () => (): number => 0);
  // A request that has waited for some seconds gets an empty page.
  const subscribe = async (place: number): Promise<void> => {
    const answer = await answerTo(`${url}/v1/entity-events${query}`, body);
    read[place] = counting(answer);
    answer.on('end', () => {
      if (Number(read[place]?.()) < text.length) subscribe(place).catch(() => undefined);
    });
  };
  await Promise.all(read.map((_bytes, place) => subscribe(place)));

  expect(
    await survives(feed.ask(text), () =>
      read.every((bytes) => bytes() > Math.min(TEXT.length, 10 * text.length)),
    ),
  ).toBe(true);
});

it('the watchers of a replicated service get a large answer', async () => {
  const { url, survives } = await start(NOTE, []);
  await using client = createReplicatedClient({ endpoints: [url], version: 1, timeoutMs: TIMEOUT_MS });
  const watches = await readers(async () => {
    const watch = client.watch('note')[Symbol.asyncIterator]();
    await watch.next();
    return { next: watch.next().then(({ value }) => value === TEXT) };
  });
  const all = Promise.all(watches.map(({ next }) => next));

  expect(await survives(Promise.all([client.send(TEXT), all]), () => true)).toBe(true);
  expect(await all).toEqual(Array(READERS).fill(true));
});
