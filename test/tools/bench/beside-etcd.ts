/** etcd and Wavetank take turns under the same load, which asks the leaders: first three nodes of each, then one. */

import { execFileSync, spawnSync } from 'node:child_process';

import { openEtcdWire } from './etcd-wire.js';
import { openGrpcWire } from './grpc-wire.js';
import { offerLoad, type Offer } from './offered-load.js';
import type { Wire } from './service-task.js';
import { percentile, type Section } from './table.js';
import { startThreeEtcds, startThreeProcesses, type ThreeProcesses } from './three-processes.js';

/** Checkpoints and collections cost more in a store that has been in use. */
const FIRST_PUTS = 300_000;
const ROUNDS = 2;
/** The p99 of one steady window varies threefold, so each figure has seven, which is over 100 seconds. */
const STEADY_ROUNDS = 7;
const SECOND_PORT = 23_100;

/** A steady window is long enough for checkpoints and full collections. */
const OFFERS: readonly Offer[] = [
  { work: 'put', perSecond: 200, seconds: 15 },
  { work: 'put', perSecond: 1_500, seconds: 15 },
  { work: 'put', outstanding: 1, seconds: 3 },
  { work: 'put', outstanding: 64, seconds: 3 },
  { work: 'put', outstanding: 256, seconds: 10 },
  { work: 'get', perSecond: 1_000, seconds: 15 },
  { work: 'get', outstanding: 256, seconds: 3 },
  { work: 'transaction', outstanding: 64, seconds: 10 },
  { work: 'transaction', outstanding: 1, seconds: 3 },
];

interface System {
  readonly name: string;
  readonly cluster: ThreeProcesses;
  readonly wire: Wire;
}

interface Total {
  readonly windows: (readonly number[])[];
  failed: number;
  serverSeconds: number;
  loadSeconds: number;
}

type Row = readonly (string | number)[];

interface Contest {
  readonly rows: readonly Row[];
  readonly notes: readonly string[];
}

/** By the name of the system; undefined for one that is not installed. */
type Starts = Readonly<Record<string, () => Promise<ThreeProcesses | undefined>>>;

/** @param names the loads to measure; all by default. */
export async function benchEtcd(names?: readonly string[]): Promise<Section> {
  const offers = names?.map(offerNamed) ?? OFFERS;
  const clusters = await contest(offers, {
    etcd: () => startThreeEtcds(),
    'Wavetank, leaders spread': () => startThreeProcesses(),
    'Wavetank, leaders together': () => startThreeProcesses(['--set', 'leadersTogether=1'], SECOND_PORT),
  });
  const alone = await contestAlone(offers.filter(isSteady));
  return {
    title: 'Beside etcd, on this machine',
    columns: [
      '',
      'system',
      'seconds',
      'a second',
      'p50 ms',
      'p99 ms',
      'longest ms',
      'cores',
      'cores of the load',
      'failed',
    ],
    rows: [...clusters.rows, ...alone.rows],
    notes: [
      'Each row has all requests of its windows. At a fixed rate they arrive at random, and a latency counts from when a request was due.',
      'etcd gets unary calls, which are all that it has for these. Wavetank gets its batch streams.',
      ...clusters.notes,
      ...alone.notes,
    ],
  };
}

function nameOf({ work, perSecond, outstanding }: Offer): string {
  return `${work}, ${perSecond === undefined ? `${outstanding} outstanding` : `${perSecond} a second`}`;
}

function offerNamed(name: string): Offer {
  const offer = OFFERS.find((each) => nameOf(each) === name);
  if (offer !== undefined) return offer;
  throw new Error(`there is no row "${name}"; the rows are "${OFFERS.map(nameOf).join('", "')}"`);
}

/** One node of each system has a core to itself, and the load has the others. */
async function contestAlone(offers: readonly Offer[]): Promise<Contest> {
  if (offers.length === 0) return { rows: [], notes: [] };
  const [aloneOn, ...others] = allowedCores();
  if (aloneOn === undefined || others.length === 0)
    return { rows: [], notes: ['Single nodes were not measured: that needs `taskset` and two cores.'] };
  runOn(others);
  try {
    return await contest(offers, {
      'etcd, one node on a core': () => startThreeEtcds(aloneOn),
      'Wavetank, one node on a core': () => startThreeProcesses([], SECOND_PORT, { aloneOn }),
    });
  } finally {
    runOn([aloneOn, ...others]);
  }
}

/** Empty where there is no `taskset`. */
function allowedCores(): readonly number[] {
  const { status, stdout } = spawnSync('taskset', ['--pid', `${process.pid}`], { encoding: 'utf8' });
  const digits = status === 0 ? /[\da-f,]+$/.exec(stdout.trim())?.[0] : undefined;
  const bits = BigInt(`0x${digits?.replaceAll(',', '') ?? 0}`)
    .toString(2)
    .split('')
    .reverse();
  return bits.flatMap((bit, core) => (bit === '1' ? [core] : []));
}

function runOn(cores: readonly number[]): void {
  execFileSync('taskset', ['--all-tasks', '--cpu-list', '--pid', cores.join(), `${process.pid}`]);
}

async function contest(offers: readonly Offer[], starts: Starts): Promise<Contest> {
  const clusters: ThreeProcesses[] = [];
  const systems: System[] = [];
  const notes: string[] = [];
  try {
    for (const [name, start] of Object.entries(starts)) {
      const cluster = await start();
      if (cluster === undefined) {
        notes.push(`Not measured: ${name}. There is no program \`etcd\` on the PATH.`);
        continue;
      }
      clusters.push(cluster);
      const wire = await (name.startsWith('etcd')
        ? openEtcdWire(cluster.ports)
        : openGrpcWire(cluster.ports, { isRouted: true }));
      systems.push({ name, cluster, wire });
    }
    for (const { name, cluster, wire } of systems) {
      await offerLoad(wire, { work: 'put', outstanding: 256, count: FIRST_PUTS });
      const megabytes = Math.round((await cluster.residentBytes()) / 1e6);
      notes.push(
        `${name}: after ${FIRST_PUTS.toLocaleString('en')} puts the largest node has ${megabytes} MB.`,
      );
    }
    const rows: Row[] = [];
    for (const offer of offers) rows.push(...(await compare(systems, offer)));
    return { rows, notes };
  } finally {
    for (const { wire } of systems) wire.close();
    await Promise.all(clusters.map((cluster) => cluster.stop()));
  }
}

function isSteady({ perSecond }: Offer): boolean {
  return perSecond !== undefined;
}

async function compare(systems: readonly System[], offer: Offer): Promise<readonly Row[]> {
  const totals = new Map<System, Total>();
  for (const system of systems) {
    totals.set(system, { windows: [], failed: 0, serverSeconds: 0, loadSeconds: 0 });
    await offerLoad(system.wire, { ...offer, seconds: 2 });
  }
  const rounds = isSteady(offer) ? STEADY_ROUNDS : ROUNDS;
  for (let round = 0; round < rounds; round += 1) {
    for (const [{ cluster, wire }, total] of round % 2 === 0 ? totals : [...totals].reverse()) {
      const [servers, own] = [await cluster.cpuSeconds(), process.cpuUsage()];
      const { latenciesMs, failed } = await offerLoad(wire, offer);
      const { user, system } = process.cpuUsage(own);
      total.windows.push(latenciesMs);
      total.failed += failed;
      total.serverSeconds += (await cluster.cpuSeconds()) - servers;
      total.loadSeconds += (user + system) / 1e6;
    }
  }
  const seconds = rounds * (offer.seconds ?? 0);
  return [...totals].map(([{ name }, { windows, failed, serverSeconds, loadSeconds }]) => {
    const sorted = Float64Array.from(windows.flat()).sort();
    return [
      nameOf(offer),
      name,
      seconds,
      Math.round(sorted.length / seconds),
      percentile(sorted, 50).toFixed(1),
      Math.round(percentile(sorted, 99)),
      Math.round(percentile(sorted, 100)),
      (serverSeconds / seconds).toFixed(2),
      (loadSeconds / seconds).toFixed(2),
      failed,
    ];
  });
}
