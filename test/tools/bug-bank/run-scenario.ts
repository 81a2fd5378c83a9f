/** Runs one scenario of the store or of `workflow-system.ts` with a planted mistake, in a process of its own. */

import { execFile } from 'node:child_process';
import { rmSync } from 'node:fs';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { writeMutant, type Mutant } from './mutant.js';

export interface ScenarioFailure {
  readonly seed: number;
  readonly property: string;
  readonly detail: string;
}

/** Seeds to try in place of the scenario's own, until one breaks this property. */
export interface OtherSeeds {
  readonly seeds: readonly number[];
  readonly breaks: string;
}

const RUNNER = `
import { readFileSync } from 'node:fs';
import { run, runSystem } from './sim/index.js';
import { system } from './test/tools/bug-bank/workflow-system.js';
function failureOf(scenario) {
  try {
    return (scenario.system === system.name ? runSystem(system, scenario) : run(scenario)).failure;
  } catch (error) {
    return { property: error.name, detail: error.stack };
  }
}
const saved = JSON.parse(readFileSync(process.argv[2], 'utf8'));
const { seeds = [saved.seed], breaks } = JSON.parse(process.argv[3]);
let failure;
for (const seed of seeds) {
  const found = failureOf({ ...saved, seed });
  if (found === undefined || (breaks ?? found.property) !== found.property) continue;
  failure = { ...found, seed };
  break;
}
process.stdout.write(JSON.stringify({ failure }));
`;

/** Returns the failure of the run, or undefined. For an exception, the property is the name of the error. */
export async function runScenario(
  { edits }: Mutant,
  file: string,
  others?: OtherSeeds,
): Promise<ScenarioFailure | undefined> {
  const folder = writeMutant(edits, RUNNER);
  try {
    const args = [join(folder, 'main.js'), file, JSON.stringify(others ?? {})];
    const { stdout } = await promisify(execFile)(process.execPath, args);
    return (JSON.parse(stdout) as { readonly failure?: ScenarioFailure }).failure;
  } finally {
    rmSync(folder, { recursive: true, force: true });
  }
}
