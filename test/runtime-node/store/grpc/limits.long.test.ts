/** The limits on the resources that one gRPC client can take, with real sockets and small limits. */

import { once } from 'node:events';
import { connect as http2Connect, constants } from 'node:http2';
import { connect } from 'node:net';
import { setTimeout as delay } from 'node:timers/promises';

import { status } from '@grpc/grpc-js';
import { describe, expect, it, onTestFinished } from 'vitest';

import { KeyValueCode, ZERO_TIMESTAMP, type ClientAnswer } from '../../../../core/index.js';
import { refusal } from '../../../../core/operations/operation.js';
import { codecs, grpcFake } from './grpc-fake.js';

async function metric(url: string, name: string): Promise<number> {
  const page = await (await fetch(new URL('/metrics', url))).text();
  return Number(new RegExp(`^${name} (\\d+)$`, 'm').exec(page)?.[1]);
}

it('a client that has vanished without a word is found out', async () => {
  const { url } = await grpcFake({}, { keepAliveMs: 1_000 });
  const socket = connect({ host: '127.0.0.1', port: Number(new URL(url).port) });
  onTestFinished(() => void socket.destroy());
  const closed = new Promise((resolve) => socket.once('close', resolve));
  socket.resume().on('error', () => undefined);

  // The client sends the HTTP/2 preface, and then answers nothing, not even a ping.
  socket.write('PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n\0\0\0\x04\0\0\0\0\0', 'latin1');

  await closed;
});

it('answers that a client leaves unread are bounded, and its connection goes on', async () => {
  const value = new Uint8Array(3 << 20);
  const { url, answerWith } = await grpcFake({}, { maxSendingBytes: 9 << 20 });
  answerWith(() => Promise.resolve({ ...refusal(KeyValueCode.got), value }));
  const session = http2Connect(url);
  onTestFinished(() => session.destroy());
  const { path, encode } = codecs('KeyValuer.TryGetKeyValue');
  const request = encode({ Key: 'k', Revision: -1, Durability: 1 });
  const prefix = Buffer.from([0, 0, 0, 0, request.length]);

  const calls = Array.from({ length: 3 }, () => {
    const call = session.request({ ':method': 'POST', ':path': path, 'content-type': 'application/grpc' });
    call.on('error', () => undefined).end(Buffer.concat([prefix, request]));
    return call;
  });
  while (calls.every(({ closed }) => !closed)) await delay(5);

  const given = calls.filter(({ closed }) => closed);
  expect(given.map(({ rstCode }) => rstCode)).toEqual([constants.NGHTTP2_ENHANCE_YOUR_CALM]);
  // The two others are still on their way.
  expect(await metric(url, 'wavetank_client_sending_bytes')).toBeGreaterThanOrEqual(2 * value.length);
  for (const call of calls) call.close();
  while ((await metric(url, 'wavetank_client_sending_bytes')) > 0) await delay(5);
});

it('a batch stream begins no more than its client reads', async () => {
  const value = new Uint8Array(3 << 20);
  const { url, answerWith, asked } = await grpcFake();
  answerWith(() => Promise.resolve({ ...refusal(KeyValueCode.got), value }));
  // A paused stream of grpc-js goes on to read 16 messages. This one reads only its window of 64 KB.
  const session = http2Connect(url);
  onTestFinished(() => session.destroy());
  const { path, encode } = codecs('KeyValuer.BatchClientKeyValueRequests');
  const call = session.request({ ':method': 'POST', ':path': path, 'content-type': 'application/grpc' });
  call.on('error', () => undefined);
  const get = (RequestId: number) => {
    const request = encode({ Type: 5, RequestId, TryGetKeyValue: { Key: 'k', Revision: -1, Durability: 1 } });
    return Buffer.concat([Buffer.from([0, 0, 0, 0, request.length]), request]);
  };
  // The first answer shows the node how large the answers are.
  call.write(get(1));
  await once(call, 'readable');

  for (let RequestId = 2; RequestId <= 30; RequestId += 1) call.write(get(RequestId));
  while (asked.length < 6) await delay(5);
  await delay(100);

  // Six answers of 3 MB are the first to pass 16 MB.
  expect(asked).toHaveLength(6);
  let bytes = 0;
  for await (const chunk of call.end()) bytes += (chunk as Buffer).length;
  expect(Math.floor(bytes / value.length)).toBe(30);
});

it('a batch stream has a bounded number of requests under way, and all are answered', async () => {
  const { answerWith, asked, batchStream } = await grpcFake({}, { maxRequestsPerConnection: 3 });
  let most = 0;
  let underWay = 0;
  answerWith(async () => {
    underWay += 1;
    most = Math.max(most, underWay);
    await delay(5);
    underWay -= 1;
    return refusal(KeyValueCode.doesNotExist);
  });
  const call = batchStream('KeyValuer.BatchClientKeyValueRequests');

  for (let RequestId = 1; RequestId <= 40; RequestId += 1)
    call.stream.write({ Type: 5, RequestId, TryGetKeyValue: { Key: 'k', Revision: -1, Durability: 1 } });
  const answers = await call.take(40);

  expect(answers).toHaveLength(40);
  expect(asked).toHaveLength(40);
  expect(most).toBe(3);
});

describe('a bucket of more bytes than one answer holds', () => {
  const item = { value: new Uint8Array(600), revision: 0, lastModified: ZERO_TIMESTAMP };
  const page = {
    family: 'page',
    code: KeyValueCode.got,
    items: ['b/1', 'b/2', 'b/3'].map((key) => ({ key, ...item })),
    hasMore: false,
    lastKey: 'b/3',
    at: ZERO_TIMESTAMP,
  } as unknown as ClientAnswer;

  it('is refused with words', async () => {
    const { answerWith, unary } = await grpcFake({}, { maxResponseBytes: 1_024 });
    answerWith(() => Promise.resolve(page));

    const refused = unary('KeyValuer.GetByBucket', { PrefixKey: 'b', Durability: 1 });

    await expect(refused).rejects.toMatchObject({
      code: status.RESOURCE_EXHAUSTED,
      details: expect.stringMatching(/more than 1024 bytes.*maxResponseBytes.*in pages/) as string,
    });
  });

  it('is refused on a batch stream, without an invitation to ask again', async () => {
    const { answerWith, batchStream } = await grpcFake({}, { maxResponseBytes: 1_024 });
    answerWith(() => Promise.resolve(page));
    const call = batchStream('KeyValuer.BatchClientKeyValueRequests');

    call.stream.write({ Type: 9, RequestId: 1, GetByBucket: { PrefixKey: 'b', Durability: 1 } });

    expect(await call.take(1)).toMatchObject([{ GetByBucket: { Type: KeyValueCode.invalidInput } }]);
  });
});

describe('the elements of a message', () => {
  const rows = (count: number) => ({ Items: Array(count).fill({ Key: 'k' }) });

  it('are counted before it is decoded, and reserve memory until the call ends', async () => {
    const { url, unary, asked } = await grpcFake({}, { maxParsedBytes: 3 << 20 });

    const refused = unary('KeyValuer.TryGetManyValues', rows(3_000));
    await expect(refused).rejects.toMatchObject({ code: status.RESOURCE_EXHAUSTED });
    await expect(refused).rejects.toThrow('maxParsedBytes');
    expect(asked).toEqual([]);

    expect((await unary('KeyValuer.TryGetManyValues', rows(2_000))).Items).toHaveLength(2_000);
    while ((await metric(url, 'wavetank_client_parsed_bytes')) > 0) await delay(5);
  });

  it('of a stream reserve memory until its requests have begun', async () => {
    const { batchStream } = await grpcFake({}, { maxParsedBytes: 3 << 20 });
    const { stream, take } = batchStream('KeyValuer.BatchClientKeyValueRequests');
    const ended = new Promise((resolve) => stream.once('status', resolve));
    const frame = (count: number) => ({
      Type: 15,
      Frame: { Items: Array(count).fill({ Type: 5, RequestId: 1, TryGetKeyValue: { Key: 'k' } }) },
    });

    for (let times = 0; times < 3; times += 1) {
      stream.write(frame(1_000));
      for (let answers = 0; answers < 1_000;) {
        const [answer] = await take(1);
        answers += (answer?.Frame as { Items: unknown[] } | undefined)?.Items.length ?? 1;
      }
    }
    stream.write(frame(2_000));

    expect(await ended).toMatchObject({ code: status.RESOURCE_EXHAUSTED });
  });
});
