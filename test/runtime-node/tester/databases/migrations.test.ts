import { join } from 'node:path';
import fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { recognizeMigrations } from '../../../../runtime-node/tester/databases/postgres/migrations/recognize.js';
import { settingsOf } from '../../../../runtime-node/tester/databases/postgres/migrations/settings.js';
import { changesOf } from '../../../../runtime-node/tester/databases/postgres/migrations/sqitch.js';
import { readSchema } from '../../../../runtime-node/tester/databases/postgres/schema.js';
import { readSqlText } from '../../../../runtime-node/tester/databases/postgres/sql-file.js';
import { writeProject } from '../programs/projects.js';

type Files = Record<string, string | Buffer>;
const LOGIN = { user: 'me', database: 'mine' };
const OFTEN = { numRuns: 300 };

const folderOf = (files: Files) => writeProject({ 'package.json': '{}', ...files });
const read = (files: Files, below = '', variables = {}) =>
  readSchema([join(folderOf(files), below)], { ...LOGIN, variables: new Map(Object.entries(variables)) });

/** The words after `x` in each query, joined by `+`. Brackets are transactions, and `|` begins a session. */
const courseOf = ({ scripts }: ReturnType<typeof read>) =>
  scripts
    .map(({ statements }) =>
      statements
        .map(({ sql }) => ({ begin: '[', commit: ']' })[sql] ?? sql.match(/(?<=\bx )[^\s;]+/g)?.join('+'))
        .filter(Boolean)
        .join(' '),
    )
    .join(' | ');

const journal = (...tags: string[]) => JSON.stringify({ entries: tags.map((tag) => ({ tag, when: 1 })) });
const plan = (...lines: string[]) =>
  ['%project=p', '', ...lines.map((line) => `${line} 2020-01-01T00:00:00Z A <a@b.c> # note`)].join('\n');
const PRISMA = { 'migration_lock.toml': 'provider = "postgresql"', '9_a/migration.sql': 'x a; x b;' };

const LAYOUTS: [tool: string, rule: string, Files, course: string][] = [
  [
    'Prisma',
    'sorts as text',
    { ...PRISMA, '10_b/migration.sql': 'x c', '9_a/down.sql': 'x no', 'seed.sql': 'x no' },
    'c a b',
  ],
  [
    'Prisma',
    'sends whole files before 7.4',
    { ...PRISMA, 'node_modules/prisma/package.json': '{ "version": "6.19.0" }' },
    'a+b',
  ],
  ['Prisma', 'keeps a lock', { '1_a/migration.sql': 'lock x a; x b' }, 'a+b'],
  [
    'Drizzle',
    'follows its journal',
    {
      'meta/_journal.json': journal('b', 'a'),
      'a.sql': 'x a;--> statement-breakpoint\nx b; x c',
      'b.sql': 'x d',
      'c.sql': 'x no',
    },
    '[ d a b+c ]',
  ],
  [
    'Drizzle',
    'commits a new value of an enum',
    { 'meta/_journal.json': journal('a', 'b'), 'a.sql': 'ALTER TYPE x a ADD VALUE', 'b.sql': 'x b' },
    '[ a ] [ b ]',
  ],
  [
    'Drizzle',
    'has folders since version 1',
    { '20250101000000_a/migration.sql': 'x a; x b', '20250101000000_a/snapshot.json': '{}' },
    '[ a+b ]',
  ],
  [
    'dbmate',
    'sorts as text, and has a transaction for each part',
    {
      '9_a.sql':
        '-- migrate:up\nx a; x b;\n-- migrate:down\nx no;\n-- migrate:up transaction:false\nx c\n-- migrate:down',
      '10_scale_down.sql': '-- note\n-- migrate:up\nx d\n-- migrate:down',
      'schema.sql': 'x no',
      'old/1_a.sql': 'x no',
    },
    '[ d ] [ a+b ] c',
  ],
  [
    'Flyway',
    'sorts versions, then repeatable files',
    {
      'V1__a.sql': 'x a; x b',
      'z/V1.1__scale_down.sql': 'x c',
      'V1_10__c.sql': 'x e',
      'V1.2__d.sql': 'x d',
      'U1__a.sql': 'x no',
      'R__a_b.sql': 'x f',
      'R__aB.sql': 'x g',
      'V2_typo.sql': 'x no',
    },
    '[ a b ] [ c ] [ d ] [ e ] [ f ] [ g ]',
  ],
  [
    'Flyway',
    'begins at the newest baseline',
    { 'B1__a.sql': 'x no', 'B2__a.sql': 'x a', 'V2.0__a.sql': 'x no', 'V3__a.sql': 'x b' },
    '[ a ] [ b ]',
  ],
  [
    'Flyway',
    'has callbacks',
    {
      'V1__a.sql': 'x c',
      'afterMigrate__b.sql': 'x e',
      'beforeMigrate.sql': 'x a',
      'beforeEachMigrate.sql': 'x b',
      'afterClean.sql': 'x no',
    },
    '[ a ] [ b c ] [ e ]',
  ],
  [
    'Flyway',
    'leaves transactions out',
    {
      'V1__a.sql': 'CREATE UNIQUE\nINDEX CONCURRENTLY x a',
      'V2__b.sql': 'x b',
      'V2__b.sql.conf': 'executeInTransaction=false',
    },
    'a b',
  ],
  [
    'Flyway',
    'has placeholders',
    { 'V1__a.sql': 'x ${One}-${flyway:user}', 'flyway.toml': '[flyway.placeholders]\none = "1" # c' },
    '[ 1-me ]',
  ],
  [
    'Postgrator',
    'runs only "do"',
    { '10.do.b.sql': 'x c', '9.do.sql': 'x a; x b', '9.undo.a.sql': 'x no', '0.do.sql': 'x no' },
    'a+b c',
  ],
  [
    'Sqitch',
    'follows its plan',
    {
      'sqitch.conf': '[core]\n top_dir = db\n[deploy "variables"]\n v = c',
      'db/sqitch.plan': plan('z', '@v1', 'a [z]', 'z [z@v1]'),
      'db/deploy/z@v1.sql': 'x a',
      'db/deploy/a.sql': '\\ir ../i.sql',
      'db/i.sql': 'x b',
      'db/deploy/z.sql': 'x :v',
      'db/deploy/b.sql': 'x no',
      'db/revert/z.sql': 'x no',
      'db/verify/z.sql': 'x no',
    },
    'a | b | c',
  ],
  [
    'node-pg-migrate',
    'takes the part up, wherever it is',
    {
      '1700000000000_a.sql': '-- Down Migration\nx no;\n-- Up Migration\nx b; x c',
      '20200101000000000_b.sql': '-- Up Migration\nx a\n-- Down Migration\nx no',
    },
    '[ a b+c ]',
  ],
  [
    'plain SQL',
    'sorts by numbers',
    { '10_b.up.sql': '-- Up Migration\nx c', '9_a.up.sql': 'x a; x b', '9_a.down.sql': 'x no' },
    'a b | c',
  ],
  ['plain SQL', 'runs an included file once', { '1.sql': 'x a;\n\\ir lib/b.sql', 'lib/b.sql': 'x b' }, 'a b'],
];

describe('a folder of migrations', () => {
  it.each(LAYOUTS)('%s %s', (tool, _, files, course) => {
    const fromWindows = Object.entries(files).map(([name, text]) => [
      `db/${name}`,
      `\ufeff${String(text).replaceAll('\n', '\r\n')}`,
    ]);

    expect(recognizeMigrations(folderOf(files))).toEqual({ type: 'sql', tool });
    expect([courseOf(read(files)), courseOf(read(Object.fromEntries(fromWindows)))]).toEqual([
      course,
      course,
    ]);
  });

  it('says which files ran, and why the others did not', () => {
    const many = Array.from({ length: 9 }, (_, n) => [`${n + 1}.do.sql`, '']);

    const { notes } = read({
      ...Object.fromEntries(many),
      '1.undo.sql': '',
      'seed.sql': '',
      'README.md': '',
    });

    expect(notes.map((text) => text.replace(/^[^(]+/, ''))).toEqual([
      '(Postgrator): 9 files ran: 1.do.sql, 2.do.sql, … 5 more …, 8.do.sql, 9.do.sql',
      '(Postgrator): not run: 1.undo.sql (undo); seed.sql (not named NUMBER.do.NAME.sql)',
    ]);
  });

  it('takes values from the option `variables`', () => {
    const files = { 'm/V1__a.sql': 'x ${a}', 'flyway.conf': 'flyway.placeholders.a=old' };

    expect([courseOf(read(files, 'm')), courseOf(read(files, 'm', { a: 'new' }))]).toEqual([
      '[ old ]',
      '[ new ]',
    ]);
  });

  it.each<[Files, RegExp]>([
    [{ 'V1__a.sql': '', '2.do.sql': '' }, /V1__a.sql belongs to Flyway, but 2.do.sql belongs to Postgrator/],
    [{ 'V1__a.sql': '', 'V1.0__b.sql': '' }, /have the same version/],
    [{ 'V1__a.sql': '', '2_b.sql': '' }, /would not run 2_b.sql/],
    [{ 'V1__a.sql': '\n${a}' }, /V1__a.sql:2: the placeholder \$\{a\} has no value.*variables/],
    [{ 'V1__a.sql': '', 'V2__b.java': '' }, /V2__b.java is a program/],
    [{ 'V1__a.sql': '', 'flyway.conf': 'flyway.target=1' }, /flyway.conf sets target/],
    [{ '1_a.sql': '-- migrate:up', '2_b.sql': 'select 1' }, /2_b.sql does not begin with `-- migrate:up`/],
    [{ 'meta/_journal.json': journal('a') }, /lists a.sql, which is missing/],
    [{ 'meta/_journal.json': '<<<<<<< HEAD' }, /cannot read .*_journal.json/],
    [{ ...PRISMA, 'migration_lock.toml': 'provider = "mysql"' }, /is for mysql/],
    [{ '9/migration.sql': '', '10/migration.sql': '' }, /would run 10\/migration.sql earlier/],
    [{ 'app/1_a/ops.json': '' }, /Prisma 8/],
    [{ 'sqitch.plan': plan('a') }, /deploy\/a.sql is missing/],
    [{ 'deploy/a.sql': '', 'revert/a.sql': '' }, /revert\/a.sql may be a migration, or undo/],
    [{ '1_a.sql': '', '2_scale_down.sql': '' }, /2_scale_down.sql may be a migration/],
    [{ 'm/1.do.sql': '', 'schema.sql': '' }, /has migrations of Postgrator, and schema.sql is none of them/],
    [{ 'a.sql': '\\ir a.sql' }, /include itself/],
    [{ 'a.sql': '\n\\! ls' }, /a.sql:2: \\! ls is a command of psql/],
    [{ 'a.sql': 'PGDMP\x01\0' }, /pg_restore --file/],
    [{ 'toc.dat': '' }, /pg_restore --file/],
  ])('is refused with its cause: %j', (files, cause) => {
    expect(recognizeMigrations(folderOf(files))).toEqual({
      type: 'unclear',
      reason: expect.stringMatching(cause),
    });
  });

  it('gets the line for `prepare` if it has programs', () => {
    const files = { 'db/1_a.sql': '', 'db/2_b.ts': 'export const up = (pgm) => {}' };

    expect(() => read(files, 'db')).toThrow(
      /prepare: await program\('.+node-pg-migrate.js', \{ argv: \['up', '--migrations-dir', 'db'\] \}\)/,
    );
    expect(recognizeMigrations(folderOf(files))).toMatchObject({ type: 'code', tool: 'node-pg-migrate' });
    expect(recognizeMigrations(folderOf({ 'index.ts': '' }))).toEqual({ type: 'none' });
  });
});

describe('a file for psql', () => {
  const scriptsOf = (text: string) => readSqlText({ name: 'f', text, folder: '.' }, LOGIN).scripts;
  const sqlOf = (text: string) =>
    scriptsOf(text).flatMap(({ database, statements }) => statements.map(({ sql }) => `${database}: ${sql}`));

  it('has variables outside of strings and casts', () => {
    expect(
      sqlOf(`\\set a 'it''s' 1\n\\set b :a\nselect :'a', :"b", ':a', 1::a, :c;\n\\c "d b"\n:DBNAME`),
    ).toEqual([`mine: select 'it''s1', "it's1", ':a', 1::a, :c`, 'd b: d b']);
  });

  it('ends the rows of COPY at a mark with a space after it', () => {
    expect(scriptsOf('copy t from stdin;\n1\n\\. \nselect 1')[0]?.statements).toMatchObject([
      { rows: '1\n' },
      { sql: 'select 1' },
    ]);
  });

  it('of pg_dump gets its roles, and goes into the database of the options', () => {
    const dump = `-- PostgreSQL database dump\nDROP DATABASE shop;\nCREATE DATABASE shop WITH LOCALE = 'x';\nALTER DATABASE shop OWNER TO "A b";
      \\connect -reuse-previous=on "dbname='shop'"\nALTER ROLE me WITH NOLOGIN;\nGRANT ALL ON t TO PUBLIC, me, c WITH GRANT OPTION;`;

    expect(sqlOf(dump)).toEqual([
      'mine: create role "A b" login',
      'mine: create role "c" login',
      'mine: ALTER DATABASE "mine" OWNER TO "A b"',
      'mine: GRANT ALL ON t TO PUBLIC, me, c WITH GRANT OPTION',
    ]);
    expect(() => sqlOf(`${dump}CREATE DATABASE b;`)).toThrow('has the databases shop, b. Name one');
  });

  it('gives statements or an error that names it, whatever it holds', () => {
    const pieces =
      `\\set |\\c |\\gexec|\\unset |:a|:'a'|a|'|"|;|\n| |\\|-- PostgreSQL database dump\n|GRANT a TO |CREATE DATABASE `.split(
        '|',
      );
    const property = fc.property(fc.array(fc.constantFrom(...pieces), { maxLength: 30 }), (parts) => {
      try {
        for (const { statements } of scriptsOf(parts.join('')))
          for (const { file } of statements) expect(file).toBe('f');
      } catch (error) {
        expect((error as Error).message).toMatch(/^cannot read f:(\d+: | it has the databases)/);
      }
    });
    fc.assert(property, OFTEN);
  });
});

it('settings give back the values that were written', () => {
  const property = fc.property(fc.string(), fc.constantFrom('git', 'toml'), (value, format) => {
    const text = `# c\n[${format === 'git' ? 'a "b"' : 'a.b'}]\n k = ${JSON.stringify(value)} # c\n`;
    expect(Object.fromEntries(settingsOf(text, format))).toEqual({ 'a.b.k': value });
  });
  fc.assert(property, OFTEN);
});

it('a plan of Sqitch gives each change, or an error', () => {
  const property = fc.property(fc.array(fc.constantFrom('a', '+b [a]', '@t', '-a', '[', 'c/d')), (lines) => {
    let changes;
    try {
      changes = changesOf(plan(...lines));
    } catch (error) {
      return void expect((error as Error).message).toMatch(/^line \d+ of the plan|twice/);
    }
    expect(changes).toHaveLength(lines.filter((line) => line !== '@t').length);
  });
  fc.assert(property, OFTEN);
});

describe('a comment that begins with "Down migration"', () => {
  it.each([
    ['x a;\n-- Down migration: see below\n-- +goose Down\nx no;\n-- Down migration ends\nx no;', 'a', false],
    ['x a;\n-- Down Migration --\r\nx no;', 'a', true],
    ['x a;\n-- Down migration: make it again\nx no;', 'a', true],
    ['x a;\n-- Down migration (by hand)\ndrop x no;', 'a', true],
  ])('in %j runs %s', (text, course, hasNote) => {
    const schema = read({ '1_a.sql': text });

    expect(courseOf(schema)).toBe(course);
    expect(schema.notes.join().includes('1_a.sql:2: the statements below')).toBe(hasNote);
  });

  it.each([
    '\n-- Down migration: not needed\nx a;',
    '-- Up migration: an index\n-- Down migration: none\nx a;',
  ])('is unclear in %j', (text) => {
    expect(() => read({ '1_a.sql': text })).toThrow('1_a.sql:2 may begin a down migration');
  });
});

it('TOML may have lists, inline tables and long numbers, and an error quotes none of it', () => {
  const settings = settingsOf('a = { l = [\n"x",\n"y" ], n = 9007199254740993 }', 'toml');

  expect(Object.fromEntries(settings)).toEqual({ 'a.l': 'x,y', 'a.n': '9007199254740993' });
  expect(() => settingsOf('password = "hunter2"\nb = ?', 'toml')).toThrow(/^2: [^\n]*$/);
});
