/** Findings that need a failed call, a second row or key, a stall or DDL, and what their reports say. */

import { expect, it } from 'vitest';
import { httpService, postgres, redis } from '../../runtime-node/processes/index.js';
import { reportRun } from '../../runtime-node/service/sweep/explain.js';
import { inOwnTask } from '../../runtime-node/adapter/support/own-task.js';
import { reportFailure, type FailureReport } from '../../sim/story/report.js';
import { chooseProfile } from '../../sim/system/choose-profile.js';
import { runSystem } from '../../sim/system/run.js';
import { findingsOfComparison } from '../../sim/sweep/comparison-summary.js';
import { failureText } from '../../sim/story/report-text.js';
import { ASK, compare, POOL, systemOf, type Service } from '../runtime-node/tester/comparison/support.js';
import { useFolder } from '../runtime-node/tester/programs/support.js';
import { POSTGRES } from './databases.js';

const folder = useFolder();
const db = await postgres({
  server: POSTGRES.newest,
  faults: [],
  schema: `create table a (id int primary key, n int, name text); insert into a values (1, 0, 'first');
    create table b (id serial primary key, since timestamptz)`,
});
const api = httpService({ answers: { '*': {} }, faults: [] });
const post = (path: string) => ({ method: 'POST', path });

async function compared(code: string, more: Partial<Service> = {}) {
  const system = await systemOf(folder, {
    hosts: { db, api },
    lines: [post('/a')],
    code: `${POOL} ${code}`,
    ...more,
  });
  const {
    report,
    findings: [first],
  } = await compare(system);
  return {
    found: findingsOfComparison(report.comparison).map(({ level, property }) => `${level} ${property}`),
    story: () => inOwnTask(() => first && failureText(reportRun(first.failure, first.scenario, system))),
  };
}

const dropping = (handling: string) => `serve({ 'POST /a': () => tx(async (q) => {
    for (const { name } of await q('select name from a for update')) await fetch('http://api/drop', { method: 'POST', body: name })${handling};
    await q('delete from a');
  }) });`;
const CHECKED = '.then(({ ok }) => ok || Promise.reject(502))';

it.each([
  ['ignores the status', '', true],
  ['ignores a broken connection', '.then(({ ok }) => ok || Promise.reject(502), () => {})', true],
  ['checks both', CHECKED, false],
])('a request that %s of its call, and deletes the row', async (_, handling, isForgotten) => {
  const { found } = await compared(dropping(handling), {
    clients: { idempotent: ['api POST /drop'] },
  });

  expect(found.filter((each) => each.startsWith('fails'))).toEqual(
    isForgotten ? ['fails forgotten call'] : [],
  );
});

it('a failed call gives no further warning about a row that a job removes', async () => {
  const code = `setInterval(() => q('delete from b where since is null').catch(() => {}), 60000);
    serve({ async 'POST /a'() { const [{ id }] = await q('insert into b default values returning id');
      await fetch('http://api/a', { method: 'PUT' })${CHECKED}; await q('update b set since = now() where id = $1', id); } });`;

  const { found } = await compared(code, { clients: { compare: { trials: 20 } } });

  expect(found).toContain('warning wrong for a while');
  expect(found).not.toContain('warning failed call');
});

it('a repeated call fails, and its report offers `idempotent`', async () => {
  const story = await (await compared(dropping(CHECKED))).story();

  expect(story).toContain("idempotent: ['api POST /drop']");
  expect(story).toMatch(/^cause +a call before the commit: api is called at \S+, but the write to a at /m);
});

it('a request races with itself on a similar row', async () => {
  const code = `const take = (id) => async () => { if ((await q('select from a where n = 1 and id <> $1', id)).length > 0) throw 409; await q('update a set n = 1 where id = $1', id); };
    serve({ 'POST /a/1': take(1), 'POST /a/3': take(3) });`;
  const add = [
    { id: 1, n: 0 },
    { id: 2, n: 5 },
    { id: 3, n: 0 },
  ];

  const { found } = await compared(code, {
    lines: [{ tables: { a: { add } } }, post('/a/1')],
  });

  expect(found).toEqual(['fails race']);
});

it.each([
  ['rights', false],
  ['other', true],
])('a request posts "rights" to an outside service, and its GET posts "%s"', async (body, fails) => {
  const code = `const ask = (body) => fetch('http://api/ask', { method: 'POST', body })${CHECKED};
    serve({ 'GET /a': () => ask('${body}'), 'POST /a': () => ask('rights').then(() => q('insert into b default values')) });`;

  const { found } = await compared(code);

  expect(found.includes('fails half done')).toBe(fails);
});

it.each([
  ['ignores it', '.catch(() => {})', ['fails swallowed error']],
  ['goes back to a savepoint', ".catch(() => q('rollback to s'))", []],
  ['passes it on', '', []],
])('a write in a transaction has an error, and the service %s', async (_, handling, findings) => {
  const code = `serve({ 'POST /a': () => tx(async (q) => {
    await q('update a set n = n + 1'); await q('savepoint s'); await q('insert into b default values')${handling}; }) });`;

  expect((await compared(code)).found).toEqual(findings);
});

it.each([
  ["'SET', key, old, 'EX'", ['warning undone write']],
  ["'EXPIRE', key", []],
])('a read renews its session with %s', async (renewal, findings) => {
  const code = `${ASK} const session = (work) => async ({ authorization: key }) => work(key, (await ask('GET', key)) || (await Promise.reject(401)));
    serve({ async 'POST /login'() { const key = 's:' + crypto.randomUUID(); await ask('SET', key, 'locked', 'EX', 86400); return { key }; },
      'GET /a': session((key, old) => ask(${renewal}, 86400)), 'POST /b': session((key) => ask('SET', key, 'open', 'EX', 86400)) });`;
  const headers = { authorization: '{{r1.body.key}}' };
  const lines = [
    { name: 'r1', ...post('/login') },
    { method: 'GET', path: '/a', headers },
    { ...post('/b'), headers },
  ];

  const { found } = await compared(code, {
    hosts: { cache: await redis({ faults: [] }) },
    lines,
  });

  expect([...new Set(found)]).toEqual(findings);
});

it('a request that would succeed without work gets the keys of earlier requests', async () => {
  const code = `${ASK} serve({ 'POST /a': () => ask('INCR', 'spent:1'),
    'POST /b': async () => q('update a set n = n + $1', Number(await ask('GETDEL', 'spent:1'))) });`;
  const lines = [
    { tables: { a: { add: [{ id: 1, n: 0 }] } } },
    post('/a'),
    { tables: {} },
    { ...post('/b'), status: 200, wrote: ['a'] },
  ];

  const { found } = await compared(code, { hosts: { db, cache: await redis({ faults: [] }) }, lines });

  expect(found).toContain('warning retry fails');
});

it('the second key of a command counts', async () => {
  const code = `${ASK} const close = (own, other) => async () => { if ((await ask('SUNION', own, other)) !== '') throw 409; await ask('SADD', own, 1); };
    serve({ 'POST /a': close('a:1', 'b:1'), 'POST /b': close('b:1', 'a:1') });`;
  const lines = ['/a', '/b'].flatMap((path) => [{ sequence: path }, post(path)]);

  expect((await compared(code, { hosts: { cache: await redis({ faults: [] }) }, lines })).found).toContain(
    'fails race',
  );
});

it.each([
  ['true', ['fails overtaken job']],
  ['rows.length > 0', []],
])('a job outlives its lease, and works if %s', async (condition, findings) => {
  const code = `const work = (id) => tx(async (q) => { const rows = await q('delete from b where id = $1 returning 1', id); if (${condition}) await q('update a set n = n + 1'); });
    setInterval(() => q("update b set since = now() where since is null or since < now() - interval '2 hours' returning id").then(([job]) => job && work(job.id)).catch(() => {}), 5000);
    serve({ 'POST /a': () => q('insert into b default values') });`;

  expect((await compared(code)).found).toEqual(findings);
});

it('what a request creates is gone in the next trial', async () => {
  const code = `serve({ 'POST /a': () => tx(async (q) => { await q('create sequence if not exists s'); await q('update a set n = n + 1'); }) });`;

  expect((await compared(code, { clients: { compare: { trials: 1 } } })).found).toEqual([
    'fails error in overlap',
  ]);
});

it('recorded rows that cannot be loaded leave a run without a verdict', async () => {
  const lines = [{ tables: { a: { add: [{ id: 1, n: 'no number' }] } } }, post('/a')];
  const code = `${POOL} serve({ 'POST /a': () => q('update a set n = n + 1') });`;
  const system = await systemOf(folder, { hosts: { db }, lines, code });

  const report = await inOwnTask(() => runSystem(system, chooseProfile(system, 'calm').storm(1)));

  expect(report).toMatchObject({
    verdict: 'unknown',
    findings: [{ rule: 'the recorded tables are not loaded' }],
  });
});

it('a story has the job that has done the harm', async () => {
  const code = `setInterval(() => q('delete from b where id not in (select n from a)').catch(() => {}), 1000);
    serve({ async 'POST /a'() { for (const _ of await q('insert into b values (1) on conflict do nothing returning 1')) await q('insert into a values (2, 1)'); } });`;

  expect(await (await compared(code)).story()).toMatch(/broken +race.*delete from b/s);
});

it.each<[string, string[], RegExp]>([
  [
    'a lost update',
    [
      "const [{ n }] = await q('select n from a where id = 1')",
      "await q('update a set n = $1 where id = 1', n + 1)",
    ],
    /A reads a at \S+:27, B changes it, and A then writes a at \S+:28\n.*from a … for update/,
  ],
  [
    'a table in quotes',
    [
      'const [{ n }] = await q(`select n from "a" where id = 1`)',
      'await q(`update "a" set n = $1 where id = 1`, n + 1)',
    ],
    /from "a" … for update/,
  ],
  [
    'a duplicate',
    ["if ((await q('select from b')).length === 0)\nawait q('insert into b default values')"],
    /A reads b .*\n.*advisory.*\n.*unique index on b/,
  ],
  [
    'a duplicate, after a read of other rows',
    [
      "await q('select from b where id < 0')",
      "if ((await q('select from b')).length === 0) await q('insert into b default values')",
    ],
    /A reads b at \S+:28,/,
  ],
  [
    'two commits',
    ["await q('update a set n = n + 1')", "await q('insert into b default values')"],
    /the write to a at \S+:27 is committed without that to b at \S+:28/,
  ],
  [
    'a write that is not awaited',
    ["q('update a set n = n + 1').catch(() => {})"],
    /does not wait for the write to a at \S+:\d+/,
  ],
  [
    'an ignored error, which is no such pattern',
    [
      "await q('update a set n = n + 1').catch(() => fetch('http://alerts').catch(({ cause }) => console.error(String(cause))))",
    ],
    /^(?!.*\ncause).*answered but not done/s,
  ],
])('the remedy for %s', async (_, lines, remedy) => {
  const { story } = await compared(`serve({ async 'POST /a'() {\n${lines.join(';\n')} } });`);

  expect(await story()).toMatch(remedy);
});

it('if the rows are right, the remedy names the read of the table that is written next', async () => {
  const code = `serve({ async 'POST /a'() { await q('select n from a where id = 1');
    if ((await q('select id from b where id = 7')).length === 0) throw 404;
    await q('delete from b where id = 7'); await q('update a set n = 1 where id = 1'); } });`;
  const lines = [{ tables: { a: { add: [{ id: 1, n: 0 }] }, b: { add: [{ id: 7 }] } } }, post('/a')];
  const accept = { 'half done': 'it has two commits' };

  const system = await systemOf(folder, { hosts: { db, api }, lines, accept, code: `${POOL} ${code}` });
  const stories: string[] = [];

  await compare(system, {
    onWarning(_, scenario) {
      stories.push(failureText(reportFailure(system, scenario) as FailureReport));
      return undefined;
    },
  });

  expect(stories).toContainEqual(expect.stringMatching(/^cause +a stale read: A reads b /m));
});

const BOTH = "await q('update a set n = n + 1'); await q('insert into b default values')";
const BACKFILL = "update a set name = 'filled' where name is null";

it.each([
  ['fills a column', BACKFILL, `await tx(async (q) => { ${BOTH} })`, []],
  [
    'adds a row',
    'insert into b values (7) on conflict do nothing',
    "await tx((q) => q('update a set n = 1'))",
    [],
  ],
  ['fills a column beside half-done work', BACKFILL, BOTH, ['fails half done']],
  [
    'sets the column that the request leaves half done',
    'update a set n = 5 where id = 2',
    "await q('insert into b default values'); await tx((q) => q('update a set n = n + 1 where id = 1'))",
    ['fails half done'],
  ],
  [
    'spoils a column only after the request',
    `${BACKFILL} and n = 1`,
    "await tx((q) => q('update a set n = 1')); await q('select from a')",
    ['fails half done'],
  ],
])('a service crashes with its connection, and its start %s', async (_, atStart, work, findings) => {
  const code = `pool.on('connect', (client) => client.on('error', () => process.exit(1)));
    await q("${atStart}"); serve({ async 'POST /a'() { ${work}; } });`;
  const lines = [{ tables: { a: { add: [1, 2].map((id) => ({ id, n: 0, name: null })) } } }, post('/a')];

  expect((await compared(code, { lines })).found).toEqual(findings);
});
