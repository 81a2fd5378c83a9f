/**
 * A planted mistake that uses a name which the code no longer has ends every run with an exception. It would count as found, although the
 * simulator has never seen the mistake. Other type errors are allowed: mistakes ignore branded and readonly types.
 */

import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import ts from 'typescript';
import { expect, it } from 'vitest';
import { BUGS, LEGAL } from './bugs.js';
import { applyEdits, ROOT } from './mutant.js';

/** The compiler's errors for an unknown name, export, module or property, and for a wrong number of arguments. */
const UNKNOWN = new Set([2304, 2552, 18004, 2305, 2724, 2307, 2339, 2551, 2554]);

/** A property of one member of a union, of a type parameter, or in code that the mistake makes unreachable. */
function lacksNarrowing(message: ts.Diagnostic['messageText']): boolean {
  return typeof message !== 'string' || /on type '(never|T)'/.test(message);
}

it('planted mistakes use only names that the code has', () => {
  const planted = new Map<string, string>();
  for (const { id, edits } of [...BUGS, ...LEGAL]) {
    for (const file of new Set(edits.map((edit) => edit.file))) {
      const path = join(ROOT, file);
      planted.set(path.replace(/ts$/, `${id}.ts`), applyEdits(file, readFileSync(path, 'utf8'), edits));
    }
  }
  const options = {
    module: ts.ModuleKind.NodeNext,
    target: ts.ScriptTarget.ES2023,
    lib: ['lib.es2023.d.ts'],
    strict: true,
    types: [],
  };
  const host = ts.createCompilerHost(options);
  host.readFile = (path) => planted.get(path) ?? ts.sys.readFile(path);
  const program = ts.createProgram([...planted.keys()], options, host);

  const unknown = [...planted.keys()].flatMap((path) =>
    program
      .getSemanticDiagnostics(program.getSourceFile(path))
      .filter(({ code, messageText }) => UNKNOWN.has(code) && !lacksNarrowing(messageText))
      .map(
        ({ messageText }) =>
          `${path.slice(ROOT.length)}: ${ts.flattenDiagnosticMessageText(messageText, ' ')}`,
      ),
  );

  expect(unknown).toEqual([]);
});
