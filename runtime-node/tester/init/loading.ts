/** The variables and modules that a script of package.json gives to its program. */

import { existsSync } from 'node:fs';
import { resolve } from 'node:path';
import { sourceFile } from './entry.js';
import { localPath, type Project } from './project.js';
import type { Variables } from './saved-variables.js';
import type { Start } from './start-script.js';

/** Paths begin with "./" or "../". */
export interface Loading {
  readonly env: Variables;
  readonly envFiles: readonly string[];
  readonly preload: readonly string[];
  /** The working directory, if it is not the project's. */
  readonly cwd?: string;
}

export function loadingOf(project: Project, { env, envFiles, preload, cwd, entry = '' }: Start): Loading {
  const { folder } = project;
  const place = resolve(folder, cwd);
  // Sources that run in place of a build do not get its folder, which may be missing or old.
  const isBuild =
    resolve(folder, entry).startsWith(place) && sourceFile(folder, entry)?.startsWith(place) === false;
  const isOwn = place !== folder && existsSync(place) && !isBuild;
  return {
    ...(isOwn && { cwd: localPath(project, cwd) }),
    env,
    envFiles: envFiles
      .filter((name) => existsSync(resolve(folder, name)))
      .map((name) => localPath(project, name)),
    preload: preload.map((name) =>
      name.startsWith('.') ? localPath(project, sourceFile(folder, name) ?? name) : name,
    ),
  };
}
