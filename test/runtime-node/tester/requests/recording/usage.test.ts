import fc from 'fast-check';
import { expect, it } from 'vitest';
import { tablesOfCode } from '../../../../../runtime-node/tester/requests/recording/code-tables.js';
import { inOrderOfCreation } from '../../../../../runtime-node/tester/requests/recording/foreign-keys.js';
import { usedTables } from '../../../../../runtime-node/tester/requests/recording/table-lines.js';
import { targetsOf } from '../../../../../runtime-node/tester/requests/recording/targets.js';
import { Definitions, type Definition } from '../../../../../runtime-node/tester/requests/recording/usage.js';

const table = (name: string, more: Partial<Definition> = {}): Definition => ({
  ...{
    schema: 'public',
    name,
    key: name,
    isFunction: false,
    isVisible: true,
    code: '',
    onWrite: '',
    needs: [],
    referrers: [],
  },
  ...more,
});
const ALL = [
  table('users', { referrers: [{ key: 'orders', columns: ['id'] }] }),
  table('users', { schema: 'backup', key: 'backup.users', isVisible: false }),
  table('orders', { needs: ['users'], referrers: [{ key: 'Lines', columns: ['id'] }] }),
  table('Lines', { needs: ['orders'] }),
  table('stock', { onWrite: 'note()' }),
  table('audit'),
  table('open', { key: null, code: 'SELECT 1 FROM (stock s JOIN users u ON true)' }),
  table('note', {
    key: null,
    isFunction: true,
    code: "begin execute 'insert into audit values (1)'; perform note(); end",
  }),
];

it.each([
  ['select id, audit, u.stock from USERS u order by id, audit', 'users', false],
  ["select 'from audit' /* from stock */ from backup.users -- join orders", 'backup.users', false],
  ['select * from (select a, orders from stock) s, audit for update', 'audit stock', false],
  ['insert into "public"."Lines" (a, audit) values (1, 2)', 'Lines orders users', true],
  ['update users set name = $1 where id = $2', 'users', true],
  ['update users set id = 2', 'Lines orders users', true],
  ['with gone as (delete from only users) select 1', 'Lines orders users', true],
  ['select from open', 'stock users', false],
  ['select from unnest($1) with ordinality as t (a, n), audit', 'audit', false],
  ['update stock s set n = 1', 'audit stock', true],
  ['select note()', 'audit', true],
  ['set search_path = backup; table users', 'backup.users users', false],
])('`%s` needs %s', (sql, expected, mayWrite) => {
  const usage = new Definitions(ALL).usageOf(sql);

  expect([[...usage.tables].sort().join(' '), usage.mayWrite]).toEqual([expected, mayWrite]);
});

it('no text after a table hides it', () => {
  const unit = fc.constantFrom(
    ...'\'"(),;\\$ \n'.split(''),
    '--',
    '/*',
    'e',
    'from ',
    'set ',
    'note',
    'delete ',
  );
  fc.assert(
    fc.property(fc.string({ unit, maxLength: 40 }), (rest) => {
      expect(new Definitions(ALL).usageOf(`select from stock ${rest}`).tables).toContain('stock');
    }),
  );
});

it('a table that was read late is also given to the earlier requests, and an unused one to none', () => {
  const state = { columns: ['a'], rows: ['(1)'] };
  const requests = [{ tables: new Map([['unused', state]]) }, { tables: new Map([['late', state]]) }];

  const before = usedTables(requests, new Set(['late']));

  expect(requests.map((each) => [...(before.get(each)?.keys() ?? [])])).toEqual([['late'], ['late']]);
});

const OF_QUEUE = ['job', 'version'].map((name) => table(name, { schema: 'pgboss', key: `pgboss.${name}` }));
const queriedBy = (code: string) =>
  [...tablesOfCode([code], [...ALL, ...OF_QUEUE, table('log_entries')], new Set(['pgboss.job']))]
    .sort()
    .join(' ');

it.each([
  [`q('select 1 ' + "from orders")`, 'orders users'],
  ["const T = 'stock'; q(`update ${schema}.${T} set n = ${f(`${n}`)}`)", 'audit stock'],
  [`a.replace(/'/, ''); q('select * from audit')`, 'audit'],
  [`knex('audit as a'); db.selectFrom('backup.users')`, 'audit backup.users'],
  [`const log = pgTable('audit', {}); db.select().from(schema.log)`, 'audit'],
  [`@Entity('audit') class Log {} getRepository(Log)`, 'audit'],
  ['prisma.logEntry.findMany(); User.findAll()', 'log_entries users'],
  [`import { PgBoss } from 'pg-boss'`, 'pgboss.job pgboss.version'],
  [`import a from 'backup'; import b from './pgboss'`, ''],
  [`q('create table audit (); truncate stock'); const users = pgTable('users', {})`, ''],
  [`log('cannot read from users'); // q('select from audit')`, ''],
  [`hash.update(user); users.delete(1); list.insert(order); Buffer.from('audit')`, ''],
])('the code %s queries the tables "%s"', (code, expected) => {
  expect(queriedBy(code)).toBe(expected);
});

it('no code after a query hides its table', () => {
  const unit = fc.constantFrom(...'\'"`/*\\{}([+1 \n'.split(''), '${', 'from(', 'select ');
  fc.assert(
    fc.property(fc.string({ unit, maxLength: 200, size: 'max' }), (rest) => {
      expect(queriedBy(`q('select from audit');${rest}`)).toBe('audit');
    }),
    { seed: 1 },
  );
});

it('the foreign keys of a dump get the order of their creation, before the comments on them', () => {
  const key = (name: string) =>
    `--\n-- Name: t ${name}; Type: FK CONSTRAINT; Schema: s; Owner: o\n--\n\nALTER TABLE ONLY s.t\n  ADD CONSTRAINT ${name};\n\n\n`;
  const comment = "COMMENT ON CONSTRAINT a ON s.t IS '';\n";

  const sql = inOrderOfCreation(key('a') + comment + key('b') + key('c'), ['s t c', 's t a']);

  expect(sql).toBe(key('c') + key('a') + key('b') + comment);
});

it.each([
  ['UPDATE ONLY s."A" SET n = 1;', 'A'],
  ['update a set n = 1; update b set n = 1', ''],
  ['with x as (delete from a where old) insert into b values (1)', 'b'],
  [
    'with x as (update a set n = f(1) returning n), y (n) as (insert into b (n) select n from x returning n) select * from y',
    'a b',
  ],
  ['with x as (insert into a (n) values (1)) select 1', 'a'],
  [
    'with x as (insert into a values (1) on conflict do nothing returning n) select n from x union select n from a',
    '',
  ],
  ['with x as (delete from a returning n) select count(*) from x', ''],
  ['with x as (delete from a returning n) select n from b left join x using (n)', ''],
])('a row of `%s` proves a write to "%s"', (sql, expected) => {
  expect(targetsOf(sql).toSorted().join(' ')).toBe(expected);
});

it('no text without a write has a target', () => {
  const unit = fc.constantFrom(...'(),;"'.split(''), 'with ', 'x ', 'as ', 'select ', 'from ', 'values ');
  fc.assert(
    fc.property(
      fc.string({ unit, maxLength: 40, size: 'max' }),
      (rest) => void expect(targetsOf(`with ${rest}`)).toEqual([]),
    ),
    { seed: 1 },
  );
});
