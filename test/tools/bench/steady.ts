/** How much the puts of three processes vary from second to second while checkpoints are written. */

import { setTimeout as sleep } from 'node:timers/promises';

import { finish } from '../../../core/index.js';
import { openGrpcWire } from './grpc-wire.js';
import type { Wire } from './service-task.js';
import { median, type Section } from './table.js';
import { startThreeProcesses } from './three-processes.js';

const KEYS = 10_000;
const OUTSTANDING = 256;
const WARM_UP_SECONDS = 30;
const SECONDS = 30;
/** The fixed rate, as a part of what the cluster can do. */
const LOAD = 0.7;

export async function benchSteady(): Promise<Section> {
  const cluster = await startThreeProcesses();
  const wire = await openGrpcWire(cluster.ports);
  try {
    await countPuts(wire, WARM_UP_SECONDS, Infinity);
    const full = await countPuts(wire, SECONDS, Infinity);
    const fixed = await countPuts(wire, SECONDS, LOAD * median(full));
    return {
      title: `Steady load: puts in each of ${SECONDS} seconds, three processes, at most ${OUTSTANDING} outstanding`,
      columns: ['load', 'median', 'lowest', 'highest', 'median change %', 'largest change %'],
      rows: [rowOf('as many as possible', full), rowOf(`${100 * LOAD} % of that`, fixed)],
      notes: [
        'A change is the difference between one second and the next, as a part of the median.',
        'Each node writes about one checkpoint for every 10,000 puts.',
      ],
    };
  } finally {
    wire.close();
    await cluster.stop();
  }
}

function rowOf(name: string, counts: readonly number[]): readonly (string | number)[] {
  const middle = median(counts);
  const changes = counts
    .slice(1)
    .map((count, i) => Math.round((100 * Math.abs(count - (counts[i] as number))) / middle));
  return [name, middle, Math.min(...counts), Math.max(...counts), median(changes), Math.max(...changes)];
}

/** The answered puts of each second. A put that is late for its rate is sent as soon as a lane is free. */
async function countPuts(wire: Wire, seconds: number, perSecond: number): Promise<readonly number[]> {
  const counts = new Array<number>(seconds + 1).fill(0);
  const startedAt = performance.now();
  let asked = 0;
  const run = async (lane: number): Promise<void> => {
    for (;;) {
      asked += 1;
      const key = `bench-${String(finish(asked) % KEYS).padStart(10, '0')}`;
      const earlyMs = startedAt + (1_000 * asked) / perSecond - performance.now();
      if (earlyMs > 0) await sleep(earlyMs);
      const isGood = await new Promise<boolean>((resolve) => wire.ask(lane, { type: 'put', key }, resolve));
      const second = Math.floor((performance.now() - startedAt) / 1_000);
      if (second > seconds) return;
      if (isGood) counts[second] = (counts[second] as number) + 1;
    }
  };
  await Promise.all(Array.from({ length: OUTSTANDING }, (_, lane) => run(lane)));
  // In the first second the lanes start.
  return counts.slice(1);
}
