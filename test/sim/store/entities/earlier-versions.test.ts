/** Entities whose timers and calls outlive a version. Version 1 counts euros, version 2 cents, and version 3 renames the field. */

import fc from 'fast-check';
import { expect, it } from 'vitest';
import { defineEffect, defineEntity } from '../../../../core/index.js';
import { entitySystem } from '../../../../sim/arbitraries/index.js';
import { runSystem } from '../../../../sim/index.js';
import { defined } from '../../../support/defined.js';

type Old = { type: string; amount: number };

const pay = defineEffect({
  name: 'pay',
  timeoutMs: 1_000,
  idempotencyKey: 'perCall',
  run: () => Promise.resolve(0),
  fake: { initial: {}, receive: () => 0 },
});

function booking(version: number, due: object, migrateMessage?: (old: Old, from: number) => unknown) {
  return defineEntity<{ wrong: number }, { type: string; result?: unknown }>({
    name: 'books',
    version,
    initial: { wrong: 0 },
    ...(migrateMessage && { migrateMessage }),
    receive(state, { type, result: _, ...rest }, { after, call }) {
      if (type === 'Due') return void (state.wrong += Number(JSON.stringify(rest) !== JSON.stringify(due)));
      after(10_000, { type: 'Due', ...due });
      call(pay, undefined, { type: 'Due', ...due } as never);
    },
    messages: fc.constant({ type: 'Order' }),
    always: { 'seven euros are due': ({ wrong }) => wrong === 0 },
  });
}

const previous = [booking(1, { amount: 7 }), booking(2, { amount: 700 })];

function failuresOf(profile: string, migrateMessage: (old: Old, from: number) => unknown) {
  const system = entitySystem([booking(3, { cents: 700 }, migrateMessage), pay], {
    previous,
    operations: 20,
  });
  const { storm } = defined(system.profiles?.find(({ name }) => name === profile));
  const scenarios = Array.from({ length: 40 }, (_, i) => storm(i + 1));
  return [1, 2].map((back) => {
    const scenario = scenarios.find(
      ({ settings, workload }) =>
        settings.versionsBack === back &&
        (settings.withoutCluster ? workload.thinkMs : settings.speedUp) === 1,
    );
    return runSystem(system, defined(scenario)).failure?.property;
  });
}

it.each(['no-cluster', 'cluster'])(
  'a sweep passes a `migrateMessage` that knows all versions (%s)',
  (profile) => {
    const convert = ({ type, amount }: Old, from: number) => ({
      type,
      cents: from < 2 ? 100 * amount : amount,
    });

    expect(failuresOf(profile, convert)).toEqual([undefined, undefined]);
  },
);

it('a sweep finds a `migrateMessage` that forgets the oldest version', () => {
  expect(failuresOf('no-cluster', ({ type, amount }) => ({ type, cents: amount }))).toEqual([
    undefined,
    expect.stringContaining('seven euros are due'),
  ]);
});

it('`previous` must not have a version twice', () => {
  expect(() => entitySystem([booking(3, {})], { previous: [...previous, booking(1, {})] })).toThrow(
    'version 1 of "books" twice',
  );
});
