/** Node changes its internals in minor releases. One folder has all uses of them, so that a new version is checked in one place. */

import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';

const ROOT = join(import.meta.dirname, '../..');
const FOLDER = 'runtime-node/tester/programs/node-internals/';
/** The framework needs this one too, and may not import the simulator of programs. */
const SCOPES = 'runtime-node/adapter/support/closure-scopes.ts';
const USE =
  /\b(internalBinding|requireBuiltin|primordials)\b|'_linkedBinding'|[pP]rocess\.binding\((?!'\$)|'(node:)?internal\/|\/internals\.js'|\._handle\b|description === '(?!JEST)/;

const USERS = ['core', 'sim', 'runtime-node']
  .flatMap((part) =>
    readdirSync(join(ROOT, part), { recursive: true, encoding: 'utf8' }).map(
      (file) => `${part}/${file.replaceAll('\\', '/')}`,
    ),
  )
  .filter((file) => /\.tsx?$/.test(file) && USE.test(readFileSync(join(ROOT, file), 'utf8')));

it("keeps the uses of Node's internal modules, bindings and private symbols in one folder", () => {
  expect(USERS).toContain(`${FOLDER}internals.ts`);
  expect(USERS.filter((file) => !file.startsWith(FOLDER))).toEqual([SCOPES]);
});
