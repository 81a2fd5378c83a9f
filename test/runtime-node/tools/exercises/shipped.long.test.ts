/** Every folder in `runtime-node/examples/exercises`. The solutions run in this process, as the build has compiled them. */

import { readdirSync, readFileSync } from 'node:fs';
import { basename, join } from 'node:path';
import { describe, expect, it } from 'vitest';
import { findStage } from '../../../../runtime-node/tools/exercises/define.js';
import { loadExercise, shippedExercises } from '../../../../runtime-node/tools/exercises/folder.js';
import type { StageFailure } from '../../../../runtime-node/tools/exercises/result.js';
import { limitedSystem, runStage } from '../../../../runtime-node/tools/exercises/stage.js';
import { importFile } from '../../../../runtime-node/service/modules/load-module.js';

describe.each([...shippedExercises()])('the exercise %s', async (name, folder) => {
  const built = (file: string): string =>
    join('dist/examples/exercises', basename(folder), file.replace(/\.ts$/, '.js'));
  const exercise = await loadExercise(built('exercise.ts'));
  const stages = exercise.stages.map((stage) => stage.name);
  const failureOf = (solution: object, stageName: string): StageFailure | undefined => {
    const stage = findStage(exercise, stageName);
    return runStage(limitedSystem(exercise, stage, solution), stage, 1)?.failure;
  };

  it('has the name of its folder, and a task that names each stage', () => {
    const task = readFileSync(join(folder, 'task.md'), 'utf8');

    expect(exercise.name).toBe(name);
    expect(stages.filter((stage) => !task.includes(stage))).toEqual([]);
  });

  it.each(stages)('gives the reference the points of "%s"', async (stage) => {
    expect(failureOf(await importFile(built('reference.ts')), stage)).toBeUndefined();
  });

  it.each(stages)('gives the skeleton no points in "%s", but a hint', async (stage) => {
    expect(failureOf(await importFile(built('skeleton.ts')), stage)).toHaveProperty('hint');
  });

  it.each(readdirSync(join(folder, 'wrong')))(
    'fails wrong/%s in its stage, with any first seed',
    async (file) => {
      const solution = await importFile(built(`wrong/${file}`));
      const { stage, property } = solution['fails'] as { readonly stage: string; readonly property: string };

      const failure = failureOf(solution, stage);

      expect(failure?.property).toBe(property);
      expect(failure?.seed, 'raise `fixedSeeds` of the stage').toBeLessThanOrEqual(
        findStage(exercise, stage).fixedSeeds ?? 0,
      );
    },
  );
});

it('a Raft whose status has no vote keeps its points', async () => {
  const exercise = await loadExercise('dist/examples/exercises/8-raft/exercise.js');
  const reference = await importFile('dist/examples/exercises/8-raft/reference.js');
  const status = (state: unknown): object => {
    const { votedFor: _vote, ...released } = (
      reference['status'] as (state: unknown) => { votedFor: unknown }
    )(state);
    return released;
  };
  const stage = findStage(exercise, 'election');

  expect(runStage(limitedSystem(exercise, stage, { ...reference, status }), stage, 1)).toBeUndefined();
});

it('answers that are lost after the faults do not look like a stall', async () => {
  const exercise = await loadExercise('dist/examples/exercises/11-shards/exercise.js');
  const reference = await importFile('dist/examples/exercises/11-shards/reference.js');
  const stage = findStage(exercise, 'lost answers');

  // In this seed, final requests would lose so many answers that their timeouts use up the time to recover.
  expect(runStage(limitedSystem(exercise, stage, reference), stage, 11)).toBeUndefined();
});
