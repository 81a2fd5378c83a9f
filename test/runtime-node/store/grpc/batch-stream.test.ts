import { once } from 'node:events';

import type { Metadata } from '@grpc/grpc-js';
import { beforeEach, describe, expect, it } from 'vitest';

import { KeyValueCode, nodeId, ScriptCode, wallMs } from '../../../../core/index.js';
import { refusal, refusalOf } from '../../../../core/operations/operation.js';
import { SessionCode } from '../../../../core/transactions/calls.js';
import type { Fields } from '../api/services/driver.js';
import { toMessage } from '../api/services/grpc-driver.js';
import { grpcFake, type GrpcFake } from './grpc-fake.js';

const ANSWERS = {
  StartTransaction: SessionCode.set,
  OperateInTransaction: SessionCode.alreadyLocked,
  CommitTransaction: SessionCode.committed,
  RollbackTransaction: SessionCode.rolledBack,
} as const;

let fake: GrpcFake;
beforeEach(async () => {
  fake = await grpcFake();
});

describe('a batch stream', () => {
  const get = (RequestId: number, Key: string): Fields => ({
    Type: 5,
    RequestId,
    TryGetKeyValue: toMessage({ key: Key, revision: -1 }),
  });

  it('answers each request with its number, as they finish', async () => {
    let release = (): void => undefined;
    fake.answerWith(({ operation }) =>
      'key' in operation && operation.key === 'slow'
        ? new Promise((resolve) => (release = () => resolve(refusal(KeyValueCode.doesNotExist))))
        : Promise.resolve(refusal(KeyValueCode.doesNotExist)),
    );
    const { stream, take, ended } = fake.batchStream('KeyValuer.BatchClientKeyValueRequests');

    stream.write(get(1, 'slow'));
    stream.write(get(2, 'fast'));
    const [first] = await take(1);
    stream.end();
    release();
    const [second] = await take(1);
    await ended;

    expect(first).toMatchObject({ Type: 5, RequestId: 2, TryGetKeyValue: { Type: 103 } });
    expect(second).toMatchObject({ Type: 5, RequestId: 1, TryGetKeyValue: { Type: 103 } });
  });

  it('takes sessions, their locks and scripts', async () => {
    const id = { node: nodeId(1), wall: wallMs(5), counter: 0 };
    fake = await grpcFake({
      transact: (call) =>
        Promise.resolve(
          call.type === 'RunScript'
            ? { family: 'script', code: ScriptCode.got, entries: [{ revision: 7 }] }
            : { family: 'session', code: ANSWERS[call.type], id, holder: id, anchorKey: 'k' },
        ),
    });
    const { stream, take } = fake.batchStream('KeyValuer.BatchClientKeyValueRequests');
    const handle = { coordinatorKey: 'c', transactionId: { n: 1, l: 5, c: 0 } };
    const inSession = { ...handle, key: 'k', operationIdHigh: 1, operationIdLow: 1 };

    stream.write({ Type: 7, RequestId: 1, TryExecuteTransactionScript: { Script: Buffer.from('x') } });
    stream.write({ Type: 8, RequestId: 2, TryAcquireExclusiveLock: toMessage(inSession) });
    stream.write({ Type: 11, RequestId: 3, StartTransaction: toMessage({ coordinatorKey: 'c' }) });
    stream.write({ Type: 12, RequestId: 4, CommitTransaction: toMessage(handle) });
    stream.write({ Type: 13, RequestId: 5, RollbackTransaction: toMessage(handle) });
    const answers = [...(await take(5))].sort((a, b) => Number(a.RequestId) - Number(b.RequestId));

    expect(answers).toMatchObject([
      { Type: 7, TryExecuteTransactionScript: { Type: 3, Values: [{ Revision: 7 }] } },
      { Type: 8, TryAcquireExclusiveLock: { Type: 104, HolderTransactionIdPhysical: 5 } },
      { Type: 11, StartTransaction: { Type: 0, TransactionIdPhysical: 5 } },
      { Type: 12, CommitTransaction: { Type: 8, RecordAnchorKey: 'k' } },
      { Type: 13, RollbackTransaction: { Type: 9 } },
    ]);
  });

  it('goes on when one request fails, and leaves unknown ones unanswered', async () => {
    fake.answerWith(({ operation }) =>
      'key' in operation && operation.key === 'bad'
        ? Promise.reject(new Error('oh no'))
        : Promise.resolve(refusal(KeyValueCode.doesNotExist)),
    );
    const { stream, take } = fake.batchStream('KeyValuer.BatchClientKeyValueRequests');

    stream.write({ Type: 0, RequestId: 1 });
    stream.write(get(2, 'bad'));
    const [bad] = await take(1);
    stream.write(get(3, 'good'));
    const [good] = await take(1);
    stream.end();

    expect(bad).toMatchObject({ RequestId: 2, TryGetKeyValue: { Type: 101 } });
    expect(good).toMatchObject({ RequestId: 3, TryGetKeyValue: { Type: 103 } });
  });

  it('takes frames of requests, and then may answer in frames', async () => {
    const { stream, take } = fake.batchStream('KeyValuer.BatchClientKeyValueRequests');

    stream.write({ Type: 15, Frame: { Items: [get(1, 'a'), get(2, 'b')] } });
    const [frame] = await take(1);
    stream.end();

    const answers = frame?.Frame as { readonly Items: readonly Fields[] } | undefined;
    expect(answers?.Items.map(({ RequestId }) => RequestId)).toEqual([1, 2]);
  });

  const gets = (length: number): readonly Fields[] => Array.from({ length }, (_, i) => get(i + 1, 'k'));
  const script = (RequestId: number): Fields => ({
    Type: 7,
    RequestId,
    TryExecuteTransactionScript: { Script: Buffer.from('x') },
  });

  /** Sends frames and closes its side of the stream. Returns the answers of each message. */
  async function answersToFrames(
    ...frames: readonly (readonly Fields[])[]
  ): Promise<readonly (readonly Fields[])[]> {
    const { stream, ended } = fake.batchStream('KeyValuer.BatchClientKeyValueRequests');
    const messages: (readonly Fields[])[] = [];
    stream.on('data', (one: Fields) =>
      messages.push(one.Type === 15 ? (one.Frame as { Items: Fields[] }).Items : [one]),
    );
    for (const Items of frames) stream.write({ Type: 15, Frame: { Items } });
    stream.end();
    await ended;
    return messages;
  }

  it('announces frames before any request', async () => {
    const { stream } = fake.batchStream('KeyValuer.BatchClientKeyValueRequests');

    const [headers] = (await once(stream, 'metadata')) as [Metadata];
    stream.end();

    expect(headers.get('kahuna-batch-frames')).toEqual(['1']);
  });

  it('puts at most 256 answers into a frame', async () => {
    const messages = await answersToFrames(gets(257));

    expect(messages.map(({ length }) => length)).toEqual([256, 1]);
    expect(fake.asked).toHaveLength(257);
  });

  it.each([
    [200_000, [2, 1]],
    [600_000, [1, 1, 1]],
  ])('puts at most 1 MiB into a frame, with keys and values of %i bytes', async (bytes, lengths) => {
    const entries = [{ key: 'k'.repeat(bytes), value: new Uint8Array(bytes), revision: 0 }];
    fake = await grpcFake({
      transact: () => Promise.resolve({ family: 'script', code: ScriptCode.got, entries }),
    });

    const messages = await answersToFrames([1, 2, 3].map(script));

    expect(messages.map(({ length }) => length)).toEqual(lengths);
  });

  it('tells the requests beyond maxFrameItems to try again', async () => {
    fake = await grpcFake({}, { maxFrameItems: 1 });

    const answers = (await answersToFrames([...gets(2), script(3)])).flat();

    expect(answers.sort((a, b) => Number(a.RequestId) - Number(b.RequestId))).toMatchObject([
      { TryGetKeyValue: { Type: 103 } },
      { TryGetKeyValue: { Type: 101 } },
      { TryExecuteTransactionScript: { Type: 101 } },
    ]);
    expect(fake.asked).toHaveLength(1);
  });

  it('answers the requests that still wait when the client has closed its side', async () => {
    fake = await grpcFake({}, { maxRequestsPerConnection: 1 });
    fake.answerWith(
      () => new Promise((resolve) => setImmediate(resolve, refusal(KeyValueCode.doesNotExist))),
    );

    expect((await answersToFrames(gets(50), gets(50))).flat()).toHaveLength(100);
  });

  it('of locks does the same for locks', async () => {
    fake.answerWith(({ operation }) => Promise.resolve(refusalOf(operation, 'mustRetry')));
    const { stream, take } = fake.batchStream('Locker.BatchClientLockRequests');

    stream.write({ Type: 4, RequestId: 8, GetLock: { Resource: 'r' } });
    const [answered] = await take(1);
    stream.end();

    expect(answered).toMatchObject({ Type: 4, RequestId: 8, GetLock: { Type: 101 } });
  });

  it('ends when the node closes, after what is under way', async () => {
    let release = (): void => undefined;
    fake.answerWith(
      () => new Promise((resolve) => (release = () => resolve(refusal(KeyValueCode.doesNotExist)))),
    );
    const { stream, take, ended } = fake.batchStream('KeyValuer.BatchClientKeyValueRequests');
    stream.write(get(1, 'slow'));
    while (fake.asked.length === 0) await new Promise((resolve) => setTimeout(resolve, 1));

    const closed = fake.api.close();
    release();

    expect(await take(1)).toMatchObject([{ RequestId: 1 }]);
    await Promise.all([ended, closed]);
  });
});
