/** Real processes of releases 0.3.0 to 0.8.0 leave runs at every kind of stop. Half of them go on while the upgrade is pending, and half after it. */

import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, onTestFailed, onTestFinished, test } from 'vitest';

import { defineWorkflow } from '../../core/index.js';
import { createClient } from '../../runtime-node/client/index.js';
import { createRealCluster } from '../integration/real-cluster.js';
import { temporaryFolder } from '../runtime-node/adapter/support/temporary-folder.js';
import { untilLevel } from './level.js';
import { CURRENT, run } from './program.js';
import { NEWEST_RELEASE, releaseProgram } from './release.js';
import { OUTCOMES, sourceOf, type Stop } from './runs.js';
import { startService } from './workflows.js';

const NODES = [1, 2, 3];
const LONG_TIMEOUT = { timeout: 120_000, interval: 250 };
const STOPS = Object.keys(OUTCOMES) as Stop[];
const BATCHES = ['pending', 'finalized'];
const IN_RECEIVE: readonly Stop[] = ['receive', 'all', 'race', 'beforeChild', 'journal'];
const FAILED: readonly Stop[] = ['failed', 'failedInBranch'];

const [order, bill] = ['order', 'bill'].map((name) =>
  defineWorkflow<unknown, unknown, string>({ name, run: ({ sleep }) => sleep(1) }),
) as [Workflow, Workflow];
type Workflow = ReturnType<typeof defineWorkflow<unknown, unknown, string>>;

test.each([4, 5, 6, 7, 8, 9] as const)(
  'runs that the release of cluster version %i left at every kind of stop finish after an upgrade, each charged once',
  { timeout: 900_000 },
  async (release) => {
    const service = await startService();
    onTestFinished(() => service.close());
    const file = join(await temporaryFolder(), 'orders.mjs');
    const flags = ['--partitions', '3', '--system', file, '--set', 'entityTimeLimitMs=2000'];
    const cluster = await createRealCluster(3, 3, flags);
    onTestFinished(() => cluster.destroy());
    onTestFailed(() => void process.stderr.write(cluster.logs()));
    const { endpoints } = cluster;
    await using client = createClient({ endpoints, timeoutMs: LONG_TIMEOUT.timeout, routed: false });
    const runOf = (id: string) => client.workflow(order, id);
    const eachOf = (batches: string[], stops: Stop[], work: (id: string, stop: Stop) => Promise<unknown>) =>
      Promise.all(batches.flatMap((batch) => stops.map((stop) => work(`${batch}-${stop}`, stop))));
    const untilCharged = (id: string, step: string) =>
      expect.poll(() => service.keysOf(id), LONG_TIMEOUT).toHaveProperty(step);
    const untilRun = (id: string, fields: object, type = order) =>
      expect
        .poll(() => client.workflow(type, id).describe({ open: true }), LONG_TIMEOUT)
        .toMatchObject(fields);
    const WAITS = { steps: expect.arrayContaining([expect.objectContaining({ what: 'receive' })]) };
    const stuckFor = (words: string) => ({ stuck: [{ error: expect.stringContaining(words) }] });

    async function startRelease(hasWrongStep: boolean): Promise<void> {
      writeFileSync(file, sourceOf(service.url, hasWrongStep));
      for (const node of NODES) {
        cluster.setProgram(node, releaseProgram(release));
        cluster.start(node);
      }
      await untilLevel(cluster, NODES);
    }
    async function leaveAtStop(id: string, stop: Stop): Promise<void> {
      await runOf(id).start({ stop, round: 0 });
      if (stop === 'cancelledInCleanUp' || stop === 'cancelledInChild') {
        await untilRun(id, WAITS, stop === 'cancelledInChild' ? bill : order);
        await runOf(id).cancel();
      }
      if (OUTCOMES[stop].charged.includes('held')) await untilCharged(id, 'held');
      if (IN_RECEIVE.includes(stop)) await untilRun(id, WAITS);
      // Since 0.4.0, a run waits for the call beside a branch that has thrown.
      if (stop === 'failedInBranch' && release >= 5) service.release(id);
      if (FAILED.includes(stop)) await untilRun(id, { status: 'failed' });
      if (stop === 'stuckMessage') await untilRun(id, stuckFor('ledger'));
      if (stop === 'uncancellable') await runOf(id).cancel();
      if (stop === 'journal')
        expect((await client.entity(order, id).read())?.state).toHaveProperty('journalBytes');
    }
    async function letGo(id: string, stop: Stop): Promise<void> {
      if (IN_RECEIVE.includes(stop)) await runOf(id).signal('go');
      if (FAILED.includes(stop)) await runOf(id).resume();
      service.release(id);
      const { output } = OUTCOMES[stop] as { readonly output?: unknown };
      await untilRun(id, output === undefined ? { status: 'cancelled' } : { status: 'done', output });
    }

    await startRelease(false);
    await eachOf(BATCHES, ['wrongCode'], leaveAtStop);
    await Promise.all(NODES.map((node) => cluster.kill(node)));
    await startRelease(true);
    await eachOf(BATCHES, STOPS, async (id, stop) => {
      if (stop !== 'wrongCode') return leaveAtStop(id, stop);
      service.release(id);
      await untilRun(id, stuckFor('sleep'));
    });
    // These runs wait only for the timeout of their call. On a slow computer that is over before the upgrade, as is the sleep.
    await eachOf(BATCHES, ['cancelledInCall'], async (id) => {
      await untilCharged(id, 'unanswered');
      await runOf(id).cancel();
    });
    for (const nodes of release === NEWEST_RELEASE ? NODES.map((node) => [node]) : [NODES]) {
      await Promise.all(nodes.map((node) => cluster.kill(node)));
      for (const node of nodes) {
        cluster.setProgram(node, CURRENT);
        cluster.start(node);
      }
      await untilLevel(cluster, NODES);
    }
    await eachOf(
      ['pending'],
      STOPS.filter((stop) => stop !== 'sleep'),
      letGo,
    );
    const finalized = await run([
      'upgrade',
      'finalize',
      '--endpoints',
      endpoints.join(','),
      '--timeout',
      `${LONG_TIMEOUT.timeout}`,
    ]);
    expect(finalized.code, finalized.text).toBe(0);
    await Promise.all([eachOf(['finalized'], STOPS, letGo), letGo('pending-sleep', 'sleep')]);

    for (const batch of BATCHES)
      for (const stop of STOPS) {
        const once = Object.fromEntries(['before', ...OUTCOMES[stop].charged].map((step) => [step, 1]));
        expect(service.keysOf(`${batch}-${stop}`), `${batch}-${stop}`).toEqual(once);
      }
    expect(cluster.logs()).not.toMatch(/malformed|"level":"fatal"/);
  },
);
