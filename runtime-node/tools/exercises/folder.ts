/** Finds an exercise: in a teacher's file or folder, or among those of this package. */

import { readdirSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { packageFolder } from '../../adapter/support/package-folder.js';
import { importFile } from '../../service/modules/load-module.js';
import type { Exercise } from './exercise.js';

/** The files of an exercise's folder that a student gets. Its reference solution and wrong solutions stay with the teacher. */
export const HANDED_OUT = { task: 'task.md', exercise: 'exercise.ts', skeleton: 'skeleton.ts' } as const;

/** A folder beside those of the exercises, for the code that they share. A student gets the files of it that an exercise imports. */
export const GIVEN = 'given';

/** The folders by the names of their exercises, the easiest first. A folder's name begins with its place in the course. */
export function shippedExercises(): ReadonlyMap<string, string> {
  const all = join(packageFolder(), 'runtime-node/examples/exercises');
  return new Map(
    readdirSync(all)
      .filter((folder) => /^\d+-/.test(folder))
      .sort((a, b) => parseInt(a) - parseInt(b))
      .map((folder) => [folder.replace(/^\d+-/, ''), join(all, folder)]),
  );
}

/**
 * Finds the file of an exercise. The name of a shipped exercise takes precedence over a path, so that a submission cannot replace
 * the exercise with a folder of that name.
 *
 * @param given a name, a folder, or a file.
 * @throws Error that lists the shipped exercises.
 */
export function exerciseFileOf(given: string): string {
  const shipped = shippedExercises();
  const place = shipped.get(given) ?? given;
  const isFolder = statSync(place, { throwIfNoEntry: false })?.isDirectory() === true;
  const file = isFolder ? join(place, HANDED_OUT.exercise) : place;
  if (statSync(file, { throwIfNoEntry: false })?.isFile() === true) return file;
  throw new Error(
    `there is no exercise ${file}. Give --exercise the file or the folder of one, or one of these names: ${[...shipped.keys()].join(', ')}`,
  );
}

/** @throws Error that says what is wrong with the file. */
export async function loadExercise(file: string): Promise<Exercise> {
  const { exercise } = (await importFile(file)) as { readonly exercise?: Partial<Exercise> | null };
  if (typeof exercise?.systemOf === 'function') return exercise as Exercise;
  throw new Error(
    `${file} exports no exercise. It must hold \`export const exercise = defineExercise({ … })\``,
  );
}
