/** The package manager of a project, and its commands. */

import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { foldersFrom, manifestIn } from './manifest.js';

const TOOLS = {
  pnpm: { locks: ['pnpm-lock.yaml'], add: 'pnpm add --save-dev', exec: 'pnpm exec' },
  yarn: { locks: ['yarn.lock'], add: 'yarn add --dev', exec: 'yarn' },
  // Unlike `bunx`, this never looks in the registry.
  bun: { locks: ['bun.lock', 'bun.lockb'], add: 'bun add --dev', exec: 'bun run' },
  npm: { locks: ['package-lock.json', 'npm-shrinkwrap.json'], add: 'npm install --save-dev', exec: 'npx' },
} as const;

export type ToolName = keyof typeof TOOLS;

export interface PackageManager {
  readonly name: ToolName;
  /** The folder of the lock file. In a workspace it is above the project. */
  readonly root: string;
  /** The possible names of the package manager's lock file. */
  readonly locks: readonly string[];
  readonly hasWorkspaces: boolean;
  /** The command prefix that adds packages as dev dependencies. */
  readonly add: string;
  /** The command prefix that runs a package's binary. */
  readonly exec: string;
}

const NAMES = Object.keys(TOOLS) as readonly ToolName[];

/** The nearest folder with a lock file or the field `packageManager` decides. Without one, it is npm. */
export function packageManagerOf(folder: string): PackageManager {
  for (const root of foldersFrom(folder)) {
    const { packageManager, workspaces } = manifestIn(root) ?? {};
    const name =
      NAMES.find((each) => String(packageManager).startsWith(`${each}@`)) ??
      NAMES.find((each) => TOOLS[each].locks.some((lock) => existsSync(join(root, lock))));
    if (name !== undefined) {
      const hasWorkspaces = workspaces !== undefined || existsSync(join(root, 'pnpm-workspace.yaml'));
      // pnpm and Yarn 1 refuse to add a package to the root of a workspace without this flag. Later versions of Yarn do not know
      // the flag.
      const isYarn1 = name === 'yarn' && !/^yarn@(?!1\.)/.test(String(packageManager));
      const flag = !hasWorkspaces || root !== folder ? '' : name === 'pnpm' ? ' -w' : isYarn1 ? ' -W' : '';
      return { ...TOOLS[name], name, root, hasWorkspaces, add: TOOLS[name].add + flag };
    }
    if (existsSync(join(root, '.git'))) break;
  }
  return npmAt(folder);
}

export function npmAt(folder: string): PackageManager {
  return { ...TOOLS.npm, name: 'npm', root: folder, hasWorkspaces: false };
}
