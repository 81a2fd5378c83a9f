/** The modules for files and paths, and the members of `process` that belong to them. */

import path from 'node:path';
import { MAY_ENTER } from '../kernel/files/inode.js';
import { createFileModule } from '../node-internals/fs/module.js';
import { validators } from '../node-internals/evaluate.js';
import { openFiles } from '../node-internals/fs/open-files.js';
import { callNow } from '../node-internals/fs/requests.js';
import { current } from './process.js';
import type { Module, Modules } from './refusing.js';

/** A copy of Node's `path` module. It needs no changes, because its calls of `process.cwd` are intercepted. */
function paths(): Module {
  const both = { posix: { ...path.posix }, win32: { ...path.win32 } };
  Object.assign(both.win32, both);
  return Object.assign(both.posix, both);
}

export const FILE_MODULES: Modules = {
  fs: createFileModule,
  'fs/promises': (_, require) => (require('fs') as Module)['promises'],
  path: paths,
  'path/posix': (_, require) => require('path'),
  'path/win32': (_, require) => (require('path') as Module)['win32'],
};

export function chdir(folder: string): void {
  validators().validateString(folder, 'directory');
  current().cwd = callNow(['chdir', current().cwd, folder], (files) => files.folder(folder, MAY_ENTER).path);
}

export function umask(mask?: string | number): number {
  const files = openFiles();
  const old = files.umask;
  if (mask !== undefined) files.umask = validators().parseFileMode(mask, 'mask') & 0o777;
  return old;
}
