/** What the comparison tries, with a real Postgres: jobs, double holds, probes and ids. */

import { expect, it } from 'vitest';
import { postgres } from '../../runtime-node/processes/index.js';
import { reportRun } from '../../runtime-node/service/sweep/explain.js';
import { inOwnTask } from '../../runtime-node/adapter/support/own-task.js';
import { comparisonLines } from '../../sim/sweep/comparison-summary.js';
import { failureText } from '../../sim/story/report-text.js';
import { chooseVariant } from '../../sim/system/choose-variant.js';
import { compare, POOL, systemOf } from '../runtime-node/tester/comparison/support.js';
import { useFolder } from '../runtime-node/tester/programs/support.js';
import { POSTGRES } from './databases.js';

const folder = useFolder();
const db = await postgres({
  server: POSTGRES.newest,
  faults: [],
  schema: `create table a (id int primary key, n int, error text, at timestamptz default now()); insert into a values (1, 0);
    create table b (id int primary key, n int); insert into b values (1, 0);
    create table jobs (id serial primary key, state text default 'new', since timestamptz);
    create table links (b int references b, a int references a);
    create sequence numbers; create table orders (number text unique default lpad(nextval('numbers')::text, 6, '0'));
    create table published (n int); create publication changes for table published;
    do $$ begin execute format('create table computed (n int, twice int generated always as (2 * n) %s)',
      case when current_setting('server_version_num')::int < 180000 then 'stored' else 'virtual' end); end $$`,
});
const EVERY =
  'const every = (ms, work) => setTimeout(() => work().catch(() => {}).then(() => every(ms, work)), ms);';
const LOST_UPDATE = `await q('update a set n = $1', (await q('select n from a'))[0].n + 1);`;

async function compared(code: string, { variant = '', paths = ['/a'], before = [] as object[] } = {}) {
  const lines = [...before, ...paths.map((path) => ({ method: 'POST', path }))];
  const plain = await systemOf(folder, {
    hosts: { db },
    lines,
    code: `${POOL} ${EVERY} ${code}`,
  });
  const system = variant === '' ? plain : chooseVariant(plain, variant);
  const result = await compare(system);
  return { ...result, system, text: comparisonLines(result.report.comparison).join('\n') };
}

const worker = (lease: string, work: string) => `every(5000, async () => {
    for (const { id } of await q("update jobs set state = 'taken', since = now() where state = 'new' or state = 'taken' and since < now() - interval '${lease}' returning id"))
      await (FIXED ? tx : (all) => all(q))(async (q) => { ${work}; await q("update jobs set state = 'done' where id = $1", id); });
  });
  serve({ 'POST /a': () => q('insert into jobs default values') });`;

it('finds a job that nobody takes up again', async () => {
  const code = worker('1 year', '');

  const { keys, findings, system } = await compared(code);

  expect(keys).toEqual(['half done: POST /a']);
  const [{ failure, scenario }] = findings as [(typeof findings)[number]];
  expect(failureText(await inOwnTask(() => reportRun(failure, scenario, system)))).toMatch(
    /update jobs set state = 'taken'.*SIGKILL/s,
  );
});

it('finds a job that doubles its work after a lease of hours, and passes its fix', async () => {
  const code = worker('4 hours', "await q('update a set n = n + 1')");

  expect((await compared(code)).keys).toEqual(['done twice: POST /a']);
  expect(await compared(code, { variant: 'fixed' })).toMatchObject({
    keys: [],
    text: expect.not.stringContaining('warning'),
  });
});

it.each([
  [
    'a job that looks for old rows',
    'race: POST /a with a job',
    `every(60000, async () => { for (const _ of await q("select from a where n = 0 and at < now() - interval '30 days'")) await q('update a set n = -1'); });
      await q('update a set at = now()');
      serve({ 'POST /a': () => q('update a set n = 1') });`,
  ],
  [
    'a slow job that clears a flag',
    'race: POST /a (a.error)',
    `every(15000, async () => { for (const { n } of await q("select n from a where error = 'stale'")) await q('update a set error = $1', 'seen ' + n); });
      serve({ 'POST /a': () => q("update a set n = n + 1, error = 'stale'") });`,
  ],
  [
    'a statement that a job sends too',
    'half done: POST /a',
    `const book = (table) => tx(async (q) => { await q('select * from links'); await q('update ' + table + ' set n = n + 1'); });
      every(10000, () => q('select * from links'));
      serve({ 'POST /a': () => book('a').then(() => sleep(100)).then(() => book('b')) });`,
  ],
  [
    'a padded number',
    'race: POST /a (a.n)',
    `serve({ 'POST /a': () => tx(async (q) => { ${LOST_UPDATE} await q('insert into orders default values'); }) });`,
  ],
  [
    'a row with a column named error',
    'answered but not done: POST /a',
    `serve({ 'POST /a': () => q("update a set n = n + 1, error = 'late'").catch(() => {}).then(() => ({ id: 1, error: 'late' })) });`,
  ],
  [
    'tables without a key that are published or have a virtual column',
    'race: POST /a',
    `serve({ 'POST /a': () => tx(async (q) => {
        if ((await q('select from computed')).length > 0) throw 409;
        await q('insert into computed values (1); insert into published values (1)');
      }) });`,
  ],
])('finds the bug beside %s', async (_, key, code) => {
  expect((await compared(code)).keys).toEqual([key]);
});

it('loads recorded rows into a published table without a key', async () => {
  const before = [{ tables: { published: { add: [{ n: 1 }] } } }];

  const { keys } = await compared(`serve({ async 'POST /a'() { ${LOST_UPDATE} } });`, { before });

  expect(keys).toEqual(['race: POST /a']);
});

it.each([
  [
    'a deadlock that needs both requests held',
    /^warning: POST \/a: two requests deadlock/m,
    `serve({ async 'POST /a'() {
        await tx(async (q) => { await q('select from a for update'); await q('select from b for update'); });
        await new Promise((done) => setTimeout(done, 20));
        await q('insert into links values (1, 1)');
      } });`,
  ],
  [
    'a part of the work that the retry after a 200 with errors completes',
    /half done until the client sends it again/,
    `serve({ 'POST /a': () => q('update a set n = 1').then(() => q('update b set n = 1')).catch(() => ({ errors: [{}] })) });`,
  ],
  [
    'a counter that a read of the same path raises too',
    /b may not fit the rest/,
    `const count = () => q('update b set n = n + 1');
      serve({ 'GET /a': count, 'POST /a': () => count().then(() => q('update a set n = n + 1')) });`,
  ],
  [
    'work that a job completes and marks',
    /right within six minutes/,
    `every(60000, () => q("update jobs set state = 'done', since = now() where state = 'new'"));
      serve({ async 'POST /a'() { for (const _ of await q('insert into jobs values (1) on conflict do nothing returning 1')) await q("update jobs set state = 'done'"); } });`,
  ],
  [
    'a part of the work, if a read of the same path is not simulated',
    /half done until/,
    `import { setEngine } from 'node:crypto';
      serve({ 'GET /a': () => setEngine('x'), 'POST /a': () => q('update a set n = 1').then(() => q('update b set n = 1')) });`,
  ],
  [
    'a row that a sweeper marks',
    /leaves a row in jobs, which a job marks within an hour/,
    `every(900000, () => q("update jobs set state = 'abandoned' where state = 'new'"));
      serve({ 'POST /a': async () => q("update jobs set state = 'done' where id = $1", (await q('insert into jobs default values returning id'))[0].id) });`,
  ],
])('only warns of %s', async (_, warning, code) => {
  expect(await compared(code)).toMatchObject({ keys: [], text: expect.stringMatching(warning) });
});

it('tries no overlap of two requests that use different rows', async () => {
  const code = `serve({ 'POST /a': () => q('update b set n = n + 1 where id = 1'), 'POST /b': () => q('insert into b as old values (2, 0) on conflict (id) do update set n = old.n + 1') });`;

  expect((await compared(code, { paths: ['/a', '/b'] })).text).toMatch(
    /^compared: 2 routes that write, 2 pairs/,
  );
});

it('finds a request that overlaps the job of an earlier one', async () => {
  const code = `every(2000, async () => { for (const { id } of await q("select id from jobs where state = 'new'")) await q("update jobs set state = 'sent' where id = $1", id); });
    serve({
      'POST /a': () => q('insert into jobs default values'),
      async 'POST /b'() { if ((await q("update jobs set state = 'delivered' where id = 1 returning 1")).length === 0) throw 404; },
    });`;

  expect((await compared(code, { paths: ['/a', '/b'] })).keys).toEqual([
    expect.stringMatching(/^race: POST \/b with a job/),
  ]);
});
