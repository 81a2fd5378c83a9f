/** How long the command takes, next to a Node process that does nothing. */

import { execFileSync } from 'node:child_process';
import { fileURLToPath } from 'node:url';

import { median, type Section } from './table.js';
import { startThreeProcesses } from './three-processes.js';

const RUNS = 15;

export async function benchCommand(): Promise<Section> {
  const main = fileURLToPath(new URL('../../runtime-node/cli/main.js', import.meta.url));
  const cluster = await startThreeProcesses();
  const endpoints = ['--endpoints', `http://127.0.0.1:${cluster.ports[0]}`];
  try {
    cpuSeconds([main, 'set', 'greeting', 'hello', ...endpoints]);
    const commands = {
      'node -e 0': ['-e', '0'],
      'wavetank --version': [main, '--version'],
      'wavetank get': [main, 'get', 'greeting', ...endpoints],
    };
    return {
      title: 'Start of the command',
      columns: ['', 'seconds of processor time'],
      rows: Object.entries(commands).map(([name, args]) => [
        name,
        median(Array.from({ length: RUNS }, () => cpuSeconds(args))).toFixed(3),
      ]),
      notes: [`Median of ${RUNS} runs.`],
    };
  } finally {
    await cluster.stop();
  }
}

/** Node does not tell what a child has used; the shell does. */
function cpuSeconds(args: readonly string[]): number {
  const script = 'TIMEFORMAT="%U %S"; { time "$@" >/dev/null; } 2>&1';
  const times = execFileSync('bash', ['-c', script, 'bash', process.execPath, ...args], {
    env: { ...process.env, LC_ALL: 'C' },
  });
  return String(times)
    .split(' ')
    .reduce((sum, seconds) => sum + Number(seconds), 0);
}
