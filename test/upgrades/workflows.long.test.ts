/** Real processes of release 0.2.0 leave runs at every kind of step. They go on under this version. */

import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, onTestFailed, onTestFinished, test } from 'vitest';

import { defineEntity } from '../../core/index.js';
import { createClient } from '../../runtime-node/client/index.js';
import type { ShownRevision } from '../../runtime-node/store/protocol/entity-views.js';
import { createRealCluster } from '../integration/real-cluster.js';
import { temporaryFolder } from '../runtime-node/adapter/support/temporary-folder.js';
import { untilLevel } from './level.js';
import { CURRENT, run } from './program.js';
import { releaseProgram } from './release.js';
import { sourceOf, startService, STOPS, type Stop } from './workflows.js';

const NODES = [1, 2, 3];
const LONG_TIMEOUT = { timeout: 120_000 };
const ALL_STOPS = Object.keys(STOPS) as Stop[];
/** Enough for each partition to have one. */
const RELAYS = ['a', 'b', 'c', 'd', 'e', 'f', 'g', 'h'];
const CHARGES: Partial<Record<Stop, object>> = {
  effect: { held: 1 },
  all: { first: 1, held: 1, last: 1 },
  signal: { held: 1 },
};

const [order, relay] = ['order', 'relay'].map((name) =>
  defineEntity<{ output?: unknown; isDone?: true }, object, unknown>({ name, initial: {}, receive() {} }),
) as [Workflow, Workflow];
type Workflow = ReturnType<typeof defineEntity<{ output?: unknown; isDone?: true }, object, unknown>>;

test('workflows that d1c15009 left half way finish after an upgrade, each charged once', async () => {
  const service = await startService();
  onTestFinished(() => service.close());
  const file = join(await temporaryFolder(), 'orders.mjs');
  writeFileSync(file, sourceOf(service.url));
  const flags = ['--partitions', '3', '--system', file, '--set', 'entityTimeLimitMs=2000'];
  const cluster = await createRealCluster(3, 3, flags);
  onTestFinished(() => cluster.destroy());
  onTestFailed(() => void process.stderr.write(cluster.logs()));
  const { endpoints } = cluster;
  await using client = createClient({ endpoints, timeoutMs: LONG_TIMEOUT.timeout, routed: false });
  const stored = async (id: string): Promise<Partial<ShownRevision>> =>
    (await fetch(`${endpoints[0]}/v1/entities/order/${id}`)).json() as Promise<ShownRevision>;
  const eachOf = (batch: string, work: (id: string, stop: Stop) => Promise<unknown>): Promise<unknown> =>
    Promise.all(ALL_STOPS.map((stop) => work(`${batch}-${stop}`, stop)));

  /** All nodes run the release. */
  const leaveHalfWay = (batch: string, sleepMs: number): Promise<unknown> =>
    eachOf(batch, async (id, stop) => {
      await client.entity(order, id).ask({ start: { stop, sleepMs } });
      if (stop === 'signal') await client.entity(order, id).ask({ signal: 'early' });
      await expect.poll(async () => isAt(stop, await stored(id)), LONG_TIMEOUT).toBe(true);
      if (CHARGES[stop]) await expect.poll(() => service.keysOf(id), LONG_TIMEOUT).toHaveProperty('held');
    });
  const letGo = (batch: string): Promise<unknown> =>
    eachOf(batch, async (id, stop) => {
      service.release(id);
      if (stop === 'receive' || stop === 'all') await client.entity(order, id).ask({ signal: 'go' });
    });
  const outputOf = (type: Workflow, id: string) =>
    expect.poll(async () => (await client.entity(type, id).read())?.state.output, LONG_TIMEOUT);
  const expectDone = (batch: string): Promise<unknown> =>
    eachOf(batch, (id, stop) => outputOf(order, id).toEqual(STOPS[stop]));
  const relayed: string[] = [];
  /** Each relay makes one step with the versions that run now. */
  async function goOn(): Promise<void> {
    const step = `step ${relayed.length}`;
    relayed.push(step);
    for (const id of RELAYS) await client.entity(relay, id).ask({ signal: step });
    for (const id of RELAYS) await expect.poll(() => service.keysOf(id)[step], LONG_TIMEOUT).toBe(1);
  }
  async function startAll(program: string): Promise<void> {
    await Promise.all(NODES.map((node) => cluster.kill(node)));
    for (const node of NODES) {
      cluster.setProgram(node, program);
      cluster.start(node);
    }
    await untilLevel(cluster, NODES);
  }
  await startAll(releaseProgram(3));
  for (const id of RELAYS) await client.entity(relay, id).ask({ start: null });

  await goOn();
  await Promise.all([leaveHalfWay('pending', 8_000), leaveHalfWay('finalized', 20_000)]);

  await startAll(CURRENT);
  await goOn();
  await letGo('pending');
  await expectDone('pending');
  const wavetank = (...args: string[]) =>
    run([...args, '--endpoints', endpoints.join(','), '--timeout', `${LONG_TIMEOUT.timeout}`]);
  expect((await wavetank('workflow', 'show', 'order/finalized-all')).text).toMatch(
    /^running[^]*1\.0\.0 +call pay +ended[^]*1\.2\.0 +receive +open/,
  );
  expect(
    (await wavetank('workflow', 'list', 'order', '--prefix', 'pending', '--status', 'done')).text,
  ).toContain(`${ALL_STOPS.length} runs`);
  const finalized = await wavetank('upgrade', 'finalize');
  expect(finalized.code, finalized.text).toBe(0);
  await goOn();
  await letGo('finalized');
  await expectDone('finalized');
  for (const id of RELAYS) await client.entity(relay, id).ask({ signal: 'end' });

  for (const id of RELAYS) {
    await outputOf(relay, id).toEqual(relayed);
    expect(service.keysOf(id)).toEqual(Object.fromEntries(relayed.map((step) => [step, 1])));
  }
  for (const batch of ['pending', 'finalized'])
    for (const stop of ALL_STOPS)
      expect(service.keysOf(`${batch}-${stop}`), stop).toEqual({ before: 1, ...CHARGES[stop], after: 1 });
  expect(cluster.logs()).not.toMatch(/malformed|"level":"fatal"/);
});

/** Whether a run is at this stop, by the release's record. A sleep may already be over on a slow computer. */
function isAt(stop: Stop, { state, outbox = [] }: Partial<ShownRevision>): boolean {
  const { steps = {}, isDone } = (state ?? {}) as { steps?: Record<string, object>; isDone?: true };
  if (stop === 'stuck') return outbox[0]?.error?.includes('a mistake') === true;
  if (stop === 'call') return outbox[0]?.kind === 'call' && outbox[0].error !== undefined;
  if (stop === 'all') return 'endedAt' in (steps['1.0.0'] ?? {});
  return '1' in steps || (stop === 'sleep' && isDone === true);
}
