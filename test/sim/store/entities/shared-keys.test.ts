import fc from 'fast-check';
import { expect, it } from 'vitest';
import { defineEffect, defineWorkflow, type Flow } from '../../../../core/index.js';
import { runSystem } from '../../../../sim/index.js';
import { entitySystem } from '../../../../sim/store/entities/system.js';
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

const ofOrder = { idempotencyKey: { from: ({ order }: Payment) => order } };

function reportOf(profile: string, ofPay: object, ofTip: object, options = {}) {
  const [pay, tip] = [effectOf('pay', ofPay), effectOf('tip', ofTip)];
  const order = defineWorkflow({
    name: 'order',
    *run({ id, call }: Flow, _input: null) {
      for (const cents of [1, 1, 2]) yield* call(pay, { order: id, cents });
      yield* call(tip, { order: id, cents: 1 });
    },
    messages: fc.constant({ start: null }),
  });
  const system = chooseProfile(entitySystem([order, pay, tip], { operations: 8, ...options }), profile);
  return runSystem(system, system.storm(1));
}

it.each([
  ['no-cluster', whole('pay')],
  ['cluster', whole('pay')],
  ['no-cluster', {}],
])('calls with their own keys pass (%s): %#', (profile, ofPay) => {
  expect(reportOf(profile, ofPay, whole('tip')).verdict).toBe('valid');
});

it.each([
  ['no-cluster', whole('pay'), whole('pay'), 'pay and tip'],
  ['no-cluster', ofOrder, whole('tip'), 'pay'],
  ['cluster', ofOrder, whole('tip'), 'pay'],
])('different calls that share a key fail (%s): %#', (profile, ofPay, ofTip, place) => {
  expect(reportOf(profile, ofPay, ofTip).failure).toMatchObject({
    property: 'different calls have different keys',
    place,
    detail: expect.stringContaining('cents'),
  });
});

it('an accepted key ends no run, and hides no other', () => {
  const name = 'different calls have different keys: pay';
  const options = { accept: { [name]: 'Only the first payment counts.' } };

  const { verdict, accepted, endedBy } = reportOf('no-cluster', ofOrder, whole('tip'), options);

  expect([verdict, accepted, endedBy]).toEqual(['valid', { [name]: 1 }, undefined]);
  expect(reportOf('no-cluster', ofOrder, ofOrder, options).failure?.place).toBe('pay and tip');
});
