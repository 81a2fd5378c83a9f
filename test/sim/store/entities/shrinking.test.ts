import fc from 'fast-check';
import { expect, it } from 'vitest';
import { defineEntity } from '../../../../core/machine/entity.js';
import { runSystem, shrinkRun } from '../../../../sim/index.js';
import { scheduleBudget, timedBudget } from '../../../../sim/shrink/budget.js';
import type { EntityWorld } from '../../../../sim/store/entities/application.js';
import { entitySystem, type EntitySystem } from '../../../../sim/store/entities/system.js';
import { chooseProfile } from '../../../../sim/system/choose-profile.js';
import { EPOCH_MS } from '../../../../sim/world/clock.js';
import { defined } from '../../../support/defined.js';

const DAY_MS = 86_400_000;

const failingStorm = (system: EntitySystem) =>
  defined(
    [1, 2, 3, 4, 5, 6].map((seed) => system.storm(seed)).find((storm) => runSystem(system, storm).failure),
  );

const counter = (limit: number, padding = '') =>
  entitySystem([
    defineEntity({
      name: 'counter',
      initial: { count: 0, padding },
      receive: (state) => void (state.count += 1),
      messages: fc.constant('add'),
      invariants: { 'it stays low': ({ count }) => count < limit },
    }),
  ]);

it('a failure on the cluster that needs no fault shrinks to its messages, without the cluster', () => {
  const system = counter(3);

  const { size, scenario, unfinished } = defined(shrinkRun(system, system.storm(1)));

  expect(size).toMatchObject({ operations: 3, faults: 0, events: 3 });
  expect([scenario.settings.withoutCluster, unfinished]).toEqual([true, false]);
});

it('a failure that needs many messages keeps only those', () => {
  const system = chooseProfile(counter(50), 'no-cluster');

  expect(shrinkRun(system, system.storm(1), { maxWork: 11_000 })?.size.operations).toBe(50);
});

/** A start arms a timer that repeats every day, until a stop. */
const daily = (isWrong: (now: number, days: number) => boolean, where: 'invariants' | 'eventually') => {
  const entity = defineEntity({
    name: 'daily',
    initial: { days: 0, isWrong: false },
    receive(state, message: string, { now, after, cancel }) {
      if (message === 'stop') return cancel('day');
      state.days += 1;
      state.isWrong ||= isWrong(now, state.days);
      after(DAY_MS, 'day', 'day');
    },
    messages: fc.constantFrom('start', 'stop'),
    invariants: { right: (state) => where !== 'invariants' || !state.isWrong },
  });
  const eventually = {
    right: ({ states }: EntityWorld) => ![...states(entity).values()].some((each) => each.isWrong),
  };
  return chooseProfile(entitySystem([entity], { eventually, operations: 10 }), 'no-cluster');
};

it('a failure that needs a date shrinks to one message on that date', () => {
  const system = daily((now) => now > EPOCH_MS + 60 * DAY_MS, 'invariants');

  expect(defined(shrinkRun(system, failingStorm(system))).size).toMatchObject({ operations: 1, events: 1 });
});

it('a failure at the end gets the message that stops the timers, and keeps its budget of events', () => {
  const system = daily(() => true, 'eventually');
  const storm = failingStorm(system);

  const { size, scenario } = defined(shrinkRun(system, storm));

  expect([size.operations, size.events]).toEqual([2, 2]);
  expect(scenario.budgets).toEqual(storm.budgets);
});

it('large states use up the budget sooner', () => {
  const runsWith = (padding: string) => {
    const system = chooseProfile(counter(50, padding), 'no-cluster');
    return defined(shrinkRun(system, system.storm(1), { maxWork: 2_000 })).runs;
  };

  expect(runsWith('x'.repeat(4_000))).toBeLessThan(runsWith('') / 2);
});

it.each([
  [100, false, 100],
  [5_000, false, 300],
  [5_000, true, 100],
  [1e9, false, 500],
])('the default budget for %i events (small: %s) is %i thousand', (events, isSmall, thousands) => {
  const budget = timedBudget(events, () => isSmall);

  while (!budget.isSpent()) budget.spend(990);

  expect(budget.runs).toBe(thousands);
});

it.each([
  [100, 500],
  [Infinity, 2_500],
])('that of a machine which is small after %s thousand is %i thousand', (smallAt, thousands) => {
  const budget = scheduleBudget((): boolean => budget.runs >= smallAt);

  while (!budget.isSpent()) budget.spend(990);

  expect(budget.runs).toBe(thousands);
});
