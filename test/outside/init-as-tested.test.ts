/** `wavetank init --record` on services whose files do not tell what their tests show. */

import { execFileSync, spawn } from 'node:child_process';
import { once } from 'node:events';
import { appendFileSync, cpSync, readFileSync, writeFileSync } from 'node:fs';
import { delimiter, dirname, join } from 'node:path';
import { text } from 'node:stream/consumers';
import pg from 'pg';
import { afterAll, beforeAll, expect, it, vi } from 'vitest';
import { writeProject, type Files } from '../runtime-node/tester/programs/projects.js';
import { ROOT } from '../runtime-node/tester/programs/support.js';
import { freePort, OrdinaryServer } from '../tools/packages/databases/ordinary-server.js';
import { needPostgres, needPrisma } from './programs.js';

const server = new OrdinaryServer('postgres', await freePort());
const urlOf = (user: string, database: string) =>
  `postgres://${user}:word-of-the-role@127.0.0.1:${server.port}/${database}`;

/** The tests run on the newest Postgres, and the simulator and `pg_dump` are the oldest. */
beforeAll(async () => {
  const { PATH } = process.env;
  const use = (version: '15' | 'newest') =>
    vi.stubEnv('PATH', [dirname(process.execPath), dirname(needPostgres(version)), PATH].join(delimiter));
  use('newest');
  await server.start();
  use('15');
});
afterAll(async () => {
  await server.remove();
  vi.unstubAllEnvs();
});

async function sql(database: string, statements: string) {
  const client = new pg.Client(urlOf('postgres', database));
  await client.connect();
  await client.query(statements).finally(() => client.end());
}

const MAIN = join(ROOT, 'dist/runtime-node/cli/main.js');
const wavetank = (cwd: string, ...args: string[]) => outputOf(cwd, process.execPath, MAIN, ...args);

async function outputOf(cwd: string, program: string, ...args: string[]) {
  const child = spawn(program, args, { cwd });
  const [output, errors] = await Promise.all([text(child.stdout), text(child.stderr), once(child, 'close')]);
  return output + errors;
}

const projectOf = (routes: string, files: Files) =>
  writeProject({
    'app.cjs': `const routes = { ${routes} };
      exports.build = (pool, prefix = '') => require('node:http').createServer(async (request, response) => {
        const db = (await pool.connect?.().catch(() => pool)) ?? pool;
        const q = async (sql, ...values) => (await db.query(sql, values)).rows;
        const route = request.url.startsWith(prefix) && routes[request.url.slice(prefix.length)];
        const status = route ? await route(q, request.resume().headers).catch(() => 500) : 404;
        db.release?.(status === 500);
        response.writeHead(status ?? 200, { connection: 'close' }).end();
      });
      exports.connect = () => new (require('pg').Pool)({ connectionString: process.env.STORE })
        .on('error', () => {}).on('connect', (client) => client.on('error', () => {}));`,
    'send.cjs': `module.exports = async (server, paths, headers) => {
        await new Promise((done) => server.listen(0, '127.0.0.1', done).unref());
        for (const path of paths)
          require('node:assert').ok((await fetch('http://127.0.0.1:' + server.address().port + path, { method: 'POST', headers })).ok);
      };`,
    'node_modules/wavetank': `-> ${ROOT}`,
    ...Object.fromEntries(
      ['pg', 'jest', '@electric-sql/pglite'].map((name) => [
        `node_modules/${name}`,
        `-> ${join(ROOT, 'node_modules', name)}`,
      ]),
    ),
    ...files,
  });
const committed = (cwd: string) =>
  ['system.mjs', 'schema.sql', 'requests.jsonl']
    .map((name) => readFileSync(join(cwd, `wavetank.${name}`), 'utf8'))
    .join('\n');
const RACE = `const [{ cents }] = await q('select cents from wallets'); await q('update wallets set cents = $1', cents - 1);`;

it('the service gets the schema, the role, the variables and the prefix, and no private value is copied', async () => {
  await sql('postgres', 'create role shop login');
  await sql('postgres', 'create database of_tests');
  await sql(
    'of_tests',
    `create schema app; alter role shop set search_path = app; set search_path = app; create extension citext;
    create collation plain (locale = 'C'); create domain amount as int check (value >= 0);
    create table wallets (tenant citext primary key, cents amount not null, remark text collate plain);
    alter table wallets enable row level security; create policy own on wallets using (tenant = current_setting('app.tenant'));
    insert into wallets values ('other-tenant', 0), ('acme', 9);
    create table admins as select md5('word-of-the-admin') as hash;
    create table audit (n int) partition by list (n); create table audit_rest partition of audit default;
    create table rates as select n, repeat('x', 100) from generate_series(1, 2000) n;
    create function note() returns trigger language plpgsql as 'begin insert into audit select max(n) from rates; return null; end';
    create trigger note after update on wallets execute function note();
    create table options (id serial, name text); insert into options (name) values ('ready');
    create table tokens (tenant citext references wallets, token text); insert into tokens values ('acme', 'unused-token');
    create table huge as select generate_series(1, 30000);
    grant usage on schema app to shop; grant all on all tables in schema app to shop`,
  );
  const cwd = projectOf(
    `'/pay': async (q, { word }) => {
      if (word !== process.env.DOOR || (await q('select from admins where hash = md5($1)', word)).length === 0) return 401;
      await q("select set_config('app.tenant', 'acme', false)"); ${RACE} },
    '/look': async (q) => void (await q('select from admins')),
    '/mocked': async () => (globalThis.user ? 200 : 401)`,
    {
      '.env.mine': `STORE=${urlOf('shop', 'of_tests')}\nDOOR=word-of-the-admin`,
      'server.js': `const app = require('./app.cjs'); const pool = app.connect(); const prefix = '/shop/v2';
        pool.query('select name from options').then(({ rows }) => rows[0].name && app.build(pool, prefix).listen(3000));`,
      'test.js': `const app = require('./app.cjs'); const pool = app.connect(); globalThis.user = 'ann';
        require('./send.cjs')(app.build(pool), ['/look', '/pay', '/mocked'], { word: process.env.DOOR }).finally(() => pool.end());`,
    },
  );
  const record = (...flags: string[]) =>
    wavetank(cwd, 'init', ...flags, '--test-command', 'node --env-file=.env.mine test.js');

  const report = await record();

  expect(report).toContain(
    'tables   app.rates (2000 rows), app.options (1 row), app.admins (1 row), app.wallets (1 row), app.audit (0 rows)\n',
  );
  expect(report).toMatch(/replayed 1 of 1 routes that write.*mock the login/s);
  expect(report).not.toContain('huge');
  expect(committed(cwd)).toContain("'POST /shop/v2/mocked': '401, but 200 in the recording'");
  expect(committed(cwd)).not.toMatch(/word-of-the|unused-token|other-tenant/);
  expect(await record('--table', 'app.token', '--table', 'app.tokens')).toMatch(
    /^Replaced wavetank.schema.sql and.*app.token names no table/s,
  );
  expect(await record()).toContain('app.tokens (1 row)');
  expect(await wavetank(cwd, 'sim', '--seeds', '1', '--jobs', '1', '--shrink-seconds', '0')).toMatch(
    /^broken +race/m,
  );
  expect(readFileSync(join(cwd, 'wavetank-failure-files/1.json'), 'utf8')).toContain('<private:DOOR>');
  expect(
    await wavetank(cwd, 'sim', '--scenario', 'wavetank-failure-files/1.json', '--shrink-seconds', '0'),
  ).toMatch(/^broken +race/m);
});

it('the secrets of rows that the tests have not used get stand-ins', async () => {
  const [ofAnn, ofBob] = ['Zq7rT2mX9pLw4VbK8sNd', 'hY3nC8vR5dM0xS7aLq9E'];
  await sql('postgres', 'create database with_secrets');
  await sql(
    'with_secrets',
    `create table wallets as select 9 as cents;
    create table users (name text, token text unique, password text);
    insert into users values ('ann', '${ofAnn}', 'word of ann'), ('bob', '${ofBob}', 'letmein please')`,
  );
  const cwd = projectOf(
    `'/pay': async (q, { token }) => {
      if ((await q('select * from users where token = $1', token)).length === 0) return 401; ${RACE} }`,
    {
      '.env': `STORE=${urlOf('postgres', 'with_secrets')}`,
      'server.js': `const app = require('./app.cjs'); app.build(app.connect()).listen(3000);`,
      'test.js': `const app = require('./app.cjs'); const pool = app.connect();
        require('./send.cjs')(app.build(pool), ['/pay'], { token: '${ofAnn}' }).finally(() => pool.end());`,
    },
  );

  const report = await wavetank(cwd, 'init', '--test-command', 'node --env-file=.env test.js');

  expect(report).toMatch(/stand-ins for the secrets.*users\.password,\s+\S*users\.token/s);
  expect(report).toContain('replayed 1 of 1 routes that write');
  expect(committed(cwd)).toMatch(/word of ann.*"bob"/);
  expect(committed(cwd)).not.toMatch(new RegExp(`${ofBob}|letmein`));
});

it('a service that would make default rows at its start gets those of the tests', async () => {
  await sql('postgres', 'create database of_defaults');
  await sql(
    'of_defaults',
    `create table wallets as select 9 as cents; create table shops as select 'of-the-test' as name;
    create table people as select 'only-read' as name`,
  );
  const cwd = projectOf(`'/pay': async (q) => { ${RACE} }`, {
    'server.js': `const app = require('./app.cjs'); const pool = app.connect();
      pool.query('select from shops left join people on true')
        .then(({ rowCount }) => rowCount || pool.query("insert into shops values ('default')"))
        .then(() => app.build(pool).listen(3000));`,
    'test.js': `const app = require('./app.cjs'); const pool = app.connect();
      require('./send.cjs')(app.build(pool), ['/pay']).finally(() => pool.end());`,
  });

  const report = await wavetank(
    cwd,
    'init',
    '--test-command',
    `STORE=${urlOf('postgres', 'of_defaults')} node test.js`,
  );

  expect(report).toContain('copied the rows of shops with');
  expect(readFileSync(join(cwd, 'wavetank.schema.sql'), 'utf8')).toContain('of-the-test');
});

it('the tables of a job without a turn are copied, and foreign keys keep their order', async () => {
  await sql('postgres', 'create database of_jobs');
  await sql(
    'of_jobs',
    `create table wallets (cents int primary key); insert into wallets values (9);
    create table moves (z int references wallets, a int references wallets);
    create table cursors as select 7 as last; create table archive as select generate_series(1, 9000);
    create table people as select 'of-the-test' as name`,
  );
  const cwd = projectOf(`'/pay': async (q) => { ${RACE} }`, {
    Procfile: 'web: node server.js\nworker: node worker.js',
    'server.js': `const app = require('./app.cjs'); app.build(app.connect()).listen(3000);`,
    'worker.js': `setInterval(() => require('./app.cjs').connect().query('select from cursors, archive'), 3600000);`,
    'test.js': `const app = require('./app.cjs'); const pool = app.connect();
      require('./send.cjs')(app.build(pool), ['/pay']).then(() => pool.query('select from people')).finally(() => pool.end());`,
  });

  const report = await wavetank(
    cwd,
    'init',
    '--no-trial',
    '--test-command',
    `STORE=${urlOf('postgres', 'of_jobs')} node test.js`,
  );

  expect(committed(cwd)).toMatch(/moves_z_fkey.*moves_a_fkey.*"last":"7".*"path":"\/pay"/s);
  expect(committed(cwd)).not.toContain('of-the-test');
  expect(report).toContain('--table NAME: archive\n');
});

it.each(['node test.js', 'node --experimental-vm-modules node_modules/jest/bin/jest.js --transform={}'])(
  'PGlite gives its schema and its rows under `%s`',
  async (command) => {
    const cwd = projectOf(`'/pay': async (q) => { ${RACE} }`, {
      '.env.example': 'STORE=postgres://localhost/shop',
      'server.js': `const app = require('./app.cjs'); app.build(app.connect()).listen(3000);`,
      'test.js': `(globalThis.test ?? ((_, run) => run()))('pays', async () => {
        const db = new (require('@electric-sql/pglite').PGlite)();
        await db.exec('begin; create table wallets (cents int not null); insert into wallets values (9)');
        await require('./send.cjs')(require('./app.cjs').build(db), ['/pay', '/pay']);
        await db.close();
      }, 600000);`,
    });

    const report = await wavetank(cwd, 'init', '--test-command', command);

    expect(report).toMatch(/wallets \(1 row\).*2 of 2 recorded requests succeed. It replayed 1 of 1/s);
    expect(committed(cwd)).toMatch(/cents integer NOT NULL.*"cents":"8".*"wrote":\["wallets"\]/s);
  },
);

it('without the database, the first line says so, and no trial runs', async () => {
  const port = await freePort();
  const cwd = projectOf(`'/pay': async (q) => { ${RACE} }`, {
    'server.js': '',
    'test.js': `const app = require('./app.cjs'); require('./send.cjs')(app.build(app.connect()), ['/pay']);`,
  });

  const report = await wavetank(
    cwd,
    'init',
    '--test-command',
    `STORE=postgres://127.0.0.1:${port}/a node test.js`,
  );

  expect(report.split('\n')[0]).toMatch(new RegExp(`no server at port ${port}. Start their database`));
  expect(report).not.toContain('Trying the service');
});

const SEARCH = ['sim', '--seeds', '1', '--jobs', '1', '--shrink-seconds', '0'];

/** Returns the text of a `.env` file. */
async function walletsIn(database: string, more = '') {
  await sql('postgres', `create database ${database}`);
  await sql(
    database,
    `create table wallets (id int primary key, cents int); insert into wallets values (1, 9); ${more}`,
  );
  return `STORE=${urlOf('postgres', database)}`;
}

it('each request gets the stubbed login and the outside answers of its own test', async () => {
  const cwd = projectOf(
    `'/pay': async (q, headers) => {
      const request = { headers };
      require('./auth.cjs').check(request, {}, () => {});
      if (request.user?.name !== 'Zoë' || request.user.badge !== process.env.BADGE || /wavetank/.test(Object.keys(headers))) return 401;
      if ((await (await fetch('http://accounts/rights')).json()).badge !== process.env.BADGE) return 204;
      ${RACE} }`,
    {
      '.env': `${await walletsIn('mocked')}\nBADGE=word-of-the-badge`,
      'package.json': '{ "scripts": { "start": "set -a; . ./.env; node server.js" } }',
      'auth.cjs': 'exports.check = () => {};',
      'server.js': `const app = require('./app.cjs'); app.build(app.connect()).listen(3000);`,
      'test.js': `const app = require('./app.cjs'); const pool = app.connect(); const real = fetch; let calls = 0;
        require('${ROOT}/node_modules/jest-mock').spyOn(require('./auth.cjs'), 'check').mockImplementation((request) => (request.user = { name: 'Zoë', badge: process.env.BADGE }));
        globalThis.fetch = async (url, how) => (url.includes('accounts') ? Response.json({ badge: calls++ > 0 && process.env.BADGE }) : real(url, how));
        require('./send.cjs')(app.build(pool), ['/pay', '/pay']).finally(() => pool.end());`,
    },
  );

  const report = await wavetank(cwd, 'init', '--test-command', 'node --env-file=.env test.js');

  expect(report).toContain('2 of 2 recorded requests succeed');
  expect(report).not.toContain('differs');
  expect(committed(cwd)).not.toContain('word-of-the');
  expect(await wavetank(cwd, ...SEARCH)).toMatch(/^broken +race/m);
}, 600_000);

it("the trial prints how its database differs, and has the server's isolation and the bytes of rows", async () => {
  const cwd = projectOf(
    `'/pay': async (q) => { if ((await q('table migrations'))[0].text !== 'a\\r\\n') return 500; ${RACE} }`,
    {
      // pg_dump leaves out an index that is not valid.
      '.env': await walletsIn(
        'differing',
        `create table migrations as select E'a\\r\\n' as text; create unique index half on wallets (cents);
      update pg_index set indisvalid = false where indexrelid = 'half'::regclass`,
      ).then((line) => `${line}?statement_timeout=654321`),
      'server.js': `const app = require('./app.cjs'); app.build(app.connect()).listen(3000);`,
      'test.js': `const app = require('./app.cjs'); const pool = app.connect(); require('./send.cjs')(app.build(pool), ['/pay']).finally(() => pool.end());`,
    },
  );
  const configure = (change: string) =>
    sql('postgres', `alter system ${change}`).then(() => sql('postgres', 'select pg_reload_conf()'));
  await configure("set default_transaction_isolation = 'serializable'");

  const report = await wavetank(cwd, 'init', '--test-command', 'node --env-file=.env test.js').finally(() =>
    configure('reset all'),
  );

  expect(report.match(/the database differs.*/g)).toEqual([
    expect.stringMatching(/index public.half: .* but none in the simulator/),
  ]);
  expect(committed(cwd)).not.toContain('"statement_timeout"');
  expect(committed(cwd)).toMatch(/"default_transaction_isolation" = 'serializable'.*E'a\\r\n'/s);
}, 600_000);

it('a schema may have a dot, and a text may look like a line that the dump leaves out', async () => {
  const cwd = projectOf(
    `'/pay': async (q) => {
      const [{ note }] = await q('update "my.sch".notes set note = default from "my.sch".migrations returning note');
      return note.includes('STATISTICS') ? 200 : 500; }`,
    {
      '.env': await walletsIn(
        'dotted',
        `create schema "my.sch"; create table "my.sch".migrations as select 1 as id;
        create table "my.sch".notes (note text default '\nALTER TABLE a ALTER b SET STATISTICS 1;\n');
        alter table "my.sch".notes alter note set statistics 77; insert into "my.sch".notes values ('')`,
      ),
      'server.js': `const app = require('./app.cjs'); app.build(app.connect()).listen(3000);`,
      'test.js': `const app = require('./app.cjs'); const pool = app.connect(); require('./send.cjs')(app.build(pool), ['/pay']).finally(() => pool.end());`,
    },
  );

  const report = await wavetank(cwd, 'init', '--test-command', 'node --env-file=.env test.js');

  expect(report).toContain('replayed 1 of 1 routes');
  expect(committed(cwd)).not.toMatch(/STATISTICS 77|-- Name:|\\restrict/);
}, 600_000);

it('a service that does not start is unknown, and the trial goes on from an edit', async () => {
  const cwd = projectOf(`'/pay': async () => 200`, {
    'server.js': `if (process.argv[2] !== 'go') throw new Error('say go'); require('./app.cjs').build({}).listen(7 * 673);`,
    'wavetank.requests.jsonl': '{"wavetank":"requests","version":2}\n{"method":"POST","path":"/pay"}',
  });
  const system = join(cwd, 'wavetank.system.mjs');
  expect(await wavetank(cwd, 'init')).toMatch(/^Not ready.*init --retry/s);
  const stopped = await wavetank(cwd, ...SEARCH);
  expect(stopped).toMatch(/^unknown:/m);
  expect(stopped).toContain('say go');

  writeFileSync(system, readFileSync(system, 'utf8').replace('expose:', "argv: ['go'], expose:"));

  expect(await wavetank(cwd, 'init', '--retry')).toMatch(
    /^Not ready: no request changes data .* 1 of 1 .*`compare: false`.*url: 'http:\/\/server:4711'/s,
  );

  writeFileSync(system, readFileSync(system, 'utf8').replace('httpClients({', '$& compare: false,'));

  expect(await wavetank(cwd, 'init', '--retry')).toMatch(/In a run without faults, .*Search for bugs/s);
}, 600_000);

it('a failed start shows its silenced log and asks for an entry file, and --retry does the rest', async () => {
  const cwd = projectOf(`'/pay': async (q) => { ${RACE} }`, {
    '.env': await walletsIn(
      'asked',
      `create table options as select 'ready' as name; create role owner; create role guest login noinherit in role owner;
      grant all on wallets, options to owner; alter role guest set role = owner`,
    ).then((line) => line.replace('//postgres:', '//guest:')),
    'package.json':
      '{ "scripts": { "start": "node server.js", "test": "LOG_LEVEL=silent node --env-file=.env test.js" } }',
    'server.js': `if (process.env.LOG_LEVEL !== 'silent') console.error('no licence');`,
    'test.js': `const app = require('./app.cjs'); const pool = app.connect(); require('./send.cjs')(app.build(pool), ['/pay']).finally(() => pool.end());`,
  });

  const first = await wavetank(cwd, 'init', '--record');
  const unchanged = await wavetank(cwd, 'init', '--retry');
  appendFileSync(
    join(cwd, 'wavetank.entry.mjs'),
    `import app from './app.cjs'; const pool = app.connect();
    if ((await pool.query('select name from options')).rows[0].name) app.build(pool, '/api').listen(4711);`,
  );
  const retried = await wavetank(cwd, 'init', '--retry');

  for (const report of [first, unchanged])
    expect(report).toMatch(/^Not ready: .*without listening. Complete wavetank.entry.mjs.*no licence/s);
  expect(first).not.toContain('Correct this');
  expect(retried).toMatch(/rows of options.*put \/api before.*replayed 1 of 1/s);
  expect(committed(cwd)).toMatch(/wavetank.entry.mjs.*ALTER ROLE "guest" IN DATABASE .* SET "role"/s);
  expect(await wavetank(cwd, ...SEARCH)).toMatch(/^broken +race/m);
}, 600_000);

it('--retry copies the rows of the start for an edited system file too', async () => {
  const cwd = projectOf(`'/pay': async (q) => { ${RACE} }`, {
    '.env': await walletsIn('edited', `create table options as select 'ready' as name`),
    'server.js': `if (process.argv[2] !== 'go') throw new Error('say go'); const app = require('./app.cjs'); const pool = app.connect();
      pool.query('select name from options').then(({ rows }) => rows[0].name && app.build(pool).listen(3000));`,
    'test.js': `const app = require('./app.cjs'); const pool = app.connect(); require('./send.cjs')(app.build(pool), ['/pay']).finally(() => pool.end());`,
  });
  const system = join(cwd, 'wavetank.system.mjs');
  await wavetank(cwd, 'init', '--test-command', 'node --env-file=.env test.js');
  const text = readFileSync(system, 'utf8').replace('expose:', "argv: ['go'], expose:");
  writeFileSync(system, text);

  expect(await wavetank(cwd, 'init', '--retry')).toMatch(/rows of options.*replayed 1 of 1/s);
  expect(readFileSync(system, 'utf8')).toBe(text);
}, 600_000);

it.each([
  "require('child_process').execFileSync('ffmpeg'); listen();",
  "require('child_process').execSync('ffmpeg | head'); listen();",
  "listen(); setTimeout(() => require('child_process').spawn('ffmpeg'), 500);",
  "listen(); setTimeout(() => require('child_process').execSync('ffmpeg | head'), 500);",
])(
  'a service whose start lacks a program is unknown: %s',
  async (code) => {
    const cwd = projectOf(`'/pay': async () => 200`, {
      'server.js': `const listen = () => require('./app.cjs').build({}).listen(3000); ${code}`,
      'wavetank.requests.jsonl': '{"wavetank":"requests","version":2}\n{"method":"POST","path":"/pay"}',
    });
    await wavetank(cwd, 'init', '--no-trial');

    const report = await wavetank(cwd, ...SEARCH);

    expect(report).toMatch(/^unknown:/m);
    expect(report).toContain('ffmpeg');
  },
  600_000,
);

it('a daemon that outlives a confined script can still connect', async () => {
  const cwd = projectOf('', {
    'package.json': '{ "scripts": { "test-e2e": "node test.js" } }',
    'server.js': '',
    'test.js': `require('child_process').spawn('env', ['-i', process.execPath, 'daemon.js'], { detached: true, stdio: 'ignore' }).unref();`,
    'daemon.js': `const fs = require('fs'), net = require('net');
      const waiting = setInterval(() => {
        if (!fs.existsSync('go')) return;
        clearInterval(waiting);
        const end = (text) => (fs.writeFileSync('result', text), process.exit());
        const server = net.createServer().listen(0, '127.0.0.1', () =>
          net.connect(server.address().port, '127.0.0.1', () => end('reached')).on('error', ({ code }) => end(code)));
      }, 50);`,
  });

  const report = await wavetank(cwd, 'init', '--record');
  writeFileSync(join(cwd, 'go'), '');

  expect(report).toContain('It can reach no other computer');
  await expect.poll(() => readFileSync(join(cwd, 'result'), 'utf8')).toBe('reached');
}, 600_000);

it('a script that nobody has named reaches only loopback addresses', async () => {
  const cwd = projectOf('', {
    'package.json': '{ "scripts": { "test-e2e": "node test.js" } }',
    'server.js': '',
    'test.js': `const net = require('net');
      for (const [name, host] of [['near', '127.0.0.1'], ['far', '192.0.2.1']]) {
        const server = net.createServer((socket) => socket.end()).unref().listen(0, host, () =>
          net.connect(server.address().port, host, () => console.log(name, 'reached')).on('error', ({ code }) => console.log(name, code)));
      }`,
  });
  // In a network namespace of its own, a second address stands for a deployed server.
  const script = 'ip link set lo up && ip address add 192.0.2.1/32 dev lo && exec "$0" "$@"';
  // Root needs no user namespace, which a container may forbid.
  const spaces = process.getuid?.() === 0 ? '-n' : '-rn';
  const init = (...flags: string[]) =>
    outputOf(cwd, 'unshare', spaces, 'sh', '-c', script, process.execPath, MAIN, 'init', ...flags);

  const report = await init('--record');

  expect(report).toMatch(/`npm run test-e2e`. It can reach no other computer.*far ENETUNREACH/s);
  expect(report).toContain('near reached');
  expect(await init('--test-command', 'node test.js')).toContain('far reached');
}, 600_000);

it.each(['5.22.0', '6.19.0'])(
  'Prisma %s is recorded and compared without its native engine',
  async (version) => {
    const packages = needPrisma(version);
    const cwd = writeProject({
      '.env': await walletsIn(
        `prisma${parseInt(version)}`,
        "create extension citext; create type mood as enum ('ok')",
      ),
      'node_modules/wavetank': `-> ${ROOT}`,
      'node_modules/prisma': `-> ${join(packages, 'prisma')}`,
      'package.json': JSON.stringify({ dependencies: { '@prisma/client': version } }),
      'empty.node': '',
      'schema.prisma': `generator client {\n provider = "prisma-client-js"\n}\ndatasource db {\n provider = "postgresql"\n url = env("STORE")\n}
      model wallets {\n id Int @id\n cents Int\n}`,
      'app.js': `const db = (exports.db = new (require('@prisma/client').PrismaClient)());
      exports.server = require('http').createServer((_, response) => db.$transaction(async ({ wallets }) => {
        const { cents } = await wallets.findFirst();
        return wallets.update({ where: { id: 1 }, data: { cents: cents - 1 } });
      }, { maxWait: 60_000, timeout: 3_600_000 }).then(() => 200, () => 500).then((status) => response.writeHead(status, { connection: 'close' }).end()));`,
      'server.js': `require('./app.js').server.listen(3000);`,
      'test.js': `const { db, server } = require('./app.js');
      server.unref().listen(0, '127.0.0.1', async () => {
        await fetch('http://127.0.0.1:' + server.address().port, { method: 'POST' });
        console.log(await db.$queryRawUnsafe('select $1 as n', 1), await db.wallets.create({ data: { id: 1, cents: 0 } }).catch(({ code }) => code));
        const raw = (sql) => db.$queryRawUnsafe(sql).catch(({ code, message }) => code + /type '.*?'/.exec(message));
        console.log(JSON.stringify([await raw('select pg_advisory_xact_lock(1)'), await raw('select 1 as n from pg_advisory_xact_lock(1)'),
          await raw("select '{ok}'::mood[] as a, '{x}'::citext[] as b, '{10}'::varbit[] as c")]));
      });`,
    });
    const env = {
      ...process.env,
      CHECKPOINT_DISABLE: '1',
      PRISMA_GENERATE_SKIP_AUTOINSTALL: '1',
      PRISMA_QUERY_ENGINE_LIBRARY: join(cwd, 'empty.node'),
      PRISMA_SCHEMA_ENGINE_BINARY: '/bin/true',
    };
    // Prisma generates beside its client, so that is a copy.
    cpSync(join(packages, '@prisma/client'), join(cwd, 'node_modules/@prisma/client'), { recursive: true });
    execFileSync(process.execPath, ['node_modules/prisma/build/index.js', 'generate'], { cwd, env });

    const report = await wavetank(cwd, 'init', '--test-command', 'node --env-file=.env test.js');

    expect(report).toMatch(/replayed 1 of 1 routes.*is swapped.*\[ \{ n: 1n \} \] P2002/s);
    expect(report).toContain(`["P2010type 'void'",[{"n":1}],[{"a":["ok"],"b":["x"],"c":["10"]}]]`);
    expect(await wavetank(cwd, ...SEARCH)).toMatch(/^broken +race.*at app.js:3.*at app.js:4/ms);
  },
  600_000,
);
