import { expect, it } from 'vitest';
import { defineProcesses } from '../../../../runtime-node/processes/index.js';
import { inOwnTask } from '../../../../runtime-node/adapter/support/own-task.js';
import { chooseProfile } from '../../../../sim/system/choose-profile.js';
import { runSystem } from '../../../../sim/system/run.js';
import { useFolder } from './support.js';

const folder = useFolder();

/** What a server's monitors show after ten connections with one write each have arrived together. */
async function monitorsWith(cost: { eventUs?: number }): Promise<Record<string, unknown>> {
  const server = await folder.program(`import net from 'node:net';
    import { monitorEventLoopDelay } from 'node:perf_hooks';
    const delays = monitorEventLoopDelay();
    delays.enable();
    net.createServer((socket) => socket.resume()).listen(80);
    await sleep(1_000);
    note({ ...performance.eventLoopUtilization(), longestMs: delays.max / 1e6 });`);
  const client = await folder.program(`import net from 'node:net';
    await sleep(100);
    for (let i = 0; i < 10; i += 1) net.connect(80, 'server').write('x');`);
  let seen = {};
  const system = defineProcesses({
    name: 'costs',
    processes: { server, client },
    watch: () => ({ note: (fact) => void (seen = fact) }),
  });
  const calm = chooseProfile(system, 'calm').storm(1);
  const network = { ...calm.network, minDelayUs: 100, maxDelayUs: 100, slowChance: 0 };
  await inOwnTask(() => runSystem(system, { ...calm, network, host: { ...calm.host, ...cost } }));
  return seen;
}

it('a program pays for each connection and each read, and its event loop shows that', async () => {
  const { active, utilization, longestMs } = await monitorsWith({ eventUs: 10_000 });

  expect(active).toBe(200);
  expect(utilization).toBeCloseTo(0.2, 1);
  expect(longestMs).toBeGreaterThan(80);
});

it('without a cost of events, the event loop of a program is idle', async () => {
  const { active, utilization, longestMs } = await monitorsWith({});

  expect([active, utilization, Math.round(Number(longestMs))]).toEqual([0, 0, 10]);
});
