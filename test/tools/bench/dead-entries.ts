/** The cost of dead entries for one node with little memory: millions of released locks, and a queue behind a million deleted keys. */

import { Client, credentials } from '@grpc/grpc-js';

import { KeyValueCode } from '../../../core/index.js';
import { finish } from '../../../core/data/digest.js';
import { createClient } from '../../../runtime-node/client/index.js';
import { openGrpcWire, openKeyStream, type Message } from './grpc-wire.js';
import { forEachNumber, MEMORY_MB, peakMegabytes, PORT, withLoneNode } from './lone-node.js';
import { median, type Section } from './table.js';

const LOCKS = Number(process.env.BENCH_LOCKS ?? 5_000_000);
const DELETES = Number(process.env.BENCH_DELETES ?? 1_000_000);
/** Names in no order make every lock a write to a cold page. */
const IS_RANDOM = process.env.BENCH_ORDER === 'random';
const PARTS = 5;
const READS = 1_000;

type Row = readonly (string | number)[];

export function benchManyLocks(): Promise<Section> {
  const title = `Many locks: ${LOCKS} names, each taken and released, on one node with --memory ${MEMORY_MB}`;
  return onLoneNode(title, ['locks', 'a second', 'peak MB'], async (note, peak) => {
    const wire = await openGrpcWire([PORT]);
    const ask = (type: 'acquire' | 'release', lock: string): Promise<void> =>
      new Promise((resolve, reject) =>
        wire.ask(0, { type, lock }, (isGood) =>
          isGood ? resolve() : reject(new Error(`${type} of ${lock} failed`)),
        ),
      );
    const size = Math.ceil(LOCKS / PARTS);
    for (let part = 0; part < PARTS; part += 1) {
      const startedAt = performance.now();
      await forEachNumber(part * size, size, async (number) => {
        const lock = `order-${IS_RANDOM ? `${finish(number)}-` : ''}${String(number).padStart(12, '0')}`;
        await ask('acquire', lock);
        await ask('release', lock);
      });
      note([(part + 1) * size, Math.round((1_000 * size) / (performance.now() - startedAt)), peak()]);
    }
    wire.close();
  });
}

export function benchQueue(): Promise<Section> {
  const title = `Queue: the first key of a bucket, on one node with --memory ${MEMORY_MB} and no retention`;
  return onLoneNode(title, ['deleted keys before it', 'median read µs', 'peak MB'], async (note, peak) => {
    await using client = createClient({ endpoints: [`http://127.0.0.1:${PORT}`] });
    const grpc = new Client(`127.0.0.1:${PORT}`, credentials.createInsecure());
    const stream = openKeyStream(grpc);
    const keyOf = (number: number): string => `queue/${String(number).padStart(12, '0')}`;
    const ask = (Type: number, field: string, fields: Message, code: number): Promise<void> =>
      new Promise((resolve, reject) =>
        stream.send({ Type, [field]: { ...fields, Durability: 1 } }, (answer) =>
          (answer[field] as Message).Type === code ? resolve() : reject(new Error(JSON.stringify(answer))),
        ),
      );
    const readFirst = async (deleted: number): Promise<void> => {
      const times: number[] = [];
      // The first half warms the code up.
      for (let read = 0; read < 2 * READS; read += 1) {
        const startedAt = performance.now();
        const [first] = (await client.keys.range('queue', { limit: 1 })).items;
        if (first?.key !== keyOf(DELETES)) throw new Error(`the first key is ${first?.key}`);
        times.push(performance.now() - startedAt);
      }
      note([deleted, Math.round(1_000 * median(times.slice(READS))), peak()]);
    };
    await client.keys.set(keyOf(DELETES), 'job');
    await readFirst(0);
    await forEachNumber(0, DELETES, async (number) => {
      const Key = keyOf(number);
      await ask(1, 'TrySetKeyValue', { Key, Value: Buffer.from('job'), Flags: 1 }, KeyValueCode.set);
      await ask(4, 'TryDeleteKeyValue', { Key }, KeyValueCode.deleted);
    });
    await readFirst(DELETES);
    grpc.close();
  });
}

async function onLoneNode(
  title: string,
  columns: readonly string[],
  work: (note: (row: Row) => void, peak: () => number | string) => Promise<void>,
): Promise<Section> {
  const rows: Row[] = [];
  const note = (row: Row): void => {
    rows.push(row);
    process.stderr.write(`${row.join('  ')}\n`);
  };
  await withLoneNode([], (node) => work(note, () => peakMegabytes(node)));
  return {
    title,
    columns,
    rows,
    notes: ['The peak is the highest resident memory since the process started.'],
  };
}
