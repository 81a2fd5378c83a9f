/** The work that three real nodes do together for one operation. A busy machine changes these counts much less than times. */

import { existsSync, mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';

import { DEFAULT_TUNING } from '../../../core/settings/tuning.js';
import { COUNTED_ROWS, KEYS, questionOf, rowNamed, type CountedRow } from './counted-rows.js';
import { openGrpcWire } from './grpc-wire.js';
import type { Wire } from './service-task.js';
import type { Section } from './table.js';
import { startThreeProcesses, type ThreeProcesses } from './three-processes.js';

export const COUNTS_OPTIONS = {
  row: { type: 'string', multiple: true },
  seconds: { type: 'string', default: '3' },
  'warm-up': { type: 'string', default: '2' },
  port: { type: 'string', default: '23070' },
  flags: { type: 'string', default: '' },
  checkout: { type: 'string' },
} as const;

interface CountsOptions extends Readonly<Record<'seconds' | 'warm-up' | 'port' | 'flags', string>> {
  readonly row?: readonly string[];
  readonly checkout?: string;
}

/** The sums of all nodes since their start. NaN where a build has no such metric. */
interface Reading {
  readonly turns: number;
  readonly syncs: number;
  readonly frames: number;
  readonly entries: number;
  readonly allocatedBytes: number;
  readonly cpuSeconds: number;
  /** The place of each partition's leader among the nodes. */
  readonly leaders: ReadonlyMap<number, number>;
}

export async function benchCounts(options: CountsOptions): Promise<Section> {
  const chosen = options.row?.map(rowNamed) ?? COUNTED_ROWS;
  const [seconds, warmUp] = [numberIn(options, 'seconds'), numberIn(options, 'warm-up')];
  const port = numberIn(options, 'port');
  const folder = mkdtempSync(join(tmpdir(), 'wavetank-allocation-'));
  const probe = new URL('./allocation-probe.js', import.meta.url).href;
  const env = {
    NODE_OPTIONS: `${process.env['NODE_OPTIONS'] ?? ''} --import ${probe}`,
    BENCH_ALLOCATION_FOLDER: folder,
  };
  const flags = options.flags.split(' ').filter((word) => word !== '');
  const cluster = await startThreeProcesses(flags, port, { checkout: options.checkout, env });
  const wire = await openGrpcWire(cluster.ports);
  const read = (): Promise<Reading> => readCluster(cluster, folder);
  try {
    const placed = sleep(DEFAULT_TUNING.placementSettleMs + 4 * DEFAULT_TUNING.placementIntervalMs);
    await load(wire, rowNamed('put (256)'), await read(), (asked) => asked < KEYS);
    await placed;
    const rates = new Map<string, number>();
    const rows: (string | number)[][] = [];
    for (const row of chosen) {
      await load(wire, row, await read(), during(warmUp));
      const before = await read();
      const { done, failed, perSecond } = await load(wire, row, before, during(seconds));
      const after = await read();
      const each = (count: Exclude<keyof Reading, 'leaders'>, digits: number, unit = 1): string => {
        const value = (after[count] - before[count]) / done / unit;
        return Number.isNaN(value) ? '-' : value.toFixed(digits);
      };
      rates.set(row.name, perSecond);
      const puts = row.work === 'one partition' ? rates.get(`put (${row.outstanding})`) : undefined;
      rows.push([
        row.name,
        ...(['turns', 'syncs', 'frames', 'entries'] as const).map((count) => each(count, 3)),
        each('allocatedBytes', 1, 1_024),
        each('cpuSeconds', 0, 1e-6),
        Math.round(perSecond),
        puts === undefined ? '' : (perSecond / puts).toFixed(2),
        failed,
      ]);
    }
    return {
      title: 'Counts: the work of three nodes for one operation (outstanding operations in brackets)',
      columns: ['', 'turns', 'syncs', 'frames', 'entries', 'KB', 'CPU µs', 'a second', 'of puts', 'failed'],
      rows,
      notes: [
        `Each row over ${seconds} s, after ${warmUp} s of warming up, through the gRPC stream. KB: allocated on the heap.`,
        'A transaction is a script that sets two keys. Requests go to the leader, except for "any node" and "two partitions".',
      ],
    };
  } finally {
    wire.close();
    await cluster.stop();
    rmSync(folder, { recursive: true, force: true });
  }
}

function numberIn(options: CountsOptions, name: 'seconds' | 'warm-up' | 'port'): number {
  const value = Number(options[name]);
  if (value > 0) return value;
  throw new Error(`--${name} must be a number above 0, but is "${options[name]}"`);
}

function during(seconds: number): () => boolean {
  const until = performance.now() + 1_000 * seconds;
  return () => performance.now() < until;
}

/** Each client asks again as soon as it has its answer. */
async function load(
  wire: Wire,
  { work, outstanding, isRouted }: CountedRow,
  { leaders }: Reading,
  goesOn: (asked: number) => boolean,
): Promise<Record<'done' | 'failed' | 'perSecond', number>> {
  const startedAt = performance.now();
  let asked = 0;
  let failed = 0;
  const client = async (_: unknown, worker: number): Promise<void> => {
    while (goesOn(asked)) {
      asked += 1;
      const { question, partition } = questionOf(work, asked);
      const place = isRouted ? (leaders.get(partition) ?? worker) : worker;
      if (!(await new Promise<boolean>((answered) => wire.ask(place, question, answered)))) failed += 1;
    }
  };
  await Promise.all(Array.from({ length: outstanding }, client));
  const done = asked - failed;
  return { done, failed, perSecond: (1_000 * done) / (performance.now() - startedAt) };
}

async function readCluster({ ports, pids }: ThreeProcesses, folder: string): Promise<Reading> {
  const allocated = await Promise.all(pids.map((pid) => allocatedBy(pid, folder)));
  const pages = await Promise.all(
    ports.map(async (port) => (await fetch(`http://127.0.0.1:${port}/metrics`)).text()),
  );
  const total = (name: string): number =>
    sum(pages.map((page) => Number(new RegExp(`^${name} (.*)`, 'm').exec(page)?.[1])));
  const commits = new Map<number, number>();
  const leaders = new Map<number, number>();
  pages.forEach((page, place) => {
    for (const [, group, index] of page.matchAll(/^wavetank_raft_commit_index\{group="(\d+)"\} (\d+)/gm))
      commits.set(Number(group), Math.max(commits.get(Number(group)) ?? 0, Number(index)));
    for (const [, group] of page.matchAll(/^wavetank_raft_is_leader\{group="(\d+)"\} 1/gm))
      leaders.set(Number(group), place);
  });
  return {
    turns: total('wavetank_turns_total'),
    syncs: total('wavetank_disk_syncs_total'),
    frames: total('wavetank_frames_sent_total'),
    entries: sum([...commits.values()]),
    allocatedBytes: sum(allocated),
    cpuSeconds: total('process_cpu_seconds_total'),
    leaders,
  };
}

async function allocatedBy(pid: number, folder: string): Promise<number> {
  const file = join(folder, String(pid));
  rmSync(file, { force: true });
  process.kill(pid, 'SIGUSR2');
  for (const waits = during(30); !existsSync(file); await sleep(2))
    if (!waits()) throw new Error(`process ${pid} has not reported its allocation within 30 s`);
  return Number(readFileSync(file, 'utf8'));
}

function sum(values: readonly number[]): number {
  return values.reduce((total, value) => total + value, 0);
}
