/** One node with little memory, as a process of its own. */

import { spawn, type ChildProcess } from 'node:child_process';
import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import { fileURLToPath } from 'node:url';

export const MEMORY_MB = 512;
export const PORT = 23_270;

export function start(data: string): ChildProcess {
  const main = fileURLToPath(new URL('../../../runtime-node/cli/main.js', import.meta.url));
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
    [main, 'serve', ...place, '--memory', String(MEMORY_MB), '--log-level', 'warn'],
    { stdio: 'inherit' },
  );
}

export async function kill(node: ChildProcess): Promise<void> {
  if (node.kill('SIGKILL')) await once(node, 'exit');
}

export function peakMegabytes({ pid }: ChildProcess): number | string {
  if (process.platform !== 'linux') return 'unknown';
  return Math.round(
    (Number(/VmHWM:\s+(\d+)/.exec(readFileSync(`/proc/${pid}/status`, 'utf8'))?.[1]) * 1_024) / 1e6,
  );
}
