import { expect, test } from 'vitest';

import type { KnownVersion } from '../../../../core/versions/cluster-version.js';
import {
  decodeHello,
  disagreement,
  encodeHello,
  protocolsAt,
  type Hello,
} from '../../../../runtime-node/adapter/transport/hello.js';

function helloOf(node: number, more: Partial<Hello> & Pick<Hello, 'version'>): Hello {
  const said = decodeHello(
    encodeHello({ cluster: 'c', node, partitions: 1, address: 'a:1', client: '', run: 'r', ...more }),
  );
  if (!said.ok) throw new Error(said.reason);
  return said.value;
}

const at = (version: KnownVersion, isUpgraded = false) => ({
  ...protocolsAt(version),
  ...(isUpgraded && { isUpgraded }),
});

test.each([
  ['the ninth version, and one that only asks', at(9), { ...at(1), address: '' }],
  ['the tenth version, and one that only asks', at(10), { ...at(1), address: '' }],
  ['the ninth version, and its release', at(9), { version: 16 }],
  ['the ninth version, and a node that has finalized', at(9), at(10, true)],
])('these speak with each other: a node at %s', (_, mine, theirs) => {
  expect(disagreement(helloOf(1, mine), helloOf(2, theirs), undefined)).toBeUndefined();
});

test.each([
  [
    at(9),
    at(10),
    'node 2 began with an empty folder at cluster version 10, and node 1 has cluster version 9',
  ],
  [
    at(10),
    at(9),
    'node 1 began with an empty folder at cluster version 10, and node 2 has cluster version 9',
  ],
  [at(9, true), { version: 3 }, 'it has cluster version 1: stop that node, and start it with release 0.9.0'],
  [at(9, true), { version: 15, newest: 16 }, 'it has cluster version 8: stop that node'],
  [at(10, true), { version: 16 }, 'it runs release 0.8.0'],
  [at(10), { version: 99 }, 'it speaks protocol version 99, this node 17'],
])('%j refuses %j', (mine, theirs, why) => {
  expect(disagreement(helloOf(1, mine), helloOf(2, theirs), undefined)).toContain(why);
});
