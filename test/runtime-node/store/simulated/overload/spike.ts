/** Runs the real client and three real nodes under phases of load, in virtual time. Only the cost of the nodes' work is a model. */

import { extname } from 'node:path';
import { fileURLToPath } from 'node:url';
import { defineProcesses } from '../../../../../runtime-node/processes/index.js';
import { programOf } from '../../../../../runtime-node/tester/programs/program.js';
import { nodePrograms, ownCode } from '../../../../../runtime-node/store/simulated/cluster.js';
import { inOwnTask } from '../../../../../runtime-node/adapter/support/own-task.js';
import { chooseProfile } from '../../../../../sim/system/choose-profile.js';
import { runSystem, type Report } from '../../../../../sim/system/run.js';

export interface Phase {
  readonly perSecond: number;
  readonly seconds: number;
}

export interface Plan {
  readonly endpoints: readonly string[];
  readonly phases: readonly Phase[];
  /** The nodes have their leaders by then. */
  readonly beginMs: number;
  readonly timeoutMs: number;
  readonly leaseMs: number;
  /** The number of client objects among which the load is spread. */
  readonly clients: number;
}

type Ending = 'ok' | 'refused' | 'unknown';
export type Noted = { readonly put: Ending; readonly begunMs: number } | { readonly keptLocks: number };

/** For each ending of a put, how many of those that began in each second had it. */
export interface Served extends Record<Ending, number[]> {
  readonly keptLocks: number | undefined;
  readonly report: Report;
}

/** The cost of a read from a socket, and of accepting a connection. `costs.ts` has the others. */
const EVENT_US = 500;

const beside = (name: string): string =>
  fileURLToPath(new URL(`./${name}${extname(import.meta.url)}`, import.meta.url));

export async function runPhases(phases: readonly Phase[], seed = 1): Promise<Served> {
  const nodes = nodePrograms(3, { preload: [beside('costs')], env: { WAVETANK_PARTITIONS: '3' } }, true);
  const endpoints = Object.keys(nodes).map((host) => `http://${host}:2070`);
  const plan: Plan = { endpoints, phases, beginMs: 4_000, timeoutMs: 1_000, leaseMs: 5_000, clients: 4 };
  // A program that is not under test has no costs, so it can outrun the nodes.
  const clientOf = (name: string) =>
    programOf(
      { ...ownCode('client-program'), file: beside(name) },
      { argv: [JSON.stringify(plan)] },
      { isUnderTest: false },
    );
  const seconds = phases.reduce((sum, phase) => sum + phase.seconds, 0);
  const zeros = (): number[] => new Array<number>(seconds).fill(0);
  const endings = { ok: zeros(), refused: zeros(), unknown: zeros() };
  let keptLocks: number | undefined;
  const system = defineProcesses<Noted>({
    name: 'overload',
    processes: { ...nodes, load: clientOf('load'), bystander: clientOf('bystander') },
    paceMs: 100,
    watch: () => ({
      note(fact) {
        if ('keptLocks' in fact) return void (keptLocks = fact.keptLocks);
        const second = Math.min(seconds - 1, Math.floor((fact.begunMs - plan.beginMs) / 1_000));
        endings[fact.put][second] = (endings[fact.put][second] ?? 0) + 1;
      },
    }),
  });
  const calm = chooseProfile(system, 'calm').storm(seed);
  const endMs = plan.beginMs + 1_000 * seconds + 2 * plan.timeoutMs;
  const report = await inOwnTask(() =>
    runSystem(system, {
      ...calm,
      network: { ...calm.network, minDelayUs: 100, maxDelayUs: 300, slowChance: 0 },
      disk: { ...calm.disk, minSyncUs: 500, maxSyncUs: 1_500, slowChance: 0 },
      clocks: { maxDriftPpm: 0, maxWallOffsetMs: 0 },
      host: { turnUs: 0, restartMs: 400, eventUs: EVENT_US },
      calm: { ...calm.calm, atMs: endMs },
      minimumMs: endMs,
      budgets: { ...calm.budgets, maxEvents: 2_000_000 },
    }),
  );
  return { ...endings, keptLocks, report };
}
