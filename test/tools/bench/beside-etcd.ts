/** etcd and Wavetank take turns under the same load, which asks the leaders: first three nodes of each, then one. */

import { execFileSync, spawnSync } from 'node:child_process';
import { setTimeout as sleep } from 'node:timers/promises';

import { openClientBanks } from './client-banks.js';
import { offerCalls } from './closed-loop.js';
import {
  openClientContenders,
  openEtcdContenders,
  type Contenders,
  type ContentionOffer,
} from './contention.js';
import { openEtcdBanks } from './etcd-bank.js';
import { openEtcdWire } from './etcd-wire.js';
import { openGrpcWire } from './grpc-wire.js';
import { offerLoad, type Answers, type Offer } from './offered-load.js';
import type { Wire } from './service-task.js';
import { percentile, type Section } from './table.js';
import { startThreeEtcds, startThreeProcesses, type ThreeProcesses } from './three-processes.js';
import { checkSum, offerTransfers, openAccounts, type Banks, type TransferOffer } from './transfers.js';

/** Checkpoints and collections cost more in a store that has been in use. */
const FIRST_PUTS = 300_000;
const ROUNDS = 2;
/** The p99 of one steady window varies threefold, so each figure has seven, which is over 100 seconds. */
const STEADY_ROUNDS = 7;
const WARM_UP_SECONDS = 2;
/** A new cluster gets this long to settle, and is then measured for as long. */
const IDLE_SECONDS = 20;
const SECOND_PORT = 23_100;

type AnyOffer = Offer | TransferOffer | ContentionOffer;

/** A steady window is long enough for checkpoints and full collections. */
const OFFERS: readonly AnyOffer[] = [
  { work: 'put', perSecond: 200, seconds: 15 },
  { work: 'put', perSecond: 1_500, seconds: 15 },
  { work: 'put', outstanding: 1, seconds: 3 },
  { work: 'put', outstanding: 64, seconds: 3 },
  { work: 'put', outstanding: 256, seconds: 10 },
  { work: 'get', perSecond: 1_000, seconds: 15 },
  { work: 'get', outstanding: 256, seconds: 3 },
  { work: 'transaction', outstanding: 64, seconds: 10 },
  { work: 'transaction', outstanding: 1, seconds: 3 },
  { work: 'transfer', keys: 10_000, outstanding: 64, seconds: 5 },
  { work: 'transfer', keys: 16, outstanding: 64, seconds: 5 },
  { work: 'lock', outstanding: 2, seconds: 5 },
  { work: 'lock', outstanding: 50, seconds: 5 },
  { work: 'counter', outstanding: 2, seconds: 5 },
  { work: 'counter', outstanding: 50, seconds: 5 },
  { work: 'counter', outstanding: 200, seconds: 5 },
];

const TRANSFER_NOTES: readonly string[] = [
  'Transfers reach Wavetank through its TypeScript client, over HTTP. Only committed ones count, and the sum of the balances was unchanged.',
  'After a conflict, a transfer in etcd is retried without limit, and a session up to ten times. A script that is aborted has failed.',
];

const CONTENTION_NOTE =
  'One lock and one counter reach Wavetank through its TypeScript client, over HTTP. The rate of a lock is that of its hand-overs.';

interface System {
  readonly name: string;
  readonly cluster: ThreeProcesses;
  readonly wire: Wire;
}

/** What one row measures. */
interface Contestant {
  readonly name: string;
  readonly cluster: ThreeProcesses;
  readonly load: (seconds: number) => Promise<Answers>;
}

interface Total {
  readonly windows: (readonly number[])[];
  failed: number;
  late: number;
  /** With the wait for the last answers of each window. */
  busySeconds: number;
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

/** @param names the loads to measure, each a row or a kind of work; all by default. */
export async function benchEtcd(names?: readonly string[]): Promise<Section> {
  const offers = names?.flatMap(offersNamed) ?? OFFERS;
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
      ...(offers.some(({ work }) => work === 'transfer') ? TRANSFER_NOTES : []),
      ...(offers.some(isContention) ? [CONTENTION_NOTE] : []),
      ...clusters.notes,
      ...alone.notes,
    ],
  };
}

function nameOf(offer: AnyOffer): string {
  if (offer.work === 'transfer') return `transfer on ${offer.keys} keys, ${offer.outstanding} outstanding`;
  if (isContention(offer)) return `one ${offer.work}, ${offer.outstanding} clients`;
  const { work, perSecond, outstanding } = offer;
  return `${work}, ${perSecond === undefined ? `${outstanding} outstanding` : `${perSecond} a second`}`;
}

function offersNamed(name: string): readonly AnyOffer[] {
  const offers = OFFERS.filter((offer) => nameOf(offer) === name || offer.work === name);
  if (offers.length > 0) return offers;
  throw new Error(`there is no row "${name}"; the rows are "${OFFERS.map(nameOf).join('", "')}"`);
}

/** One node of each system has a core to itself, and the load has the others. */
async function contestAlone(offers: readonly AnyOffer[]): Promise<Contest> {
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

async function contest(offers: readonly AnyOffer[], starts: Starts): Promise<Contest> {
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
      const wire = await (isEtcd(name)
        ? openEtcdWire(cluster.ports)
        : openGrpcWire(cluster.ports, { isRouted: true }));
      systems.push({ name, cluster, wire });
    }
    notes.push(...(await Promise.all(systems.map(describeIdleCpu))));
    for (const { name, cluster, wire } of systems) {
      await offerLoad(wire, { work: 'put', outstanding: 256, count: FIRST_PUTS });
      const megabytes = Math.round((await cluster.residentBytes()) / 1e6);
      notes.push(
        `${name}: after ${FIRST_PUTS.toLocaleString('en')} puts the largest node has ${megabytes} MB.`,
      );
    }
    const rows: Row[] = [];
    for (const offer of offers)
      rows.push(
        ...(await (offer.work === 'transfer'
          ? compareTransfers(systems, offer)
          : isContention(offer)
            ? compareContenders(systems, offer)
            : compareWires(systems, offer))),
      );
    return { rows, notes };
  } finally {
    for (const { wire } of systems) wire.close();
    await Promise.all(clusters.map((cluster) => cluster.stop()));
  }
}

async function describeIdleCpu({ name, cluster }: System): Promise<string> {
  await sleep(1_000 * IDLE_SECONDS);
  const before = await cluster.cpuSeconds();
  await sleep(1_000 * IDLE_SECONDS);
  const share = ((await cluster.cpuSeconds()) - before) / IDLE_SECONDS / cluster.ports.length;
  return `${name}: an idle node uses ${(100 * share).toFixed(1)} % of a core.`;
}

function isEtcd(name: string): boolean {
  return name.startsWith('etcd');
}

function isContention(offer: AnyOffer): offer is ContentionOffer {
  return offer.work === 'lock' || offer.work === 'counter';
}

function isSteady(offer: AnyOffer): boolean {
  return 'perSecond' in offer;
}

function compareWires(systems: readonly System[], offer: Offer): Promise<readonly Row[]> {
  const contestants = systems.map(({ name, cluster, wire }): Contestant => ({
    name,
    cluster,
    load: (seconds) => offerLoad(wire, { ...offer, seconds }),
  }));
  return compare(contestants, offer);
}

/** Each way to transfer has accounts of its own, so that a wrong sum shows which way is at fault. */
async function compareTransfers(systems: readonly System[], offer: TransferOffer): Promise<readonly Row[]> {
  const opened: Banks[] = [];
  const contestants: (Contestant & { readonly check: () => Promise<void> })[] = [];
  try {
    for (const { name: system, cluster } of systems) {
      const banks = isEtcd(system) ? await openEtcdBanks(cluster.ports) : openClientBanks(cluster.ports);
      opened.push(banks);
      for (const [way, bank] of Object.entries(banks.byWay)) {
        const name = `${system}, ${way}`;
        const accounts = await openAccounts(bank, `account-${contestants.length}`, offer.keys);
        contestants.push({
          name,
          cluster,
          load: (seconds) => offerTransfers(bank, accounts, { ...offer, seconds }),
          check: () => checkSum(bank, accounts, name),
        });
      }
    }
    const rows = await compare(contestants, offer);
    for (const { check } of contestants) await check();
    return rows;
  } finally {
    for (const banks of opened) await banks.close();
  }
}

async function compareContenders(
  systems: readonly System[],
  offer: ContentionOffer,
): Promise<readonly Row[]> {
  const opened: Contenders[] = [];
  const contestants: Contestant[] = [];
  try {
    for (const { name, cluster } of systems) {
      const all = isEtcd(name)
        ? await openEtcdContenders(cluster.ports, offer)
        : openClientContenders(cluster.ports, offer);
      opened.push(all);
      for (const [way, one] of Object.entries(all.byWay)) {
        const load = (seconds: number): Promise<Answers> =>
          offerCalls((client) => one.call(client), { ...offer, seconds });
        contestants.push({ name: `${name}, ${way}`, cluster, load });
      }
    }
    const rows = await compare(contestants, offer);
    for (const { byWay } of opened) for (const one of Object.values(byWay)) await one.check();
    return rows;
  } finally {
    for (const all of opened) await all.close();
  }
}

async function compare(contestants: readonly Contestant[], offer: AnyOffer): Promise<readonly Row[]> {
  const totals = new Map<Contestant, Total>();
  for (const contestant of contestants) {
    totals.set(contestant, {
      windows: [],
      failed: 0,
      late: 0,
      busySeconds: 0,
      serverSeconds: 0,
      loadSeconds: 0,
    });
    await contestant.load(WARM_UP_SECONDS);
  }
  const { seconds: windowSeconds = 0 } = offer;
  const rounds = isSteady(offer) ? STEADY_ROUNDS : ROUNDS;
  for (let round = 0; round < rounds; round += 1) {
    for (const [{ cluster, load }, total] of round % 2 === 0 ? totals : [...totals].reverse()) {
      const [servers, own, begunAt] = [await cluster.cpuSeconds(), process.cpuUsage(), performance.now()];
      const { latenciesMs, failed, late = 0 } = await load(windowSeconds);
      const { user, system } = process.cpuUsage(own);
      total.windows.push(latenciesMs);
      total.failed += failed;
      total.late += late;
      total.busySeconds += (performance.now() - begunAt) / 1_000;
      total.serverSeconds += (await cluster.cpuSeconds()) - servers;
      total.loadSeconds += (user + system) / 1e6;
    }
  }
  const seconds = rounds * windowSeconds;
  return [...totals].map(([{ name }, { windows, failed, late, busySeconds, serverSeconds, loadSeconds }]) => {
    const sorted = Float64Array.from(windows.flat()).sort();
    return [
      nameOf(offer),
      name,
      seconds,
      Math.round((sorted.length - late) / seconds),
      percentile(sorted, 50).toFixed(1),
      Math.round(percentile(sorted, 99)),
      Math.round(percentile(sorted, 100)),
      (serverSeconds / busySeconds).toFixed(2),
      (loadSeconds / busySeconds).toFixed(2),
      failed,
    ];
  });
}
