import fc from 'fast-check';
import { expect, it } from 'vitest';
import { tableAccesses } from '../../../../sim/tester/processes/sql-accesses.js';
import { hasWriteInside, withoutValues, withValues } from '../../../../sim/tester/protocols/sql-text.js';
import { tokensOf } from '../../../../sim/tester/protocols/sql-tokens.js';

it.each([
  ['select * from Bücher', 'bücher'],
  ['update "Order ""Items""" set n = 1', 'Order "Items"!'],
  ['with m as (merge into a using b on true when matched then update set n = 1) select 1', 'a!, b'],
  ['select 1 /* a /* b */ from c */ from d', 'd'],
  ["select $x$ it's from a $x$ from b", 'b'],
  ['do $$begin delete from a; end$$; select from b', 'a!, b'],
  ['select extract(day from at), x is distinct from y from a', 'a'],
  ['select "from", t.update from a t, s . b join c using (id) for update of t, b', 'a, b, c'],
  ['insert into a(n) select n from unnest($1) n on conflict (n) do update set n = 1, m = 2', 'a!'],
  ['truncate table only a, b', 'a!, b!'],
])('%s uses %s', (sql, tables) => {
  expect(
    tableAccesses(sql)
      .map(({ name, writes }) => name + (writes ? '!' : ''))
      .join(', '),
  ).toBe(tables);
});

it('a condition may have quoted names, casts and signs', () => {
  expect(tableAccesses(`select from a where a."or" = 'x'::text and größe = -2 and n >= 3`)[0]?.where).toEqual(
    { or: 'x', größe: '-2' },
  );
});

it('a merge inside `with` is a write, and a quoted name is none', () => {
  expect(
    ['merge into a using b on true', 'select "delete from a"'].map((sql) =>
      hasWriteInside(`with m as (${sql}) select 1`),
    ),
  ).toEqual([true, false]);
});

it('a string has no parameter, and no part in the shape', () => {
  expect(withValues("select '$1', $1", ['a'])).toBe("select '$1', 'a'");
  expect(withoutValues('select $$a$$ + 1e5')).toBe('select ? + ?');
});

it('the tokens of any text add up to it', () => {
  const unit = fc.constantFrom(...`'"\\$e1 \n`, '$$', '$a$', 'do ', '/*', '*/', '--');

  fc.assert(
    fc.property(fc.string({ unit }), (sql) => {
      expect(
        tokensOf(sql)
          .map(({ text }) => text)
          .join(''),
      ).toBe(sql);
    }),
  );
});
