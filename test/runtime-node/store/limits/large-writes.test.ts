import { afterEach, beforeEach, expect, it, vi } from 'vitest';

import { KeyValueCode, type ClientCall } from '../../../../core/index.js';
import { refusal } from '../../../../core/operations/operation.js';
import { takingTurns } from '../../../../runtime-node/store/service/large-writes.js';

const MIB = 1 << 20;

beforeEach(() => void vi.useFakeTimers({ now: 0 }));
afterEach(() => void vi.useRealTimers());

/** The start time of each write, if they arrive together and each takes `takesMs`. */
async function beginnings(sizes: readonly number[], takesMs: number): Promise<readonly number[]> {
  const begunAt: number[] = [];
  const { request, waiting } = takingTurns(async ({ operation }) => {
    if (operation.type === 'Set') begunAt[Number(operation.key)] = Date.now();
    await new Promise((done) => setTimeout(done, takesMs));
    if (operation.type === 'Set' && operation.key === '0') throw new Error('the first one fails');
    return refusal(KeyValueCode.set);
  });
  const answers = Promise.allSettled(
    sizes.map((size, key) =>
      request({ operation: { type: 'Set', key: `${key}`, value: new Uint8Array(size) } } as ClientCall),
    ),
  );
  await vi.runAllTimersAsync();
  expect((await answers).filter(({ status }) => status === 'fulfilled')).toHaveLength(sizes.length - 1);
  expect(waiting()).toBe(0);
  return begunAt;
}

it('large values are written one by one with a pause, and small ones at once', async () => {
  expect(await beginnings([10 * MIB, 10 * MIB, 100, 10 * MIB], 100)).toEqual([0, 200, 0, 400]);
});

it('values of a megabyte go a few at a time, without a pause', async () => {
  expect(await beginnings(Array(6).fill(MIB), 100)).toEqual([0, 0, 0, 0, 100, 100]);
});

it('a write that hangs holds up the others for five seconds', async () => {
  expect(await beginnings([10 * MIB, 10 * MIB], 60_000)).toEqual([0, 5_000]);
});

it('a waiting write is dropped if its caller has left', async () => {
  const written: ClientCall[] = [];
  const { request } = takingTurns((call) => (written.push(call), Promise.resolve(refusal(KeyValueCode.set))));
  const call = { operation: { type: 'Set', key: 'k', value: new Uint8Array(10 * MIB) } } as ClientCall;

  const answers = Promise.all([request(call), request(call, () => false), request(call, () => true)]);
  await vi.runAllTimersAsync();

  expect((await answers).map(({ code }) => code)).toEqual([0, KeyValueCode.mustRetry, 0]);
  expect(written).toHaveLength(2);
});
