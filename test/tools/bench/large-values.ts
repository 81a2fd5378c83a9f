/** How long small writes wait while other clients write large values: three processes. */

import { randomBytes } from 'node:crypto';
import { request } from 'node:http';
import { setTimeout as sleep } from 'node:timers/promises';
import { startPutLoad } from './put-load.js';
import { median, type Section } from './table.js';
import { startThreeProcesses } from './three-processes.js';

const VALUES = 5;
const VALUE_BYTES = 10_000_000;
const CLIENTS = 6;
const ROUNDS = 5;
const WARM_UP_MS = 3_000;
/** The checkpoints that follow are measured too. */
const AFTERMATH_MS = 1_500;

/** For the value of each number: its key, and the place of the node that gets it. */
const CASES: Readonly<Record<string, (value: number) => readonly [string, number]>> = {
  'one partition, one node': (value) => [`large/${value}`, 0],
  'several partitions, one node': (value) => [`large-${value}/v`, 0],
  'several partitions, all nodes': (value) => [`large-${value}/v`, value % 3],
};

export async function benchLargeValues(): Promise<Section> {
  const cluster = await startThreeProcesses();
  let count = 0;
  const endpoints = cluster.ports.map((port) => `http://127.0.0.1:${port}`);
  const load = startPutLoad(endpoints, CLIENTS, () => `small-${count++ % 64}/k`);
  const value = Buffer.from(randomBytes(VALUE_BYTES).toString('base64'));
  const rows: (readonly (string | number)[])[] = [];
  try {
    await sleep(WARM_UP_MS);
    for (const [name, placeOf] of Object.entries(CASES)) {
      const [took, longest] = [[] as number[], [] as number[]];
      for (let round = 0; round < ROUNDS; round += 1) {
        const [end, startedAt] = [load.measure(), performance.now()];
        const places = Array.from({ length: VALUES }, (_, number) => placeOf(number));
        await Promise.all(places.map(([key, node]) => put(cluster.ports[node] as number, key, value)));
        took.push(performance.now() - startedAt);
        await sleep(AFTERMATH_MS);
        longest.push(end().longestMs);
      }
      rows.push([name, ...[median(took), median(longest), Math.max(...longest)].map(Math.round)]);
    }
  } finally {
    await load.stop();
    await cluster.stop();
  }
  return {
    title: `Large values: ${VALUES} of ${VALUE_BYTES / 1e6} MB at once, beside ${CLIENTS} clients that write small values to all partitions`,
    columns: ['', 'all stored ms', 'longest small put ms', 'worst ms'],
    rows,
    notes: [`Medians of ${ROUNDS} rounds, and the longest small put of all rounds.`],
  };
}

/** Sends the text of the value as it is: to encode it here would delay the small puts of this process. */
function put(port: number, key: string, base64: Buffer): Promise<void> {
  const [head, tail] = [`{"key":"${key}","flags":1,"durability":1,"value":"`, '"}'];
  const headers = {
    'content-type': 'application/json',
    'content-length': head.length + base64.length + tail.length,
  };
  return new Promise((resolve, reject) => {
    const options = { host: '127.0.0.1', port, path: '/v1/kv/try-set', method: 'POST', headers };
    const sent = request(options, (answer) => {
      let text = '';
      answer.on('data', (piece: Buffer) => (text += piece.toString()));
      answer.on('end', () =>
        /"type":0\b/.test(text) ? resolve() : reject(new Error(`a large value was refused: ${text}`)),
      );
    });
    sent.on('error', reject).write(head);
    sent.write(base64);
    sent.end(tail);
  });
}
