/** The sweep of a service with timers, effects, callers and many commands. */

import fc from 'fast-check';
import { expect, it } from 'vitest';
import { defineEffect } from '../../../core/machine/effect.js';
import type { Result } from '../../../core/machine/target.js';
import { codeIn } from '../../../core/replicated/carried.js';
import { runSystem, shrinkRun, type AnySystem } from '../../../sim/index.js';
import { chooseProfile, scenarioOfSeed } from '../../../sim/system/choose-profile.js';
import { AgendaCheck } from '../../../sim/replicated/agenda-check.js';
import { defineReplicated, replicatedSystem } from '../../../sim/replicated/define.js';
import type { TestedCode } from '../../../sim/replicated/definition.js';
import { applyAlone } from '../../../sim/replicated/script.js';
import { defined } from '../../support/defined.js';
import { sampleOf } from '../../support/tiers.js';

const charge = defineEffect({
  name: 'charge',
  timeoutMs: 200,
  idempotencyKey: 'perCall',
  run: (id: number) => Promise.resolve(id),
  fake: { initial: new Set<string>(), receive: (keys, _id, key) => keys.add(key).size },
});
type Command =
  { type: 'Order' | 'Due' | 'Cancel' | 'Tick'; id: number } | { type: 'Paid'; result: Result<number> };

const shop = defineReplicated({
  name: 'shop',
  initial: { paid: 0, orders: new Map<number, number>() },
  effects: [charge],
  apply(state, command: Command, { now, after, at, cancel, call }): void {
    if (command.type === 'Paid') state.paid += 1;
    else if (command.type === 'Tick') at(now + 60_000, command, 'tick');
    else if (command.type === 'Order') {
      state.orders.set(command.id, now);
      after(300, { ...command, type: 'Due' }, `${command.id}`);
    } else {
      state.orders.delete(command.id);
      if (command.type === 'Cancel') cancel(`${command.id}`);
      else call(charge, command.id, { type: 'Paid' });
    }
  },
  reads: {
    paid: ({ paid }) => paid,
    ages:
      ({ orders }) =>
      ({ now }) =>
        [...orders.values()].map((at) => now - at),
  },
  commands: fc.record({ type: fc.constantFrom('Order', 'Cancel', 'Tick'), id: fc.nat(5) }),
  eventually: { 'no order stays': ({ orders }) => orders.size === 0 },
  atEnd: { 'each charge is known': ({ paid }, { fake }) => fake(charge).size === paid },
});
const base = shop.definition;
const calmRun = (system: AnySystem) => runSystem(system, chooseProfile(system, 'calm').storm(1));
const longRun = (system: AnySystem) => runSystem(system, scenarioOfSeed(system, 2));

sampleOf(
  Array.from({ length: 30 }, (_, i) => i + 1),
  2,
)('seed %i is valid, and the steps of the node are pure', (seed) => {
  const migrate = (old: typeof base.initial) => ({ ...old, orders: new Map(old.orders) });
  const code = codeIn(
    seed % 2 === 0 ? defineReplicated({ ...base, version: 2, previous: shop, migrate }) : shop,
  );
  const system = replicatedSystem(code as TestedCode, true);
  const { failure, verdict } = runSystem(system, system.storm(seed));

  expect(failure ?? verdict).toBe('valid');
});

sampleOf(
  Array.from({ length: 12 }, (_, i) => i + 1),
  1,
)('seed %i is valid with large results', (seed) => {
  const pages = defineReplicated({
    name: 'pages',
    initial: { pages: new Map<number, string>() },
    apply(state, count: number) {
      for (let i = 0; i < count; i += 1) state.pages.set(i, `${count}`.repeat(600));
    },
    commands: fc.nat(5),
  });
  const system = replicatedSystem(codeIn(pages) as TestedCode, true);
  const { settings, ...storm } = system.storm(seed);
  const tuning = { ...settings.tuning, partBytes: 200 };
  const { failure, verdict } = runSystem(system, { ...storm, settings: { ...settings, tuning } });

  expect(failure ?? verdict).toBe('valid');
});

it('a run has timers, results and watches', () => {
  expect(calmRun(shop).checked).toMatchObject({
    'timers and results come once, and not early': true,
    'a watch gives only new answers': true,
    'each charge is known': true,
  });
});

const ignoringKeys = defineEffect({
  ...charge,
  fake: { ...charge.fake, receive: (keys) => keys.add(`${keys.size}`).size },
});

it.each<[string, Partial<typeof base>]>([
  ['each charge is known', { effects: [ignoringKeys] }],
  ['no command or read crashes', { effects: [] }],
  [
    'timers and results are not refused',
    {
      apply: (state, command, context) =>
        command.type === 'Due' ? JSON.parse('') : base.apply(state, command, context),
    },
  ],
  ['no order stays', { apply: ({ orders }) => void orders.set(1, 1) }],
  ['only ada', { always: { 'only ada': (_, { caller }) => caller?.user !== 'bob' } }],
])('a run finds that "%s" is broken', (property, more) => {
  expect(calmRun(defineReplicated({ ...base, ...more })).failure?.property).toBe(property);
});

it('a failure that needs a timer between two commands shrinks to these', () => {
  const door = defineReplicated({
    name: 'door',
    initial: { opened: new Map<number, true>() },
    apply({ opened }, { type, id }: { type: string; id: number }, { after }) {
      if (type === 'Ring') after(60_000, { type: 'Open', id });
      if (type === 'Open') opened.set(id, true);
      return type === 'Enter' && opened.has(id);
    },
    commands: fc.record({ type: fc.constantFrom('Ring', 'Enter'), id: fc.nat(300) }),
    always: { 'nobody enters': (_, { reply }) => !reply },
  });
  const long = scenarioOfSeed(door, 2);
  const settings = { ...(long.settings as object), timeScale: 1_000 };

  expect(shrinkRun(door, { ...long, settings })?.scenario.settings).toHaveProperty('script.length', 2);
});

it('a short run with batches of commands shrinks to the commands that matter', () => {
  const tally = defineReplicated({
    name: 'tally',
    initial: { ones: 0 },
    apply: (state, digit: number) => (state.ones += digit === 1 ? 1 : 0),
    commands: fc.nat(3),
    always: { 'there are few ones': ({ ones }) => ones < 8 },
  });

  const shrunk = defined(shrinkRun(tally, scenarioOfSeed(tally, 2)));

  expect(shrunk.scenario.settings).toHaveProperty('script.length', 8);
  expect(shrunk.size.events).toBeGreaterThan(defined(shrunk.before.events));
});

it('a failure that needs a result shrinks to one command on one node', () => {
  const system = defineReplicated({ ...base, always: { unpaid: ({ paid }) => paid === 0 } });

  expect(shrinkRun(system, system.storm(1))?.scenario).toMatchObject({
    nodes: 1,
    workload: { operations: [{}] },
  });
});

it('a timer must not come early, twice, or after it was replaced', () => {
  const code = codeIn(shop) as TestedCode;
  const order = (now: number) =>
    applyAlone(code, code.initial, { command: '{"type":"Tick"}', clientVersion: 1, now });
  const first = order(0);
  const fired = { ...first, asks: [], now: 60_000, ends: (defined(first.asks)[0] as { id: string }).id };
  const following =
    (...calls: (typeof first)[]) =>
    () => {
      const check = new AgendaCheck();
      for (const call of calls) check.follow(code, call);
    };

  expect(following(first, fired)).not.toThrow();
  expect(following(first, { ...fired, now: 59_999 })).toThrow('before the time');
  expect(following(first, fired, fired)).toThrow('no timer');
  expect(following(first, order(1), fired)).toThrow('no timer');
});

const counting = (atLast: () => unknown) =>
  defineReplicated({
    name: 'count',
    initial: { count: 0 },
    apply: (state, isOdd: boolean) =>
      [1_111, 1_112, 1_113, 1_114, 1_115].includes((state.count += 1)) && isOdd ? atLast() : 0,
    commands: fc.boolean(),
    always: { zero: (_, { reply }) => reply === 0 },
  });

it.each([
  ['zero', () => 1],
  ['commands and reads are pure', () => Date.now()],
  ['replies are data', () => /a/],
])('a long run finds that "%s" is broken after 1,000 commands', (property, atLast) => {
  expect(longRun(counting(atLast)).failure?.property).toBe(property);
});

class Counts extends Map<string, number> {
  override get(key: string): number {
    return super.get(key) ?? 0;
  }
}

const storing = <Value>(make: () => Value, use: (value: Value) => unknown) =>
  defineReplicated({
    name: 'kept',
    initial: { value: make() },
    apply: (state) => void Object.assign(state, { value: make() }),
    reads: { use: ({ value }) => use(value) },
    commands: fc.nat(),
  });

it.each<[string, AnySystem]>([
  [
    'state.value is a Buffer',
    storing(
      () => Buffer.from('ab'),
      (bytes) => bytes.toString('hex'),
    ),
  ],
  [
    'state.value is a Counts',
    storing(
      () => new Counts(),
      (counts) => counts.get('a'),
    ),
  ],
  [
    'state.value.twice is a getter',
    storing(
      () => ({
        n: 1,
        get twice() {
          return 2 * this.n;
        },
      }),
      (value) => Object.assign(value, { n: 2 }).twice,
    ),
  ],
])('a run finds that %s', (detail, system) => {
  for (const run of [calmRun, longRun]) expect(run(system).failure?.detail).toContain(detail);
});

it('a Buffer that is used only as bytes fails too', () => {
  expect(
    calmRun(
      storing(
        () => Buffer.from('ab'),
        ({ length }) => length,
      ),
    ),
  ).toMatchObject({ failure: { detail: expect.stringMatching(/storage changes a value.*is a Buffer/) } });
});

it('a new field that no `migrate` adds fails', () => {
  const previous = counting(() => 0);
  const system = defineReplicated({
    ...previous.definition,
    version: 2,
    previous,
    initial: { count: 0, more: 0 },
    migrate: (old) => old as never,
  });
  const seeds = [2, 3, 4, 6].map((seed) => runSystem(system, scenarioOfSeed(system, seed)));

  expect(seeds.map(({ failure }) => failure?.detail).join()).toContain('lacks "more"');
});
