/** What a program gets while Node's debugger is open: its source map, and places at which `replay --inspect` can stop. */

import { existsSync, readFileSync } from 'node:fs';
import { dirname, resolve } from 'node:path';
import type { Bundle } from '../bundle.js';

let isArmed = false;

/** The next statement of a user's file stops in the debugger. Gives the function that takes this back, and says whether it had stopped. */
export function stopInProgram(): () => boolean {
  isArmed = true;
  return () => !shouldStop();
}

export function shouldStop(): boolean {
  const was = isArmed;
  isArmed = false;
  return was;
}

/** How esbuild prints the start of a statement, the line before one, and the start of a file. */
const STATEMENT =
  /^\s*(?:(?:const|let|await|throw) [^=]|return\b(?! ?[:=(])|(?:if|for) \(|try \{|[\w$.]+\(.*;$)/;
const BEFORE_STATEMENT = /[;{}]$/;
const FILE = /^\/\/ (\S+)$/;
const NOT_THE_USERS = /node_modules|runtime-node\/facts|:/;

export function inspectable({ file, code, sourceMap }: Bundle): {
  readonly code: string;
  readonly comment: string;
} {
  let isUsers = false;
  const lines = code.split('\n').map((line, i, all) => {
    const source = FILE.exec(line)?.[1];
    if (source !== undefined) isUsers = !NOT_THE_USERS.test(source);
    const mayStop = isUsers && STATEMENT.test(line) && BEFORE_STATEMENT.test(all[i - 1] ?? '');
    return mayStop ? line.replace(/^\s*/, '$&if (__stop()) debugger; ') : line;
  });
  const map = JSON.parse(sourceMap) as { readonly sources: readonly string[] };
  const sourcesContent = map.sources
    .map((source) => resolve(dirname(file), source))
    .map((path) => (existsSync(path) ? readFileSync(path, 'utf8') : null));
  const encoded = Buffer.from(JSON.stringify({ ...map, sourcesContent })).toString('base64');
  return {
    code: lines.join('\n'),
    comment: `//# ${'sourceMappingURL'}=data:application/json;base64,${encoded}`,
  };
}
