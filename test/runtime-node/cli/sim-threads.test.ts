import { describe, expect, it } from 'vitest';
import { againBySeed } from '../../../runtime-node/service/sweep/reproduce.js';
import { loadSystem } from '../../../runtime-node/tools/systems/load-system.js';
import type { KeyValueScenario } from '../../../sim/index.js';
import { beginSweep, mergeSweeps } from '../../../sim/sweep/report.js';
import { formOf } from '../../../sim/system/form-of.js';

describe('sim --threads', () => {
  it('gives threads to every scenario, also to those that a guide chooses', async () => {
    const system = await loadSystem(undefined, 'all', 3);
    const { storm } = system;
    const { flavours = [] } = formOf(system).sweeping;

    const threads = [storm, ...flavours].map((draw) => (draw(1) as KeyValueScenario).settings.threads);

    expect(flavours).not.toEqual([]);
    expect(threads).toMatchObject(threads.map(() => ({ least: 2, most: 3 })));
  });

  it('is refused beyond its limit, and for a system of a user', async () => {
    await expect(loadSystem(undefined, 'all', 65)).rejects.toThrow('at most 64');
    await expect(loadSystem('mine.ts', 'all', 2)).rejects.toThrow('leave out --threads');
  });

  it('is in the command that repeats a failure', () => {
    expect(againBySeed({ seed: 9, property: 'liveness' }, { profile: 'all', threads: 4 })).toBe(
      'npx wavetank sim --seed 9 --threads 4',
    );
  });

  it('makes another sweep, whose report does not merge with one without it', () => {
    const shard = { index: 1, of: 1 };
    const plan = {
      version: '1',
      system: 'key-value',
      profile: 'all',
      from: 1,
      count: 2,
      shard,
      sometimes: [],
    };

    expect(() => mergeSweeps([beginSweep(plan), beginSweep({ ...plan, threads: 4 })])).toThrow(
      'its threads is 4, that of the first is not set',
    );
  });
});
