import fc from 'fast-check';
import { expect, it } from 'vitest';
import { defineEffect, defineWorkflow, type Flow } from '../../../../core/index.js';
import { runSystem } from '../../../../sim/index.js';
import { entitySystem } from '../../../../sim/store/entities/system.js';
import { warningsOf } from '../../../../sim/sweep/evidence.js';
import { chooseProfile } from '../../../../sim/system/choose-profile.js';

type Payment = { readonly order: string; readonly cents: number };
const effectOf = (name: string, more: object) =>
  defineEffect({
    name,
    timeoutMs: 100,
    idempotencyKey: 'perCall',
    run: async (_: Payment) => true,
    fake: { initial: {}, receive: () => true },
    ...more,
  });
const whole = (name: string) => ({
  idempotencyKey: { from: ({ order, cents }: Payment) => `${name} ${order} ${cents}` },
});

it.each([
  ['no-cluster', whole('pay'), whole('tip'), []],
  ['cluster', whole('pay'), whole('tip'), []],
  ['no-cluster', {}, whole('tip'), []],
  ['no-cluster', whole('pay'), whole('pay'), ['calls of "pay" and "tip" share a key']],
  [
    'no-cluster',
    { idempotencyKey: { from: ({ order }: Payment) => order } },
    whole('tip'),
    ['calls of "pay" with different inputs share a key'],
  ],
])('a sweep (%s) says which keys are at risk: %#', (profile, ofPay, ofTip, warnings) => {
  const [pay, tip] = [effectOf('pay', ofPay), effectOf('tip', ofTip)];
  const order = defineWorkflow({
    name: 'order',
    *run({ id, call }: Flow, _input: null) {
      for (const cents of [1, 1, 2]) yield* call(pay, { order: id, cents });
      yield* call(tip, { order: id, cents: 1 });
    },
    messages: fc.constant({ start: null }),
  });
  const system = chooseProfile(entitySystem([order, pay, tip], { operations: 8 }), profile);

  const report = runSystem(system, system.storm(1));

  expect(report.failure ?? report.verdict).toBe('valid');
  expect(warningsOf(report).map((text) => text.split(',')[0])).toEqual(warnings);
});
