/** One node with one thread beside one with two: requests a second, and what each thread pays for a request. */

import { fork } from 'node:child_process';
import { once } from 'node:events';
import { setTimeout as sleep } from 'node:timers/promises';
import { fileURLToPath } from 'node:url';

import { median, type Section } from './table.js';
import { THREAD_ROLES, totalOf } from './threads-cpu.js';
import { startLoad, type Load } from './threads-load.js';
import { medianOf, PARTITIONS, runRounds, withNodes, type Window } from './threads-nodes.js';
import { ALL_KEYS, type Protocol } from './threads-requests.js';

export const PROTOCOL_NAMES: Readonly<Record<Protocol, string>> = {
  frames: 'gRPC with frames',
  stream: 'gRPC without frames',
  rest: 'REST',
};
export const ONE_AND_TWO = [
  ['--threads', '1'],
  ['--threads', '2'],
];
export const COST_COLUMNS = ['µs: main', 'workers', 'V8', 'storage'];
export const COST_NOTE =
  "µs: processor time for a request. V8: its threads that compile and collect garbage. Storage: libuv's and LevelDB's.";

const ROUNDS = 5;
const MEASURED_MS = 1_500;

export function loadsOf(
  protocol: Protocol,
  outstanding = protocol === 'rest' ? 128 : 1_024,
): readonly Load[] {
  return (['put', 'get'] as const).map((operation) => ({ protocol, operation, outstanding }));
}

export function costCells({ cost }: Window): readonly string[] {
  return THREAD_ROLES.map((role) => cost[role].toFixed(1));
}

export async function benchThreads(protocol: Protocol): Promise<Section> {
  const loads = loadsOf(protocol);
  const rows = await withNodes(1, ONE_AND_TWO, async (all) => {
    const made: Section['rows'][number][] = [];
    for (const load of loads) {
      const rounds = await runRounds(all, load, ROUNDS, MEASURED_MS);
      made.push(
        ...rounds.map((windows, i) =>
          rowOf(`${load.operation}, --threads ${i + 1}`, windows, rounds[0] ?? []),
        ),
      );
    }
    return made;
  });
  return {
    title: `Threads: one node, ${PROTOCOL_NAMES[protocol]}, ${loads[0]?.outstanding} outstanding requests`,
    columns: [
      '',
      'a second',
      'least',
      'most',
      'ratio',
      ...COST_COLUMNS,
      'cores: node',
      'generator',
      'on workers',
    ],
    rows,
    notes: [
      `The median of ${ROUNDS} alternating windows of ${MEASURED_MS / 1_000} s; the ratio is the median of the rounds' ratios. Gets are linearizable; every answer is a success.`,
      `${COST_NOTE} On workers: of ${PARTITIONS} partitions.`,
      `Against a server that does nothing the generator reaches ${(await ratesOfGenerator(protocol, loads)).join(' and ')} a second.`,
    ],
  };
}

function rowOf(name: string, windows: readonly Window[], base: readonly Window[]): Section['rows'][number] {
  const window = medianOf(windows);
  const rates = windows.map(({ perSecond }) => perSecond);
  return [
    name,
    ...[window.perSecond, Math.min(...rates), Math.max(...rates)].map(Math.round),
    median(rates.map((rate, round) => rate / (base[round] as Window).perSecond)).toFixed(2),
    ...costCells(window),
    ((totalOf(window.cost) * window.perSecond) / 1e6).toFixed(2),
    window.generatorCores.toFixed(2),
    window.onWorkers,
  ];
}

async function ratesOfGenerator(protocol: Protocol, loads: readonly Load[]): Promise<readonly string[]> {
  const server = fork(fileURLToPath(new URL('./threads-null-server.js', import.meta.url)), [protocol]);
  try {
    const [port] = (await once(server, 'message')) as [number];
    const rates: string[] = [];
    for (const load of loads) {
      const running = startLoad([{ port, keys: ALL_KEYS }], load);
      await sleep(300);
      const [before, startedAt] = [running.answered(), performance.now()];
      await sleep(700);
      const perSecond = (1_000 * (running.answered() - before)) / (performance.now() - startedAt);
      rates.push(`${Math.round(perSecond)} ${load.operation}s`);
      await running.stop();
    }
    return rates;
  } finally {
    server.disconnect();
  }
}
