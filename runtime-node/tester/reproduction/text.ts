/** Joins the data of a reproduction and the built files of `script` into one module. They are not bundled, so that their comments stay. */

import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { inspect } from 'node:util';
import type { Reproduction } from './script/data.js';

const HERE = fileURLToPath(import.meta.url);
const PARTS = ['main', 'rows', 'play', 'database', 'peers', 'service', 'inside'];
const IMPORT = /^import .*\n/gm;

const USAGE = `Run it in the project's folder, on Linux or macOS. It needs Node, the package pg, and a Postgres for tests:

  DATABASE_URL=postgres://postgres@localhost/postgres node THIS-FILE [MIGRATION.sql]

Exit codes: 1 the bug shows, 0 it does not, 2 it could not be tried. MIGRATION.sql is for a fix that changes the schema.
Each run makes and removes a database and a role reproduction_…. The schema and the service get only that role, which has no
right to another database. The service runs with your files, but its TCP connections reach only this script, and it can
start no other program than Node. The requests, the rows and the service's command are at the end of this file.`;

export function scriptText(about: string, data: Reproduction): string {
  const code = PARTS.map(codeOf).join('\n');
  const imports = new Set(code.match(IMPORT)?.filter((line) => line.includes('node:')));
  const literal = inspect(data, {
    depth: null,
    breakLength: 120,
    maxArrayLength: null,
    maxStringLength: null,
  });
  return [
    `${about}\n\n${USAGE}`.replace(/^/gm, '// ').replace(/ +$/gm, ''),
    '',
    [...imports].join(''),
    code.replace(IMPORT, '').replace(/^export |^\/\/# .*/gm, ''),
    `await main(${literal});\n`,
  ].join('\n');
}

function codeOf(name: string): string {
  const file = join(HERE, '../script', `${name}.js`);
  return readFileSync(file, 'utf8');
}
