/** A timer and an open call that release 0.6.0 has left unconverted through two versions, in its folder and in its backup. */

import { cpSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { expect, test } from 'vitest';

import { temporaryFolder } from '../runtime-node/adapter/support/temporary-folder.js';
import { machineCluster, type Release } from './machine-cluster.js';
import { run } from './program.js';

/** The timer is refused until the end, and its pauses grow to a minute. */
const LONG_TIMEOUT = { timeout: 180_000, interval: 250 };
const WAITING = 'timers or open calls of version 1 wait';

async function billing(...args: string[]) {
  const cluster = await machineCluster('billing-deployed.mjs', { founders: 1, args });
  const write = (name: string, text: string) => writeFileSync(join(dirname(cluster.file), name), text);
  const status = async () => (await run(['status', '--endpoints', `${cluster.endpoints[0]}`])).text;
  const expectState = (state: object) =>
    expect.poll(() => cluster.ask(1, { read: 'state' }), LONG_TIMEOUT).toMatchObject({ value: state });

  async function deploy(release: Release, version: string): Promise<void> {
    await cluster.stop(1);
    write('deployed', version);
    await cluster.restart([1], release);
    await expectState(version === 'first' ? {} : { notes: 0 });
  }

  async function expectBookedWithoutPrevious(): Promise<void> {
    await expect.poll(status, LONG_TIMEOUT).toMatch(new RegExp(`^(?!.*${WAITING}).*agree`, 's'));
    await deploy('current', 'alone');
    write('open', '');
    await expectState({ cents: { Due: 700, Paid: 300 } });
  }

  return { cluster, deploy, expectBookedWithoutPrevious };
}

test('each is converted once, and needs `previous` no more', { timeout: 900_000 }, async () => {
  const [store, restored] = [await temporaryFolder(), await temporaryFolder()];
  const { cluster, deploy, expectBookedWithoutPrevious } = await billing('--backup-store', store);
  await deploy(7, 'first');
  await cluster.ask(1, { command: { type: 'Order', ms: 1 }, idempotencyKey: 'order' });
  await deploy(7, 'third');
  expect(await cluster.call(1, '/v1/backups/full', {})).toMatchObject({ status: 200 });
  const target = join(restored, 'new');
  const restore = ['restore', '--backup-store', store, '--to', target, '--nodes', '1', '--cluster', 'again'];
  expect(await run(restore)).toMatchObject({ code: 0 });

  await deploy('current', 'third');
  await expect.poll(() => cluster.upgrade('finalize', 1)).toMatchObject({ code: 0 });

  const again = await billing('--cluster', 'again');
  cpSync(join(target, 'node-1'), again.cluster.folderOf(1), { recursive: true });
  await again.deploy('current', 'third');
  await Promise.all([expectBookedWithoutPrevious(), again.expectBookedWithoutPrevious()]);
});
