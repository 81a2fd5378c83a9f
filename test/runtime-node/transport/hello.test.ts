import { expect, test } from 'vitest';

import type { ClusterVersion } from '../../../core/index.js';
import {
  decodeHello,
  disagreement,
  encodeHello,
  protocolsAt,
  type Hello,
} from '../../../runtime-node/transport/hello.js';

function helloOf(node: number, more: Partial<Hello> & Pick<Hello, 'version'>): Hello {
  const said = decodeHello(
    encodeHello({ cluster: 'c', node, partitions: 1, address: '', client: '', run: 'r', ...more }),
  );
  if (!said.ok) throw new Error(said.reason);
  return said.value;
}

const at = (version: ClusterVersion, isUpgraded = false) => ({
  ...protocolsAt(version),
  ...(isUpgraded && { isUpgraded }),
});

test.each([
  ['the first version, and its release', at(1), { version: 3 }],
  ['the first version, and the second release at the first', at(1), { version: 3, newest: 8 }],
  ['the first version, and the second release at its own', at(1), { version: 8 }],
  ['the second version, and its release', at(2), { version: 8 }],
  ['the first version, and a node that waits with an empty folder', at(1), at(3)],
  ['the second version, and a node that has finalized', at(2), at(3, true)],
  ['the third version, and its release', at(3), { version: 10 }],
  ['the third version, and a node that has finalized', at(3), at(4, true)],
  ['the fourth version, and its release', at(4), { version: 11 }],
  ['the fourth version, and a node that has finalized', at(4), at(5, true)],
  ['the fifth version, and its release', at(5), { version: 12 }],
  ['the fifth version, and a node that has finalized', at(5), at(6, true)],
  ['the sixth version, and its release', at(6), { version: 13 }],
  ['the sixth version, and a node that has finalized', at(6), at(7, true)],
  ['the seventh version, and its release', at(7), { version: 14 }],
  ['the seventh version, and a node that has finalized', at(7), at(8, true)],
  ['the eighth version, and its release', at(8), { version: 15 }],
  ['the eighth version, and a node that has finalized', at(8), at(9, true)],
])('these speak with each other: a node at %s', (_, mine, theirs) => {
  expect(disagreement(helloOf(1, mine), helloOf(2, theirs), undefined)).toBeUndefined();
});

test.each([
  [at(2), { version: 3 }, 'it runs release 0.1.0 (commit d69ba8f)'],
  [at(3, true), { version: 3, newest: 8 }, 'it runs release 0.1.0 (commit 8f834b8c)'],
  [at(2), at(3), 'node 2 began with an empty folder at cluster version 3, and node 1 has cluster version 2'],
  [at(3), at(2), 'node 1 began with an empty folder at cluster version 3, and node 2 has cluster version 2'],
  [at(4, true), { version: 10 }, 'it runs release 0.2.0'],
  [at(3), at(4), 'node 2 began with an empty folder at cluster version 4, and node 1 has cluster version 3'],
  [at(5, true), { version: 11 }, 'it runs release 0.3.0'],
  [at(6, true), { version: 12 }, 'it runs release 0.4.0'],
  [at(7, true), { version: 13 }, 'it runs release 0.5.0'],
  [at(8, true), { version: 14 }, 'it runs release 0.6.0'],
  [at(9, true), { version: 15 }, 'it runs release 0.7.0'],
  [at(9), { version: 99 }, 'it speaks protocol version 99, this node 16'],
])('%j refuses %j', (mine, theirs, why) => {
  expect(disagreement(helloOf(1, mine), helloOf(2, theirs), undefined)).toContain(why);
});
