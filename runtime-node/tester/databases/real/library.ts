/** Compiles a library from the C sources of the package at its first use. */

import { spawnSync } from 'node:child_process';
import { chmodSync, readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { packageFolder } from '../../../adapter/support/package-folder.js';
import { Unavailable } from '../errors.js';
import { addCached, digestOf, findCached } from './cache.js';

/** The two macros are undefined because some systems set them, and their headers then rename functions that the library replaces. */
export const COMPILER_FLAGS: readonly string[] =
  '-O2 -shared -fPIC -pthread -U_FORTIFY_SOURCE -U_FILE_OFFSET_BITS'.split(' ');
const COMPILE_LIMIT_MS = 120_000;

export interface Library {
  /** The folder of its sources, below `runtime-node/tester`. */
  readonly folder: string;
  /** The feature that needs the library, for error messages. */
  readonly user: string;
  /** Whether it is a program with a `main`. */
  readonly isProgram?: boolean;
}

const PRELOAD: Library = { folder: 'databases/preload', user: 'a real database' };

export function librarySources(library: Library = PRELOAD): readonly string[] {
  const folder = join(packageFolder(), 'runtime-node/tester', library.folder);
  return readdirSync(folder)
    .toSorted()
    .map((name) => join(folder, name));
}

/** Changes with the library's code. */
export function libraryDigest(library: Library = PRELOAD): string {
  return digestOf(
    [process.arch, ...librarySources(library).map((file) => readFileSync(file, 'utf8'))].join(),
  );
}

/** @throws Error with the command that installs a compiler. */
export function libraryFile(library: Library = PRELOAD): string {
  const name = `library-${libraryDigest(library)}.so`;
  return findCached(name) ?? addCached(name, (file) => compile(library, file));
}

function compile(library: Library, file: string): void {
  const [compiler = 'cc', ...own] = (process.env['CC']?.trim() || 'cc').split(/\s+/);
  const sources = librarySources(library).filter((source) => source.endsWith('.c'));
  const words = [
    ...own,
    ...(library.isProgram === true ? [] : COMPILER_FLAGS),
    '-o',
    file,
    ...sources,
    '-ldl',
    '-lrt',
  ];
  const { error, status, stderr } = spawnSync(compiler, words, {
    encoding: 'utf8',
    timeout: COMPILE_LIMIT_MS,
  });
  if (status === 0) return chmodSync(file, 0o755);
  const problem =
    (error as NodeJS.ErrnoException | undefined)?.code === 'ENOENT'
      ? `there is no ${compiler}`
      : `${compiler} has failed:\n${(error?.message ?? stderr).slice(0, 2_000).trimEnd()}`;
  throw new Unavailable(
    `${library.user} needs a small library, which is compiled once, but ${problem}\n` +
      'Install a C compiler with the headers of glibc, for instance with `apt-get install gcc libc6-dev`, or name one in the variable CC',
  );
}
