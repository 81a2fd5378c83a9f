/** What an operator does with one node that holds 20,000 keys, and then 200,000. */

import assert from 'node:assert/strict';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';

import { launch, panel, visit } from '../../../browser/driving.js';
import { fillerOf, keyOf, STORED_KEYS, valueOf } from './orders.js';
import { startNode, untilServing, wavetank, type Node } from './processes.js';
import type { Row, Suite } from './row.js';

interface Operated extends Node {
  readonly folder: string;
  readonly fill: (size: number) => Promise<void>;
}

function row(name: string, run: Row<Operated>['run']): Row<Operated> {
  return {
    name,
    via: 'command line',
    size: STORED_KEYS,
    job: 'linear',
    startsCold: true,
    async run(trial, node) {
      await node.fill(trial.size);
      await run(trial, node);
    },
  };
}

const backUp = ({ cluster }: Operated): Promise<string> =>
  wavetank('backup', 'create', '--json', '--endpoints', cluster.endpoints.join());

export const OPERATIONS: Suite<Operated> = {
  async open(folder, defer) {
    const node = await startNode(['--backup-store', join(folder, 'backups'), '--page', '127.0.0.1:0'], defer);
    return { ...node, folder, fill: fillerOf(node.client) };
  },
  rows: [
    row('back up N keys', async ({ size, timed }, node) => {
      assert.match(await timed(() => backUp(node)), new RegExp(`"keyCount":${size}\\b`));
    }),
    row('restore N keys', async ({ size, id, timed }, node) => {
      await backUp(node);
      const places = ['--backup-store', join(node.folder, 'backups'), '--to', join(node.folder, id)];
      const report = await timed(() => wavetank('restore', ...places, '--nodes', 1, '--json'));
      assert.match(report, new RegExp(`"keys": ?${size}\\b`));
    }),
    {
      ...row('the live page for 3 s, with N keys', async ({ timed }, { cluster }) => {
        const url = [...cluster.logs().matchAll(/"page":"([^"]+)"/g)].at(-1)?.[1] ?? '';
        await using browser = await launch();
        const page = await browser.newPage();
        await timed(() => visit(page, url).then(() => sleep(3_000)));
        assert.match(await panel(page, 'Status').innerText(), /is ready/);
      }),
      via: 'page',
      job: 'constant',
      startsCold: false,
    },
    row('restart with N keys after kill -9', async ({ size, timed }, { cluster, client }) => {
      await cluster.kill(1);
      await timed(async () => {
        cluster.start(1);
        await untilServing(cluster);
        assert.equal(await client.keys.getText(keyOf(size - 1)), valueOf(size - 1));
      });
    }),
  ],
};
