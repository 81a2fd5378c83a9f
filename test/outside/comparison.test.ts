/** The comparison with a real Postgres and a real Valkey. */

import { expect, it } from 'vitest';
import { postgres, valkey } from '../../runtime-node/processes/index.js';
import { chooseProfile } from '../../sim/system/choose-profile.js';
import { chooseVariant } from '../../sim/system/choose-variant.js';
import { compare, POOL, systemOf, type Service } from '../runtime-node/tester/comparison/support.js';
import { useFolder } from '../runtime-node/tester/programs/support.js';
import { POSTGRES, VALKEYS } from './databases.js';

const folder = useFolder();
const db = await postgres({
  server: POSTGRES.newest,
  faults: [],
  schema: `create schema "Shop";
    create table "Shop"."Users" (id int generated always as identity primary key, name text, token text, n int default 0,
      upper text generated always as (upper(name)) stored, json jsonb not null default 'null', big bigint default 9007199254740993);
    create table parts (id smallserial, day int, owner int references "Shop"."Users", primary key (id, day)) partition by range (day);
    create table early partition of parts for values from (0) to (10); create table late partition of parts for values from (10) to (99);
    create view all_parts as select * from parts;
    create table loose (a int, b json); create table scratch as select 1 as a; create table counts as select 0 as n;
    create function count_part() returns trigger language plpgsql as $$ begin update counts set n = n + 1; return null; end $$;
    create trigger count_part after insert on parts for each row execute function count_part()`,
});
const TABLES = {
  tables: {
    'Shop.Users': { add: [{ id: 7, name: "o'\\n" }] },
    parts: { add: [{ id: 1, day: 12, owner: 7 }] },
    loose: {
      add: [
        { a: 1, b: '{}' },
        { a: 1, b: '{}' },
      ],
    },
  },
};
const POST = { method: 'POST', path: '/a', status: 200 };

async function expectOnlyFaulty(service: Partial<Service> & { code: string }, key: string) {
  const system = await systemOf(folder, {
    hosts: { db },
    lines: [TABLES, POST],
    ...service,
    code: `${POOL} ${service.code}`,
  });
  const faulty = await compare(system);
  const fixed = await compare(chooseVariant(system, 'fixed'));

  expect([faulty.keys, fixed.keys]).toEqual([[key], []]);
  expect(Object.values(fixed.report.comparison?.batches ?? {}).flatMap(({ problems }) => problems)).toEqual(
    [],
  );
  return { detail: faulty.report.failures[0]?.detail, system, fixed: fixed.report };
}

it('sets every kind of table back, learns a random column, and races for the last success', async () => {
  const code = `serve({ 'POST /a': () => tx(async (q) => {
    if (FIXED) await q('select pg_advisory_xact_lock(1)');
    if ((await q('select from all_parts')).length > 3) throw 409;
    await q('insert into parts (day, owner) values (5, 7)');
    await q("insert into loose values (1, '{}')");
    await q('update "Shop"."Users" set token = $1', String(Math.random()));
    await q('truncate scratch');
  }) });`;

  const { detail, system, fixed } = await expectOnlyFaulty({ code }, 'race: POST /a');
  const { report } = await compare(chooseProfile(chooseVariant(system, 'fixed'), 'calm'), {
    seeds: 1,
    profile: 'calm',
  });

  expect(detail).toMatch(/sent 2 times, so that one success is left/);
  expect(Object.values(fixed.comparison?.batches ?? {}).flatMap(({ warnings }) => warnings)).toEqual([]);
  // The seed has loaded the user and the first part.
  expect(report.requests?.['recorded']?.writesUnderFaults?.succeeded).toBe(3);
});

it.each([
  [
    'half done',
    `const work = async (q) => { await q('update counts set n = n + 1'); await q('update "Shop"."Users" set n = n - 1'); };
      serve({ 'POST /a': () => (FIXED ? tx(work) : work(q)) });`,
  ],
  [
    'half done',
    `const inTime = (promise) => Promise.race([promise, sleep(1000).then(() => Promise.reject(new Error('late')))]);
      serve({ async 'POST /a'() {
        const client = await pool.connect();
        try {
          for (const sql of ['begin', 'update counts set n = n + 1', 'update scratch set a = a - 1', 'commit']) await inTime(client.query(sql));
          client.release();
        } catch (error) {
          client.release(FIXED || error.message !== 'late');
          throw error;
        }
      } });`,
  ],
  [
    'answered but not done',
    `serve({ 'POST /a': () => tx((q) => q('update counts set n = n + 1')).catch((error) => (FIXED ? Promise.reject(error) : {})) });`,
  ],
  [
    'retry doubles',
    `serve({ 'POST /a': () => tx(async (q) => {
        await q('lock loose');
        if (FIXED && (await q('select from loose where a = 2')).length > 0) return;
        await q('insert into loose values (2)');
      }) });`,
  ],
])('finds "%s", and passes its fix', async (property, code) => {
  const lines = [
    TABLES,
    { ...POST, ...(property === 'retry doubles' && { headers: { 'idempotency-key': 'k1' } }) },
  ];

  const { detail } = await expectOnlyFaulty(
    { code, lines, clients: { compare: { trials: 60 } } },
    `${property}: POST /a`,
  );

  expect(detail).toMatch(/done once/);
});

it('names a table that the service makes after its start', async () => {
  const code = `${POOL} serve({ 'POST /a': () => q('create table if not exists lazy (a int); update counts set n = n + 1') });`;

  const { report } = await compare(
    await systemOf(folder, { hosts: { db }, lines: [POST], code, clients: { compare: { trials: 1 } } }),
  );

  expect(report.comparison?.untried).toEqual([expect.stringMatching(/^the tables lazy, /)]);
});

it('finds a stale cache in memory by a later read', async () => {
  const code = `let [cached, writes] = [undefined, 0];
    serve({
      async 'GET /a'() {
        if (cached !== undefined) return cached;
        const [before, rows] = [writes, await q('select n from counts')];
        if (!FIXED || before === writes) cached = rows;
        return rows;
      },
      'POST /a': () => q('update counts set n = n + 1').finally(() => ([cached, writes] = [undefined, writes + 1])),
    });`;

  const { detail } = await expectOnlyFaulty(
    { code, lines: [{ path: '/a' }, POST, { path: '/a' }], clients: { compare: { trials: 200 } } },
    'race: GET /a',
  );

  expect(detail).toMatch(/this run +200, 200 +1 answer \(.*n 0\)/);
});

it('walks through the login when the recorded tables lack a session of Valkey', async () => {
  const code = `import net from 'node:net';
    const text = (words) => '*' + words.length + '\\r\\n' + words.map((word) => '$' + word.length + '\\r\\n' + word + '\\r\\n').join('');
    const ask = (...words) => new Promise((done, fail) => {
      let answer = '';
      net.connect(6379, 'cache').on('error', fail).on('data', (data) => (answer += data)).on('close', () => done(answer))
        .write([['AUTH', 'secret'], ['SELECT', '2'], words, ['QUIT']].map(text).join(''));
    });
    serve({
      async 'POST /login'() { const token = crypto.randomUUID(); await ask('HSET', 'session:' + token, 'user', 'ann'); return { token }; },
      async 'POST /a'({ authorization }) {
        if (!(await ask('HGET', 'session:' + authorization, 'user')).includes('ann')) throw 401;
        const [{ n }] = await q('select n from counts');
        await q(FIXED ? 'update counts set n = n + 1' : 'update counts set n = ' + (n + 1));
      },
    });`;
  const hosts = { db, cache: await valkey({ server: VALKEYS.Valkey, password: 'secret', faults: [] }) };
  const lines = [
    TABLES,
    { ...POST, name: 'login', path: '/login' },
    { tables: {} },
    { ...POST, headers: { authorization: '{{login.body.token|"old"}}' } },
  ];

  const { fixed } = await expectOnlyFaulty({ code, hosts, lines }, 'race: POST /a');

  expect(fixed.comparison?.writing).toEqual(['POST /login', 'POST /a']);
});
