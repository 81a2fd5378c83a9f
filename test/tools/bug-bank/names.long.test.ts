/**
 * A planted mistake that uses a name which the code no longer has ends every run with an exception. It would count as found, although the
 * simulator has never seen the mistake. Other type errors are allowed: mistakes ignore branded and readonly types.
 */

import { spawnSync } from 'node:child_process';
import { cpSync, readFileSync, symlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { temporaryFolder } from '../../runtime-node/adapter/support/temporary-folder.js';
import { BUGS, FALSE_ALARMS, LEGAL } from './bugs.js';
import { applyEdits, ROOT, type Edit } from './mutant.js';

/** The compiler's errors for an unknown name, export, module or property, and for a wrong number of arguments. */
const UNKNOWN = new Set([2304, 2552, 18004, 2305, 2724, 2307, 2339, 2551, 2554]);

const TSC = join(ROOT, 'node_modules/@typescript/native/bin/tsc');
const OPTIONS = {
  module: 'nodenext',
  target: 'es2023',
  lib: ['es2024'],
  strict: true,
  types: ['node'],
  noEmit: true,
};

/** A property of one member of a union, of a type parameter, or in code that the mistake makes unreachable. */
function lacksNarrowing(error: string): boolean {
  return error.includes('\n') || /on type '(never|T)'/.test(error);
}

/** Compiles each changed file beside a copy of the sources, and gives the errors about unknown names. */
async function unknownNames(mistakes: readonly { id: string; edits: readonly Edit[] }[]): Promise<string[]> {
  const folder = await temporaryFolder();
  for (const name of ['core', 'sim', 'runtime-node', 'package.json'])
    cpSync(join(ROOT, name), join(folder, name), { recursive: true });
  symlinkSync(join(ROOT, 'node_modules'), join(folder, 'node_modules'), 'dir');
  const files = mistakes.flatMap(({ id, edits }) =>
    [...new Set(edits.map((edit) => edit.file))].map((file) => {
      const planted = file.replace(/ts$/, `${id}.ts`);
      writeFileSync(join(folder, planted), applyEdits(file, readFileSync(join(ROOT, file), 'utf8'), edits));
      return planted;
    }),
  );
  writeFileSync(join(folder, 'tsconfig.json'), JSON.stringify({ compilerOptions: OPTIONS, files }));

  const { stdout } = spawnSync(process.execPath, [TSC, '--pretty', 'false', '--checkers', '1'], {
    cwd: folder,
    encoding: 'utf8',
  });

  // The details of an error are indented.
  return stdout
    .trimEnd()
    .split(/\r?\n(?! )/)
    .filter((error) => UNKNOWN.has(Number(/error TS(\d+)/.exec(error)?.[1])) && !lacksNarrowing(error));
}

it('planted mistakes use only names that the code has', async () => {
  // It shows that the compiler has run to its end. A syntax error in any file would stop it earlier.
  const outdated = {
    id: 'outdated',
    edits: [
      {
        file: 'core/machine/assert.ts',
        find: 'export function assert(',
        replace: 'gone(); export function assert(',
      },
    ],
  };

  const unknown = await unknownNames([...BUGS, ...LEGAL, ...FALSE_ALARMS, outdated]);

  expect(unknown).toEqual([expect.stringMatching(/assert\.outdated\.ts.*Cannot find name 'gone'/)]);
});
