/** One node with little memory and many keys: it writes them, is killed, starts again and reads them all. Every value is compared. */

import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { Client, credentials } from '@grpc/grpc-js';

import { KeyValueCode } from '../../../core/index.js';
import { finish } from '../../../core/data/digest.js';
import { openKeyStream, type Message } from './grpc-wire.js';
import { kill, MEMORY_MB, peakMegabytes, PORT, start } from './lone-node.js';
import type { Section } from './table.js';
import { isReady, untilReady } from './three-processes.js';

const KEYS = Number(process.env.BENCH_KEYS ?? 5_000_000);
/** With a slash at its end, all keys are in one partition. */
const PREFIX = process.env.BENCH_PREFIX ?? 'key-';
const SAMPLE = Math.ceil(KEYS / 50);
const VALUE_BYTES = 100;
const OUTSTANDING = 512;

type Kind = 'put' | 'get';

export async function benchManyKeys(): Promise<Section> {
  const data = mkdtempSync(join(tmpdir(), 'wavetank-bench-'));
  const rows: (string | number)[][] = [];
  let node = start(data);
  const phase = async (name: string, count: number, work: () => Promise<void>): Promise<void> => {
    const startedAt = performance.now();
    await work();
    const seconds = (performance.now() - startedAt) / 1_000;
    rows.push([
      name,
      seconds.toFixed(1),
      count === 0 ? '' : Math.round(count / seconds),
      peakMegabytes(node),
    ]);
    process.stderr.write(`${rows.at(-1)?.join('  ')}\n`);
  };
  const inOrder = (kind: Kind): Promise<void> =>
    phase(`${kind} all, in order`, KEYS, () => askAll(kind, KEYS, (i) => i));
  const atRandom = (kind: Kind, salt: number): Promise<void> =>
    phase(`${kind} ${SAMPLE} at random`, SAMPLE, () => askAll(kind, SAMPLE, (i) => finish(i + salt) % KEYS));
  try {
    await untilReady([PORT], isReady);
    await inOrder('put');
    await atRandom('put', 0);
    await kill(node);
    await phase('restart after kill -9', 0, async () => {
      node = start(data);
      await untilReady([PORT], isReady);
      // Every partition answers only when it has applied its log.
      await askAll('get', Math.min(KEYS, 256), (i) => i);
    });
    await inOrder('get');
    await atRandom('get', SAMPLE);
  } finally {
    await kill(node);
    rmSync(data, { recursive: true, force: true });
  }
  return {
    title: `Many keys: ${KEYS} values of ${VALUE_BYTES} bytes on one node with --memory ${MEMORY_MB}`,
    columns: ['', 'seconds', 'a second', 'peak MB'],
    rows,
    notes: [
      `${OUTSTANDING} outstanding requests over gRPC. The peak is the highest resident memory since the process started.`,
    ],
  };
}

/** Bytes that cannot be compressed. */
function valueOf(number: number): Buffer {
  const value = Buffer.allocUnsafe(VALUE_BYTES);
  for (let at = 0; at < VALUE_BYTES; at += 4) value.writeUInt32LE(finish(number * VALUE_BYTES + at), at);
  return value;
}

function askAll(kind: Kind, count: number, numberOf: (i: number) => number): Promise<void> {
  const client = new Client(`127.0.0.1:${PORT}`, credentials.createInsecure());
  let asked = 0;
  let answered = 0;
  return new Promise<void>((resolve, reject) => {
    const stream = openKeyStream(client, reject);
    const next = (): void => {
      if (asked === count) return;
      const number = numberOf(asked);
      asked += 1;
      const Key = PREFIX + String(number).padStart(12, '0');
      const Value = valueOf(number);
      const request =
        kind === 'put'
          ? { Type: 1, TrySetKeyValue: { Key, Value, Flags: 1, Durability: 1 } }
          : { Type: 5, TryGetKeyValue: { Key, Revision: -1, Durability: 1 } };
      stream.send(request, ({ TrySetKeyValue, TryGetKeyValue }) => {
        const answer = (TrySetKeyValue ?? TryGetKeyValue) as Message;
        const isRight =
          kind === 'put'
            ? answer.Type === KeyValueCode.set
            : answer.Value instanceof Uint8Array && Value.equals(answer.Value);
        if (!isRight)
          return reject(new Error(`${kind} of ${Key} was answered with ${JSON.stringify(answer)}`));
        answered += 1;
        if (answered === count) resolve();
        else next();
      });
    };
    for (let worker = 0; worker < OUTSTANDING; worker += 1) next();
  }).finally(() => client.close());
}
