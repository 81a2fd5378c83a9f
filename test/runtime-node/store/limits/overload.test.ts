/** What an overloaded or late node tells its callers, and what the clients make of it. */

import { once } from 'node:events';
import { connect } from 'node:net';
import { describe, expect, it, onTestFinished, vi } from 'vitest';

import { KeyValueCode, LockCode } from '../../../../core/index.js';
import { refusal, refusalOf } from '../../../../core/operations/operation.js';
import { createBrowserClient } from '../../../../runtime-node/browser/index.js';
import { createReplicatedClient } from '../../../../runtime-node/client/index.js';
import { DelayGate } from '../../../../runtime-node/service/http/delay-gate.js';
import { startMachineServer } from '../../../../runtime-node/index.js';
import { SILENT_LOG } from '../../../../runtime-node/adapter/support/log.js';
import { Metadata } from '../../../../runtime-node/adapter/libraries/grpc.js';
import { AVOID_HEADER } from '../../../../runtime-node/adapter/support/avoid-header.js';
import { defineEntity } from '../../../../runtime-node/wavetank.js';
import type { AnySystem } from '../../../../sim/index.js';
import { map } from '../../../core/replicated/cluster.js';
import { clientOf, failureOf, MUST_RETRY } from '../client/support.js';
import { fakeNode } from '../../adapter/support/fake-node.js';
import { loneOptions } from '../../adapter/support/lone-server.js';
import { realNode } from '../../adapter/support/real-node.js';
import { temporaryFolder } from '../../adapter/support/temporary-folder.js';
import { useTurnClock } from '../../adapter/support/turn-clock.js';
import { codecs, grpcFake } from '../grpc/grpc-fake.js';

function spyOnGate(name: 'hasRoom' | 'isLate' | 'acceptsLate', value: boolean) {
  const spy = vi.spyOn(DelayGate.prototype, name).mockReturnValue(value);
  onTestFinished(() => spy.mockRestore());
}

const overload = (): void => spyOnGate('hasRoom', false);
const post = (url: string, body: object) =>
  fetch(url, {
    method: 'POST',
    headers: { 'content-type': 'application/json', prefer: 'wait=0' },
    body: JSON.stringify(body),
  });
const KNOWN = { isOutcomeUnknown: false, retryAfterMs: expect.any(Number) };

describe('an overloaded node', () => {
  it('refuses each kind of new work, and the client knows that nothing has happened', async () => {
    const fake = await grpcFake();
    overload();
    useTurnClock(5);
    const client = clientOf([fake.url], { timeoutMs: 300 });

    for (const call of [
      () => client.keys.set('k', 'v'),
      () => client.keys.get('k'),
      () => client.keys.setMany([{ key: 'k', value: 'v' }]),
      () => client.keys.scan('k'),
      () => client.sequences.next('s'),
      () => client.script('set k 1').run(),
      () => client.transaction(() => Promise.resolve()),
    ])
      expect(await failureOf(call())).toMatchObject({ code: 'mustRetry', ...KNOWN });
    expect(fake.asked).toEqual([]);
    expect(await (await fetch(`${fake.url}/metrics`)).text()).toMatch(
      /refused_total\{reason="queueing"\} [1-9]/,
    );
  });

  it('takes renewals, releases and the rest of an open transaction', async () => {
    const client = clientOf([await realNode()], { timeoutMs: 120_000 });
    await client.locks.acquire('l', { owner: 'me', expiresMs: 600_000 });

    await client.transaction(async (session) => {
      overload();
      await session.set('a/k', 'v');
      await session.getByBucket('a');
    });

    await client.locks.extend('l', 'me', 600_000, { timeoutMs: 120_000 });
    expect(await client.locks.release('l', 'me', { timeoutMs: 120_000 })).toBe(true);
  });

  it('says when to retry in the trailers of gRPC', async () => {
    const fake = await grpcFake();
    overload();
    const { path, encode, decode } = codecs('KeyValuer.TrySetKeyValue');
    const prompt = new Metadata();
    prompt.set('prefer', 'wait=0');

    const call = fake.client.makeUnaryRequest(path, encode, decode, { Key: 'k' }, prompt, () => undefined);
    const [{ metadata }] = await once(call, 'status');

    expect(metadata.get('retry-after-ms')).toEqual(['100']);
    expect(fake.asked).toEqual([]);
  });

  it('serves the callers that do not ask for a prompt refusal, over REST and gRPC', async () => {
    const fake = await grpcFake({}, { maxQueueingMs: 60_000 });
    fake.answerWith(() => Promise.resolve(refusal(KeyValueCode.set)));
    overload();
    const { path, encode, decode } = codecs('KeyValuer.TrySetKeyValue');
    const body = JSON.stringify({ key: 'rest', value: '', flags: 1 });

    const headers = { 'content-type': 'application/json' };
    const rest = await fetch(`${fake.url}/v1/kv/try-set`, { method: 'POST', headers, body });
    const unary = await new Promise((resolve) =>
      fake.client.makeUnaryRequest(path, encode, decode, { Key: 'unary' }, (_, answer) => resolve(answer)),
    );

    expect([await rest.json(), unary]).toMatchObject([
      { type: KeyValueCode.set },
      { Type: KeyValueCode.set },
    ]);
    expect(fake.asked).toMatchObject([{ operation: { key: 'rest' } }, { operation: { key: 'unary' } }]);
  });

  it('takes a renewal on a stream before a new lock', async () => {
    const fake = await grpcFake({}, { maxQueueingMs: 60_000 });
    fake.answerWith(({ operation }) =>
      Promise.resolve({ ...refusalOf(operation, 'errored'), code: LockCode.extended } as never),
    );
    overload();
    const capacity = vi.spyOn(DelayGate.prototype, 'capacity').mockReturnValue(0);
    onTestFinished(() => capacity.mockRestore());

    const locks = fake.batchStream('Locker.BatchClientLockRequests');
    const lock = { Resource: 'l', Owner: Buffer.from('me'), ExpiresMs: 1_000 };
    locks.stream.write({ Type: 1, RequestId: 1, TryLock: lock });
    locks.stream.write({ Type: 2, RequestId: 2, ExtendLock: lock });
    await expect.poll(() => fake.asked.length).toBe(1);
    capacity.mockRestore();
    await expect.poll(() => fake.asked.length).toBe(2);
    locks.stream.end();

    expect(fake.asked.map(({ operation }) => operation.type)).toEqual(['ExtendLock', 'AcquireLock']);
  });

  it('refuses a message to an entity', async () => {
    const url = await realNode({}, [defineEntity({ name: 'e', initial: {}, receive: () => undefined })]);
    overload();
    const response = await post(`${url}/v1/entities/e/1`, {});

    expect([response.status, response.headers.get('retry-after')]).toEqual([503, '1']);
    expect(await response.json()).toMatchObject({ retryAfterMs: expect.any(Number) });
  });

  it('of a replicated service refuses commands, and answers its operator', async () => {
    const { partitions: _, tuning: __, ...options } = loneOptions(await temporaryFolder());
    const server = await startMachineServer(map as unknown as AnySystem, { ...options, log: SILENT_LOG });
    onTestFinished(server.stop);
    const url = `http://127.0.0.1:${server.clientAddress.port}`;
    await expect.poll(async () => (await fetch(`${url}/readyz`)).ok).toBe(true);
    overload();

    expect((await fetch(`${url}/v1/cluster/members`)).status).toBe(200);
    const response = await post(`${url}/v1/ask`, { command: {} });
    expect([response.status, await response.json()]).toMatchObject([
      429,
      { retryAfterMs: expect.any(Number) },
    ]);
  });
});

describe('a client', () => {
  it('believes the field of a refusal, and not its words', async () => {
    useTurnClock(5);
    const words = await fakeNode({
      ...MUST_RETRY,
      reason: 'overloaded; nothing was executed: retry it later',
    });
    const field = await fakeNode({ ...MUST_RETRY, retryAfterMs: 50 });
    const lostFirst = await fakeNode('hang up', { ...MUST_RETRY, retryAfterMs: 50 });
    const cancel = new AbortController();
    const isUnknown = async ({ endpoint }: typeof words) =>
      (await failureOf(clientOf([endpoint]).keys.set('k', 'v', { timeoutMs: 400 }))).isOutcomeUnknown;

    expect([await isUnknown(words), await isUnknown(field), await isUnknown(lostFirst)]).toEqual([
      true,
      false,
      true,
    ]);
    expect(field.asked.length).toBeLessThan(8);
    const cancelled = clientOf([field.endpoint]).keys.set('k', 'v', { signal: cancel.signal });
    setTimeout(() => cancel.abort(), 100);
    expect(await failureOf(cancelled)).not.toHaveProperty('retryAfterMs');
  });

  it('in a browser, and that of a service, know such a refusal too', async () => {
    useTurnClock(5);
    const optionsFor = async (httpStatus: number) => ({
      endpoints: [(await fakeNode({ httpStatus, message: 'no', retryAfterMs: 50 })).endpoint],
      timeoutMs: 600,
    });
    await using service = createReplicatedClient({ ...(await optionsFor(429)), version: 1 });
    const entity = createBrowserClient(await optionsFor(503)).entity('e', '1');

    await expect(service.send({}, { idempotencyKey: 'k' })).rejects.toMatchObject(KNOWN);
    await expect(entity.ask({})).rejects.toMatchObject(KNOWN);
  });

  it('in a browser leaves a node that is avoided', async () => {
    const nodes = [await fakeNode({ reply: 1 }), await fakeNode({ reply: 2 })] as const;
    nodes[0].headers[AVOID_HEADER] = '1';
    useTurnClock(5);
    const entity = createBrowserClient({ endpoints: nodes.map(({ endpoint }) => endpoint) }).entity('e', '1');

    expect([await entity.ask({}), await entity.ask({})]).toEqual([1, 2]);
  });
});

describe('a late node does not begin a request whose caller has left', () => {
  const setOf = (key: string): string => {
    const body = JSON.stringify({ key, value: '', flags: 1, durability: 1 });
    return `POST /v1/kv/try-set HTTP/1.1\r\nhost: localhost\r\ncontent-type: application/json\r\ncontent-length: ${body.length}\r\n\r\n${body}`;
  };

  async function lateNode() {
    const fake = await grpcFake();
    fake.answerWith(() => Promise.resolve(refusal(KeyValueCode.set)));
    spyOnGate('isLate', true);
    const metric = async (name: string) =>
      (await (await fetch(`${fake.url}/metrics`)).text())
        .split('\n')
        .find((line) => line.startsWith(`wavetank_${name} `))
        ?.split(' ')[1];
    const open = async () => {
      const socket = connect(Number(new URL(fake.url).port), '127.0.0.1');
      await once(socket, 'connect');
      return socket;
    };
    const keys = () => fake.asked.map(({ operation }) => ('key' in operation ? operation.key : ''));
    return { fake, open, keys, abandoned: () => metric('requests_refused_total{reason="abandoned"}') };
  }

  it('on a new or a kept connection', async () => {
    const { open, keys, abandoned } = await lateNode();
    const [fresh, kept] = [await open(), await open()];
    kept.write(setOf('first'));
    await once(kept, 'data');

    for (const socket of [fresh, kept]) {
      socket.write(setOf('left'));
      socket.destroy();
    }

    await expect.poll(abandoned).toBe('2');
    expect(keys()).toEqual(['first']);
  });

  it('only while it is late', async () => {
    const { open, keys } = await lateNode();
    spyOnGate('isLate', false);
    spyOnGate('acceptsLate', false);

    (await open()).end(setOf('unawaited'));

    await expect.poll(keys).toEqual(['unawaited']);
  });

  it('in a gRPC call or on a stream', async () => {
    const { fake, keys, abandoned } = await lateNode();
    const { path, encode, decode } = codecs('KeyValuer.TrySetKeyValue');
    // An unknown method is answered at once. So its answer shows that the node has read all that came before.
    const untilRead = () =>
      new Promise((done) => fake.client.makeUnaryRequest('/None/None', encode, decode, {}, done));
    await untilRead();
    // The calls are cancelled while the node waits to read its sockets again.
    const held: (() => void)[] = [];
    const real = setImmediate;
    const immediates = vi
      .spyOn(globalThis, 'setImmediate')
      .mockImplementation(((run: () => void, ...rest: []) =>
        run.name === 'awaitReading' ? void held.push(run) : real(run, ...rest)) as never);
    onTestFinished(() => immediates.mockRestore());

    const call = fake.client.makeUnaryRequest(path, encode, decode, { Key: 'left' }, () => undefined);
    const { stream } = fake.batchStream('KeyValuer.BatchClientKeyValueRequests');
    stream.write({ Type: 1, RequestId: 1, TrySetKeyValue: { Key: 'left' } });
    await untilRead();
    call.cancel();
    stream.cancel();
    await untilRead();
    immediates.mockRestore();
    for (const run of held) run();
    await fake.unary('KeyValuer.TrySetKeyValue', { Key: 'stays' });

    expect([keys(), await abandoned()]).toEqual([['stays'], '2']);
  });

  it('and closes a connection that ends before its first byte', async () => {
    const { open } = await lateNode();
    // The timeout for silent connections never ends.
    useTurnClock(0);
    const socket = await open();

    socket.end();

    expect(await once(socket.resume(), 'close')).toEqual([false]);
  });
});
