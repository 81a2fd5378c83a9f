/** Sweeps of a service with three versions. Version 1 counts euros, version 2 cents, and version 3 only adds a field. */

import fc from 'fast-check';
import { expect, it } from 'vitest';
import { defineEffect } from '../../../core/machine/effect.js';
import { codeIn } from '../../../core/replicated/carried.js';
import type { CommandContext } from '../../../core/replicated/context.js';
import { runSystem, shrinkRun, type AnySystem } from '../../../sim/index.js';
import { defineReplicated, replicatedSystem } from '../../../sim/replicated/define.js';
import type { TestedCode } from '../../../sim/replicated/definition.js';
import type { Settings } from '../../../sim/replicated/storms.js';
import { chooseProfile } from '../../../sim/system/choose-profile.js';
import { formOf } from '../../../sim/system/form-of.js';
import { defined } from '../../support/defined.js';
import { sampleOf } from '../../support/tiers.js';

type Command = { type: string; amount?: number };

const MIGRATES = 'the state can be migrated';
const WHOLE = 'whole euros are booked';
const YEAR_MS = 365 * 86_400_000;
const PAY = {
  name: 'pay',
  timeoutMs: 1_000,
  run: () => Promise.resolve(0),
  fake: { initial: {}, receive: () => 0 },
};
const pay = defineEffect({ ...PAY, idempotencyKey: 'perCall' });

function books(version: number, more: object = {}) {
  const cents = version === 1 ? 100 : 1;
  const due = { type: 'Due', amount: 700 / cents };
  return defineReplicated<{ cents: number }, Command, void>({
    name: 'books',
    version,
    initial: { cents: 0 },
    effects: [pay],
    apply(state, { type, amount = 0 }, { after, call }) {
      if (type === 'Due') state.cents += cents * amount;
      if (type === 'Order') after(YEAR_MS, due);
      if (type === 'Pay') call(pay, undefined, due as never);
    },
    commands: fc.constantFrom({ type: 'Order' }, { type: 'Pay' }),
    always: { [WHOLE]: (state) => state.cents % 100 === 0 },
    ...more,
  });
}

const toCents = (old: Command) => (old.type === 'Due' ? { ...old, amount: 100 * defined(old.amount) } : old);
const three = (first: object = {}, second: object = {}, third: object = {}) =>
  books(3, {
    previous: books(2, { previous: books(1, first), migrateCommand: toCents, ...second }),
    ...third,
  });

const SEEDS = Array.from({ length: 40 }, (_, i) => i + 1);
const upgradesIn = ({ isUpgrade, upgrades = 1 }: Settings) => (isUpgrade ? upgrades : 0);

/** A long run of the default sweep, with single commands. */
function longRun(system: AnySystem, upgrades: number) {
  const scenario = defined(
    SEEDS.map((seed) => defined(formOf(system).sweeping.sweepStorm?.(seed))).find(({ settings }) => {
      const own = settings as Settings;
      return own.isLong === true && upgradesIn(own) === upgrades && own.timeScale <= 100;
    }),
  );
  return { ...scenario, settings: { ...(scenario.settings as Settings), maxBatch: 1 } };
}

it('a sweep begins at each version that has `commands`', () => {
  const begun = (system: AnySystem) =>
    new Set(SEEDS.map((seed) => upgradesIn(system.storm(seed).settings as Settings)));

  expect(begun(books(4, { previous: three() }))).toEqual(new Set([0, 1, 2, 3]));
  expect(begun(three({ commands: undefined }))).toEqual(new Set([0, 1]));
});

sampleOf(SEEDS.slice(0, 20), 1)('seed %i is valid, also with a pending upgrade of the cluster', (seed) => {
  const system = replicatedSystem(codeIn(three()) as TestedCode, true);
  const storm = defined(
    SEEDS.map((i) => system.storm(100 * seed + i)).find(
      ({ settings }) => settings.upgrades === 2 && settings.pendingForMs !== undefined,
    ),
  );

  const { failure, warnings } = runSystem(system, storm);

  expect([failure, warnings]).toEqual([undefined, undefined]);
});

it('a timer that a middle version does not convert is found, and shrinks to one command', () => {
  const system = three({ commands: fc.constant({ type: 'Order' }) }, { migrateCommand: undefined });
  const scenario = longRun(system, 2);

  expect(runSystem(system, scenario).failure?.property).toBe(WHOLE);
  expect(shrinkRun(system, scenario)?.scenario).toMatchObject({
    nodes: 1,
    settings: { upgrades: 2, script: [{ command: '{"type":"Order"}', clientVersion: 1 }] },
  });
});

it('a `migrateCommand` that throws for a timer fails the migration', () => {
  const migrateCommand = (old: Command) => (old.type === 'Due' ? JSON.parse('') : old);
  const system = three({}, {}, { migrateCommand });

  expect(runSystem(system, longRun(system, 1)).failure).toMatchObject({
    property: MIGRATES,
    detail: expect.stringContaining('`migrateCommand` throws for {"type":"Due"'),
  });
});

it('a `migrateCommand` that is not pure is found', () => {
  let count = 0;
  const system = three({}, {}, { migrateCommand: (old: Command) => ({ ...old, count: (count += 1) }) });

  expect(runSystem(system, longRun(system, 1)).failure?.property).toBe(
    'timers and results are converted once by each version',
  );
});

it.each<[string, AnySystem]>([
  ['a bug of version 1', three({ apply: (state: { cents: number }) => void (state.cents += 1) })],
  ['a wrong `migrate` of version 2', three({}, { migrate: () => ({ cents: 1 }) })],
  [
    'a state of version 1 that only version 3 checks',
    three({ initial: { cents: 1 }, always: {} }, { always: {} }),
  ],
])('%s fails, and the message says how to leave that version out', (_, system) => {
  expect(runSystem(system, longRun(system, 2)).failure).toMatchObject({
    property: WHOLE,
    detail: expect.stringMatching(/began at version 1.*drop it from `previous`/),
  });
});

it('the command of a client that is two versions old must not break the newest version', () => {
  const commands = fc.constant({ type: 'Due', amount: 100 });
  const previous = books(2, { previous: books(1, { commands: fc.constant({ type: 'Old' }) }), commands });
  const system = books(3, {
    previous,
    commands,
    apply: (state: { cents: number }, { type }: Command) => void (state.cents += type === 'Old' ? 1 : 100),
  });
  const calm = chooseProfile(system, 'calm');
  const storm = defined(
    SEEDS.map((seed) => calm.storm(seed)).find(({ settings }) => upgradesIn(settings as Settings) === 2),
  );

  const { failure } = runSystem(system as AnySystem, {
    ...storm,
    workload: { ...storm.workload, clients: 3, untilCalm: true },
  });

  expect(failure?.property).toBe(WHOLE);
});

it('different calls that share a key fail', () => {
  const careless = defineEffect({ ...PAY, idempotencyKey: { from: () => 'pay' } });
  const system = books(2, {
    effects: [careless],
    apply: (_: unknown, { type }: Command, { call, now }: CommandContext) =>
      void (type === 'Pay' && call(careless, now as never, { type: 'Due' } as never)),
  });

  expect(runSystem(system, longRun(system, 0)).failure?.property).toBe('different calls have different keys');
});
