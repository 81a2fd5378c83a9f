/** The programs of the guide for users of etcd, and three real nodes, for `wavetank sim --system`. */

import { rmSync } from 'node:fs';
import { join } from 'node:path';

import { cluster, defineProcesses, program, type ProcessSystem } from '../../runtime-node/processes/index.js';
import { FIRST_DAY, firstDayChecks, saveFirstDay } from './first-day.js';

/** The length of a run grows with the lease, so it is shorter than in the guide. */
const LEASE_MS = 1_000;

const folder = saveFirstDay();
process.once('exit', () => rmSync(folder, { recursive: true }));

const nodes = await cluster(3);
const env = {
  LEASE_MS: String(LEASE_MS),
  WAVETANK_ENDPOINTS: Object.keys(nodes)
    .map((host) => `http://${host}:2070`)
    .join(),
};
const users = await Promise.all(
  Object.entries(FIRST_DAY).map(
    async ([host, [file, ...argv]]) => [host, await program(join(folder, file), { argv, env })] as const,
  ),
);

export const system: ProcessSystem = defineProcesses({
  name: 'first-day',
  processes: { ...nodes, ...Object.fromEntries(users) },
  paceMs: LEASE_MS,
  watch() {
    const checks = firstDayChecks();
    return {
      logLine: ({ process: host, text }) => (host in FIRST_DAY ? checks.printed(host, text) : undefined),
      faultsEnded: () => checks.demandProgress(),
      unfinished: () => checks.unfinished(),
    };
  },
});
