/** The messages that an entity has left for itself, after a change of its version. */

import { expect, it } from 'vitest';
import { dataCodec, defineEffect, defineEntity, type Entity } from '../../../core/index.js';
import { handleMessage, stateInRecord } from '../../../core/entities/handle.js';
import type { EntityInput } from '../../../core/entities/input.js';
import { NO_ENTITY_RECORD, type EntityRecord } from '../../../core/entities/record.js';
import { plainEnvelope } from '../../../core/operations/entity-command.js';
import { defined } from '../../support/defined.js';

const { encode } = dataCodec();
const pay = defineEffect({
  name: 'pay',
  timeoutMs: 1_000,
  idempotencyKey: 'perCall',
  run: () => Promise.resolve(0),
  fake: { initial: {}, receive: () => 0 },
});
const entityOf = (version: number, migrateMessage?: unknown) =>
  defineEntity<{ got: unknown[] }, unknown>({
    name: 'books',
    version,
    initial: { got: [] },
    migrateMessage: migrateMessage as never,
    receive({ got }, message, { after, call }) {
      if (message !== 'order') return void (message === 'other' || got.push(message));
      after(1_000, { amount: 7 });
      call(pay, undefined, { amount: 8 } as never);
    },
  }) as unknown as Entity;
const newer = entityOf(3, ({ amount }: { amount: number }, from: number) => ({ cents: 100 * amount, from }));

const INPUT: EntityInput = { id: 'a', message: encode('order'), wallMs: 1, ids: 'a' };
const WAITING = handleMessage(entityOf(1), NO_ENTITY_RECORD, INPUT);
const INPUTS = {
  other: () => ({ message: encode('other') }),
  timer: ({ timers: [timer] }: EntityRecord) => ({ timer, message: defined(timer).message }),
  result: ({ outbox }: EntityRecord) => ({
    envelope: plainEnvelope('result', defined(outbox?.[0]).id),
    message: encode(5),
  }),
};
const after = (entity: Entity, kinds: readonly (keyof typeof INPUTS)[], first = WAITING) =>
  kinds.reduce((record, kind) => handleMessage(entity, record, { ...INPUT, ...INPUTS[kind](record) }), first);

it.each([
  ['timer', 'result'],
  ['result', 'timer'],
  ['other', 'other', 'timer', 'result'],
] as const)('each is converted once, whichever comes first: %s', (...kinds) => {
  const { got } = stateInRecord(newer, after(newer, kinds)) as { got: unknown[] };

  expect(new Set(got)).toEqual(
    new Set([
      { cents: 700, from: 1 },
      { cents: 800, from: 1, result: { ok: true, value: 5 } },
    ]),
  );
});

it.each([
  [() => JSON.parse('') as unknown, 'SyntaxError'],
  [() => undefined, 'it must return the new message'],
  [() => 'text', 'call takes the message'],
])('a `migrateMessage` that fails keeps them for corrected code (%#)', (broken, error) => {
  const failed = after(entityOf(2, broken), ['timer']);

  expect(failed).toMatchObject({ version: 1, error: expect.stringContaining(error) });
  expect(stateInRecord(newer, after(newer, ['timer'], failed))).toEqual({ got: [{ cents: 700, from: 1 }] });
});
