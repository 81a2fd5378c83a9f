import { expect, it } from 'vitest';
import { schemaOf } from '../../../runtime-node/tester/reproduction/schema.js';
import { withStandIns } from '../../../runtime-node/tester/reproduction/secrets.js';

const NONE = { marked: new Map(), given: new Map(), shell: new Map(), published: '', written: '' };
const schema = (sql: string) =>
  schemaOf([{ user: '', database: 'shop', statements: [{ sql, line: 1, file: '' }] }], 'shop');

it("a script's schema has no other role, and keeps the settings", () => {
  expect(
    schema(
      `create role a; drop database shop; ALTER DATABASE "shop" SET timezone = 'UTC'; alter table t owner to a; alter table t drop role`,
    ),
  ).toEqual([{ sql: "alter database this set timezone = 'UTC'" }, { sql: 'alter table t drop role' }]);
  expect(
    schema(
      `ALTER ROLE a IN DATABASE shop SET "role" = 'b'; ALTER ROLE a IN DATABASE shop SET search_path = b`,
    ),
  ).toEqual([{ sql: 'alter database this set search_path = b' }]);
  expect(() => schema('create policy own on t using (true)')).toThrow('may need roles');
});

it.each([
  'create extension vector',
  'CREATE /* a */ EXTENSION\n IF NOT EXISTS "vector" SCHEMA "a b"',
  'create extension VECTOR cascade',
])('the extension of %j is known', (sql) => {
  expect(schema(sql)).toEqual([{ sql, extension: 'vector' }]);
});

it('a private value gets one stand-in in all its forms, and a published one stays', () => {
  const others = new Map([
    ['KEY~1', "it's-a-secret-4711"],
    ['URL~2', 'http://prices-api'],
  ]);

  const { data, variables } = withStandIns(
    ["it's-a-secret-4711", btoa("u:it's-a-secret-4711"), 'http://prices-api'],
    { ...NONE, given: others, published: 'http://prices-api' },
  );

  expect(variables).toEqual({ KEY: expect.stringMatching(/^[a-f'-]+\d{4}$/) });
  expect(data).toEqual([variables['KEY'], btoa(`u:${variables['KEY']}`), 'http://prices-api']);
});

it('a value of the shell is hidden also if it is short or inside another text, but no ordinary word is', () => {
  const shell = new Map(
    Object.entries({ PIN: 'Tx94', WORD: 'Hn53/VcP9', USER: 'postgres', PATH: '/app/node_modules/.bin' }),
  );

  const { data } = withStandIns(
    ["set app.pin = 'Tx94'", 'postgres://postgres:Hn53%2FVcP9@db', './node_modules/next'],
    { ...NONE, shell, written: 'await postgres()' },
  );

  expect(data.join(' ')).toMatch(
    /^set app.pin = '[a-f\d]{4}' postgres:..postgres:[a-f\d]{4}%2F[a-f\d]{4}@db ..node_modules.next$/,
  );
});
