import { expect, it, vi } from 'vitest';
import { SILENT_LOG } from '../../../../runtime-node/adapter/support/log.js';
import {
  createClient,
  defineEffect,
  defineEntity,
  defineWorkflow,
  startEmbedded,
} from '../../../../runtime-node/wavetank.js';
import { realNode } from '../../adapter/support/real-node.js';
import { temporaryFolder } from '../../adapter/support/temporary-folder.js';
import { useTurnClock } from '../../adapter/support/turn-clock.js';

function paying(
  run: (key: string, signal: AbortSignal) => Promise<string>,
  timeoutMs: number,
  withinMs = 1e9,
) {
  const fake = { initial: {}, receive: () => '' };
  const pay = defineEffect({
    name: 'pay',
    timeoutMs,
    idempotencyKey: 'perCall',
    run: (_: null, { key, signal }) => run(key, signal),
    fake,
  });
  const order = defineWorkflow({
    name: 'order',
    run: ({ call }, _: null) => call(pay.within(withinMs), null),
  });
  return { order, entities: [order, pay] };
}

const START = { start: null };
const outputOf = (run: { ask(message: typeof START): Promise<unknown> }) =>
  vi.waitUntil(() => run.ask(START), { timeout: 20_000 });

it('an effect is tried again with the same key after an error and after a restart', async () => {
  const keys: string[] = [];
  const folder = await temporaryFolder();
  const warn = vi.fn();
  const before = paying((key) => (keys.push(key), Promise.reject(new Error('declined'))), 60_000);
  const first = await startEmbedded({ entities: before.entities, folder, log: { ...SILENT_LOG, warn } });
  await first.entity(before.order, 'a').ask(START);
  await vi.waitUntil(() => keys.length >= 2, { timeout: 20_000 });
  await first.close();
  const after = paying(async (key) => key, 60_000);
  await using second = await startEmbedded({ entities: after.entities, folder });

  expect(await outputOf(second.entity(after.order, 'a'))).toEqual({ ok: true, value: keys[0] });
  expect(await outputOf(second.entity(after.order, 'b'))).not.toEqual({ ok: true, value: keys[0] });
  expect(new Set(keys).size).toBe(1);
  expect(warn).toHaveBeenCalledWith(expect.anything(), 'the effect "pay" of order "a" has failed: declined');
});

it('an attempt is aborted at its timeout, and `within` gives up with an unknown outcome', async () => {
  useTurnClock();
  const signals: AbortSignal[] = [];
  const { order, entities } = paying((_, signal) => new Promise(() => signals.push(signal)), 50, 120);
  await using node = await startEmbedded({ entities });

  expect(await outputOf(node.entity(order, 'a'))).toMatchObject({ ok: false, isOutcomeUnknown: true });
  expect(new Set(signals.map(({ aborted }) => aborted))).toEqual(new Set([true]));
});

const counter = defineEntity<{ n: number }, string, number>({
  name: 'counter',
  initial: { n: 0 },
  receive(state, message, { reply, destroy }) {
    if (message === 'fail') throw new TypeError('as asked');
    if (message === 'destroy') destroy();
    reply((state.n += 1));
  },
});

it('the log has the file and the line of a handler that throws', async () => {
  const warn = vi.fn();
  await using node = await startEmbedded({ entities: [counter], log: { ...SILENT_LOG, warn } });
  await expect(node.entity(counter, 'a').ask('fail')).rejects.toMatchObject({ code: 'handlerFailed' });

  await expect
    .poll(() => warn)
    .toHaveBeenCalledWith(
      expect.objectContaining({ stack: expect.stringMatching(/effects\.test\.ts:\d+/) }),
      'the handler of counter "a" has failed: TypeError: as asked',
    );
});

it('the typed client repeats a message under a key, and reads nothing of a destroyed entity', async () => {
  await using client = createClient({ endpoints: [await realNode({}, [counter])] });
  const [a, b] = [client.entity(counter, 'a'), client.entity(counter, 'b')];
  const key = { idempotencyKey: 'once' };

  expect([
    await a.ask('add', key),
    await a.ask('add', key),
    await a.ask('add'),
    await b.ask('add', key),
  ]).toEqual([1, 1, 2, 1]);
  await expect(a.ask('other', key)).rejects.toMatchObject({ code: 'invalidInput' });
  await a.ask('destroy');
  expect(await a.read()).toBeUndefined();
  expect(await a.ask('add')).toBe(1);
});
