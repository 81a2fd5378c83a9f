import { expect, it } from 'vitest';
import { startFlags } from '../../../runtime-node/cli/cluster/engine.js';

it('a node gets a young generation of a fixed size, unless memory is short or the user has chosen one', () => {
  expect(startFlags(4e9, '')).toEqual(['--max-semi-space-size=16']);
  expect(startFlags(512e6, '')).toEqual([]);
  expect(startFlags(4e9, '--max_semi_space_size=8')).toEqual([]);
});
