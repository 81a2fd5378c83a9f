/** One node with little memory, as a process of its own. */

import { execFile, spawn, type ChildProcess } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { promisify } from 'node:util';

import { isReady, untilReady } from './three-processes.js';

export const MEMORY_MB = 512;
export const PORT = 23_270;
const OUTSTANDING = 256;
const MAIN = fileURLToPath(new URL('../../../runtime-node/cli/main.js', import.meta.url));

/** The node has a new data folder and a backup store, which are removed afterwards. */
export async function withLoneNode<T>(
  flags: readonly string[],
  work: (node: ChildProcess) => Promise<T>,
): Promise<T> {
  const folder = mkdtempSync(join(tmpdir(), 'wavetank-bench-'));
  const node = start(join(folder, 'data'), ['--backup-store', join(folder, 'backups'), ...flags]);
  try {
    await untilReady([PORT], isReady);
    return await work(node);
  } finally {
    await kill(node);
    rmSync(folder, { recursive: true, force: true });
  }
}

export async function runCommand(...words: readonly string[]): Promise<void> {
  await promisify(execFile)(process.execPath, [MAIN, ...words, '--endpoints', `http://127.0.0.1:${PORT}`]);
}

export function start(data: string, flags: readonly string[] = []): ChildProcess {
  const place = [
    '--id',
    '1',
    '--peers',
    `1=127.0.0.1:${PORT + 5}`,
    '--client',
    `127.0.0.1:${PORT}`,
    '--data',
    data,
  ];
  return spawn(
    process.execPath,
    [MAIN, 'serve', ...place, '--memory', String(MEMORY_MB), '--log-level', 'warn', ...flags],
    { stdio: 'inherit' },
  );
}

export async function kill(node: ChildProcess): Promise<void> {
  if (node.kill('SIGKILL')) await once(node, 'exit');
}

export function peakMegabytes({ pid }: Pick<ChildProcess, 'pid'>): number | string {
  if (process.platform !== 'linux') return 'unknown';
  return Math.round(
    (Number(/VmHWM:\s+(\d+)/.exec(readFileSync(`/proc/${pid}/status`, 'utf8'))?.[1]) * 1_024) / 1e6,
  );
}

export async function forEachNumber(
  from: number,
  count: number,
  work: (number: number) => Promise<void>,
): Promise<void> {
  let next = from;
  const worker = async (): Promise<void> => {
    while (next < from + count) await work(next++);
  };
  await Promise.all(Array.from({ length: OUTSTANDING }, worker));
}
