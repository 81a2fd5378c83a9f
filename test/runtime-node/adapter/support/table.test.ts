import { expect, it } from 'vitest';
import { table } from '../../../../runtime-node/adapter/support/table.js';

it('a wide character takes two columns, and a colour none', () => {
  const red = '\u001b[31mab\u001b[39m';

  const text = table(
    ['key', 'n'],
    [
      ['李雷', '1'],
      [red, '2'],
    ],
  );

  expect(text).toBe(`key   n\n李雷  1\n${red}    2\n`);
});

it('a table may have more rows than a call may have arguments', () => {
  const rows = Array.from({ length: 200_000 }, () => ['']);

  expect(table(['key'], rows)).toHaveLength(4 + rows.length);
});
