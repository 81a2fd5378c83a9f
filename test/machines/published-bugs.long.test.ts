import { describe, expect, it } from 'vitest';
import { chooseVariant, runSystem, type Report, type System } from '../../sim/index.js';
import { system as caspaxos } from './caspaxos.js';
import { system as viewstamped } from './viewstamped.js';

type AnySystem = System<never, never, never, never, never, never>;

const SYSTEMS = { caspaxos, viewstamped } as unknown as Record<'caspaxos' | 'viewstamped', AnySystem>;

/** The first run of the default sweep that is not valid. */
function firstFailure(
  system: AnySystem,
  { from, seeds }: { from: number; seeds: number },
): Report | undefined {
  for (let seed = from; seed < from + seeds; seed += 1) {
    const report = runSystem(system, system.storm(seed));
    if (report.verdict !== 'valid') return report;
  }
  return undefined;
}

// A sweep from seed 1 takes up to minutes, so each begins at the seed that failed first. These are regression tests,
// not a measure of the search. The other two variants are missing because the first 500 seeds do not find them.
const FOUND = [
  ['caspaxos', 'one-ballot', 2],
  ['viewstamped', 'transfer-truncates', 39],
  ['viewstamped', 'view-not-durable', 91],
  ['viewstamped', 'late-start-view', 219],
] as const;

describe('a protocol with published bugs', () => {
  it.each(['caspaxos', 'viewstamped'] as const)('passes without them: %s', (name) => {
    expect(firstFailure(SYSTEMS[name], { from: 1, seeds: 3 })).toBeUndefined();
  });

  it.each(FOUND)('gives a client a wrong answer: %s with %s', (name, variant, from) => {
    const failed = firstFailure(chooseVariant(SYSTEMS[name], variant), { from, seeds: 100 });

    expect(failed?.verdict).toBe('invalid');
    expect(failed?.failure?.property).toMatch(/linearizability|acknowledged value|position/);
  });
});
