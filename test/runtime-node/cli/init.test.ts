import fc from 'fast-check';
import { expect, it } from 'vitest';
import { guessProject } from '../../../runtime-node/cli/sim/init/guess.js';
import { readStart } from '../../../runtime-node/cli/sim/init/start-script.js';
import { writeProject, type Files } from '../processes/projects.js';

const FILES = {
  'src/main.ts': '',
  'my app.js': '',
  'bin/www': "const port = normalize(process.env.PORT || '4100');",
  'local.env': 'PORT=4200\r\n',
  'node_modules/tool/package.json': '{ "bin": { "serve-it": "cli.js" } }',
  'node_modules/tool/cli.js': '',
};
const guess = (manifest: object, files: Files = {}) =>
  guessProject(writeProject({ ...FILES, 'package.json': JSON.stringify(manifest), ...files }), {});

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
    redis: 'redis',
    env: { REDIS_HOST: 'redis' },
    runner: 'jest',
    isCommonJs: true,
  });
  expect(made.reasons.join().includes('Node cannot read')).toBe(encoding !== 'utf8');
});

it.each([
  [
    { pg: '1' },
    {},
    '',
    { postgres: {}, env: { DATABASE_URL: 'postgres://postgres@db:5432/postgres', PGHOST: 'db' } },
  ],
  [
    { postgres: '1' },
    {},
    'DB_HOST + DB_PORT + DB_NAME',
    { env: { DB_HOST: 'db', DB_PORT: '5432', DB_NAME: 'postgres' } },
  ],
  [
    { pg: '1' },
    { migrate: 'tsx src/main.ts up' },
    '',
    { postgres: { prepare: { entry: './src/main.ts', argv: ['up'] } } },
  ],
  [
    { pg: '1', tool: '1' },
    { 'db:migrate': 'serve-it migrate:latest' },
    '',
    { postgres: { prepare: { entry: './node_modules/tool/cli.js', argv: ['migrate:latest'] } } },
  ],
  [
    { '@prisma/adapter-pg': '1' },
    { migrate: 'prisma migrate deploy' },
    '',
    { postgres: { schema: './prisma/migrations' } },
  ],
  [{ ioredis: '1', bullmq: '1' }, {}, '', { postgres: undefined, redis: 'valkey' }],
])('init knows the databases of %j with the scripts %j', (dependencies, scripts, code, expected) => {
  const files = { 'server.js': code, 'prisma/migrations/1_init/migration.sql': '' };

  expect(guess({ dependencies, scripts }, files)).toMatchObject(expected);
});

it('init takes node:test where Jest would not find the test', () => {
  expect(guess({ scripts: { test: 'jest' }, jest: { rootDir: 'src' } }).runner).toBe('node');
});

it('init asks for the file that it cannot find', () => {
  expect(() => guessProject(writeProject({}), {})).toThrow('--entry');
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
