/**
 * The cost of watchers for the writers: a million keys in a thousand buckets, and a watcher for each bucket, all on one node.
 * Every write is delivered to one of them. Rounds with and without watchers alternate, and are compared by CPU time. The speed of
 * a shared computer changes from round to round, so the CPU time of the two other nodes is the unit: they do the same work in
 * every round.
 */

import { Client, credentials } from '@grpc/grpc-js';

import { KeyValueCode } from '../../../core/index.js';
import { finish } from '../../../core/data/digest.js';
import { FRAME_NUMBERS } from '../../../core/watches/frames.js';
import { createClient, type Watch } from '../../../runtime-node/client/index.js';
import { loadSchema } from '../../../runtime-node/store/grpc/schema.js';
import { openKeyStream, type Message } from './grpc-wire.js';
import { median, type Section } from './table.js';
import { startThreeProcesses } from './three-processes.js';

const KEYS = Number(process.env.BENCH_KEYS ?? 1_000_000);
const ROUNDS = Number(process.env.BENCH_ROUNDS ?? 7);
/** All keys fit. Otherwise the rounds differ by their reads from the disk, far more than by their watchers. */
const KEY_BYTES = 2_000_000_000;
const WATCHERS = 1_000;
const WRITES = 20_000;
const OUTSTANDING = 256;
const VALUE = Buffer.alloc(100, 'v');

/** Opens all watchers, and gives what closes them. */
type Open = (port: number, onChange: () => void, onError: (error: unknown) => void) => Promise<() => unknown>;

const bucketOf = (number: number): string => `bucket-${String(number).padStart(4, '0')}/`;

export async function benchWatches(): Promise<Section> {
  const cluster = await startThreeProcesses(['--set', `maxKeyBytesInMemory=${KEY_BYTES}`]);
  const port = cluster.ports[0] as number;
  const kinds = Object.entries({
    none: undefined,
    'one gRPC call': overGrpc,
    'a REST connection each': overRest,
  }).map(([name, open]) => ({ name, open, costs: [] as number[], rates: [] as number[] }));
  try {
    await write(port, KEYS, (i) => i);
    let salt = 0;
    // The first round warms up.
    for (let round = 0; round <= ROUNDS; round += 1) {
      for (const { name, open, costs, rates } of round % 2 === 0 ? kinds : kinds.toReversed()) {
        let changes = 0;
        const errors: unknown[] = [];
        const close = await open?.(
          port,
          () => (changes += 1),
          (error) => errors.push(error),
        );
        const [cpuBefore, startedAt] = [await cluster.cpuSecondsOfEach(), performance.now()];
        await write(port, WRITES, () => finish((salt += 1)) % KEYS);
        const seconds = (performance.now() - startedAt) / 1_000;
        while (open !== undefined && changes < WRITES && errors.length === 0)
          await new Promise((resolve) => setTimeout(resolve, 20));
        const [watched = 0, second = 0, third = 0] = (await cluster.cpuSecondsOfEach()).map(
          (now, node) => now - (cpuBefore[node] as number),
        );
        const cost = (watched + second + third) / (second + third);
        await close?.();
        if (errors.length > 0) throw errors[0];
        process.stderr.write(`round ${round}, ${name}: ${cost.toFixed(2)}\n`);
        if (round === 0) continue;
        costs.push(cost);
        rates.push(WRITES / seconds);
      }
    }
  } finally {
    await cluster.stop();
  }
  const plain = median(kinds[0]?.costs ?? []);
  return {
    title: `Watches: ${WATCHERS} watchers on one of three nodes, ${KEYS} keys, random puts`,
    columns: ['watchers', 'puts a second', 'CPU', 'least', 'most', 'more CPU'],
    rows: kinds.map(({ name, costs, rates }) => [
      name,
      Math.round(median(rates)),
      ...[median(costs), Math.min(...costs), Math.max(...costs)].map((cost) => cost.toFixed(2)),
      `${((median(costs) / plain - 1) * 100).toFixed(1)} %`,
    ]),
    notes: [
      `Medians of ${ROUNDS} rounds of ${WRITES} puts. CPU is that of all three nodes, divided by that of the two without watchers. The clients share their cores.`,
    ],
  };
}

const overRest: Open = async (port, onChange, onError) => {
  const { keys } = createClient({ endpoints: [`http://127.0.0.1:${port}`], timeoutMs: 120_000 });
  const watches: Watch[] = [];
  for (let i = 0; i < WATCHERS; i += 1) {
    watches.push(keys.watch(bucketOf(i)));
    // All at once would overflow the backlog of the listening socket.
    if (watches.length % 100 === 0) await Promise.all(watches.map(({ opened }) => opened));
  }
  const reading = watches
    .map(async (watch) => {
      while ((await watch.next()).done !== true) onChange();
    })
    .map((read) => read.catch(onError));
  return () => Promise.all([...watches.map((watch) => watch.close()), ...reading]);
};

const overGrpc: Open = (port, onChange, onError) => {
  const { root } = loadSchema('keyvalues.proto');
  const client = new Client(`127.0.0.1:${port}`, credentials.createInsecure());
  const call = client.makeBidiStreamRequest(
    '/KeyValuer/Watch',
    (message: Message) => Buffer.from(root.lookupType('GrpcWatchRequest').encode(message).finish()),
    (bytes: Buffer) => root.lookupType('GrpcWatchResponse').decode(bytes),
  );
  for (let i = 0; i < WATCHERS; i += 1)
    call.write({ WatchId: i + 1, ScopeKind: 1, ScopeValue: bucketOf(i), Durability: 1 });
  let opened = 0;
  return new Promise((resolve, reject) => {
    call.on('error', reject).on('data', ({ Frames }: { readonly Frames: readonly Message[] }) => {
      for (const frame of Frames) {
        if (frame.Type === FRAME_NUMBERS.Change) onChange();
        else if (frame.Type === FRAME_NUMBERS.Opened) opened += 1;
        else if (frame.Type !== FRAME_NUMBERS.Progress)
          (opened < WATCHERS ? reject : onError)(new Error(`a watch ended: ${JSON.stringify(frame)}`));
      }
      if (opened < WATCHERS) return;
      resolve(() => {
        call.cancel();
        client.close();
      });
    });
  });
};

function write(port: number, count: number, numberOf: (i: number) => number): Promise<void> {
  const client = new Client(`127.0.0.1:${port}`, credentials.createInsecure());
  let asked = 0;
  let answered = 0;
  return new Promise<void>((resolve, reject) => {
    const stream = openKeyStream(client, reject);
    const put = (Key: string): void =>
      stream.send({ Type: 1, TrySetKeyValue: { Key, Value: VALUE, Flags: 1, Durability: 1 } }, (answer) => {
        const { Type } = answer.TrySetKeyValue as Message;
        if (Type === KeyValueCode.mustRetry) return put(Key);
        if (Type !== KeyValueCode.set)
          return reject(new Error(`the put of ${Key} was answered with ${String(Type)}`));
        answered += 1;
        if (answered === count) resolve();
        else next();
      });
    const next = (): void => {
      if (asked === count) return;
      const number = numberOf(asked);
      asked += 1;
      put(bucketOf(Math.floor((number * WATCHERS) / KEYS)) + String(number).padStart(8, '0'));
    };
    for (let worker = 0; worker < OUTSTANDING; worker += 1) next();
  }).finally(() => client.close());
}
