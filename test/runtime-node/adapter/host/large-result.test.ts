import { expect, it } from 'vitest';
import { dataCodec } from '../../../../core/data/codec.js';
import { defineEffect, type Effect } from '../../../../core/machine/effect.js';
import { perform } from '../../../../runtime-node/adapter/host/effect-executor.js';
import { counted, MANY } from '../../../support/huge-values.js';

it('the result of an effect that is far too large is not encoded whole', async () => {
  const { items, visits } = counted('x'.repeat(100_000));
  const effect = defineEffect({
    name: 'fetch',
    timeoutMs: 1_000,
    idempotencyKey: 'perCall',
    run: (_: null) => Promise.resolve(items),
    fake: { initial: {}, receive: () => [] },
  }) as unknown as Effect;
  const task = { effect: 'fetch', key: 'k', caller: 'a', input: dataCodec().encode(null) };

  const outcome = await perform([effect], task, new AbortController().signal);

  expect(outcome).toMatchObject({ isUnstorable: true, reason: expect.stringContaining('it has more than') });
  expect(visits()).toBeLessThan(MANY / 10);
});
