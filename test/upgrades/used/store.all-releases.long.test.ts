/** One folder that each release in turn has upgraded and used. It has entries, pages and blocks of all of them side by side. */

import { expect, test } from 'vitest';

import { untilLevel } from '../level.js';
import { post } from '../one-node.js';
import { ALL_RELEASES, NEWEST_RELEASE, releaseProgram } from '../release.js';
import { emptyLedger } from './ledger.js';
import { expectSplit, expectToOpen } from './opens-whole.js';
import { tracesOfUse } from './traces-of-use.js';
import { beginUse, clientOf, fillLog, smallCluster, split, startNodes, useOnce } from './used-store.js';

test.each([7, NEWEST_RELEASE])(
  'a folder that all releases up to version %i have used opens with all its data',
  async (last) => {
    const cluster = await smallCluster(1, []);
    const ledger = emptyLedger();
    let heldToken = 0;
    for (const release of ALL_RELEASES.slice(0, last)) {
      await using client = clientOf(cluster, [1]);
      startNodes(cluster, [1], releaseProgram(release));
      await untilLevel(cluster, [1]);
      if (release === 1) heldToken = await beginUse(client, ledger);
      else await post(cluster, '/v1/cluster/upgrade/finalize');
      if (release === 2) await split(cluster, releaseProgram(release));
      if (release === last) await fillLog(client, ledger, [cluster.folderOf(1)]);
      await useOnce(client, ledger);
      await cluster.kill(1);
    }
    expect(await tracesOfUse(cluster.folderOf(1))).toMatchObject({
      hasLogOutOfOrder: true,
      hasColdPages: true,
    });

    await expectToOpen({ cluster, ledger, heldToken }, [1]);

    await expectSplit(cluster);
  },
);
