/** The cost of a step of a workflow on three real nodes, by the length of its run. */

import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { pathToFileURL } from 'node:url';

import { createClient, defineEntity } from '../../../runtime-node/wavetank.js';
import type { ServerStatus } from '../../../runtime-node/store/protocol/server-status.js';
import { releaseFolder } from '../../upgrades/release.js';
import type { Section } from './table.js';
import { startThreeProcesses } from './three-processes.js';

interface Row {
  readonly shape: 'sequence' | 'parallel';
  readonly steps: number;
  readonly runs: number;
  /** How many runs are under way together. */
  readonly atOnce: number;
}

/** Rows that are compared have the same number of steps, and as many of them under way. */
const SHORT: Row = { shape: 'sequence', steps: 3, runs: 4_000, atOnce: 256 };
const ROWS: readonly Row[] = [
  SHORT,
  { shape: 'sequence', steps: 100, runs: 100, atOnce: 1 },
  { shape: 'sequence', steps: 1_000, runs: 10, atOnce: 1 },
  { shape: 'sequence', steps: 10_000, runs: 1, atOnce: 1 },
  { shape: 'parallel', steps: 100, runs: 120, atOnce: 1 },
  { shape: 'parallel', steps: 1_000, runs: 12, atOnce: 1 },
  { shape: 'parallel', steps: 4_000, runs: 3, atOnce: 1 },
];
const RESULT_CHARACTERS = 100;
const TIMEOUT_MS = 600_000;
/** For the writes that follow the last answer. */
const SETTLE_MS = 3_000;

const job = defineEntity<object, { start: Row }, unknown>({ name: 'job', initial: {}, receive() {} });

const sourceOf = (checkout: string): string => `
import { randomBytes } from 'node:crypto';
import { defineEffect, defineWorkflow } from ${JSON.stringify(pathToFileURL(join(checkout, 'dist/core/index.js')).href)};
export const work = defineEffect({
  name: 'work', timeoutMs: 60000, idempotencyKey: 'perCall', fake: { initial: {}, receive: () => '' },
  run: async () => randomBytes(${(RESULT_CHARACTERS * 3) / 4}).toString('base64'),
});
export const job = defineWorkflow({
  name: 'job', maxBytes: 4 << 20,
  *run(flow, { shape, steps }) {
    if (shape === 'parallel') yield* flow.all(Array.from({ length: steps }, (_, i) => flow.call(work, i)));
    else for (let i = 0; i < steps; i += 1) yield* flow.call(work, i);
    return steps;
  },
});`;

const nameOf = ({ steps, shape }: Row): string => `${steps} in ${shape}`;

/** @param row the names of the rows to measure; all by default. The last release is measured beside the short runs. */
export async function benchWorkflows({
  row: wanted,
  port,
  checkout = join(import.meta.dirname, '../../../..'),
}: {
  readonly row?: readonly string[];
  readonly port: string;
  readonly checkout?: string;
}): Promise<Section> {
  const chosen = ROWS.filter((row) => wanted?.includes(nameOf(row)) ?? true);
  if (chosen.length < (wanted?.length ?? 0))
    throw new Error(`the rows of workflows are: ${ROWS.map(nameOf).join(', ')}`);
  const before = chosen.includes(SHORT) ? await measure(releaseFolder(3), Number(port), [SHORT]) : [];
  return {
    title: 'Steps of workflows: three processes on this machine',
    columns: ['steps of a run', 'runs', 'at once', 'steps a second', 'CPU ms', 'bytes', 'elections'],
    rows: [
      ...before.map(([name, ...figures]) => [`${name}, release d1c15009`, ...figures]),
      ...(await measure(resolve(checkout), Number(port), chosen)),
    ],
    notes: [
      `A step calls an effect that gives ${RESULT_CHARACTERS} characters at once.`,
      'CPU time and bytes are for one step, of all nodes and their child processes. The bytes are those that Linux sent to the disk.',
    ],
  };
}

async function measure(checkout: string, port: number, rows: readonly Row[]): Promise<Section['rows']> {
  const folder = mkdtempSync(join(tmpdir(), 'wavetank-bench-'));
  const file = join(folder, 'job.mjs');
  writeFileSync(file, sourceOf(checkout));
  const cluster = await startThreeProcesses(['--system', file], port, { checkout });
  const endpoints = cluster.ports.map((each) => `http://127.0.0.1:${each}`);
  const client = createClient({ endpoints, timeoutMs: TIMEOUT_MS });
  let ids = 0;

  async function runAll(row: Row): Promise<void> {
    const last = ids + row.runs;
    const worker = async (): Promise<void> => {
      while (ids < last) {
        const run = client.entity(job, `${(ids += 1)}`);
        await run.ask({ start: row });
        await untilDone(async () => (await run.read())?.state ?? {}, row.steps);
      }
    };
    await Promise.all(Array.from({ length: row.atOnce }, worker));
  }

  const counters = async (): Promise<readonly number[]> => [
    ...usageOf(cluster.pids),
    await termsOf(endpoints),
  ];
  try {
    await runAll(SHORT);
    await sleep(SETTLE_MS);
    const measured = [];
    for (const row of rows) {
      const [first, startedAt] = [await counters(), performance.now()];
      await runAll(row);
      const seconds = (performance.now() - startedAt) / 1_000;
      await sleep(SETTLE_MS);
      const [cpuMs = 0, bytes = 0, elections = 0] = (await counters()).map((n, i) => n - (first[i] ?? 0));
      const steps = row.steps * row.runs;
      const figures = [Math.round(steps / seconds), (cpuMs / steps).toFixed(2), Math.round(bytes / steps)];
      measured.push([nameOf(row), row.runs, row.atOnce, ...figures, elections]);
    }
    return measured;
  } finally {
    await client.close();
    await cluster.stop();
    rmSync(folder, { recursive: true, force: true });
  }
}

/** A subscriber would read every revision. Reads at pauses that grow with the run cost about the same for a step of any row. */
async function untilDone(
  read: () => Promise<{ readonly isDone?: true; readonly error?: string }>,
  steps: number,
): Promise<void> {
  for (const deadline = performance.now() + TIMEOUT_MS; performance.now() < deadline;) {
    await sleep(Math.max(100, steps / 4));
    const { isDone, error } = await read();
    if (error !== undefined) throw new Error(`a run has failed: ${error}`);
    if (isDone) return;
  }
  throw new Error(`a run of ${steps} steps has not ended within ${TIMEOUT_MS} ms`);
}

/** Every election raises the term of its group. */
async function termsOf(endpoints: readonly string[]): Promise<number> {
  const terms = new Map<number, number>();
  for (const endpoint of endpoints) {
    const { groups } = (await (await fetch(`${endpoint}/v1/status`)).json()) as ServerStatus;
    for (const { group, term } of groups) terms.set(group, Math.max(term, terms.get(group) ?? 0));
  }
  return [...terms.values()].reduce((sum, term) => sum + term, 0);
}

/** The usage of these processes and their children, in which effects run. */
function usageOf(pids: readonly number[]): readonly [cpuMs: number, writtenBytes: number] {
  let [cpuMs, writtenBytes] = [0, 0];
  for (const pid of pids) {
    const read = (name: string): string => readFileSync(`/proc/${pid}/${name}`, 'utf8');
    const ticks = read('stat').split(') ').at(-1)?.split(' ').slice(11, 15) ?? [];
    const children = usageOf(read(`task/${pid}/children`).split(' ').filter(Boolean).map(Number));
    cpuMs += children[0] + ticks.reduce((sum, each) => sum + 10 * Number(each), 0);
    writtenBytes += children[1] + Number(/^write_bytes: (\d+)/m.exec(read('io'))?.[1]);
  }
  return [cpuMs, writtenBytes];
}
