import seedrandom from 'seedrandom';
import { describe, expect, it, onTestFinished, vi } from 'vitest';

import { groupId, nodeId, wallMs, type ClientAnswer, type ClientCall } from '../../../../core/index.js';
import { refusalOf } from '../../../../core/operations/operation.js';
import type { TransactionAnswer, TransactionCall } from '../../../../core/transactions/calls.js';
import { HostStopped } from '../../../../runtime-node/adapter/host/host.js';
import { DEFAULT_CLIENT_LIMITS } from '../../../../runtime-node/service/http/limits.js';
import { BATCH_STREAMS } from '../../../../runtime-node/store/grpc/batch-payloads.js';
import { joinAnswers } from '../../../../runtime-node/store/grpc/encoded-answers.js';
import { HotItem } from '../../../../runtime-node/store/grpc/hot-items.js';
import { envelopesOf } from '../../../../runtime-node/store/grpc/item-kinds.js';
import type { Message } from '../../../../runtime-node/store/grpc/messages/reader.js';
import { createSplit } from '../../../../runtime-node/store/grpc/raw-items.js';
import type { ApiBackend } from '../../../../runtime-node/store/service/backend.js';
import { AccessRefused } from '../../../../runtime-node/adapter/support/refusal.js';
import { IS_FULL, runs } from '../../../support/tiers.js';
import { fakeBackend } from '../api/fake-backend.js';
import { grpcFake } from './grpc-fake.js';
import { attempt, generator, itemsOf } from './random-messages.js';

const ROUNDS = Number(process.env.FUZZ_ROUNDS ?? runs(2_500, 400));
const ERRORS = [new HostStopped('it stops'), new AccessRefused('permissionDenied', 'no'), new Error('a bug')];

/** A node whose limits, load and answer follow from the seed. */
function seededNode(seed: string): { readonly backend: ApiBackend; readonly asked: unknown[] } {
  const random = seedrandom.alea(seed);
  const pick = <T>(...all: readonly T[]) => all[Math.floor(random() * all.length)] as T;
  const number = () => pick(0, 1, 300, 2 ** 40);
  const time = () => ({ node: nodeId(pick(1, 200)), wall: wallMs(number()), counter: pick(0, 2 ** 32 - 1) });
  const bytes = () => new Uint8Array(pick(0, 3, 3, 3, 200, 200, 200, 1 << 14)).fill(7);
  const asked: unknown[] = [];
  const answering = <Answer>(call: unknown, answer: Answer): Promise<Answer> => {
    asked.push(call);
    return random() < 0.1 ? Promise.reject(pick(...ERRORS)) : Promise.resolve(answer);
  };
  const request = (call: ClientCall) =>
    answering(call, {
      ...refusalOf(call.operation, 'mustRetry'),
      code: pick(0, 1, 3, 103),
      revision: pick(-1, number()),
      fencingToken: number(),
      ...('key' in call.operation ? { value: pick(null, bytes()) } : { owner: pick(null, bytes()) }),
      lastModified: time(),
      ...pick({}, { expires: time() }),
      ...pick<object>({}, { reason: 'why' }, { servedAt: { group: groupId(pick(1, 2, 3)) } }),
    } as unknown as ClientAnswer);
  const entry = () =>
    pick({ revision: -1 }, { key: 'k', value: bytes(), revision: number(), expires: time() });
  const transact = (call: TransactionCall) =>
    answering(
      call,
      (call.type === 'RunScript'
        ? {
            family: 'script',
            code: pick(0, 99),
            entries: pick([], [entry(), entry()]),
            ...pick({}, { reason: 'ä' }),
          }
        : { family: 'session', code: 101 }) as TransactionAnswer,
    );
  const underWay = random() < 0.1 ? 1e6 : 0;
  const limits = {
    ...DEFAULT_CLIENT_LIMITS,
    ...pick({}, {}, { maxKeyBytes: 5, maxValueBytes: 9, maxScriptBytes: 9 }),
  };
  return { backend: fakeBackend(request, { transact, limits, underWay: () => underWay }), asked };
}

describe.each(Object.keys(BATCH_STREAMS))('the frequent requests of %s', (stream) => {
  const envelopes = envelopesOf(stream);
  const split = createSplit(stream);
  const hexOf = (bytes: Uint8Array) => Buffer.from(bytes).toString('hex');
  const encoded = ({ kind, requestId }: HotItem, answer: Message) =>
    hexOf(
      envelopes.answer
        .encode({ Type: kind.type, RequestId: requestId, [kind.payload.field]: answer })
        .finish(),
    );

  it('give the same operations, answers and errors as the general path', async () => {
    const clock = vi.spyOn(performance, 'now').mockReturnValue(0);
    onTestFinished(() => clock.mockRestore());
    const next = generator(stream, 'hot items');
    const seen = { executed: 0, refused: 0, decoded: 0, broken: 0 };
    for (let round = 0; round < ROUNDS; round++) {
      const bytes = next();
      const hex = hexOf(bytes);
      const whole = attempt(() => envelopes.request.decode(bytes) as unknown as Message);
      const found = attempt(() => split(bytes, undefined));
      if (whole instanceof Error || found instanceof Error) {
        expect(found, hex).toEqual(whole);
        seen.broken += 1;
        continue;
      }
      const [wanted, got] = [itemsOf(whole) as Message[], itemsOf(found)];
      expect(got.length, hex).toBe(wanted.length);
      for (const [i, item] of got.entries()) {
        const message = wanted[i] as Message;
        if (!(item instanceof HotItem)) {
          expect(JSON.stringify(item), hex).toBe(JSON.stringify(message));
          seen.decoded += 1;
          continue;
        }
        const [general, hot] = [seededNode(`${round} ${i}`), seededNode(`${round} ${i}`)];
        const { call, field } = item.kind.payload;

        const expected = await call(general.backend, message[field] as Message).then(
          (answer) => encoded(item, answer),
          (error: unknown) => error,
        );
        const answer = await new Promise((resolve) =>
          item.begin(
            hot.backend,
            {
              encoded: (ready) => resolve(hexOf(joinAnswers([ready]))),
              answered: (_, fields) => resolve(encoded(item, fields)),
              failed: (_, error) => resolve(error),
            },
            () => true,
          ),
        );

        expect([item.kind.type, item.requestId], hex).toEqual([message.Type, message.RequestId]);
        expect(hot.asked, hex).toStrictEqual(general.asked);
        expect(answer, hex).toBe(expected);
        seen[hot.asked.length > 0 ? 'executed' : 'refused'] += 1;
      }
    }
    if (IS_FULL) for (const count of Object.values(seen)) expect(count).toBeGreaterThan(ROUNDS / 20);
  });
});

it('all requests of a frame reach the node before its next turn', async () => {
  const fake = await grpcFake();
  const inFirstTurn = new Promise((resolve) =>
    fake.answerWith(({ operation }) => {
      setImmediate(() => resolve(fake.asked.length));
      return Promise.resolve(refusalOf(operation, 'mustRetry'));
    }),
  );
  const Items = Array.from({ length: 200 }, (_, i) => ({
    Type: 1,
    RequestId: i,
    // The large one takes the general path.
    TrySetKeyValue: { Key: `k${i}`, Value: Buffer.alloc(i === 7 ? 1 << 14 : 256), Durability: 1 },
  }));

  fake.batchStream('KeyValuer.BatchClientKeyValueRequests').stream.write({ Type: 15, Frame: { Items } });

  expect(await inFirstTurn).toBe(200);
});
