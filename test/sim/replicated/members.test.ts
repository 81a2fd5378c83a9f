import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { runSystem } from '../../../sim/index.js';
import { system } from './count-system.js';

it('the cluster goes on if a removal is pending while another voter is lost', () => {
  const file = join(import.meta.dirname, '../../../traces/replicated/majority-left-to-dead-node.json');

  const { verdict, excuse } = runSystem(system, JSON.parse(readFileSync(file, 'utf8')));

  expect({ verdict, excuse }).toEqual({ verdict: 'valid', excuse: undefined });
});
