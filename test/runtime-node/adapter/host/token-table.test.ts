import seedrandom from 'seedrandom';
import { expect, it } from 'vitest';

import { TokenTable } from '../../../../runtime-node/adapter/host/token-table.js';

it('a token table holds what a map holds', () => {
  const random = seedrandom('tokens');
  const [table, map] = [new TokenTable<string>(), new Map<number, string>()];
  for (let token = 1; token < 5_000; token++) {
    table.set(token, `v${token}`);
    map.set(token, `v${token}`);
    // Sometimes all tokens are taken at once, so that whole pages are empty.
    const taken = token % 2_500 > 1_300 ? token - Math.floor(random() * 1_500) : token;
    expect([table.take(taken), table.size]).toEqual([map.get(taken), map.size - Number(map.delete(taken))]);
  }

  expect(table.takeAll()).toEqual([...map.values()]);
  expect([table.size, table.take(4_999)]).toEqual([0, undefined]);
});
