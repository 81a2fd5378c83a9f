import { expect, it } from 'vitest';

import { rowText } from '../../../../runtime-node/tester/databases/postgres/statement-words.js';

it('shows a narrow row whole', () => {
  expect(rowText(['309c28ec-f393-4909-82da-70aa426a5661', '5', null])).toBe(
    '(309c28ec-f393-4909-82da-70aa426a5661, 5, NULL)',
  );
});

it('shortens the texts of a wide row, and none of its numbers and times', () => {
  const row = [
    '309c28ec-f393-4909-82da-70aa426a5661',
    '68EED259C5176661',
    '1635',
    '-9007199254740991',
    '2025-06-15 15:06:40.061001+00',
  ];

  expect(rowText(row)).toBe(
    '(309c28ec-f3…, 68EED259C51…, 1635, -9007199254740991, 2025-06-15 15:06:40.061001+00)',
  );
});

it('says when it leaves out columns', () => {
  expect(rowText(Array.from({ length: 1_000 }, () => '7'))).toBe(`(${'7, '.repeat(16)}…)`);
});
