import { describe, expect, it } from 'vitest';
import { Budget, BUDGET } from '../../../../runtime-node/service/sweep/budget.js';
import { againBySeed } from '../../../../runtime-node/service/sweep/reproduce.js';
import { runSweep } from '../../../../runtime-node/service/sweep/sweep.js';
import { runSystem, type AnySystem, type Scenario } from '../../../../sim/index.js';
import { beginSweep, seedsDone, type SeedResult, type SweepFailure } from '../../../../sim/sweep/report.js';
import { chooseProfile } from '../../../../sim/system/choose-profile.js';
import { ECHO, seeds, systemOf } from '../../../sim/search/small-systems.js';

describe('the budget', () => {
  const plan = {
    version: '',
    system: '',
    profile: 'all',
    from: 1,
    count: BUDGET.seeds,
    shard: { index: 1, of: 1 },
    sometimes: [],
  };
  /** The seeds that count, if results with these events come in this order. */
  const counted = (order: readonly number[], events: number, start = beginSweep(plan)): number[] => {
    const budget = new Budget(start, 20);
    const resultOf = (seed: number) =>
      ({ report: { seed, events: events / 2 }, extraEvents: events / 2 }) as SeedResult;
    return order.flatMap((seed) => [...budget.due(resultOf(seed))].map(({ report }) => report.seed));
  };

  it('counts the same seeds in whatever order their results come', () => {
    expect(counted(seeds(60), 10_000)).toEqual(seeds(30));
    expect(counted(seeds(60).reverse(), 10_000)).toEqual(seeds(30));
  });

  it('has the least seeds of a large system, and a limit for a small one', () => {
    expect(counted(seeds(60), 1_000_000)).toEqual(seeds(20));
    expect(counted(seeds(1_100), 2)).toEqual(seeds(BUDGET.seeds));
  });

  it('goes on where a saved sweep has stopped', () => {
    const saved = {
      ...beginSweep(plan),
      done: [{ from: 1, count: 25 }],
      verdicts: { valid: 25, invalid: 0, unknown: 0 },
      events: 280_000,
    };

    expect(counted([26, 27, 28], 10_000, saved)).toEqual([26, 27]);
  });
});

describe('a sweep of a machine', () => {
  const tiny = systemOf(ECHO, {
    nodes: [2],
    paceMs: () => 10,
    clients: { ask: () => 1, workload: { clients: 1, operationsPerClient: 1 } },
    assumes: { lastingFaults: false },
  });
  /** Each run has this result in place of its own. */
  const judging = (change: (scenario: Scenario) => object): AnySystem => ({
    ...tiny,
    begin: (scenario, context) => ({ ...tiny.begin(scenario, context), ...change(scenario) }),
  });
  const heavy: AnySystem = {
    ...tiny,
    begin(scenario, context) {
      const hooks = tiny.begin(scenario, context);
      return { ...hooks, startClients: (world) => ((world.events += 2_500), hooks.startClients(world)) };
    },
  };

  it('goes on until its budget is spent, and says what it has spent', async () => {
    const report = await runSweep(heavy, { from: 1, seeds: 20, mayGoOn: true, quiet: true });

    expect(report.events).toBeGreaterThanOrEqual(BUDGET.events);
    expect(seedsDone(report)).toBeGreaterThan(20);
    expect(report.events * (1 - 1 / seedsDone(report))).toBeLessThan(1.01 * BUDGET.events);
    expect(report).toMatchObject({ count: seedsDone(report), extraRuns: { chains: seedsDone(report) } });
  });

  it.each([
    ['few seeds', heavy, 20],
    ['a profile', chooseProfile(heavy, 'short'), 21],
    ['storms of its own', { ...heavy, storm: (seed: number) => tiny.storm(seed) }, 21],
  ])('has no extra runs with %s', async (_name, system, count) => {
    const report = await runSweep(system, { from: 1, seeds: count, quiet: true });

    expect([seedsDone(report), report.extraRuns]).toEqual([count, undefined]);
  });

  it('reports the failure of a burst with its own seed, and with the command that repeats it', async () => {
    const failure = { property: 'bursts fail', detail: '', atUs: 0 };
    const system = judging(({ seed, workload }) =>
      workload.mayGoUnanswered === true && seed >= 30
        ? { judge: () => ({ verdict: 'invalid', failure }) }
        : {},
    );
    const scenarios: Scenario[] = [];

    const { failures } = await runSweep(system, {
      from: 1,
      seeds: 21,
      quiet: true,
      onFinding: ({ scenario }) => scenarios.push(scenario),
    });
    const repeated = await runSweep(system, { from: 3, seeds: 1, isRepeat: true, quiet: true });

    expect(failures).toMatchObject([{ seed: 3, extra: { profile: 'bursts', seed: 30 } }]);
    expect(repeated.failures).toEqual(failures);
    expect(againBySeed(failures[0] as SweepFailure, { profile: 'all', system: 'a.ts' })).toContain(
      '--seed 30 --profile bursts',
    );
    expect(runSystem(system, scenarios[0] as Scenario).failure).toMatchObject(failure);
  });
});
