/** A sweep checks the user's properties after a restore, with fakes that have kept their state. */

import fc from 'fast-check';
import { expect, it } from 'vitest';
import { defineEffect, defineEntity, type Effect } from '../../../../core/index.js';
import { runSystem } from '../../../../sim/index.js';
import { entitySystem } from '../../../../sim/store/entities/system.js';
import { chooseProfile } from '../../../../sim/system/choose-profile.js';

/** The reports of the first seeds with a restore, and of one without. @param invoiceOf names the invoice of a timer. */
function reportsOf(
  idempotencyKey: Effect<string>['idempotencyKey'],
  invoiceOf: (number: string, now: number) => string,
) {
  const charge = defineEffect({
    name: 'charge',
    timeoutMs: 100,
    idempotencyKey,
    run: async (_invoice: string) => true,
    fake: {
      initial: new Map<string, string>(),
      receive: (charges, invoice, key) => charges.set(key, invoice).size > 0,
    },
  });
  const account = defineEntity<{ orders: number; charged: number }, string>({
    name: 'account',
    initial: { orders: 0, charged: 0 },
    receive(state, message, { id, now, origin, after, send }) {
      if (origin === 'client') return after(1_000, `${id} ${(state.orders += 1)}`);
      state.charged += 1;
      send(charge, invoiceOf(message, now));
    },
    messages: fc.constant('order'),
  });
  const whole = entitySystem([account, charge], {
    operations: 10,
    eventually: {
      'each order is charged once': ({ states, fake }) =>
        fake(charge).size === [...states(account).values()].reduce((sum, { charged }) => sum + charged, 0),
    },
  });
  const system = chooseProfile(whole, 'no-cluster');
  const storms = Array.from({ length: 30 }, (_, i) => system.storm(i + 1));
  const restored = storms.filter(({ settings }) => (settings.restoreFrom ?? Infinity) <= 4).slice(0, 3);
  const plain = storms.filter(({ settings }) => settings.restoreFrom === undefined).slice(0, 1);
  return [...restored, ...plain].map((storm) => runSystem(system, storm));
}

it('a call with a key of its own acts twice, which only a run with a restore shows', () => {
  const failures = reportsOf('perCall', String).map(({ failure }) => failure?.property);

  expect(failures).toEqual([...Array<string>(3).fill('each order is charged once'), undefined]);
});

it('a call with a named key acts once, and the property is judged', () => {
  const reports = reportsOf({ from: String }, String);

  expect(reports.map(({ verdict, unjudged }) => [verdict, unjudged])).toEqual(
    Array(4).fill(['valid', undefined]),
  );
});

it('a call that never comes again raises no false alarm, and the run says that it has not judged', () => {
  const [report] = reportsOf({ from: String }, (number, now) => `${number} ${now}`);

  expect(report).toMatchObject({ verdict: 'valid', unjudged: { 'each order is charged once': 1 } });
});
