import { mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import fc from 'fast-check';
import { beforeEach, expect, it, vi } from 'vitest';
import { check } from '../../../../runtime-node/tools/systems/check.js';
import {
  defineEntity,
  defineSystem,
  entitySystem,
  linearizable,
  storm,
  type Machine,
} from '../../../../runtime-node/wavetank.js';
import { scenarioOfSeed } from '../../../../sim/system/choose-profile.js';
import type { AnySystem } from '../../../../sim/system/system.js';

/** It answers each number with itself, and has a bug if `offset` is not 0. */
function echo(offset: number, name = 'echo'): AnySystem {
  const machine: Machine<null, never, number, number, never> = {
    start: () => ({ state: null, effects: [] }),
    step: (state, { events }) => ({
      state,
      effects: events.flatMap((event) =>
        event.type === 'RequestReceived'
          ? [{ type: 'Reply', token: event.token, answer: event.request + offset }]
          : [],
      ),
    }),
  };
  return defineSystem({
    name,
    nodes: [1],
    settings: () => ({}),
    paceMs: () => 10,
    machine: () => machine,
    clients: {
      workload: { clients: 1, operationsPerClient: 2, thinkMs: 1, clientTimeoutMs: 100 },
      ask: () => 1,
      judge: linearizable(0, (state: number, request: number) => [state, request]),
    },
    properties: () => [],
  }) as unknown as AnySystem;
}

async function seedsOf(options: Parameters<typeof check>[1]): Promise<readonly number[]> {
  const seeds = new Set<number>();
  const system = echo(0);
  await check(
    {
      ...system,
      begin: (scenario, context) => (seeds.add(scenario.seed), system.begin(scenario, context)),
    } as AnySystem,
    options,
  );
  return [...seeds];
}

beforeEach(() => {
  const before = process.cwd();
  const folder = mkdtempSync(join(tmpdir(), 'wavetank-check-'));
  process.chdir(folder);
  return () => {
    process.chdir(before);
    rmSync(folder, { recursive: true });
    vi.unstubAllEnvs();
    vi.useRealTimers();
  };
});

it('rejects with the report, and leaves the files of the command', async () => {
  await expect(check(echo(1))).rejects.toMatchObject({
    message: expect.stringMatching(
      /^broken +linearizability.*WAVETANK_SEED=1 npm test.*view \S+ --system FILE/ms,
    ),
    report: { seed: 1, property: 'linearizability' },
  });

  expect(readdirSync('wavetank-failure-files')).toEqual([
    '.gitignore',
    '1-small.json',
    '1-small.jsonl',
    '1.json',
    '1.jsonl',
  ]);
});

it('keeps the files of another failure of the seed, and replaces its own', async () => {
  await expect(check(echo(1))).rejects.toThrow('files/1-small.json');
  await expect(check(echo(1, 'other'))).rejects.toThrow('files/1-2-small.json');
  await expect(check(echo(1))).rejects.toThrow('files/1-small.json');
});

it('tells a failure whose files cannot be written', async () => {
  mkdirSync('wavetank-failure-files/1.jsonl', { recursive: true });

  await expect(check(echo(1))).rejects.toThrow(/breaks "linearizability".*files +none: EISDIR/s);
});

it('fails a saved scenario or trace until the bug is fixed', async () => {
  await check(echo(1)).catch(() => undefined);
  writeFileSync(
    'bug.json',
    `\uFEFF${readFileSync('wavetank-failure-files/1-small.json', 'utf8').replaceAll('\n', '\r\n')}`,
  );

  for (const scenario of ['bug.json', pathToFileURL('wavetank-failure-files/1-small.jsonl')]) {
    await expect(check(echo(1), { scenario })).rejects.toThrow('breaks "linearizability"');
    await expect(check(echo(0), { scenario })).resolves.toBeUndefined();
    await expect(check(echo(0, 'other'), { scenario })).rejects.toThrow('"echo", not of "other"');
  }
});

it('fails when the verdict is unknown', async () => {
  const system = echo(0);
  const having = (checked: Record<string, boolean>): AnySystem => ({
    ...system,
    begin: (scenario, context) => ({ ...system.begin(scenario, context), checked: () => checked }),
  });
  const options = { seeds: 2, profile: 'calm' };

  await expect(check(having({}), options)).rejects.toThrow('no verdict: nothing was checked');
  await expect(check(having({ a: true, b: false }), options)).rejects.toThrow(
    'b had nothing to check in 2 seeds',
  );
  await expect(check({ ...system, sometimes: ['the moon'] }, { ...options, seeds: 200 })).rejects.toThrow(
    'none of 200 seeds reached: the moon',
  );
});

it('lets `accept` excuse a gap by its name, and no other', async () => {
  const system = echo(0);
  const accepting = (name: string): AnySystem => ({
    ...system,
    accept: { [name]: 'it is rare' },
    begin: (scenario, context) => ({
      ...system.begin(scenario, context),
      checked: () => ({ a: true, b: false }),
    }),
  });
  const options = { seeds: 1, profile: 'calm' };

  await expect(check(accepting('a check saw nothing: a'), options)).rejects.toThrow(
    'accept: { "a check saw nothing: b": ',
  );
  await expect(check(accepting('a check saw nothing: b'), options)).resolves.toBeUndefined();
});

it('goes on beyond its default seeds until a goal is reached, or is out of reach', async () => {
  const system = echo(0);
  const reachedIn = (lucky: number): AnySystem => ({
    ...system,
    ...{ hasBudget: false },
    sometimes: ['the moon'],
    begin(scenario, context) {
      seeds = Math.max(seeds, scenario.seed);
      const hooks = system.begin(scenario, context);
      const judge: typeof hooks.judge = () => {
        if (scenario.seed === lucky) context.reach('the moon');
        return hooks.judge();
      };
      return { ...hooks, judge };
    },
  });
  let seeds = 0;

  await check(reachedIn(7), { profile: 'calm' });
  expect(seeds).toBe(100);
  await check(reachedIn(150), { profile: 'calm' });
  expect(seeds).toBe(200);
  await expect(check(reachedIn(201), { profile: 'calm' })).rejects.toThrow('none of 200 seeds reached');
});

it('has no verdict on a system that got checks after it was finished', async () => {
  const system = { ...echo(0), always: { never: () => false } };

  await expect(check(system, { seeds: 1 })).rejects.toThrow('added to the finished system');
});

it('names its failure before it shrinks it', async () => {
  const said: string[] = [];
  vi.spyOn(process.stderr, 'write').mockImplementation((text) => {
    said.push(`${String(text)} with files: ${readdirSync('.').length}`);
    return true;
  });

  await expect(check(echo(1))).rejects.toThrow();
  vi.restoreAllMocks();

  expect(said[0]).toMatch(/^found: linearizability\..*WAVETANK_SEED=1 npm test\n with files: 0$/);
});

it('lets the variables override the options', async () => {
  expect(await seedsOf({ from: 5, seeds: 2 })).toEqual([5, 6]);
  vi.stubEnv('WAVETANK_SEEDS', '3');
  expect(await seedsOf({ seconds: 1e-9 })).toEqual([1, 2, 3]);
  vi.stubEnv('WAVETANK_FROM', '20');
  expect(await seedsOf({ from: 5 })).toEqual([20, 21, 22]);
  vi.stubEnv('WAVETANK_SEED', '0');
  expect(await seedsOf({ from: 5 })).toEqual([0]);
  vi.stubEnv('WAVETANK_SEED', 'seven');
  await expect(seedsOf({})).rejects.toThrow("WAVETANK_SEED is 'seven', but must be a whole number");
});

it('ends at its time or at its signal, also under fake timers', async () => {
  vi.useFakeTimers();

  expect(await seedsOf({ seconds: 1e-9, profile: 'calm' })).toEqual([1]);
  await expect(seedsOf({ signal: AbortSignal.abort(new Error('too late')) })).rejects.toThrow('too late');
});

it.each<[unknown, string]>([
  [100, 'must be an object'],
  [{ seed: 1 }, 'no option "seed"'],
  [{ seeds: 0 }, 'seeds is 0'],
  [{ seconds: Number.NaN }, 'seconds is NaN'],
  [{ scenario: 'a.json', seeds: 3 }, 'leave out seeds or scenario'],
  [{ scenario: 'a.json' }, 'cannot read a.json'],
  [{ variant: 'x' }, 'has no variant "x"'],
  [{ profile: 'x' }, 'has no profile "x"'],
])('refuses the options %j', async (options, text) => {
  await expect(check(echo(0), options as never)).rejects.toThrow(text);
});

it('refuses what is no system', async () => {
  await expect(check(undefined as never)).rejects.toThrow('It got undefined');
  await expect(check([])).rejects.toThrow('at least one entity');
});

it('storm draws the scenarios of the sweep', () => {
  const system = entitySystem([
    defineEntity({ name: 'e', initial: {}, messages: fc.nat(), receive: () => undefined }),
  ]);

  const drawn = fc.sample(storm(system), { seed: 1, numRuns: 10 });

  expect(drawn).toEqual(drawn.map(({ seed }) => scenarioOfSeed(system, seed)));
});

it('goes on after a failure if asked to, and passes the failure that its system accepts', async () => {
  const error = await check(echo(1), { seeds: 3, keepGoing: true, shrinkSeconds: 0 }).catch(
    (thrown) => thrown,
  );
  const [, name = ''] = /^if known +accept: \{ '(.+)': 'the reason' \}$/m.exec(error.message) ?? [];

  expect(error.reports).toEqual([error.report]);
  expect(error.message).toContain(`1 failure:\n  ${name}, in 3 of 3 seeds`);
  await expect(check({ ...echo(1), accept: { [name]: 'known' } }, { seeds: 3 })).rejects.toThrow(
    'every seed ended early at an accepted failure',
  );
});
