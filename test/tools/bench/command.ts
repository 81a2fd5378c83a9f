/** How long the command takes, next to a Node process that does nothing. */

import { fileURLToPath } from 'node:url';

import { median, type Section } from './table.js';
import { startThreeProcesses } from './three-processes.js';
import { timeNode } from './time-node.js';

const RUNS = 15;

export async function benchCommand(): Promise<Section> {
  const main = fileURLToPath(new URL('../../../runtime-node/cli/main.js', import.meta.url));
  const cluster = await startThreeProcesses();
  const endpoints = ['--endpoints', `http://127.0.0.1:${cluster.ports[0]}`];
  try {
    timeNode([main, 'set', 'greeting', 'hello', ...endpoints]);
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
        median(Array.from({ length: RUNS }, () => timeNode(args).cpuSeconds)).toFixed(3),
      ]),
      notes: [`Median of ${RUNS} runs.`],
    };
  } finally {
    await cluster.stop();
  }
}
