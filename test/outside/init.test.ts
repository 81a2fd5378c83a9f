import { spawnSync } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { writeProject } from '../runtime-node/tester/programs/projects.js';
import { ROOT } from '../runtime-node/tester/programs/support.js';

const MAIN = join(ROOT, 'dist/runtime-node/cli/main.js');
const CALM_SWEEP = ['sim', '--system', 'wavetank.system.mjs', '--seeds', '1', '--profile', 'calm'];

const wavetank = (cwd: string, ...args: string[]) =>
  spawnSync(process.execPath, [MAIN, ...args], { cwd, encoding: 'utf8' }).stdout;

/** A framework that hides its driver, its variable and its migrations. Its first migration takes long. */
const FRAMEWORK = `const { Pool } = require('pg');
  const db = new Pool({ connectionString: process.env['frame_database_uri'.toUpperCase()] ?? 'postgres://localhost/frame' });
  async function start() {
    if ((await db.query("select to_regclass('applied') as found")).rows[0].found === null) {
      await db.query(require('fs').readFileSync('migrations/1.sql', 'utf8'));
      await db.query('select pg_sleep(30); create table applied ()');
    }
    require('http').createServer((_, response) => db.query('select from orders').then(() => response.end())).listen(process.env.PORT);
  }
  start();`;

it('init finds what a framework hides, and its test runs', () => {
  const cwd = writeProject({
    'package.json': '{ "scripts": { "start": "frame" }, "dependencies": { "frame": "1" } }',
    'migrations/1.sql': 'create table orders (id int);',
    'node_modules/frame/package.json': '{ "name": "frame", "bin": "cli.js", "dependencies": { "pg": "8" } }',
    'node_modules/frame/cli.js': FRAMEWORK,
    'node_modules/wavetank': `-> ${ROOT}`,
    'node_modules/pg': `-> ${join(ROOT, 'node_modules/pg')}`,
  });

  const { trial } = JSON.parse(wavetank(cwd, 'init', '--json'));

  expect(trial).toMatchObject({
    result: 'works',
    corrections: [/^set FRAME_DATABASE_URI/, /^left out .\/migrations/, /before all seeds/].map((text) =>
      expect.stringMatching(text),
    ),
  });
  expect(readFileSync(join(cwd, 'wavetank.system.mjs'), 'utf8')).not.toContain('paceMs');
  expect(wavetank(cwd, ...CALM_SWEEP)).toMatch(/\b[1-9]\d+ of \d+ requests succeeded/);
});

it('init gives the migration program the variables and modules of its script', () => {
  const migrate =
    'STEP=up DATABASE_URL=postgres://localhost/a env-cmd -f db.env node -r ./name.js migrate.js';
  const cwd = writeProject({
    'package.json': JSON.stringify({ scripts: { migrate }, dependencies: { pg: '8' } }),
    'db.env': 'COLUMN=id',
    'name.js': "globalThis.table = 'orders';",
    'migrate.js': `const db = new (require('pg').Pool)({ connectionString: process.env.DATABASE_URL });
      db.query(\`create table \${table} (\${process.env.COLUMN}_\${process.env.STEP} int)\`).then(() => db.end());`,
    'server.js': `const db = new (require('pg').Pool)({ connectionString: process.env.DATABASE_URL });
      require('http').createServer((_, response) => db.query('select id_up from orders').then(() => response.end())).listen(3000);`,
    'node_modules/wavetank': `-> ${ROOT}`,
    'node_modules/pg': `-> ${join(ROOT, 'node_modules/pg')}`,
  });

  expect(JSON.parse(wavetank(cwd, 'init', '--json')).trial).toMatchObject({ result: 'works', runs: 1 });
  expect(wavetank(cwd, ...CALM_SWEEP)).toMatch(/\b[1-9]\d+ of \d+ requests succeeded/);
});
