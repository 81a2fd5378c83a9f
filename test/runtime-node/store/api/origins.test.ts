/** A client cannot pass its message off as a result or a timer. */

import { expect, it, onTestFinished } from 'vitest';
import { z } from 'zod';
import { utf8Bytes } from '../../../../core/data/utf8.js';
import { admitMessage } from '../../../../core/entities/client-message.js';
import {
  dataCodec,
  defineEffect,
  defineEntity,
  defineWorkflow,
  startEmbedded,
  type Entity,
} from '../../../../runtime-node/wavetank.js';

const charge = defineEffect({
  name: 'charge',
  timeoutMs: 60_000,
  idempotencyKey: 'perCall',
  run: async () => 'paid',
  fake: { initial: {}, receive: () => 'paid' },
});
type Message = { type: string; result?: unknown };
const shop: Entity<{ seen: string[] }, Message, undefined, never> = defineEntity<{ seen: string[] }, Message>(
  {
    name: 'shop',
    initial: { seen: [] },
    receive({ seen }, { type }, { id, origin, after, send, call }) {
      seen.push(`${type} of ${origin}`);
      if (type !== 'Pay') return;
      after(0, { type: 'Ring' });
      send(shop.of(id), { type: 'Note' });
      call(charge, undefined, { type: 'Charged' } as never);
    },
  },
);
const jobs = defineEntity({
  name: 'jobs',
  initial: {},
  schema: z.object({ result: z.number() }),
  receive() {},
});
const order = defineWorkflow({
  name: 'order',
  *run({ receive }) {
    return yield* receive(3_600_000);
  },
});

async function start() {
  const node = await startEmbedded({ entities: [shop, jobs, order, charge] });
  onTestFinished(() => node.close());
  return node;
}

it('the context says who has made each message', async () => {
  const entity = (await start()).entity(shop, 'a');

  await entity.ask({ type: 'Ring' });
  await entity.ask({ type: 'Pay' });

  await expect
    .poll(async () => (await entity.read())?.state.seen.toSorted())
    .toEqual(['Charged of self', 'Note of entity', 'Pay of client', 'Ring of client', 'Ring of self']);
});

it('a result is refused, unless a schema admits the field', async () => {
  const node = await start();

  for (const result of [{ ok: true }, 'failed'])
    await expect(node.entity(shop, 'a').ask({ type: 'Charged', result })).rejects.toMatchObject({
      code: 'invalidInput',
      message: expect.stringContaining('`schema` that admits it'),
    });
  await expect(node.entity(jobs, 'a').ask({ result: 5 })).resolves.toBeUndefined();
  expect(await node.entity(shop, 'a').read()).toBeUndefined();
});

it.each([
  { type: 'Result', step: '0', result: { ok: true } },
  { type: 'Timeout', step: '0' },
])('a workflow refuses %o', async (message) => {
  const node = await start();
  await node.workflow(order, 'a').start(undefined);

  await expect(node.entity(order, 'a').ask(message as never)).rejects.toMatchObject({ code: 'invalidInput' });
});

it('neither an escape nor another codec hides the field, and a nested one is no result', () => {
  const plain = shop as unknown as Entity;
  const reversed = {
    ...plain,
    codec: { ...dataCodec(), decode: (bytes: Uint8Array) => dataCodec().decode(bytes.toReversed()) },
  };

  expect(admitMessage(plain, utf8Bytes('{"r\\u0065sult":1}'))).toContain('cannot send');
  expect(admitMessage(reversed, utf8Bytes('{"result":1}').toReversed())).toContain('cannot send');
  expect(admitMessage(plain, utf8Bytes('{"job":{"result":1}}'))).toBeInstanceOf(Uint8Array);
});
