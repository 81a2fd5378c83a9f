/** A project with one service on Postgres, for tests of the built command. */

import { spawnSync } from 'node:child_process';
import { mkdirSync, mkdtempSync, symlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { POOL, SERVE } from '../runtime-node/tester/comparison/support.js';
import { ROOT, type Folder } from '../runtime-node/tester/programs/support.js';
import { POSTGRES } from './databases.js';

export const MAIN = join(ROOT, 'dist/runtime-node/cli/main.js');

const SYSTEM = `import { defineProcesses, httpClients, httpService, postgres, program, recordedEnv } from 'wavetank/processes';
  export const system = defineProcesses({ name: 'shop', processes: {
    db: await postgres({ server: ${JSON.stringify(POSTGRES.newest)}, schema: 'schema.sql', faults: [] }),
    api: httpService({ answers: { '*': { body: {} } }, faults: [] }),
    server: await program('server.js', { env: recordedEnv('requests.jsonl'), faults: [] }),
    clients: httpClients({ url: 'http://server', recorded: 'requests.jsonl', clients: 1 }),
  } });`;

/** @param header more fields for the first line of the request file. */
export function projectIn(folder: Folder, lines: readonly object[], header: object = {}) {
  const cwd = mkdtempSync(join(folder.path, 'project-'));
  const write = (name: string, text: string) => writeFileSync(join(cwd, name), text);
  mkdirSync(join(cwd, 'node_modules'));
  symlinkSync(ROOT, join(cwd, 'node_modules/wavetank'));
  write('package.json', '{ "type": "module" }');
  write('wavetank.system.mjs', SYSTEM);
  write(
    'schema.sql',
    `create table a (id int primary key, n int, at timestamptz); insert into a values (1, 0);
    create table b (id serial primary key, name text); create table c as select 0 as n; create role reader; grant select on a to reader`,
  );
  write(
    'requests.jsonl',
    [{ wavetank: 'requests', version: 2, ...header }, ...lines]
      .map((line) => JSON.stringify(line))
      .join('\n'),
  );
  function node(args: readonly string[], env: object = {}) {
    const { status, stdout, stderr } = spawnSync(process.execPath, args, {
      cwd,
      encoding: 'utf8',
      env: { ...process.env, ...env },
    });
    return { status, text: stdout + stderr };
  }
  return {
    cwd,
    write,
    node,
    serve: (code: string) => write('server.js', `${(SERVE + POOL).replaceAll('\n', ' ')}\n${code}\n`),
  };
}
