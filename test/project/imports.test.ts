/** The rules for imports between the source files, type imports included. */

import { readdirSync, readFileSync } from 'node:fs';
import { join, posix } from 'node:path';
import { expect, it } from 'vitest';
import { CLIENT_MAY_LOAD, FOLDERS, folderOf, productOf } from './folders.js';

const ROOT = join(import.meta.dirname, '../..');
const ENTRY = /\/(index|signature-types|wavetank)\.ts$/;
const EXAMPLE = /^runtime-node\/examples\//;
const IMPORT = /^(?:import|export) (type )?(?:[^;'=]*? from )?'(\.[^']*)\.js'|\bimport\('(\.[^']*)\.js'\)/gm;

type Imports = ReadonlyMap<string, readonly string[]>;

const FILES = ['core', 'sim', 'runtime-node'].flatMap((part) =>
  readdirSync(join(ROOT, part), { recursive: true, encoding: 'utf8' })
    .filter((file) => /\.tsx?$/.test(file))
    .map((file) => `${part}/${file.replaceAll('\\', '/')}`),
);

const FOUND = FILES.map((file) => {
  const matches = [...readFileSync(join(ROOT, file), 'utf8').matchAll(IMPORT)];
  const imports = matches.map(([, type, path, dynamic]) => {
    const name = posix.join(posix.dirname(file), path ?? dynamic ?? '');
    return { isType: type !== undefined, to: FILES.includes(`${name}.ts`) ? `${name}.ts` : `${name}.tsx` };
  });
  return { file, imports };
});
const ALL: Imports = new Map(FOUND.map(({ file, imports }) => [file, imports.map(({ to }) => to)]));
const LOADED: Imports = new Map(
  FOUND.map(({ file, imports }) => [file, imports.flatMap(({ isType, to }) => (isType ? [] : to))]),
);

function isIn(folder: string, file: string): boolean {
  return file === folder || file.startsWith(`${folder}/`);
}

/** The place of the file's innermost listed folder; -1 for none. */
function rankOf(file: string): number {
  return FOLDERS.indexOf(folderOf(file) ?? '');
}

function importsWhere(breaks: (from: string, to: string) => boolean): readonly string[] {
  return [...ALL].flatMap(([from, all]) =>
    all.filter((to) => breaks(from, to)).map((to) => `${from} imports ${to}`),
  );
}

function reachedFrom(file: string, imports: Imports): readonly string[] {
  const reached = new Set([file]);
  for (const each of reached) for (const next of imports.get(each) ?? []) reached.add(next);
  return [...reached];
}

/**
 * The sets of files that import each other: the strongly connected components with more than one file, or with a file
 * that imports itself (Tarjan, "Depth-first search and linear graph algorithms", 1972).
 */
function cyclesIn(imports: Imports): readonly (readonly string[])[] {
  const cycles: (readonly string[])[] = [];
  const numbers = new Map<string, number>();
  const open: string[] = [];

  /** Returns the lowest number of an open file that `file` reaches. */
  const visit = (file: string): number => {
    const number = numbers.size;
    numbers.set(file, number);
    open.push(file);
    let lowest = number;
    const imported = imports.get(file) ?? [];
    for (const next of imported) {
      const known = numbers.get(next);
      if (known === undefined) lowest = Math.min(lowest, visit(next));
      else if (open.includes(next)) lowest = Math.min(lowest, known);
    }
    if (lowest === number) {
      const component = open.splice(open.indexOf(file));
      if (component.length > 1 || imported.includes(file)) cycles.push(component.sort());
    }
    return lowest;
  };

  for (const file of imports.keys()) if (!numbers.has(file)) visit(file);
  return cycles;
}

it('finds files that import each other, directly or through others', () => {
  const imports: Imports = new Map([
    ['a', ['b', 'd']],
    ['b', ['c']],
    ['c', ['a']],
    ['d', ['e']],
    ['e', []],
    ['f', ['f', 'a']],
  ]);

  expect(cyclesIn(imports)).toEqual([['a', 'b', 'c'], ['f']]);
});

it('sees every relative import', () => {
  const unseen = FOUND.filter(({ file, imports }) => {
    const text = readFileSync(join(ROOT, file), 'utf8');
    return (text.match(/^(?:import|export|\}).*'\..*\.js';$/gm)?.length ?? 0) > imports.length;
  });

  expect(ALL.get('core/raft/turn.ts')).toContain('core/raft/state.ts');
  expect(unseen).toEqual([]);
  // These files have the text of a new project.
  expect(importsWhere((from, to) => !ALL.has(to) && !/\/(new|exercise)-files\.ts$/.test(from))).toEqual([]);
});

it('has every source file in a listed folder, and lists no empty folder', () => {
  expect(FILES.filter((file) => rankOf(file) < 0 && !ENTRY.test(file) && !EXAMPLE.test(file))).toEqual([]);
  expect(FOLDERS.filter((folder) => !FILES.some((file) => isIn(folder, file)))).toEqual([]);
});

it('lets a folder import only earlier ones, and nobody the command line', () => {
  expect(
    importsWhere((from, to) => !ENTRY.test(from) && !EXAMPLE.test(from) && rankOf(to) > rankOf(from)),
  ).toEqual([]);
  expect(importsWhere((from, to) => isIn('runtime-node/cli', to) && !isIn('runtime-node/cli', from))).toEqual(
    [],
  );
});

it('lets the framework import only itself, and the tester only the framework and itself', () => {
  const beyond = (product: string, ...allowed: string[]): readonly string[] =>
    importsWhere((from, to) => productOf(from) === product && ![product, ...allowed].includes(productOf(to)));

  expect(beyond('framework')).toEqual([]);
  expect(beyond('tester', 'framework')).toEqual([]);
});

it.each([
  ['core/replicated/lead.ts', 'framework'],
  ['dist/runtime-node/service/sweep/sweep.js', 'framework'],
  ['runtime-node/tester/programs/define.ts', 'tester'],
  ['sim/store/system.ts', 'store'],
  ['sim/arbitraries/index.ts', 'tools'],
  ['runtime-node/wavetank.ts', 'tools'],
])('assigns %s to the %s', (file, product) => {
  expect(productOf(file)).toBe(product);
});

it('keeps the page out of the store', () => {
  const between = (from: string, to: string): readonly string[] =>
    importsWhere((importer, imported) => isIn(from, importer) && isIn(to, imported));

  expect(between('runtime-node/store', 'runtime-node/tools/page')).toEqual([]);
});

it('finds no cycle of imports', () => {
  expect(cyclesIn(ALL)).toEqual([]);
});

it('lets only entries and examples import an entry', () => {
  expect(importsWhere((from, to) => ENTRY.test(to) && !ENTRY.test(from) && !EXAMPLE.test(from))).toEqual([]);
});

it('lets the client import no server code', () => {
  const isAllowed = (file: string): boolean => CLIENT_MAY_LOAD.some((folder) => isIn(folder, file));
  const client = 'runtime-node/client/index.ts';

  expect(reachedFrom(client, LOADED).filter((file) => !isAllowed(file))).toEqual([]);
  // The types of answers may name types of the core and of the simulator.
  expect(reachedFrom(client, ALL).filter((file) => isIn('runtime-node', file) && !isAllowed(file))).toEqual(
    [],
  );
});
