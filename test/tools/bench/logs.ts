/** One log for the node against one log for each thread, with the real log writer on the real disk. */

import { mkdtemp, rm } from 'node:fs/promises';
import { availableParallelism, tmpdir } from 'node:os';
import { join } from 'node:path';
import { Worker } from 'node:worker_threads';
import { openChannel } from '../../../runtime-node/store/threads/channel.js';
import {
  openGroupLog,
  RECORD_BYTES,
  type FromThread,
  type GroupLog,
  type Report,
  type ToThread,
} from './logs-thread.js';
import { percentile, type Section } from './table.js';

const THREADS = [1, 2, 4, 8, 16];
const OUTSTANDING = [1, 64];
const WARM_UP_MS = 200;
const RUN_MS = 600;
const REPETITIONS = 3;

type Layout = 'node' | 'thread';

interface Writer {
  /** The node's log, to which the thread's writes go. */
  log: GroupLog | undefined;
  ask(order: ToThread): Promise<Report>;
  stop(): Promise<unknown>;
}

interface Figures {
  readonly recordsPerSecond: number;
  readonly syncsPerSecond: number;
  readonly p50: number;
  readonly p99: number;
  readonly cpuUs: number;
}

export async function benchLogs(): Promise<Section> {
  const writers = Array.from({ length: Math.max(...THREADS) }, startWriter);
  const rows: (string | number)[][] = [];
  try {
    for (const outstanding of OUTSTANDING) {
      for (const threads of THREADS) {
        for (const layout of ['node', 'thread'] as const) {
          const figures = await measure(writers.slice(0, threads), layout, outstanding);
          rows.push([
            `per ${layout}`,
            threads,
            outstanding,
            Math.round(figures.recordsPerSecond),
            Math.round(figures.syncsPerSecond),
            figures.p50.toFixed(2),
            figures.p99.toFixed(2),
            figures.cpuUs.toFixed(1),
          ]);
        }
      }
    }
  } finally {
    await Promise.all(writers.map((writer) => writer.stop()));
  }
  return {
    title: 'One log per node against one log per thread',
    columns: ['log', 'threads', 'outstanding', 'records/s', 'syncs/s', 'p50 ms', 'p99 ms', 'CPU µs/record'],
    rows,
    notes: [
      `Records of ${RECORD_BYTES} bytes; "outstanding" counts those of one thread. The median of ${REPETITIONS} runs of ${RUN_MS} ms.`,
      `CPU is that of the whole process, on ${availableParallelism()} cores. The logs are in ${tmpdir()} (TMPDIR).`,
      `All logs share Node's ${process.env['UV_THREADPOOL_SIZE'] ?? 4} threads for files (UV_THREADPOOL_SIZE).`,
    ],
  };
}

function startWriter(): Writer {
  const worker = new Worker(new URL('./logs-thread.js', import.meta.url));
  let reported: (report: Report) => void = () => undefined;
  const durable = (): void => channel.send({ type: 'Durable' });
  const channel = openChannel<ToThread, FromThread>(worker, (message) => {
    if (message.type === 'Write') writer.log?.write(message.change, durable);
    else reported(message);
  });
  const writer: Writer = {
    log: undefined,
    ask: (order) =>
      new Promise((resolve) => {
        reported = resolve;
        channel.send(order);
      }),
    stop: () => worker.terminate(),
  };
  return writer;
}

async function measure(writers: readonly Writer[], layout: Layout, outstanding: number): Promise<Figures> {
  const root = await mkdtemp(join(tmpdir(), 'wavetank-logs-'));
  try {
    const log = layout === 'node' ? await openGroupLog(join(root, 'node')) : undefined;
    await Promise.all(
      writers.map((writer, thread) => {
        writer.log = log;
        const folder = layout === 'thread' ? join(root, String(thread)) : undefined;
        return writer.ask({ type: 'Prepare', thread, folder });
      }),
    );
    await run(writers, log, outstanding, WARM_UP_MS);
    const runs: Figures[] = [];
    for (let i = 0; i < REPETITIONS; i += 1) runs.push(await run(writers, log, outstanding, RUN_MS));
    await Promise.all([log?.close(), ...writers.map((writer) => writer.ask({ type: 'Close' }))]);
    return runs.sort((a, b) => a.recordsPerSecond - b.recordsPerSecond)[REPETITIONS >>> 1] as Figures;
  } finally {
    await rm(root, { recursive: true, force: true });
  }
}

async function run(
  writers: readonly Writer[],
  log: GroupLog | undefined,
  outstanding: number,
  ms: number,
): Promise<Figures> {
  const syncsBefore = log?.syncs() ?? 0;
  const cpuBefore = process.cpuUsage();
  const startedAt = performance.now();
  const reports = await Promise.all(writers.map((writer) => writer.ask({ type: 'Run', outstanding, ms })));
  const seconds = (performance.now() - startedAt) / 1_000;
  const { user, system } = process.cpuUsage(cpuBefore);
  const records = reports.reduce((sum, report) => sum + report.records, 0);
  const syncs = reports.reduce((sum, report) => sum + report.syncs, (log?.syncs() ?? 0) - syncsBefore);
  const latencies = Float64Array.from(reports.flatMap((report) => report.latencies)).sort();
  return {
    recordsPerSecond: records / seconds,
    syncsPerSecond: syncs / seconds,
    p50: percentile(latencies, 50),
    p99: percentile(latencies, 99),
    cpuUs: (user + system) / records,
  };
}
