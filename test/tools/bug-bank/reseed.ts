/** Gives a saved scenario another seed, when a change of the code has made it miss its mistake. */

import { readFileSync, writeFileSync } from 'node:fs';
import { fileOfScenario, mutantOf, type Guard } from './guards.js';
import { runScenario } from './run-scenario.js';

/** Saves and returns the first seed with which the scenario breaks its property. Returns undefined if none does. */
export async function reseed(guard: Guard, seeds: readonly number[]): Promise<number | undefined> {
  const file = fileOfScenario(guard.scenario);
  const failure = await runScenario(mutantOf(guard), file, { seeds, breaks: guard.breaks });
  if (failure === undefined) return undefined;
  const saved = JSON.parse(readFileSync(file, 'utf8')) as object;
  writeFileSync(file, `${JSON.stringify({ ...saved, seed: failure.seed })}\n`);
  return failure.seed;
}
