import { Client, credentials } from '@grpc/grpc-js';
import { describe, expect, it, onTestFinished, vi } from 'vitest';

import {
  KeyValueCode,
  LockCode,
  type ClientAnswer,
  type ClientCall,
  type GroupId,
} from '../../../../core/index.js';
import { nameIn } from '../../../../core/operations/operation-table.js';
import { refusalOf } from '../../../../core/operations/operation.js';
import { mapIn } from '../../../../core/placement/partition-map.js';
import { routeOperation } from '../../../../core/placement/routing.js';
import type { ClientLimits } from '../../../../runtime-node/service/http/limits.js';
import type { Caller } from '../../../../runtime-node/service/security/gate.js';
import { envelopesOf, itemKinds } from '../../../../runtime-node/store/grpc/item-kinds.js';
import type { Message } from '../../../../runtime-node/store/grpc/messages/reader.js';
import { createRequestMetrics } from '../../../../runtime-node/store/observe/request-metrics.js';
import { createApi } from '../../../../runtime-node/store/api.js';
import { guardBackend } from '../../../../runtime-node/store/service/guarded-backend.js';
import type { DirectLink } from '../../../../runtime-node/store/threads/direct-link.js';
import { serveDirect } from '../../../../runtime-node/store/threads/direct-worker.js';
import { createDirect } from '../../../../runtime-node/store/threads/direct.js';
import { fakeBackend } from '../api/fake-backend.js';
import { recordingLog } from '../../adapter/support/recording-log.js';

const KEYS = '/KeyValuer/BatchClientKeyValueRequests';
const LOCKS = '/Locker/BatchClientLockRequests';
const TIME = { node: 1, wall: 1_700_000_000_000, counter: 3 };
const LARGE = 100_000;

/** As a machine would answer; some names stand for rare answers. */
function answerTo({ operation }: ClientCall): Promise<ClientAnswer> {
  const name = nameIn(operation);
  if (name === 'busy') return Promise.resolve({ ...refusalOf(operation, 'mustRetry'), reason: 'no leader' });
  if (name === 'broken') return Promise.reject(new Error('a mistake'));
  if (name === 'never') return new Promise(() => undefined);
  const servedAt = { group: name === 'moved' ? 2 : routeOperation(mapIn(3), operation), index: 5 };
  const value = new Uint8Array(name === 'large' ? LARGE : 200).fill(7);
  const outcome =
    'resource' in operation
      ? { family: 'lock', code: LockCode.busy, fencingToken: 9, owner: value, expires: TIME }
      : { code: KeyValueCode.got, revision: 4, value, lastModified: TIME, expires: TIME };
  return Promise.resolve({ ...outcome, servedAt } as ClientAnswer);
}

/** Two ends that copy and transfer as a port does. */
function linkPair(given: ArrayBuffer[]): DirectLink[] {
  const receivers: ((message: unknown) => void)[] = [];
  return [0, 1].map((end) => ({
    send(message, give = []) {
      given.push(...give);
      setImmediate(
        receivers[1 - end] as (message: unknown) => void,
        structuredClone(message, { transfer: [...give] }),
      );
    },
    onMessage: (receive) => void (receivers[end] = receive),
  }));
}

async function node(threadFor: (group: GroupId) => number, limits: Partial<ClientLimits> = {}) {
  const asked: ClientCall[][] = [[], [], []];
  const given: ArrayBuffer[] = [];
  const on = (thread: number) => (call: ClientCall) => {
    asked[thread]?.push(call);
    return answerTo(call);
  };
  const links = [1, 2].map((thread) => {
    const [near, link] = linkPair(given) as [DirectLink, DirectLink];
    serveDirect({ link, request: on(thread), limits });
    return near;
  });
  const direct = createDirect({ links, threadFor, isAnyAway: () => true });
  const requests = createRequestMetrics();
  const backend = direct.serving({ ...fakeBackend((call) => requests.measure(call, on(0)(call))), requests });
  const api = await createApi(backend, recordingLog(), { limits });
  const { port } = await api.listen({ host: '127.0.0.1', port: 0 });
  const client = new Client(`127.0.0.1:${port}`, credentials.createInsecure());
  onTestFinished(async () => {
    client.close();
    direct.stop();
    await api.close();
  });

  function open(path: string) {
    const { request, answer } = envelopesOf(path);
    const answers: Message[] = [];
    const stream = client.makeBidiStreamRequest(
      path,
      (message: Message) => Buffer.from(request.encode(message).finish()),
      (bytes) => {
        const message = answer.decode(bytes);
        expect(bytes.equals(answer.encode(message).finish())).toBe(true);
        return answer.toObject(message, { longs: Number, bytes: String });
      },
    );
    stream.on('data', (one) => answers.push(...(one.Type === 15 ? one.Frame.Items : [one])));
    stream.on('error', () => undefined);
    const ended = new Promise((resolve) => stream.on('end', resolve));
    async function all(): Promise<Message[]> {
      stream.end();
      await ended;
      const timeless = JSON.stringify(answers, (name, value) =>
        name === 'TimeElapsedMs' ? undefined : value,
      );
      return (JSON.parse(timeless) as Message[]).sort(
        (a, b) => Number(a.RequestId ?? 0) - Number(b.RequestId ?? 0),
      );
    }
    return { stream, answers, all };
  }
  const counts = () =>
    requests
      .families()
      .filter(({ type }) => type !== 'histogram')
      .flatMap(({ samples }) => samples.filter(({ value }) => value !== 0).map((one) => JSON.stringify(one)))
      .sort();
  return { direct, backend, asked, given, open, counts, url: `http://127.0.0.1:${port}` };
}

/** Every kind of request: usual, rare, invalid and in a transaction. */
function requestsOf(path: string): Message[] {
  const variants = [
    ...['a', 'b', 'c', 'd', 'e', 'busy', 'broken', 'moved', 'large', ''].map((name) => ({ name })),
    { name: 'a', Durability: 0, durability: 0 },
    { name: 'a', Durability: 5, durability: 5 },
    { name: 'a', ExpiresMs: -1, Revision: -5 },
    { name: 'a', Value: Buffer.alloc(301) },
    { name: 'a', OperationIdHigh: 2 ** 40, OperationIdLow: 8 },
    { name: 'a', TransactionIdPhysical: 5, CoordinatorKey: 'c' },
  ];
  const usual = {
    Value: Buffer.from('v'),
    Owner: Buffer.from('o'),
    ExpiresMs: 5,
    Revision: -1,
    Durability: 1,
  };
  return itemKinds()
    .filter(({ stream }) => stream === path)
    .flatMap(({ type, payload }) =>
      variants.map(({ name, ...rest }) => ({
        Type: type,
        [payload.field]: { ...usual, Key: name, Resource: name, ...rest },
      })),
    )
    .map((request, i) => ({ ...request, RequestId: 1_000 * (i - 2) }));
}

const get = (RequestId: number, Key: string) => ({
  Type: 5,
  RequestId,
  TryGetKeyValue: { Key, Revision: -1 },
});
const frame = (Items: readonly Message[]) => ({ Type: 15, Frame: { Items } });
const codes = (answers: readonly Message[]) => answers.map((one) => (one.TryGetKeyValue as Message).Type);

describe('direct requests', () => {
  it.each([
    ['keys in frames', KEYS, true],
    ['keys', KEYS, false],
    ['locks', LOCKS, false],
  ])('for %s get the answers and metrics of the usual path', async (_name, path, isFramed) => {
    const requests = requestsOf(path);
    const run = async (threadFor: (group: GroupId) => number) => {
      const { open, asked, counts, backend } = await node(threadFor, { maxValueBytes: 300 });
      const { stream, all } = open(path);
      for (const message of isFramed ? [frame(requests)] : requests) stream.write(message);
      const answers = await all();
      const calls = asked.flat().map((call) => JSON.stringify(call));
      return { asked, seen: { answers, calls: calls.sort(), counts: counts(), left: backend.underWay() } };
    };

    const usual = await run(() => 0);
    const direct = await run((group) => 1 + (group % 2));

    expect(usual.seen.answers).toHaveLength(requests.length);
    expect(direct.seen).toEqual(usual.seen);
    expect(direct.asked.map((calls) => calls.length > 0)).toEqual([false, true, true]);
  });

  it('are all answered when a worker gets more than it takes in one turn', async () => {
    const { open, asked } = await node(() => 1);
    const { stream, all } = open(KEYS);
    const keys = Array.from({ length: 700 }, (_, i) => `key ${i}`);

    stream.write(frame(keys.map((key, i) => get(i, key))));

    expect(codes(await all())).toEqual(keys.map(() => KeyValueCode.got));
    expect(asked[1]?.map(({ operation }) => nameIn(operation))).toEqual(keys);
  });

  it('count as under way, and are told to retry when the node stops', async () => {
    const { open, direct, asked, backend } = await node(() => 1, { maxRequestsUnderWay: 2 });
    const observed: string[] = [];
    backend.direct?.observe((operation, name) => observed.push(`${operation} ${name}`));
    const { stream, answers, all } = open(KEYS);

    stream.write(frame([get(1, 'never'), get(2, 'never'), get(3, 'a')]));
    await vi.waitUntil(() => answers.length === 1 && asked[1]?.length === 2, 30_000);
    expect(answers).toMatchObject([{ RequestId: 3, TryGetKeyValue: { Type: KeyValueCode.mustRetry } }]);
    direct.stop();

    expect(codes(await all())).toEqual(Array(3).fill(KeyValueCode.mustRetry));
    expect(observed).toEqual(['Get never', 'Get never']);
    expect(direct.waiting()).toBe(0);
  });

  it('keep the limits of a stream and of a frame, and follow a partition that has left its worker', async () => {
    const { open, asked, direct } = await node(() => (asked[1]?.length === 2 ? 0 : 1), {
      maxRequestsPerConnection: 1,
      maxFrameItems: 3,
    });
    const { stream, answers } = open(KEYS);

    stream.write(frame([1, 2, 3, 4].map((id) => get(id, 'a'))));
    await vi.waitUntil(() => answers.length === 4, 30_000);

    const { got, mustRetry } = KeyValueCode;
    expect(codes(answers)).toEqual([got, got, got, mustRetry]);
    expect(asked.map((calls) => calls.length)).toEqual([1, 2, 0]);
    expect(direct.waiting()).toBe(0);
  });

  it.each([20_000, LARGE])('transfer a value of %i bytes from REST and gRPC', async (bytes) => {
    const { open, url, asked, given } = await node(() => 1);
    const value = Buffer.alloc(bytes, 'abc');
    const { stream, all } = open(KEYS);

    stream.write({ Type: 1, TrySetKeyValue: { Key: 'a', Value: value } });
    await all();
    await fetch(`${url}/v1/kv/try-set`, {
      method: 'POST',
      headers: { 'content-type': 'application/json', connection: 'close' },
      body: JSON.stringify({ key: 'a', value: value.toString('base64') }),
    });

    const arrived = asked[1]?.map(
      ({ operation }) => 'value' in operation && value.equals(operation.value as Uint8Array),
    );
    expect(arrived).toEqual([true, true]);
    expect(given.map(({ byteLength }) => byteLength)).toEqual([0, 0]);
  });

  it('are decoded where a caller needs permissions', async () => {
    const { backend } = await node(() => 1);

    expect(backend.direct).toBeDefined();
    expect(guardBackend(backend, {} as Caller).direct).toBeUndefined();
  });

  it('leave a value whole that belongs to the caller', async () => {
    const { backend, asked } = await node(() => 1);
    const value = new Uint8Array(LARGE);
    const operation = { type: 'Set', key: 'a', value, flags: 1, compareValue: null, compareRevision: 0 };

    await backend.request({ operation } as ClientCall);

    expect(asked[1]).toHaveLength(1);
    expect(value).toHaveLength(LARGE);
  });
});
