import fc from 'fast-check';
import { expect, it, vi } from 'vitest';
import { z } from 'zod';
import { createBrowserClient } from '../../../../runtime-node/browser/index.js';
import { check } from '../../../../runtime-node/test/index.js';
import {
  createClient,
  defineEffect,
  defineEntity,
  defineWorkflow,
  startEmbedded,
} from '../../../../runtime-node/wavetank.js';
import { long } from '../../../support/tiers.js';
import { realNode } from '../../adapter/support/real-node.js';

const DAY = new Date('2030-01-31T12:00:00Z');
const NEXT_DAY = new Date('2030-02-01T12:00:00Z');

const calendar = defineEntity<{ due: Date; seen: Date[] }, { at: Date; note: string }, Date>({
  name: 'calendar',
  initial: { due: DAY, seen: [] },
  schema: z.object({ at: z.coerce.date(), note: z.string() }),
  receive(state, { at }, { reply }) {
    state.due.setUTCDate(state.due.getUTCDate() + 1);
    state.seen = [at];
    reply(state.due);
  },
  messages: fc.record({ at: fc.date({ noInvalidDate: true }), note: fc.constant('') }),
});

it('dates are in messages, replies and states, and a change of one is stored', async () => {
  const endpoints = [await realNode({}, [calendar])];
  await using client = createClient({ endpoints });

  for (const [id, each] of Object.entries({ node: client, browser: createBrowserClient({ endpoints }) })) {
    expect(await each.entity(calendar, id).ask({ at: DAY, note: '' })).toEqual(NEXT_DAY);
    expect((await each.entity(calendar, id).read())?.state).toEqual({ due: NEXT_DAY, seen: [DAY] });
  }
  const answer = await fetch(`${endpoints[0]}/v1/entities/calendar/http`, {
    method: 'POST',
    headers: { 'content-type': 'application/json' },
    body: '{"at": "2030-01-31", "note": ""}',
  });
  expect(await answer.json()).toMatchObject({ reply: { $date: '2030-02-01T12:00:00.000Z' } });
});

it('a repeated message is compared by the times of its dates', async () => {
  const plain = defineEntity<object, unknown, null>({
    name: 'plain',
    initial: {},
    receive: (_, __, { reply }) => reply(null),
  });
  await using node = await startEmbedded({ entities: [calendar, plain] });
  const key = { idempotencyKey: 'once' };

  for (const entity of [node.entity(calendar, 'a'), node.entity(plain, 'a')]) {
    const first = await entity.ask({ at: DAY, note: '' }, key);

    expect(await entity.ask({ note: '', at: new Date(DAY) }, key)).toEqual(first);
    await expect(entity.ask({ at: NEXT_DAY, note: '' }, key)).rejects.toMatchObject({ code: 'invalidInput' });
  }
});

it('an effect takes and gives a date', async () => {
  const run = async (day: Date): Promise<Date> => new Date(day.getTime() + 86_400_000);
  const next = defineEffect({
    name: 'next',
    timeoutMs: 60_000,
    idempotencyKey: 'perCall',
    run,
    fake: { initial: {}, receive: () => DAY },
  });
  const flow = defineWorkflow({ name: 'flow', run: ({ call }, day: Date) => call(next, day) });
  await using node = await startEmbedded({ entities: [flow, next] });

  await node.entity(flow, 'a').ask({ start: DAY });

  const output = vi.waitUntil(async () => (await node.entity(flow, 'a').read())?.state.output, 200_000);
  expect(await output).toEqual({ ok: true, value: NEXT_DAY });
});

long.it('the simulator runs an entity with dates', async () => {
  await check(calendar, { seeds: 4 });
});

it('a schema that is always asynchronous, as those of Yup, is refused at the start', () => {
  const schema = { '~standard': { version: 1, validate: async (value: unknown) => ({ value }) } } as const;

  expect(() => defineEntity({ name: 'yup', initial: {}, schema, receive: () => undefined })).toThrow(
    /Yup.*use a synchronous library/,
  );
});
