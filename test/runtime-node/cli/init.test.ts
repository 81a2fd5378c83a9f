import { execFileSync } from 'node:child_process';
import { existsSync } from 'node:fs';
import fc from 'fast-check';
import { expect, it } from 'vitest';
import { systemText } from '../../../runtime-node/tester/init/files.js';
import { envOf, guessProject } from '../../../runtime-node/tester/init/guess.js';
import { readProject } from '../../../runtime-node/tester/init/project.js';
import { otherDatabasesOf } from '../../../runtime-node/tester/init/services.js';
import { readStart } from '../../../runtime-node/tester/init/start-script.js';
import { writeProject, type Files } from '../tester/programs/projects.js';

const FILES = {
  'src/main.ts': '',
  'my app.js': '',
  'bin/start.sh': 'set -e\n. ./local.env\ncd "$(dirname "$0")"\nexport A=b\nexec node www "$@"',
  'bin/www': "const port = normalize(process.env.PORT || '4100');",
  'local.env': 'PORT=4200\r\n',
  'node_modules/tool/package.json': '{ "bin": { "serve-it": "cli.js" } }',
  'node_modules/tool/cli.js': '',
};
function guess(manifest: object, files: Files = {}) {
  const project = readProject(writeProject({ ...FILES, 'package.json': JSON.stringify(manifest), ...files }));
  const made = guessProject(project, {});
  const { postgres, redis, mail } = made.services;
  return {
    ...made,
    port: made.port.number,
    env: envOf(made),
    makers: [postgres, redis, mail].flatMap((each) => each?.maker ?? []),
  };
}

it.each([
  [
    'A="b c" PORT=${PORT:-81} node "my app.js" -r x | pretty',
    { entry: './my app.js', port: 81, argv: ['-r', 'x'], env: { A: 'b c' } },
  ],
  ['set DEBUG=app:*&& node .\\bin\\www', { entry: './bin/www', port: 4100, env: { DEBUG: 'app:*' } }],
  [
    'tsc && node -r dotenv/config --import=tsx dist/main',
    { entry: './src/main.ts', preload: ['dotenv/config'] },
  ],
  [
    "cross-env NODE_OPTIONS='--require ./dist/main.js' node --watch bin/www",
    { entry: './bin/www', preload: ['./src/main.ts'] },
  ],
  [
    'tsx watch --env-file local.env --env-file-if-exists=none bin/www',
    { envFiles: ['./local.env'], port: 4200 },
  ],
  [
    'dotenv -e local.env -- ts-node -P tsconfig.json bin/www',
    { entry: './bin/www', envFiles: ['./local.env'] },
  ],
  [
    'nodemon -e ts --exec "ts-node -r a" bin/www --watch src',
    { entry: './bin/www', preload: ['a'], argv: [] },
  ],
  ['nest start --watch --env-file local.env', { entry: './src/main.ts', argv: [], port: 4200 }],
  [
    'npm run other -- --port 82',
    { entry: './node_modules/tool/cli.js', argv: ['db', '--port', '82'], port: 82 },
  ],
  ['node bin/www --listen 0.0.0.0:84', { port: 84 }],
  [
    'cd bin && node --env-file=../local.env -r ../src/main.ts www',
    { entry: './bin/www', cwd: './bin', envFiles: ['./local.env'], preload: ['./src/main.ts'] },
  ],
  ['(cd src && make); if [ -f local.env ]; then F=bin/www; else F=none; fi; node $F', { entry: './bin/www' }],
  [
    './bin/start.sh fast',
    { entry: './bin/www', cwd: './bin', argv: ['fast'], envFiles: ['./local.env'], env: { A: 'b' } },
  ],
  ['node .', { entry: './my app.js', port: 3000 }],
  ['npm start', { entry: './my app.js' }],
])('init reads the script %s', (start, expected) => {
  expect(
    guess({ main: 'my app.js', scripts: { start, other: 'serve-it db' }, dependencies: { tool: '1' } }),
  ).toMatchObject(expected);
});

it.each(['utf8', 'utf16le'] as const)('init reads files in %s with a byte order mark', (encoding) => {
  const saved = (text: string): Buffer => Buffer.from(`\ufeff${text}\r\n`, encoding);

  const made = guess(
    {},
    {
      'package.json': saved('{ "dependencies": { "ioredis": "1", "jest": "1" } }'),
      'server.js': saved('use(process.env.REDIS_HOST);'),
      '.env': saved('PORT=83'),
    },
  );

  expect(made).toMatchObject({
    port: 83,
    makers: ['redis'],
    env: { REDIS_HOST: 'redis' },
    runner: 'jest',
    isCommonJs: true,
  });
  expect(made.notes.join().includes('Node cannot read')).toBe(encoding !== 'utf8');
});

it.each([
  [
    { pg: '1' },
    {},
    '',
    { makers: ['postgres'], env: { DATABASE_URL: 'postgres://postgres@db:5432/postgres', PGHOST: 'db' } },
  ],
  [
    { postgres: '1' },
    {},
    'DB_HOST + DB_PORT + DB_NAME',
    { env: { DB_HOST: 'db', DB_PORT: '5432', DB_NAME: 'postgres' } },
  ],
  [{ pg: '1' }, { migrate: 'tsx src/main.ts up' }, '', { schema: { entry: './src/main.ts', argv: ['up'] } }],
  [
    { pg: '1', tool: '1' },
    { 'db:migrate': 'serve-it migrate:latest' },
    '',
    { schema: { entry: './node_modules/tool/cli.js', argv: ['migrate:latest'] } },
  ],
  [
    { '@prisma/adapter-pg': '1' },
    { migrate: 'prisma migrate deploy' },
    '',
    { schema: { path: './prisma/migrations' } },
  ],
  [{ ioredis: '1', bullmq: '1' }, {}, '', { makers: ['valkey'] }],
])('init knows the databases of %j with the scripts %j', (dependencies, scripts, code, expected) => {
  const files = { 'server.js': code, 'prisma/migrations/1_init/migration.sql': '' };

  expect(guess({ dependencies, scripts }, files)).toMatchObject(expected);
});

const URL_OF_DB = 'postgres://postgres@db:5432/postgres';
const needing = (...names: string[]) =>
  JSON.stringify({ dependencies: Object.fromEntries(names.map((name) => [name, '1'])) });

it.each<[string, object, Files, object]>([
  [
    'a driver that a framework brings, as pnpm installs it',
    { framework: '1' },
    {
      'node_modules/.pnpm/framework@1/node_modules/framework/package.json': needing('pg', 'ioredis'),
      'node_modules/.pnpm/framework@1/node_modules/pg/package.json': '{}',
      'node_modules/.pnpm/framework@1/node_modules/ioredis/package.json': '{}',
      'node_modules/framework': '-> .pnpm/framework@1/node_modules/framework',
    },
    { makers: ['postgres'], services: { postgres: { why: 'pg of framework', isCertain: false } } },
  ],
  [
    'a URL under any name',
    {},
    { '.env.example': 'STORE=postgresql://a:b@c/d' },
    { env: { STORE: URL_OF_DB } },
  ],
  [
    'the form of a value',
    { pg: '1' },
    { '.env': 'APP_PORT=3001\nDB_PORT=1\nPOSTGRES_URL=127.0.0.1:5432' },
    { port: 3001, env: { APP_PORT: '3001', DB_PORT: '5432', POSTGRES_URL: 'db:5432' } },
  ],
  [
    'a compose file',
    {},
    {
      'compose.yaml':
        'services:\r\n  app:\r\n    environment:\r\n      - "PORT=${PORT:-81}"\r\n      - CACHE=redis://cache # ours\r\n  pg:\r\n    image: postgres:17\r\n    volumes:\r\n      - ./seed:/docker-entrypoint-initdb.d',
      'seed/a.sql': '',
    },
    {
      port: 81,
      makers: ['postgres', 'redis'],
      env: { CACHE: 'redis://redis:6379' },
      schema: { path: './seed' },
    },
  ],
  [
    'a Prisma schema',
    {},
    { 'prisma/schema.prisma': 'datasource db {\n  provider = "postgresql"\n  url = env("MAIN_STORE")\n}' },
    { env: { MAIN_STORE: URL_OF_DB } },
  ],
  [
    'files of settings',
    { pg: '1' },
    {
      'config/default.json': '{ "port": 4300, "host": "SHOP_DB_HOST" }',
      'drizzle.config.ts': "out: './lib/migrations'",
      'lib/migrations/0.sql': '',
    },
    { port: 4300, env: { SHOP_DB_HOST: 'db' }, schema: { path: './lib/migrations' } },
  ],
  [
    'a service that migrates at its start',
    { pg: '1' },
    { 'server.js': "await migrate(db, { migrationsFolder: './drizzle' });", 'drizzle/0.sql': '' },
    { schema: { type: 'none' } },
  ],
  [
    'a client of SMTP',
    { nodemailer: '1' },
    { 'server.js': 'use(MAIL_HOST, MAIL_PORT, MAIL_USER, MAIL_PASS);' },
    {
      makers: ['mailServer'],
      env: {
        MAIL_HOST: 'mail',
        MAIL_PORT: '25',
        MAIL_USER: 'test@example.com',
        MAIL_PASS: expect.stringMatching(/./),
      },
    },
  ],
  [
    'the variables that choose a database and turn servers on',
    { pg: '1', ioredis: '1', nodemailer: '1' },
    {
      '.env.example':
        'DB_TYPE=sqlite\nDEV_DB_DIALECT=mysql\nDB_CLIENT=mysql2\nREDIS_ENABLED=false\nUSE_SMTP=0',
      'compose.mariadb.yml': 'services: { app: { environment: { DB_TYPE: mariadb } } }',
      'compose.postgres.yml': 'services: { app: { environment: { DB_TYPE: pgsql } } }',
    },
    {
      env: {
        DB_TYPE: 'pgsql',
        DEV_DB_DIALECT: 'postgres',
        DB_CLIENT: 'pg',
        REDIS_ENABLED: 'true',
        USE_SMTP: '1',
      },
    },
  ],
])('init understands %s', (_, dependencies, files, expected) => {
  expect(guess({ dependencies }, { 'server.js': '', ...files })).toMatchObject(expected);
});

it('init leaves the variables of other servers and other meanings alone', () => {
  const example =
    'DATABASE_URL=mysql://a/b\nMONGO_DB_HOST=m\nDB_TABLE_NAME=t\nPG_HOST=p\nEMAIL_LOGO_URL=\nDB_TYPE=primary\nDB_SSL_ENABLED=false\nVERIFY_EMAIL_ENABLED=false';

  const { env } = guess(
    { dependencies: { pg: '1', nodemailer: '1' } },
    { 'server.js': '', '.env.example': example },
  );

  expect(env).toEqual({ PORT: '3000', PG_HOST: 'db', SMTP_HOST: 'mail', SMTP_PORT: '25' });
});

it('init goes on where the tsconfig extends a missing package', () => {
  const made = guess(
    { scripts: { start: 'node out/main.js' } },
    {
      'tsconfig.json': '{ "extends": "@absent/base",\n "compilerOptions": { "outDir": "out" } }',
      'src/main.ts': "import 'fastify';",
    },
  );

  expect(made).toMatchObject({ entry: './src/main.ts', notes: [expect.stringContaining('@absent/base')] });
});

it.each([
  [{ scripts: { start: 'node .output/run.mjs', build: 'make' } }, './.output/run.mjs'],
  [
    { scripts: { start: 'absent start' }, dependencies: { '@absent/cli': '1' } },
    './node_modules/.bin/absent',
  ],
])('init names the entry of %j, which is yet to be made', (manifest, entry) => {
  const project = readProject(writeProject({ 'package.json': JSON.stringify(manifest) }));

  expect(guessProject(project, {}).entry).toBe(entry);
});

it('init takes node:test where Jest would not find the test', () => {
  expect(guess({ scripts: { test: 'jest' }, jest: { rootDir: 'src' } }).runner).toBe('node');
});

it('init finds a server that package.json does not name', () => {
  const folder = writeProject({
    'shop/start.js': "require('./web/server')",
    'shop/web/server.js': 'app.listen(81)',
    'test/server.js': 'mock.listen(82)',
    'a/main.js': '',
  });

  expect(guessProject(readProject(folder), {})).toMatchObject({
    entry: './shop/start.js',
    port: { number: 81 },
  });
});

it('a migration program keeps the folder of its script', () => {
  const manifest = {
    dependencies: { pg: '1' },
    scripts: { start: 'node --env-file local.env .', migrate: 'cd src && tsx main.ts' },
    main: 'my app.js',
  };
  const project = readProject(writeProject({ ...FILES, 'package.json': JSON.stringify(manifest) }));

  expect(systemText(guessProject(project, {}))).toContain(
    "'./src/main.ts', import.meta.url), { ...options, cwd: new URL('./src', import.meta.url), envFiles: ['../local.env'],",
  );
});

it('init asks for the file that it cannot find', () => {
  expect(() => readProject(writeProject({}))).toThrow('--entry');
});

it('any script is read to an end, also one that calls itself', () => {
  const word = fc.oneof(
    fc.constantFrom(...'npm yarn run start nodemon -x node -r dotenv && | " NODE_OPTIONS= set --'.split(' ')),
    fc.string(),
  );
  const property = fc.property(fc.array(word), (words) => {
    expect(() => readStart(words.join(' '), { start: words.join(' ') })).not.toThrow();
  });
  fc.assert(property, { numRuns: 2_000 });
});

it('init says that it runs no seeds', () => {
  const scripts = { 'db:seed': 'node seed.js', 'seed:create': 'tool' };

  expect(guess({ dependencies: { pg: '1' }, scripts }, { 'server.js': '' }).notes).toEqual([
    expect.stringContaining('the script "db:seed". If'),
  ]);
});

it.each([
  'touch made',
  '/usr/bin/touch made',
  'echo > made',
  'echo $(touch made)',
  'while true; do touch made {1..999}; done',
  'command -p touch made',
  'PATH=/usr/bin; touch made',
  'PATH=/usr/bin touch made',
  'export PATH=/usr/bin; touch made',
])('to observe the start does not run %s', (command) => {
  const folder = writeProject({
    ...FILES,
    'package.json': JSON.stringify({ scripts: { start: `${command}; node bin/www` } }),
  });

  const { entry } = readProject(folder);

  expect([entry.start.entry, existsSync(`${folder}/made`)]).toEqual(['bin/www', false]);
});

it('sources do not run in the folder of their build', () => {
  const { entry, cwd } = guess({ scripts: { start: 'cd dist && node main.js' } }, { 'dist/main.js': '' });

  expect([entry, cwd]).toEqual(['./src/main.ts', undefined]);
});

it('init names replicas that it does not take', () => {
  const { notes } = guess(
    {},
    { 'compose.yml': 'services: { x: { image: other, deploy: { replicas: 4 } } }' },
  );

  expect(notes).toEqual([expect.stringContaining('4 of "x" in compose.yml')]);
});

it('a compose file that git ignores gives no example', () => {
  const cwd = writeProject({
    'server.js': '',
    '.gitignore': 'compose.yml',
    'compose.yml': 'a: { environment: { KEY: mine } }',
  });
  execFileSync('git', ['init', '-q'], { cwd });

  expect(readProject(cwd).examples).toEqual({});
});

it.each([
  [['mongoose'], ['MongoDB']],
  [['pg', 'sqlite3'], []],
])('of the packages %j, %j cannot be compared', (names, expected) => {
  expect(
    otherDatabasesOf(readProject(writeProject({ ...FILES, 'package.json': needing(...names) }))),
  ).toEqual(expected);
});
