/**
 * Finds the shared libraries of an addon. All except glibc are loaded with it, including the C++ library, so that their imports
 * are guarded too.
 */

import { existsSync, readFileSync, realpathSync, statSync } from 'node:fs';
import { basename, dirname, join } from 'node:path';
import { MAX_OBJECTS } from '../native.js';
import { BadElf, MAX_OBJECT_BYTES, readElf, type Elf } from './elf.js';

export interface SharedObject {
  readonly path: string;
  /** A stamp that changes when the file does. */
  readonly stamp: string;
  readonly elf: Elf;
  readonly needs: SharedObject[];
}

/** The parts of glibc and Node. They are not loaded; their functions are resolved as imports. */
export const OF_THE_SYSTEM =
  /^(lib(c|m|mvec|dl|pthread|rt|resolv|util|anl|node)|ld-linux[\w-]*)\.so(\.\d+)*$/;
const TRIPLE = { x64: 'x86_64-linux-gnu', arm64: 'aarch64-linux-gnu' };

export function stampOf(path: string): string {
  const { ino, size, mtimeMs } = statSync(path, { throwIfNoEntry: false }) ?? {};
  return `${ino} ${size} ${mtimeMs}`;
}

function objectAt(path: string): SharedObject {
  const stamp = stampOf(path);
  if (statSync(path).size > MAX_OBJECT_BYTES) throw new BadElf('it is larger than 1 GiB');
  const elf = readElf(readFileSync(path));
  if (elf.architecture !== process.arch)
    throw new BadElf(`it is for ${elf.architecture}, but this computer is ${process.arch}`);
  return { path, stamp, elf, needs: [] };
}

const ownFolders = ({ path, elf }: SharedObject): readonly string[] =>
  elf.searchPaths.map((folder) => folder.replace(/\$ORIGIN|\$\{ORIGIN\}/g, () => dirname(path)));

function systemFolders({ architecture }: Elf): readonly string[] {
  // A build of Node may ship its own C++ library.
  const maps = existsSync('/proc/self/maps') ? readFileSync('/proc/self/maps', 'utf8') : '';
  const ofNode = [...maps.matchAll(/(\/.*)\/lib[^/\n]*\.so[.\d]*$/gm)].map(([, folder = '']) => folder);
  const usual = ['/usr/local', '/usr', '/'].flatMap((root) =>
    [`lib/${TRIPLE[architecture]}`, 'lib64', 'lib'].map((folder) => join(root, folder)),
  );
  return [...new Set([...(process.env['LD_LIBRARY_PATH']?.split(':') ?? []), ...ofNode, ...usual])].filter(
    Boolean,
  );
}

/** The addon and its libraries, in the order in which symbols are looked for. @throws BadElf */
export function objectsOf(path: string): readonly SharedObject[] {
  const addon = objectAt(path);
  const system = systemFolders(addon.elf);
  const objects = new Map([[basename(path), addon]]);
  for (const object of objects.values())
    for (const name of object.elf.needed.filter((each) => !OF_THE_SYSTEM.test(each))) {
      if (objects.size === MAX_OBJECTS) throw new BadElf(`it needs more than ${MAX_OBJECTS} libraries`);
      const library =
        objects.get(name) ?? findLibrary(name, [...ownFolders(object), ...ownFolders(addon), ...system]);
      objects.set(name, library);
      object.needs.push(library);
    }
  return [...objects.values()];
}

function findLibrary(name: string, folders: readonly string[]): SharedObject {
  let problem = 'is missing';
  for (const path of name.includes('/') ? [name] : folders.map((folder) => join(folder, name))) {
    try {
      if (existsSync(path)) return objectAt(realpathSync(path));
    } catch (error) {
      if (!(error instanceof BadElf)) throw error;
      problem = `cannot be loaded: ${error.message}`;
    }
  }
  throw new BadElf(`its library ${name} ${problem}`);
}
