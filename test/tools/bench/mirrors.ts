/** The time of a mirror's snapshot, and the changes a second that it follows, for a small and a large prefix. */

import { createClient, type WavetankClient } from '../../../runtime-node/client/index.js';
import { median, type Section } from './table.js';
import { startThreeProcesses } from './three-processes.js';

const SIZES = [1_000, 100_000];
const SNAPSHOTS = 5;
const CHANGES = 50_000;
const BATCH = 250;
const WRITERS = 4;
const VALUE = 'v'.repeat(100);

export async function benchMirrors(): Promise<Section> {
  const cluster = await startThreeProcesses();
  const endpoints = cluster.ports.map((port) => `http://127.0.0.1:${port}`);
  const rows = [];
  try {
    await using client = createClient({ endpoints, timeoutMs: 60_000 });
    for (const size of SIZES) rows.push(await measure(client, size));
  } finally {
    await cluster.stop();
  }
  return {
    title: 'Mirrors: values of 100 bytes in one bucket, three nodes',
    columns: ['keys', 'snapshot, ms', 'writes a second', 'with a mirror', 'behind at the end, ms'],
    rows,
    notes: ['The mirror lists its keys after each change. It shares its process with the writers.'],
  };
}

async function measure({ keys }: WavetankClient, size: number): Promise<readonly number[]> {
  const prefix = `mirrored-${size}/`;
  async function write(count: number): Promise<number> {
    const startedAt = performance.now();
    let next = 0;
    const writer = async (): Promise<void> => {
      while (next < count) {
        const batch = Array.from({ length: BATCH }, () => ({
          key: prefix + ((next += 1) % size),
          value: VALUE,
        }));
        await keys.setMany(batch);
      }
    };
    await Promise.all(Array.from({ length: WRITERS }, writer));
    return performance.now() - startedAt;
  }
  await write(size);
  const aloneMs = await write(CHANGES);

  const snapshotsMs = [];
  for (let round = 0; round < SNAPSHOTS; round += 1) {
    const startedAt = performance.now();
    await using mirror = await keys.mirror(prefix);
    snapshotsMs.push(performance.now() - startedAt);
    if (mirror.size !== size) throw new Error(`the mirror has ${mirror.size} keys of ${size}`);
  }

  let caughtUp = (): void => undefined;
  const hasAll = new Promise<void>((resolve) => (caughtUp = resolve));
  const mirror = await keys.mirror(prefix, {
    onChange: (_keys, own) => own.keys().length > size && caughtUp(),
  });
  const writingMs = await write(CHANGES);
  const writtenAt = performance.now();
  await keys.set(`${prefix}end`, '');
  await hasAll;
  const behindMs = performance.now() - writtenAt;
  await mirror.close();
  const rates = [aloneMs, writingMs + behindMs].map((ms) => (CHANGES * 1_000) / ms);
  return [size, median(snapshotsMs), ...rates, behindMs].map(Math.round);
}
