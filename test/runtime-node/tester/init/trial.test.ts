import { expect, it } from 'vitest';
import { asTested, guessWithRequests } from '../../../../runtime-node/tester/init/as-tested.js';
import { systemText } from '../../../../runtime-node/tester/init/files.js';
import { envOf, guessProject, type Choices, type Guess } from '../../../../runtime-node/tester/init/guess.js';
import { readProject } from '../../../../runtime-node/tester/init/project.js';
import { headlineOf, reportTrial } from '../../../../runtime-node/tester/init/report.js';
import { NO_EVIDENCE, type Evidence } from '../../../../runtime-node/tester/init/trial/evidence.js';
import { candidatesOf, findPrefix } from '../../../../runtime-node/tester/init/trial/prefixes.js';
import { MAX_RUNS, tryGuess } from '../../../../runtime-node/tester/init/trial/rounds.js';
import { NotModelled } from '../../../../runtime-node/tester/redis-model/protocol.js';
import type { Tested } from '../../../../runtime-node/tester/requests/format.js';
import type { Visit } from '../../../../sim/tester/comparison/plan.js';
import type { RequestStep } from '../../../../sim/scenario/comparison.js';
import { writeProject, type Files } from '../programs/projects.js';

const LISTENS = { listens: [{ port: 3000, isChosen: true }] };
const WORKS = { ...LISTENS, statuses: { '/': 200 }, readyMs: 10 };
const USES_DB = { ...WORKS, connects: [{ host: 'db', port: 5432 }] };
const WITH_PG = { 'package.json': '{ "dependencies": { "pg": "1" } }', 'node_modules/pg/package.json': '{}' };
const NO_POSTGRES = { obstacle: 'postgres() needs Linux', lacksServer: true };

/** @param service returns the evidence of a fault-free run of a guess. */
async function trial(files: Files, service: (guess: Guess) => Partial<Evidence>, choices: Choices = {}) {
  const project = readProject(writeProject({ 'server.js': '', ...files }));
  const done = await tryGuess(project, guessProject(project, choices), async (guess) => ({
    ...NO_EVIDENCE,
    ...service(guess),
  }));
  return { ...reportTrial(project, done), guess: done.guess, text: systemText(done.guess) };
}

it('a guess that works gets one run', async () => {
  expect(await trial({}, () => WORKS)).toMatchObject({
    result: 'works',
    runs: 1,
    corrections: [],
    advice: [],
  });
});

it('the runs are bounded, although the service always asks for more', async () => {
  let runs = 0;

  const { result } = await trial({}, () => {
    const name = `SECRET_${(runs += 1)}`;
    return { failure: `${name} is missing`, variables: { [name]: false } };
  });

  expect([result, runs]).toEqual(['fails', MAX_RUNS]);
});

it('no run is tried without the packages, and the advice names the tool of the project', async () => {
  const files = { 'package.json': '{ "dependencies": { "absent": "1" } }', 'yarn.lock': '' };

  expect(await trial(files, () => WORKS)).toMatchObject({
    result: 'not tried',
    runs: 0,
    outcome: [expect.stringContaining('`yarn install`')],
  });
});

it('a server that the service asks for stays, also where it cannot run', async () => {
  const { result, text } = await trial({}, ({ services }) =>
    services.postgres
      ? NO_POSTGRES
      : {
          failure: 'refused',
          connects: [{ host: 'localhost', port: 5432 }],
          variables: { OUR_DB_URI: false },
        },
  );

  expect(result).toBe('not tried');
  expect(text).toContain("OUR_DB_URI: 'postgres://postgres@db:5432/postgres'");
});

it.each([
  [{}, false],
  [{ DATABASE_URL: true }, true],
])('with only a hint of Postgres and the reads %j, it stays: %s', async (variables, stays) => {
  const { guess } = await trial({ 'compose.yml': 'db: {image: postgres}' }, () => ({ ...WORKS, variables }));

  expect(guess.services.postgres !== undefined).toBe(stays);
});

it.each([
  ['config/default.json', true],
  ['.env', false],
  ['.env.development', false],
])('a host and a user from %s get into the test: %s', async (file, isCopied) => {
  const { text } = await trial(
    { ...WITH_PG, [file]: 'STORE=inner.example admin7' },
    ({ services, login }) => {
      const connects = [{ host: 'inner.example', port: 5432 }];
      const sqlErrors = [{ code: '28000', message: 'role "admin7" does not exist' }];
      return login.user && services.postgres?.host === 'inner.example'
        ? { ...WORKS, connects }
        : { failure: 'refused', connects, sqlErrors };
    },
  );

  expect([text.includes("'inner.example': await postgres("), text.includes('admin7')]).toEqual([
    isCopied,
    isCopied,
  ]);
});

it.each([
  [54_310, true],
  [8_080, false],
])('the fixed port %i of localhost leads to Postgres: %s', async (port, isForwarded) => {
  const { text } = await trial(WITH_PG, ({ forward }) =>
    forward[54_310] === undefined ? { failure: 'refused', connects: [{ host: 'localhost', port }] } : USES_DB,
  );

  expect(text.includes(`forward: { '${port}': 'db:5432' }`)).toBe(isForwarded);
});

it('a service that copies all variables does not keep a server for a hint', async () => {
  const variables = { DATABASE_URL: true, WAVETANK: true };

  const { guess } = await trial({ 'compose.yml': 'db: {image: postgres}' }, () => ({ ...WORKS, variables }));

  expect(guess.services.postgres).toBeUndefined();
});

it.each([
  ['false', 'works'],
  ['true', 'not tried'],
])('without an installed Valkey and with REDIS_ENABLED=%s, the result is: %s', async (value, expected) => {
  const files = {
    'package.json': '{ "devDependencies": { "bull": "1" } }',
    '.env': `REDIS_ENABLED=${value}`,
  };

  const { result } = await trial(files, ({ services }) => (services.redis ? NO_POSTGRES : WORKS));

  expect(result).toBe(expected);
});

const replayed = (succeeded: number, lacked: string[] = []) => ({
  replay: {
    ...{ isWhole: true, sent: 3, succeeded, notFound: 0, failing: {}, loggedOut: [], lacked },
    routes: {
      writing: 3,
      replayed: succeeded,
      missing: [],
      isTooFew: false,
      unlisted: {},
      partly: {},
      needless: [],
    },
  },
});

it('a trial fails if no recorded request succeeds, and names the tables that the database lacks', async () => {
  expect(await trial(WITH_PG, () => ({ ...USES_DB, ...replayed(0, ['users']) }))).toMatchObject({
    result: 'fails',
    advice: [expect.stringContaining('lacks the recorded users')],
  });
});

it('a .env that overrides the variables is hidden', async () => {
  const { text } = await trial(
    { ...WITH_PG, '.env': 'DATABASE_URL=postgres://localhost/shop' },
    ({ exclude }) =>
      exclude.includes('.env')
        ? USES_DB
        : { failure: 'refused', connects: [{ host: 'localhost', port: 5432 }] },
  );

  expect(text).toContain("exclude: ['.env'");
});

it('a service that needs more than the model of Redis gets a real server', async () => {
  const { text } = await trial({ '.env': 'CACHE=redis://localhost' }, ({ services }) =>
    services.redis?.maker === 'redis'
      ? { failure: new NotModelled('WAIT').message }
      : { ...WORKS, variables: { CACHE: true } },
  );

  expect(text).toContain('redis: await valkey()');
});

it('a folder that the service reads is not also the schema', async () => {
  const { guess } = await trial({ ...WITH_PG, 'migrations/1.sql': '' }, () => ({
    ...USES_DB,
    sqlFiles: ['./migrations/1.sql'],
  }));

  expect(guess.schema.type).toBe('none');
});

it.each([
  [true, 'none'],
  [false, 'sql'],
])(
  'if its own migrations fail on the schema, and work without (%s), the schema is: %s',
  async (helps, type) => {
    const sqlErrors = [{ code: '42703', message: 'column "old" does not exist' }];

    const { guess } = await trial({ ...WITH_PG, 'db/schema.sql': '' }, ({ schema }) =>
      helps && schema.type === 'none' ? USES_DB : { failure: 'exit code 1', makesTables: true, sqlErrors },
    );

    expect(guess.schema.type).toBe(type);
  },
);

it('sources that miss a file give way to their build, or the advice is to make it', async () => {
  const files = {
    'package.json': '{ "scripts": { "build": "tsc", "start": "cd dist && node src/main.js" } }',
    'src/main.ts': '',
    'a.json': '',
  };
  const service = ({ entry }: Guess) =>
    entry.endsWith('.js') ? WORKS : { failure: "ENOENT: open '/a.json'" };

  const unbuilt = await trial(files, service);
  const built = await trial({ ...files, 'dist/src/main.js': '' }, service);

  expect(unbuilt.advice).toEqual([expect.stringContaining('`npm run build`, and then')]);
  expect(built).toMatchObject({ result: 'works', guess: { entry: './dist/src/main.js', cwd: './dist' } });
});

it.each([
  ["ENOENT: no such file or directory, open 'keys/private.pem'", 'tsc', false],
  ["ENOENT: no such file or directory, open 'dist/openapi.json'", 'tsc', false],
  ["Cannot find module './generated/client'", 'tsc', false],
  ['TypeError: app.build is not a function\n    at build (src/main.ts:1:1)', 'tsc', false],
  ["Cannot find module './generated/client'", 'prisma generate && tsc', true],
  ["ENOENT: no such file or directory, open 'openapi.json'", 'tsc && spec --out openapi.json', true],
  ["ENOENT: no such file or directory, stat 'web/dist/index.html'", 'vite build web', true],
  ['Make a production build first.', 'tsc', true],
])('a build is advised only with evidence: %j, with the script %j', async (failure, build, isAdvised) => {
  const manifest = JSON.stringify({ scripts: { build, start: 'tsx src/main.ts' } });
  const files = { 'package.json': manifest, 'src/main.ts': '', 'dist/other.js': '' };

  const { advice } = await trial(files, () => ({ failure }));

  expect(advice.join().includes('run build')).toBe(isAdvised);
});

it('a migration program that fails gives way to the files of SQL', async () => {
  const manifest = '{ "dependencies": { "pg": "1" }, "scripts": { "migrate": "node up.js" } }';

  const { guess } = await trial(
    { ...WITH_PG, 'package.json': manifest, 'up.js': '', 'db/schema.sql': '' },
    ({ schema }) => (schema.type === 'program' ? { failure: 'exit code 1', isOfSchema: true } : USES_DB),
  );

  expect(guess.schema).toEqual({ type: 'sql', path: './db/schema.sql' });
});

it('a broken schema is reported, and not left out', async () => {
  const { result, guess } = await trial({ ...WITH_PG, 'schema.sql': '' }, ({ schema }) =>
    schema.type === 'sql' ? { failure: 'syntax error', isOfSchema: true } : USES_DB,
  );

  expect([result, guess.schema.type]).toEqual(['fails', 'sql']);
});

it('a missing table is named', async () => {
  const sqlErrors = [{ code: '42P01', message: 'relation "orders" does not exist' }];

  const { advice } = await trial(WITH_PG, () => ({
    ...LISTENS,
    connects: USES_DB.connects,
    statuses: { '/': 500 },
    sqlErrors,
  }));

  expect(advice).toEqual([expect.stringMatching(/"orders".*`schema`/)]);
});

it('a correction that does harm is taken back', async () => {
  const { guess, corrections } = await trial({ '.env.example': 'MODE=wrong' }, (tried) =>
    'MODE' in envOf(tried)
      ? { failure: 'bad' }
      : { ...LISTENS, statuses: { '/': 500 }, variables: { MODE: false } },
  );

  expect([guess.env, corrections]).toEqual([{}, []]);
});

it('the port of --port stays, and the service is told of it', async () => {
  const { text } = await trial(
    {},
    (guess) => ({
      ...(envOf(guess)['SHOP_PORT'] === undefined && guess.port.number !== 81 ? {} : WORKS),
      listens: [{ port: Number(envOf(guess)['SHOP_PORT'] ?? 81), isChosen: true }],
      variables: { SHOP_PORT: false },
    }),
    { port: 3000 },
  );

  expect(text).toContain("SHOP_PORT: '3000'");
});

it('the variable for the port of another service does not get the own port', async () => {
  const { guess } = await trial(
    { 'server.js': 'call(process.env.TOKENS_PORT)', '.env.example': 'TOKENS_PORT=4100' },
    (each) => ('TOKENS_PORT' in envOf(each) ? WORKS : { variables: { TOKENS_PORT: false } }),
  );

  expect(envOf(guess)).toMatchObject({ PORT: '3000', TOKENS_PORT: '4100' });
});

it('the trial finds the own port in a variable with an unusual name', async () => {
  const { guess } = await trial(
    { 'server.js': 'app.listen(process.env.SHOP_PORT)', '.env.example': 'SHOP_PORT=4100' },
    (each) => {
      const port = Number(envOf(each)['SHOP_PORT'] ?? 0);
      return {
        ...(port === each.port.number && WORKS),
        listens: [{ port: port || 40_000, isChosen: port > 0 }],
        variables: { SHOP_PORT: port > 0 },
      };
    },
  );

  expect(envOf(guess)['SHOP_PORT']).toBe(String(guess.port.number));
});

it('faults last longer for a service that starts slowly', async () => {
  const { text } = await trial({}, () => ({ ...WORKS, readyMs: 30_000 }));

  expect(text).toContain('paceMs: 10000');
});

it('a service that lacks one secret gets no password for Redis with it', async () => {
  const files = {
    'server.js': 'use(JWT_SECRET, REDIS_PASSWORD);',
    '.env.example': 'JWT_SECRET=\nREDIS_PASSWORD=',
  };

  const { guess } = await trial(files, ({ env }) =>
    'JWT_SECRET' in env
      ? WORKS
      : { failure: 'JWT_SECRET is missing', variables: { JWT_SECRET: false, REDIS_PASSWORD: false } },
  );

  expect(Object.keys(guess.env)).toEqual(['JWT_SECRET']);
});

const GOOD = { ...USES_DB, ...replayed(3) };
const SHOP = { user: 'shop', name: 'shop_test', port: 5439 };

async function recordedTrial(tested: Tested, service: (guess: Guess) => Partial<Evidence>, variables = {}) {
  const file = { sequences: [], tested: { database: SHOP, startTables: [], ...tested } };
  const project = asTested(
    readProject(writeProject({ 'server.js': '', 'wavetank.schema.sql': '', 'schema.sql': '' })),
    file,
  );
  const done = await tryGuess(project, guessWithRequests(project, {}, file, variables), async (guess) => ({
    ...NO_EVIDENCE,
    ...service(guess),
  }));
  return { ...reportTrial(project, done), text: systemText(done.guess) };
}

it("the service gets the tests' database, and its role is no superuser", async () => {
  const { text } = await recordedTrial({ addresses: { DB_NAME: 'a', DB_HOST: 'host' } }, () => GOOD);

  expect(text).toMatch(
    /DB_NAME: 'shop_test'.*'5439': 'db:5432'.*\({\s+database: 'shop_test',\s+schema: .*wavetank.schema.sql/s,
  );
});

it.each<[string, (guess: Guess) => boolean, Partial<Evidence>]>([
  ["healthPath: '/wavetank-health'", ({ path }) => path !== '/', { ...LISTENS, statuses: { '/': 500 } }],
  [
    "'mail.example': httpService(",
    ({ standIns }) => standIns !== undefined,
    { ...WORKS, ...replayed(2), connects: [{ host: 'mail.example', port: 443 }] },
  ],
  [
    "of [ 'IN_MEMORY' ]) delete",
    (guess) => !('IN_MEMORY' in envOf(guess)),
    { ...WORKS, ...replayed(0), variables: { IN_MEMORY: true } },
  ],
])('a recorded service that needs it gets %s', async (text, isMended, evidence) => {
  const done = await recordedTrial(
    { stage: { NODE_ENV: 'test' } },
    (guess) => (isMended(guess) ? { ...GOOD, statuses: { [guess.path]: 404 } } : evidence),
    { IN_MEMORY: '1' },
  );

  expect([done.result, done.text]).toEqual(['works', expect.stringContaining(text)]);
});

it.each([
  [GOOD, 1, true],
  [{ failure: 'it does not listen' }, 2, false],
])('the stage of the tests comes first, and goes if it does harm (%#)', async (inTests, runs, stays) => {
  const done = await recordedTrial({ stage: { NODE_ENV: 'test' } }, ({ env }) =>
    env['NODE_ENV'] === 'test' ? inTests : GOOD,
  );

  expect([done.result, done.runs, done.text.includes('NODE_ENV')]).toEqual(['works', runs, stays]);
});

it('the requests go to the port that has their routes, and the other server keeps its own', async () => {
  const listens = [3000, 3001].map((port) => ({ port, isChosen: true }));

  const { text } = await recordedTrial({}, ({ port }) => ({
    ...GOOD,
    listens,
    ...(port.number === 3000 && { replay: { ...replayed(0).replay, notFound: 2 } }),
  }));

  expect(text).toMatch(/PORT: '3000'.*url: 'http:..server:3001'/s);
});

it('a failure without evidence gets no advice', async () => {
  const done = await trial({ 'server.js': 'process.env.MODE' }, () => ({
    failure: 'it ends',
    variables: { MODE: false },
  }));

  expect([done.advice, headlineOf(done, 'f')]).toEqual([[], 'Not ready: it ends.']);
});

it('if all requests succeed but too little can be compared, the first line says so', async () => {
  const { replay } = replayed(3);
  const headlineWith = async (routes: object): Promise<string | undefined> => {
    const changed = { ...replay, hasWriter: true, routes: { ...replay.routes, ...routes } };
    return headlineOf(await recordedTrial({}, () => ({ ...USES_DB, replay: changed })), 'f');
  };

  expect(await headlineWith({ replayed: 0 })).toMatch(
    /^Not ready: no request changes data that can be compared, although 3 of .*In f: .*`compare: false`/,
  );
  expect(await headlineWith({ replayed: 1, isTooFew: true })).toMatch(/^Not ready: too few routes write/);
});

it('no superuser stands in where the database has policies, and the first line has the cause', async () => {
  const sqlErrors = [{ code: '28000', message: 'role "other" does not exist' }];

  const done = await recordedTrial({ database: { ...SHOP, hasPolicies: true } }, ({ login }) =>
    login.user ? GOOD : { failure: 'it ends', sqlErrors },
  );

  expect(headlineOf(done, 'f')).toMatch(/^Not ready: it ends. In f: Postgres says: role "other"/);
});

it('each route gets the prefix with which it is found', async () => {
  const project = readProject(
    writeProject({
      'server.js':
        "app.setGlobalPrefix(env.ROOT_PATH); version({ defaultVersion: '2' }); app.use('/hooks', hooks)",
    }),
  );
  const routes = ['/shop/v2/a', '/shop/v2/b', '/hooks/c', '/health'];
  const visit = (step: RequestStep) => {
    const isSuccess = routes.includes((step.recorded as { path: string }).path);
    return {
      step,
      outcome: { answers: [{ isSuccess, status: isSuccess ? 200 : 404 }], changes: {}, statements: [] },
    } as unknown as Visit;
  };
  const visits = ['/a', '/b', '/c', '/health'].map((path) =>
    visit({ number: 0, from: 0, route: `GET ${path}`, recorded: { path } }),
  );

  const prefix = await findPrefix(visits, candidatesOf(project, { ROOT_PATH: 'shop' }), async (steps) =>
    steps.map(visit),
  );

  expect(prefix).toEqual({ '*': '/shop/v2', 'GET /c': '/hooks', 'GET /health': '' });
});

it.each([
  ['.next', 'other/.next'],
  ['out/web', 'out/web'],
])('Next.js runs from its build in %s, if %s has one', async (taken, built) => {
  const files = {
    'package.json': '{ "scripts": { "dev": "next dev --turbo -p 81" }, "dependencies": { "next": "1" } }',
    'node_modules/next/package.json': '{ "name": "next", "bin": "cli.js" }',
    'node_modules/next/cli.js': '',
    'next.config.ts': '',
    'other/package.json': '{}',
    [`${built}/package.json`]: '{}',
    [`${built}/required-server-files.json`]: '{}',
  };

  const { guess, advice, text } = await trial(files, () => ({ failure: 'there is no build' }));

  expect(text).toContain(`'./${taken}/required-server-files.json'`);
  expect(text).toContain('_CONFIG: JSON.stringify(built.config)');
  expect([guess.argv, advice]).toEqual([['start', '-p', '81'], [expect.stringContaining('next build')]]);
});

it('a package that looks for a loader of TypeScript finds one', async () => {
  const files = { 'package.json': '{ "main": "main.ts" }', 'main.ts': '' };

  const { result } = await trial(files, ({ env }) =>
    'TS_JEST' in env ? WORKS : { failure: 'it ends', variables: { TS_JEST: false } },
  );

  expect(result).toBe('works');
});
