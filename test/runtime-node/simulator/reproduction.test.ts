import { expect, it } from 'vitest';
import { schemaOf } from '../../../runtime-node/simulator/reproduction/schema.js';
import { withStandIns } from '../../../runtime-node/simulator/reproduction/secrets.js';

const schema = (sql: string) =>
  schemaOf([{ user: '', database: 'shop', statements: [{ sql, line: 1, file: '' }] }], 'shop');

it("a script's schema changes nothing outside its database", () => {
  expect(
    schema(
      `create role a; drop database shop; ALTER DATABASE "shop" SET timezone = 'UTC'; alter table t owner to a; alter table t drop role`,
    ),
  ).toEqual(["alter database this set timezone = 'UTC'", 'alter table t drop role']);
  expect(() => schema('do $$ begin create role a; end $$')).toThrow('reach beyond its database');
});

it('a private value gets one stand-in in all its forms, and a published one stays', () => {
  const others = new Map([
    ['KEY~1', "it's-a-secret-4711"],
    ['URL~2', 'http://prices-api'],
  ]);

  const { data, variables } = withStandIns(
    ["it's-a-secret-4711", btoa("u:it's-a-secret-4711"), 'http://prices-api'],
    new Map(),
    others,
    'http://prices-api',
  );

  expect(variables).toEqual({ KEY: expect.stringMatching(/^[a-f'-]+\d{4}$/) });
  expect(data).toEqual([variables['KEY'], btoa(`u:${variables['KEY']}`), 'http://prices-api']);
});
