/** One static import can put the simulator into a bundle that every client and node loads. */

import { existsSync, readFileSync } from 'node:fs';
import { expect, it } from 'vitest';

it('the bundles of clients and nodes do not import fast-check', () => {
  const bundles = ['client', 'node', 'framework-client', 'framework-node']
    .flatMap((name) => [`dist/core/${name}.bundle.js`, `dist/sim/${name}.bundle.js`])
    .filter((file) => existsSync(file));

  const importers = bundles.filter((file) => readFileSync(file, 'utf8').includes('from "fast-check"'));

  expect(bundles).toContain('dist/core/node.bundle.js');
  expect(importers).toEqual([]);
});

it('the messages of Postgres and Redis load without the core and the simulator', () => {
  for (const name of ['tester/protocols/postgres-wire', 'tester/protocols/resp', 'tester-wire.bundle'])
    expect(readFileSync(`dist/sim/${name}.js`, 'utf8')).not.toMatch(/(client|node|simulator)\.bundle/);
});
