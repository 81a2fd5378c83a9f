import { describe, expect, it } from 'vitest';
import {
  defineProcesses,
  httpClients,
  type ProgramOptions,
} from '../../../../runtime-node/processes/index.js';
import { inOwnTask } from '../../../../runtime-node/adapter/support/own-task.js';
import type { Fault } from '../../../../sim/scenario/fault.js';
import { rulesIn } from '../../../../sim/scenario/timed-rules.js';
import { chooseProfile } from '../../../../sim/system/choose-profile.js';
import { runSystem } from '../../../../sim/system/run.js';
import { runWith, useFolder } from './support.js';

const folder = useFolder();
const deployAt = (atMs: number): Fault => ({ type: 'Deploy', atMs, target: { node: 1 } });
const stopsAfter = (ms: number): string => `import http from 'node:http';
  http.createServer((_, answer) => answer.end()).listen(80);
  note({ value: 'starts' });
  process.on('SIGTERM', () => setTimeout(() => (note({ value: 'exits' }), process.exit(0)), ${ms}));`;

async function faultsOfSeeds(
  options: ProgramOptions,
  profile: string,
): Promise<readonly (readonly Fault[])[]> {
  const system = defineProcesses({ name: 'drawn', processes: { app: await folder.program('', options) } });
  return Array.from({ length: 60 }, (_, seed) => chooseProfile(system, profile).storm(seed).faults);
}

describe('a deployment', () => {
  it.each([
    [9_000, {}, ['starts at 0', 'exits at 10000', 'starts at 10100']],
    [11_000, {}, ['starts at 0', 'starts at 11100']],
    [11_000, { graceMs: 30_000 }, ['starts at 0', 'exits at 12000', 'starts at 12100']],
  ])('lets a shutdown of %i ms end within the grace period of %j', async (ms, options, expected) => {
    const app = await folder.program(stopsAfter(ms), options);

    const { facts } = await runWith({ app }, [deployAt(1_000), deployAt(2_000)]);

    expect(facts.map(({ value, atMs }) => `${String(value)} at ${Math.round(atMs / 100) * 100}`)).toEqual(
      expected,
    );
  });

  it('holds back the end of the faults and the final requests', async () => {
    const seen: unknown[] = [];
    const system = defineProcesses({
      name: 'late',
      processes: {
        app: await folder.program(stopsAfter(8_000)),
        clients: httpClients({
          url: 'http://app',
          clients: 1,
          requests: { get: { path: '/' } },
          final: { last: { path: '/' } },
        }),
      },
      watch: () => ({
        note: ({ value }) => void seen.push(value),
        faultsEnded: () => void seen.push('faults end'),
        exchanged: ({ name }) => void (name === 'last' && seen.push(name)),
      }),
    });
    const calm = chooseProfile(system, 'calm').storm(1);

    await inOwnTask(() => runSystem(system, { ...calm, faults: [deployAt(calm.calm.atMs - 1)] }));

    expect(seen).toEqual(['starts', 'exits', 'starts', 'faults end', 'last']);
  });

  it('adds its grace period to `finishWithinMs`', async () => {
    const app = await folder.program(stopsAfter(8_000), { faults: ['deploy'] });
    const clients = httpClients({ url: 'http://app', requests: { get: { path: '/' } } });
    const system = defineProcesses({ name: 'brief', finishWithinMs: 5_000, processes: { app, clients } });

    const { calm } = await inOwnTask(() => chooseProfile(system, 'crashes').storm(1));

    expect(calm.limitMs).toBe(15_000);
  });

  it('keeps a run without clients going until the new start', async () => {
    const app = await folder.program(stopsAfter(9_000));

    expect((await runWith({ app }, [deployAt(19_999)])).values).toEqual(['starts', 'exits', 'starts']);
  });

  it.each([
    [['deploy'], ['deploy']],
    [['kill'], ['deploy', 'kill']],
  ] as const)('is the only SIGTERM that %j draws', async (faults, expected) => {
    const rules = rulesIn((await faultsOfSeeds({ faults }, 'crashes')).flat());

    expect([...new Set(rules.flatMap(({ disruptions }) => disruptions))].sort()).toEqual(expected);
  });

  it.each([0, 1.5, 3_600_001, '10s'])('refuses a grace period of %j', async (graceMs) => {
    await expect(folder.program('', { graceMs: graceMs as number })).rejects.toThrow(
      /graceMs is .* from 1 to 3600000/,
    );
  });
});

it('the jumps of a wall clock add up to a minute at most, unless far ones are asked for', async () => {
  async function farthestMs(profile: string): Promise<number> {
    const offsets = (await faultsOfSeeds({}, profile)).flatMap((faults) => {
      let sum = 0;
      return faults.map((fault) => Math.abs((sum += fault.type === 'ClockJump' ? fault.wallMs : 0)));
    });
    return Math.max(...offsets);
  }

  expect(await farthestMs('clocks')).toBe(60_000);
  expect(await farthestMs('far-clocks')).toBeGreaterThan(360 * 86_400_000);
});
