/**
 * `npm run mutants -- EXERCISE [TEXT]` grades the mutants of a reference solution, or those with TEXT in their names. Each is graded
 * until it loses a point. One that keeps all points must be listed in `harmless.ts`, or the exit code is 1.
 */

import { readFileSync, rmSync, writeFileSync } from 'node:fs';
import { basename, resolve } from 'node:path';
import { loadExercise, shippedExercises } from '../../../runtime-node/tools/exercises/folder.js';
import { limitedSystem, runStage } from '../../../runtime-node/tools/exercises/stage.js';
import { importFile } from '../../../runtime-node/service/modules/load-module.js';
import { HARMLESS } from './harmless.js';
import { mutantsOf } from './mutations.js';

const [name = '', wanted = ''] = process.argv.slice(2);
const folder = shippedExercises().get(name);
if (folder === undefined)
  throw new Error(`name one of the exercises ${[...shippedExercises().keys()].join(', ')}`);
const built = resolve('dist/examples/exercises', basename(folder));
const exercise = await loadExercise(`${built}/exercise.js`);
const reference = `${built}/reference.js`;
/** These references only wrap another file. */
const WRAPPED: Readonly<Record<string, string>> = {
  raft: 'dist/examples/gallery/raft/node.js',
  compaction: 'dist/examples/exercises/given/raft.js',
};
const mutated = resolve(WRAPPED[name] ?? reference);
const harmless = new Set(Object.values(HARMLESS[name] ?? {}).flat());

async function solutionOf(code: string, ending: string): Promise<object> {
  const wrapper = readFileSync(reference, 'utf8').replace(`/${basename(mutated)}`, `$&${ending}`);
  writeFileSync(reference + ending, wrapper);
  writeFileSync(mutated + ending, code);
  try {
    return await importFile(reference + ending);
  } finally {
    for (const file of [reference, mutated]) rmSync(file + ending, { force: true });
  }
}

for (const [place, mutant] of mutantsOf(readFileSync(mutated, 'utf8')).entries()) {
  if (!mutant.name.includes(wanted)) continue;
  const solution = await solutionOf(mutant.code, `.${process.pid}-${place}.mjs`);
  const lost = exercise.stages.find((stage) => runStage(limitedSystem(exercise, stage, solution), stage, 1));
  const isMissed = lost === undefined && !harmless.has(mutant.name);
  if (isMissed) process.exitCode = 1;
  console.log(
    `${mutant.name}\n  ${lost ? `fails "${lost.name}"` : isMissed ? 'KEEPS ALL POINTS' : 'harmless'}`,
  );
}
