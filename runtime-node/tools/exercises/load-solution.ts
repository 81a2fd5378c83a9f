/** Loads a solution in the grader's process, and tells a fault of its code from a fault of its packaging. */

import { existsSync, realpathSync } from 'node:fs';
import { basename, dirname, join, resolve } from 'node:path';
import { pathToFileURL } from 'node:url';
import { importFile, register } from '../../service/modules/load-module.js';
import { localFilesOf, tsconfigOf } from '../../service/modules/local-imports.js';
import { foldersFrom } from '../../service/modules/manifest.js';
import { reasonOf } from '../../adapter/support/reason.js';
import { GIVEN, HANDED_OUT } from './folder.js';
import * as importHooks from './import-hooks.js';
import { NoGrade } from './no-grade.js';

interface Files {
  readonly exercise: string;
  readonly solution: string;
}

/** Node's codes for a file or a package that is missing or cannot be used. */
const OF_PACKAGING =
  /MODULE_NOT_FOUND$|^ERR_(?:INVALID_)?PACKAGE_|^ERR_(?:UNSUPPORTED_DIR_IMPORT|UNKNOWN_FILE_EXTENSION)$|^E(?:NOENT|ACCES|MFILE)$/;

/** Call it before the exercise is loaded. */
export function redirectImports({ exercise, solution }: Files): void {
  const skeleton = join(dirname(exercise), HANDED_OUT.skeleton);
  const ofExercise = filesOf(exercise);
  const given = [...ofExercise, ...(existsSync(skeleton) ? filesOf(skeleton) : [])].filter(
    (file) => basename(dirname(file)) === GIVEN,
  );
  const handedOut = [
    [HANDED_OUT.exercise, realpathSync(exercise)],
    ...given.map((file) => [join(GIVEN, basename(file)), file] as const),
  ] as const;
  const targets = foldersFrom(dirname(realpathSync(solution))).flatMap((folder) =>
    handedOut.map(
      ([name, file]) => [importHooks.withoutEnding(urlOf(join(folder, name))), urlOf(file)] as const,
    ),
  );
  const redirects: importHooks.Redirects = {
    targets: new Map(targets),
    ofExercise: new Set(ofExercise.map(urlOf)),
  };
  register(importHooks, new URL('./import-hooks.js', import.meta.url).href, redirects);
}

/** The URLs of the code of the exercise and the solution. It is no library, even if it lies below a `node_modules`. */
export function codeOf({ exercise, solution }: Files): ReadonlySet<string> {
  return new Set([...filesOf(exercise), ...filesOf(solution)].map(urlOf));
}

/** @throws NoGrade if something that the solution needs is missing. Any other error is the solution's own. */
export async function loadSolution(file: string): Promise<object> {
  try {
    tsconfigOf(resolve(file));
  } catch (cause) {
    throw new NoGrade(`cannot read the tsconfig.json of ${file}: ${reasonOf(cause)}`, { cause });
  }
  try {
    return await importFile(file);
  } catch (error) {
    // Without a cause, `importFile` has refused the file before any of its code ran.
    const { cause } = error as Error;
    const { code } = Object(cause) as { readonly code?: unknown };
    if (Object.hasOwn(error as Error, 'cause') && !OF_PACKAGING.test(String(code))) throw error;
    throw new NoGrade(
      `${reasonOf(error)}\nAdd what is missing, or grade the file in the project that has it`,
      {
        cause: error,
      },
    );
  }
}

function filesOf(entry: string): readonly string[] {
  return localFilesOf(realpathSync(entry)).map(({ path }) => realpathSync(path));
}

function urlOf(file: string): string {
  return pathToFileURL(file).href;
}
