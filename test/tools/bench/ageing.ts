/** Does a cluster get slower or larger with age? Wavetank and etcd run one after the other, under the same load. Linux only. */

import { execFile } from 'node:child_process';
import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { promisify } from 'node:util';

import type { LoadOrder, LoadResult } from './ageing-load.js';
import { planOf, type AgeingFlags, type AgeingPlan } from './ageing-options.js';
import { bytesIn } from './churn.js';
import type { Offer } from './offered-load.js';
import type { Section } from './table.js';
import { startThreeEtcds, startThreeProcesses, type ThreeProcesses } from './three-processes.js';

const OUTSTANDING = 768;
const SAMPLE_EVERY_MS = 2_000;
/** With its default of 2 GiB, etcd refuses writes after some million puts. */
const ETCD_QUOTA = `--quota-backend-bytes=${8 * 2 ** 30}`;

type Row = Section['rows'][number];

interface Trial {
  /** Writes as fast as the cluster can, and then lets it rest. */
  fill(puts: Pick<Offer, 'firstNewKey'> & { readonly count: number }): Promise<void>;
  /** Overwrites at the fixed rate for one window, and adds a row. */
  measure(age: string): Promise<void>;
}

/** What happens to one new cluster. */
type Life = (trial: Trial) => Promise<void>;

export function benchAgeing(flags: AgeingFlags): Promise<Section> {
  const plan = planOf(flags);
  const lifeOf =
    (shape: 'overwrites' | 'keys'): Life =>
    async (trial) => {
      await trial.measure('young');
      let done = 0;
      for (const total of plan[shape]) {
        await trial.fill({ count: total - done, ...(shape === 'keys' && { firstNewKey: done }) });
        await trial.measure(`${total.toLocaleString('en')} ${shape}`);
        done = total;
      }
    };
  const shapes = (['overwrites', 'keys'] as const).filter((shape) => plan[shape].length > 0);
  return compare('Ageing', plan, (shapes.length > 0 ? shapes : (['keys'] as const)).map(lifeOf), {
    wavetank: [],
    etcd: [],
  });
}

export function benchRetention(flags: AgeingFlags): Promise<Section> {
  const plan = planOf(flags);
  const { windowSeconds, durationSeconds, keepForSeconds } = plan;
  const life: Life = async (trial) => {
    for (let seconds = 0; seconds < durationSeconds; seconds += windowSeconds)
      await trial.measure(`until ${seconds + windowSeconds} s`);
  };
  return compare(`With a retention of ${keepForSeconds} s`, plan, [life], {
    wavetank: ['--set', `persistentRevisionRetentionAgeMs=${1_000 * keepForSeconds}`],
    etcd: ['--auto-compaction-mode=periodic', `--auto-compaction-retention=${keepForSeconds}s`],
  });
}

async function compare(
  title: string,
  plan: AgeingPlan,
  lives: readonly Life[],
  args: Readonly<Record<'wavetank' | 'etcd', readonly string[]>>,
): Promise<Section> {
  const rows: Row[] = [];
  const notes = [
    `Each row has ${plan.windowSeconds} s of ${plan.perSecond} puts a second on 10,000 keys. A latency counts from when the put was due.`,
    'Sizes are of the largest node. Resident memory is the highest sample. The heap is the lowest, which has the least garbage (Wavetank: main thread).',
    'Leader changes and failed puts count from the previous row on, so they include the ageing itself.',
    'Stolen time went to other virtual machines. Compare only rows in which it is about equal.',
  ];
  for (const system of plan.systems) {
    for (const life of lives) {
      const cluster = await (system === 'etcd'
        ? startThreeEtcds(undefined, [ETCD_QUOTA, ...args.etcd])
        : startThreeProcesses([...args.wavetank, ...plan.nodeFlags], plan.port, { checkout: plan.checkout }));
      if (cluster === undefined) {
        notes.push('Not measured: etcd. There is no program `etcd` on the PATH.');
        break;
      }
      await beginTrial(system, cluster, plan, rows)
        .then(life)
        .finally(() => cluster.stop());
    }
  }
  const columns = [
    '',
    'system',
    'p50 ms',
    'p99 ms',
    'longest ms',
    'resident MB',
    'heap MB',
    'disk MB',
    'leader changes',
    'failed',
    'cores',
    'stolen %',
  ];
  return { title, columns, rows, notes };
}

async function beginTrial(
  system: string,
  cluster: ThreeProcesses,
  plan: AgeingPlan,
  rows: Row[],
): Promise<Trial> {
  const { perSecond, windowSeconds, warmUpSeconds } = plan;
  const isEtcd = system === 'etcd';
  let failed = 0;

  async function load(offer: Offer): Promise<LoadResult> {
    const order: LoadOrder = { isEtcd, ports: cluster.ports, offer, warmUpSeconds };
    const { stdout } = await promisify(execFile)(process.execPath, [
      join(import.meta.dirname, 'ageing-load.js'),
      JSON.stringify(order),
    ]);
    const result = JSON.parse(stdout) as LoadResult;
    failed += result.failed;
    return result;
  }

  const fill: Trial['fill'] = async (puts) => {
    await load({ work: 'put', outstanding: Math.min(OUTSTANDING, puts.count), ...puts });
    await sleep(1_000 * plan.restSeconds);
  };

  await fill({ count: plan.firstPuts });
  let { terms } = await sampleOf(cluster, isEtcd);

  async function measure(age: string): Promise<void> {
    const [startedAt, cpuBefore, ticksBefore] = [performance.now(), await cluster.cpuSeconds(), ticks()];
    const loading = load({ work: 'put', perSecond, seconds: windowSeconds });
    const samples: Sample[] = [];
    let result: LoadResult | void;
    do {
      result = await Promise.race([loading, sleep(SAMPLE_EVERY_MS)]);
      samples.push(await sampleOf(cluster, isEtcd));
    } while (result === undefined);
    const last = samples.at(-1) as Sample;
    const folders = readdirSync(cluster.data, { withFileTypes: true }).filter((entry) => entry.isDirectory());
    const sizes = [
      samples.map(({ residentBytes }) => residentBytes),
      cluster.ports.map((_, node) => Math.min(...samples.map(({ heapBytes }) => heapBytes[node] ?? NaN))),
      folders.map(({ name }) => bytesIn(join(cluster.data, name))),
    ].map((bytes) => Math.round(Math.max(...bytes) / 1e6));
    const cores = (1_000 * ((await cluster.cpuSeconds()) - cpuBefore)) / (performance.now() - startedAt);
    const { stolen, all } = ticks();
    const row = [
      age,
      system,
      result.p50Ms.toFixed(1),
      result.p99Ms.toFixed(1),
      Math.round(result.longestMs),
      ...sizes,
      last.terms - terms,
      failed,
      cores.toFixed(2),
      Math.round((100 * (stolen - ticksBefore.stolen)) / (all - ticksBefore.all)),
    ];
    [terms, failed] = [last.terms, 0];
    rows.push(row);
    // A run may take hours, so each row is shown at once.
    process.stderr.write(`${row.join('  ')}\n`);
  }

  return { fill, measure };
}

/** The time of all processors so far, and the part that the hypervisor gave to other machines. */
function ticks(): { readonly all: number; readonly stolen: number } {
  const fields = readFileSync('/proc/stat', 'utf8').split(/\s+/, 9).slice(1).map(Number);
  return { all: fields.reduce((sum, each) => sum + each, 0), stolen: fields.at(-1) ?? 0 };
}

interface Sample {
  readonly residentBytes: number;
  /** By node. */
  readonly heapBytes: readonly number[];
  /** It grows with each change of a leader, in any group. */
  readonly terms: number;
}

async function sampleOf(cluster: ThreeProcesses, isEtcd: boolean): Promise<Sample> {
  const pages = await Promise.all(
    cluster.ports.map(async (port) => (await fetch(`http://127.0.0.1:${port}/metrics`)).text()),
  );
  const sums = (metric: string): readonly number[] =>
    pages.map((page) => {
      const lines = [...page.matchAll(new RegExp(`^${metric}(?:\\{.*\\})? (\\S+)`, 'gm'))];
      return lines.length === 0 ? NaN : lines.reduce((sum, [, value]) => sum + Number(value), 0);
    });
  return {
    residentBytes: await cluster.residentBytes(),
    heapBytes: sums(isEtcd ? 'go_memstats_heap_alloc_bytes' : 'nodejs_heap_size_used_bytes'),
    terms: Math.max(...sums(isEtcd ? 'etcd_server_leader_changes_seen_total' : 'wavetank_raft_term')),
  };
}
