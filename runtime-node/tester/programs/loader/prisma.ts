/** Lets Prisma's client load `prisma/engine.ts` in place of its native engine. */

import { extname, join, posix } from 'node:path';
import { fileURLToPath } from 'node:url';
import { promisify } from 'node:util';
import type * as Engine from '../prisma/engine.js';
import { ENGINE_VARIABLE, isSwappable, PRISMA_REMEDY } from '../prisma/versions.js';
import { beforeWrite } from './hooks.js';
import type { Registry } from './registry.js';

const HERE = fileURLToPath(import.meta.url);
const ENGINE = join(HERE, `../../prisma/engine${extname(HERE)}`);
const NO_FILE = '/prisma-engine.node';

/** Called for each file that is loaded. `prisma generate` may have copied the client's runtime into the project. */
export function swapPrismaEngine(loader: Registry, path: string, text: string): void {
  if (!path.includes('/runtime/library.') || !text.includes(ENGINE_VARIABLE)) return;
  const process = loader.builtin('process') as NodeJS.Process;
  const dlopen = process.dlopen.bind(process);
  let library: object | undefined;
  answerSearchForSsl(loader);
  process.env[ENGINE_VARIABLE] = NO_FILE;
  process.dlopen = (module, file) => {
    if (file !== process.env[ENGINE_VARIABLE]) return dlopen(module, file);
    Object.assign(module, { exports: (library ??= libraryFor(loader, path)) });
  };
}

/** To choose its native engine, the client starts programs that a simulated host lacks. */
function answerSearchForSsl(loader: Registry): void {
  type Exec = (command: string, ...rest: unknown[]) => unknown;
  const children = beforeWrite(loader.builtin('child_process')) as { exec: Exec };
  const promised: Exec = promisify(children.exec);
  const answered: Exec = (command, ...rest) =>
    command.includes('libssl') ? Promise.resolve({ stdout: 'libssl.so.3' }) : promised(command, ...rest);
  children.exec = Object.assign(children.exec.bind(children), { [promisify.custom]: answered });
}

function libraryFor(loader: Registry, runtime: string): object {
  const manifest = loader.resolve('@prisma/client/package.json', runtime, 'require');
  const { version } = loader.Module._load(manifest, undefined) as { readonly version: string };
  if (!isSwappable(version)) loader.process.refuse(`the native engine of Prisma ${version}`, PRISMA_REMEDY);
  loader.process.notify({
    type: 'Warning',
    text: `the native engine of Prisma ${version} is swapped for its WebAssembly build, on pg.`,
  });
  return (loader.Module._load(ENGINE, undefined) as typeof Engine).engineLibrary(posix.dirname(manifest));
}
