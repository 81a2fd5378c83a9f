/** Every limit of a node is reached in a storm, and work goes on. A new limit that fails here needs a place in `limits/parts.ts`. */

import { expect } from 'vitest';
import { run } from '../../../sim/index.js';
import { goalOf } from '../../../sim/store/limits/goals.js';
import { busyIn, halfOf, PARTS, type Part } from '../../../sim/store/limits/parts.js';
import { makeTiny } from '../../../sim/store/limits/tiny-limits.js';
import { LIMIT_NAMES, type LimitName } from '../../../sim/store/limits/tiny-values.js';
import { profileScenario } from '../../../sim/store/profiles/services.js';

const MAX_SEEDS = 60;
const ofParts = Object.values(PARTS).flatMap(({ limits }) => limits);
const others: Part = {
  bases: ['mixed'],
  sideClients: ['pairs', 'statements', 'inquiries'],
  limits: LIMIT_NAMES.filter((name) => !ofParts.includes(name)),
};

/** The parts are divided among four test files, which can run side by side. */
export function partsOfFile(file: 1 | 2 | 3 | 4): readonly [string, Part][] {
  return Object.entries({ ...PARTS, others }).filter((_, at) => at % 4 === file - 1);
}

export function unreachedIn(part: Part): readonly LimitName[] {
  let unreached = part.limits;

  for (let seed = 1; seed <= MAX_SEEDS && unreached.length > 0; seed += 1) {
    // Some limits are only reached behind another tiny one.
    const tiny = new Set([...halfOf(part.limits, seed), ...halfOf(unreached, seed)]);
    const { failure, reached } = run(makeTiny(busyIn(part, seed, profileScenario), [...tiny]));
    expect(failure, `seed ${seed}`).toBeUndefined();
    unreached = unreached.filter((name) => !(goalOf(name) in reached));
  }

  return unreached;
}
