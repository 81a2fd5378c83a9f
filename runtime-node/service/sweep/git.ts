/** The files that differ from a git revision. */

import { execFileSync, spawnSync } from 'node:child_process';
import { existsSync, readFileSync } from 'node:fs';
import { join, relative, resolve } from 'node:path';
import { BadFile } from './bad-file.js';

export interface ChangedFile {
  /** From the working directory. */
  readonly path: string;
  /** Undefined if the file is new or deleted. */
  readonly texts: () => readonly [before: string, after: string] | undefined;
}

export interface Difference {
  readonly revision: string;
  readonly files: readonly ChangedFile[];
  /** The system file, and those that it imports or makes its hosts from. */
  readonly ofSystem: readonly string[];
  /** The present files of the repository that have this text, changed or not. */
  readonly filesWith: (text: string) => readonly { readonly path: string; readonly text: () => string }[];
}

function git(...args: readonly string[]): string | undefined {
  try {
    return execFileSync('git', args, { encoding: 'utf8', stdio: 'pipe', maxBuffer: 1 << 28 });
  } catch {
    return undefined;
  }
}

export function repositoryRoot(): string | undefined {
  return git('rev-parse', '--show-toplevel')?.trimEnd();
}

/** Uncommitted and untracked files count too. @param outputs the files that the sweep writes. @throws BadFile */
export function differenceFrom(
  revision: string,
  outputs: readonly string[],
  ofSystem: readonly string[],
): Difference {
  const root = repositoryRoot();
  if (root === undefined) throw new BadFile('--since needs git, and this folder must be in a repository');
  const commit = git('rev-parse', '--verify', '--end-of-options', `${revision}^{commit}`)?.trimEnd();
  const changed = commit && git('-C', root, 'diff', '--name-only', '--no-renames', '-z', commit, '--');
  const added = git('-C', root, 'ls-files', '--others', '--exclude-standard', '-z');
  if (changed === undefined || added === undefined)
    throw new BadFile(
      `--since: git cannot compare with "${revision}". Check the name, and fetch it if this clone is shallow`,
    );
  const isOutput = (path: string): boolean => outputs.some((each) => resolve(each) === resolve(path));
  const files = (changed + added)
    .split('\0')
    .slice(0, -1)
    .map((name): ChangedFile => {
      const path = relative('.', join(root, name));
      return {
        path,
        texts() {
          const before = git('show', `${commit}:${name}`);
          return before === undefined || !existsSync(path) ? undefined : [before, readFileSync(path, 'utf8')];
        },
      };
    });
  const found = new Map<string, ReturnType<Difference['filesWith']>>();
  const search = (text: string): ReturnType<Difference['filesWith']> => {
    const words = [
      '-C',
      root,
      'grep',
      '--untracked',
      '-lzIF',
      '-e',
      text,
      '--',
      ':!**/node_modules/**',
      ':!node_modules',
    ];
    const { status, stdout, stderr } = spawnSync('git', words, { encoding: 'utf8', maxBuffer: 1 << 28 });
    // 1 means that no file has it. After another failure, a caller could be missed.
    if (status !== 0 && status !== 1) throw new BadFile(`--since: git cannot search the files: ${stderr}`);
    const paths = stdout
      .split('\0')
      .slice(0, -1)
      .map((name) => relative('.', join(root, name)));
    return paths.map((path) => ({ path, text: () => readFileSync(path, 'utf8') }));
  };
  return {
    revision,
    files: files.filter(({ path }) => !isOutput(path)),
    ofSystem,
    filesWith: (text) => found.get(text) ?? found.set(text, search(text)).get(text) ?? [],
  };
}
