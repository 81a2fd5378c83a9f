/** Three nodes of etcd and three of Wavetank, with default settings. They take turns under the same load, which asks the leaders. */

import { openEtcdWire } from './etcd-wire.js';
import { openGrpcWire } from './grpc-wire.js';
import { offerLoad, type Offer } from './offered-load.js';
import type { Wire } from './service-task.js';
import { percentile, type Section } from './table.js';
import { startThreeEtcds, startThreeProcesses, type ThreeProcesses } from './three-processes.js';

/** Checkpoints and collections cost more in a store that has been in use. */
const FIRST_PUTS = 300_000;
const ROUNDS = 2;

/** A steady window is long enough for checkpoints and full collections. */
const OFFERS: readonly Offer[] = [
  { work: 'put', perSecond: 200, seconds: 15 },
  { work: 'put', perSecond: 1_500, seconds: 15 },
  { work: 'put', outstanding: 1, seconds: 3 },
  { work: 'put', outstanding: 64, seconds: 3 },
  { work: 'put', outstanding: 256, seconds: 10 },
  { work: 'get', perSecond: 1_000, seconds: 5 },
  { work: 'get', outstanding: 256, seconds: 3 },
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

export async function benchEtcd(): Promise<Section> {
  const systems: System[] = [];
  try {
    const etcd = await startThreeEtcds();
    if (etcd !== undefined)
      systems.push({ name: 'etcd', cluster: etcd, wire: await openEtcdWire(etcd.ports) });
    const ours = await startThreeProcesses();
    systems.push({
      name: 'Wavetank',
      cluster: ours,
      wire: await openGrpcWire(ours.ports, { isRouted: true }),
    });
    const notes = [
      `Each row has all requests of ${ROUNDS} windows. At a fixed rate they arrive at random, and a latency counts from when a request was due.`,
      'etcd gets unary calls, which are all that it has for these. Wavetank gets its batch streams.',
      ...(etcd === undefined ? ['etcd was not measured: there is no program `etcd` on the PATH.'] : []),
    ];
    for (const { name, cluster, wire } of systems) {
      await offerLoad(wire, { work: 'put', outstanding: 256, count: FIRST_PUTS });
      const megabytes = Math.round((await cluster.residentBytes()) / 1e6);
      notes.push(
        `After ${FIRST_PUTS.toLocaleString('en')} puts the largest node of ${name} has ${megabytes} MB.`,
      );
    }
    const rows: (string | number)[][] = [];
    for (const offer of OFFERS) rows.push(...(await compare(systems, offer)));
    return {
      title: 'Beside etcd: three processes of each on this machine',
      columns: [
        '',
        'system',
        'a second',
        'p50 ms',
        'p99 ms',
        'longest ms',
        'cores',
        'cores of the load',
        'failed',
      ],
      rows,
      notes,
    };
  } finally {
    for (const { wire } of systems) wire.close();
    await Promise.all(systems.map(({ cluster }) => cluster.stop()));
  }
}

async function compare(systems: readonly System[], offer: Offer): Promise<(string | number)[][]> {
  const totals = new Map<System, Total>();
  for (const system of systems) {
    totals.set(system, { windows: [], failed: 0, serverSeconds: 0, loadSeconds: 0 });
    await offerLoad(system.wire, { ...offer, seconds: 2 });
  }
  for (let round = 0; round < ROUNDS; round += 1) {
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
  const seconds = ROUNDS * (offer.seconds ?? 0);
  const load =
    offer.perSecond === undefined ? `${offer.outstanding} outstanding` : `${offer.perSecond} a second`;
  return [...totals].map(([{ name }, { windows, failed, serverSeconds, loadSeconds }]) => {
    const sorted = Float64Array.from(windows.flat()).sort();
    return [
      `${offer.work}, ${load}`,
      name,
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
