import { expect, it } from 'vitest';

import { isShareable } from '../../../../runtime-node/store/client/shareable-script.js';

it.each([
  'set @a "1" set @b "2"',
  'let n = GET @a SET @a to_int(n) + 1',
  'begin del a extend b 1000 commit end',
  'exists a set b "for" # sleep',
])('a short transaction that writes can share a commit: %s', (source) => {
  expect(isShareable(source)).toBe(true);
});

it.each([
  ['is one command', 'set @a "1"'],
  ['has one command and a condition', 'set @a "1" nx if not set then throw "taken" end'],
  ['only reads', 'let a = get @a let b = get @b return a + b'],
  ['has a loop', 'for i in 1..9 do set a i set b i end'],
  ['sleeps', 'set a 1 sleep 100 set b 1'],
  ['lists keys', 'let all = get by bucket a set b count(all)'],
  ['reads the past', 'let old = get a at 1 set a old'],
  ['has an ephemeral key', 'set a 1 set b 1 eset c 1'],
  ['cannot be read', 'set a 1 set b "1'],
])('a script that %s cannot', (_, source) => {
  expect(isShareable(source)).toBe(false);
});
