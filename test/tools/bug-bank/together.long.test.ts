import { rmSync } from 'node:fs';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { expect, it } from 'vitest';
import type { run, scenarioOf } from '../../../sim/index.js';
import { profileOfSeed } from '../../../sim/store/profiles/default-sweep.js';
import { ALL_PROFILES } from '../../../sim/store/profiles/profiles.js';
import { BUGS } from './bugs.js';
import { hasOwnSystem } from './mutant.js';
import type { partedIn, planted } from './planted.js';
import { writeTogether } from './together.js';

/** A short one, in which no client asks for anything. */
const SEED = Array.from({ length: 150 }, (_, i) => profileOfSeed(i + 1)).indexOf('idle') + 1;
/** The sample of mistakes to plant, one from each part of the bank. As in the sweep, those with a system of their own are left out. */
const SAMPLE = BUGS.filter((_, place) => place % 40 === 3).filter((bug) => !hasOwnSystem(bug));

it('is the same run with a mistake of which no probe notes anything', async () => {
  const { folder, apart } = writeTogether(SAMPLE);
  try {
    const load = (file: string): Promise<unknown> => import(pathToFileURL(join(folder, file)).href);
    const choice = (await load('test/tools/bug-bank/planted.js')) as {
      partedIn: typeof partedIn;
      planted: typeof planted;
    };
    const sim = (await load('sim/index.js')) as { run: typeof run; scenarioOf: typeof scenarioOf };
    const hashOf = (mistake: number): string => {
      choice.planted.number = mistake;
      return sim.run(sim.scenarioOf(ALL_PROFILES, SEED)).hash;
    };
    const all = SAMPLE.map((_, i) => i + 1).filter((number) => !apart.includes(number));

    const parted = choice.partedIn(new Set(all), () => hashOf(-1));
    const same = all.filter((number) => !parted.has(number));

    expect(same.length).toBeGreaterThan(0);
    expect(parted.size).toBeGreaterThan(0);
    expect(new Set(same.map(hashOf))).toEqual(new Set([hashOf(0)]));
  } finally {
    rmSync(folder, { recursive: true, force: true });
  }
});
