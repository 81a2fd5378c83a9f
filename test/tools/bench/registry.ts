/** Does a renewal in the registry template get dearer with the number of hosts and watchers? Linux only. */

import { mkdirSync, mkdtempSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { projectFiles } from '../../../runtime-node/cli/sim/new-files.js';
import { createReplicatedClient } from '../../../runtime-node/wavetank.js';
import { createRealCluster, MAIN, type RealCluster } from '../../integration/real-cluster.js';

/** Each watcher has a service of its own. */
const SIZES = [
  { hosts: 2_000, watchers: 100 },
  { hosts: 200_000, watchers: 1_000 },
];
const LOADERS = 256;
/** An idle watch has reached its longest wait by then. */
const SETTLE_MS = 25_000;
const ROUNDS = 400;
const ROUND_MS = 100;
const RENEWALS_IN_ROUND = 10;

export interface Measured {
  readonly name: string;
  readonly hosts: number;
  readonly cpuUs: number;
  readonly perSecond: number;
  readonly cluster: RealCluster;
}

export async function measureRegistry(
  cpuUsOf: (cluster: RealCluster) => number,
  report: (measured: Measured) => void,
): Promise<void> {
  const folder = mkdtempSync(join(tmpdir(), 'wavetank-registry-'));
  const root = join(MAIN, '../../../..');
  mkdirSync(join(folder, 'node_modules'));
  symlinkSync(root, join(folder, 'node_modules/wavetank'));
  symlinkSync(join(root, 'node_modules/fast-check'), join(folder, 'node_modules/fast-check'));
  const file = join(folder, 'service.ts');
  writeFileSync(file, projectFiles('new', 'replicated-registry', '*')['service.ts'] as string);
  try {
    for (const { hosts, watchers } of SIZES) {
      const cluster = await createRealCluster(3, 3, ['--system', file]);
      const client = createReplicatedClient({ endpoints: cluster.endpoints, version: 1 });
      const renew = (n: number): Promise<unknown> => {
        const host = { id: `host-${n}`, service: `service-${n % watchers}`, address: `10.0.${n}:80` };
        return client.send({ type: 'Renew', ...host, ttlMs: 3_600_000 }, { timeoutMs: 120_000 });
      };
      const renewInRounds = async (rounds: number): Promise<void> => {
        for (let first = 0; first < rounds * RENEWALS_IN_ROUND; first += RENEWALS_IN_ROUND) {
          const renewals = Array.from({ length: RENEWALS_IN_ROUND }, (_, i) =>
            renew(((first + i) * 7_919) % hosts),
          );
          await Promise.all([sleep(ROUND_MS), ...renewals]);
        }
      };
      try {
        for (const node of [1, 2, 3]) cluster.start(node);
        let loaded = 0;
        const load = async (): Promise<void> => {
          while (loaded < hosts) await renew(loaded++);
        };
        await Promise.all(Array.from({ length: LOADERS }, load));
        const ends: Promise<unknown>[] = [];
        for (let service = 0; service < watchers; service += 1) {
          const watch = client.watch('hosts', `service-${service}`);
          await watch.next();
          ends.push(watch.next());
        }
        await renewInRounds(SETTLE_MS / ROUND_MS);
        const cpu = cpuUsOf(cluster);
        const startedAt = performance.now();
        await renewInRounds(ROUNDS);
        const count = ROUNDS * RENEWALS_IN_ROUND;
        const perSecond = (1_000 * count) / (performance.now() - startedAt);
        const name = `renewal, ${watchers} watchers`;
        report({ name, hosts, cpuUs: (cpuUsOf(cluster) - cpu) / count, perSecond, cluster });
        await client.close();
        await Promise.all(ends);
      } finally {
        await client.close();
        await cluster.destroy();
      }
    }
  } finally {
    rmSync(folder, { recursive: true });
  }
}
