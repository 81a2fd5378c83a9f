/** The cost of a long history for one node, with shared blocks and without: to write, to read, and to back up. */

import { readFileSync } from 'node:fs';

import { finish } from '../../../core/data/digest.js';
import { createClient } from '../../../runtime-node/client/index.js';
import { openGrpcWire } from './grpc-wire.js';
import { forEachNumber, peakMegabytes, PORT, runCommand, withLoneNode } from './lone-node.js';
import type { Section } from './table.js';

/** Without blocks, the keys do not fit into less memory. */
const MEMORY_MB = 2_048;
const KEYS = 20_000;
const REVISIONS = 24;
const READS = 20_000;

export async function benchRevisions(): Promise<Section> {
  return {
    title: `Revisions: ${KEYS} keys with ${REVISIONS} revisions on average, in one partition of one node with --memory ${MEMORY_MB}`,
    columns: [
      'versionsPerBlock',
      'puts a second',
      'bytes written for a put',
      'old revisions a second',
      'backup s',
      'peak MB',
    ],
    rows: [await measure(0), await measure(32)],
    notes: ['The keys are written in random order. The written bytes include the log and the answers.'],
  };
}

function measure(versionsPerBlock: number): Promise<readonly (number | string)[]> {
  const flags = [
    '--memory',
    String(MEMORY_MB),
    '--partitions',
    '1',
    '--set',
    `versionsPerBlock=${versionsPerBlock}`,
  ];
  return withLoneNode(flags, async (node) => {
    const wire = await openGrpcWire([PORT]);
    const puts = KEYS * REVISIONS;
    const put = (number: number): Promise<void> =>
      new Promise((resolve, reject) =>
        wire.ask(0, { type: 'put', key: keyOf(number) }, (isGood) =>
          isGood ? resolve() : reject(new Error(`put ${number} failed`)),
        ),
      );
    const writing = await secondsOf(() => forEachNumber(0, puts, put));
    wire.close();
    const io = process.platform === 'linux' ? readFileSync(`/proc/${node.pid}/io`, 'utf8') : '';
    const written = Number(/wchar: (\d+)/.exec(io)?.[1]);

    await using client = createClient({ endpoints: [`http://127.0.0.1:${PORT}`] });
    const read = async (number: number): Promise<void> => {
      const revision = number % 4;
      if ((await client.keys.get(keyOf(number), { revision }))?.revision !== revision)
        throw new Error(`${keyOf(number)} lacks revision ${revision}`);
    };
    const reading = await secondsOf(() => forEachNumber(puts, READS, read));
    const backup = await secondsOf(() => runCommand('backup', 'create'));
    const figures = [puts / writing, written / puts, READS / reading].map(Math.round);
    return [versionsPerBlock, ...figures, backup.toFixed(1), peakMegabytes(node)];
  });
}

function keyOf(number: number): string {
  return `bench-${String(finish(number) % KEYS).padStart(10, '0')}`;
}

async function secondsOf(work: () => Promise<unknown>): Promise<number> {
  const startedAt = performance.now();
  await work();
  return (performance.now() - startedAt) / 1_000;
}
