/** A node that holds 20,000 keys, and then 200,000. */

import assert from 'node:assert/strict';
import { setTimeout as sleep } from 'node:timers/promises';

import { finish } from '../../../../core/data/digest.js';
import { clientPort, grpcPort, restPort, type KeyPort } from './key-ports.js';
import { BUCKET, fillerOf, keyOf, mapConcurrently, numbers, STORED_KEYS, valueOf } from './orders.js';
import { startNode, wavetank, type Node } from './processes.js';
import type { Row, Suite, Trial } from './row.js';

const PORTS = ['client', 'REST', 'gRPC'] as const;
const CALLS = 500;

interface Store extends Node {
  readonly fill: (size: number) => Promise<void>;
  readonly ports: Readonly<Record<(typeof PORTS)[number], KeyPort>>;
}

/** Different keys from all parts of the store, and other ones in each trial. */
function sampleOf({ size, id }: Trial): number[] {
  const stride = size / CALLS;
  return numbers(CALLS).map((i) => i * stride + (finish(Number(id.slice(1)) * CALLS + i) % stride));
}

async function putAll(port: KeyPort, sample: readonly number[]): Promise<void> {
  await mapConcurrently(sample, async (n) => assert(await port.put(keyOf(n), valueOf(n))));
}

function throughEachPort(
  name: string,
  job: Row<Store>['job'],
  run: (trial: Trial, port: KeyPort, store: Store) => Promise<unknown>,
): Row<Store>[] {
  return PORTS.map((via) => row({ name, via, job }, (trial, store) => run(trial, store.ports[via], store)));
}

function row(
  about: Omit<Row<Store>, 'size' | 'run'>,
  run: (trial: Trial, store: Store) => Promise<unknown>,
): Row<Store> {
  return {
    ...about,
    size: STORED_KEYS,
    async run(trial, store) {
      await store.fill(trial.size);
      await run(trial, store);
    },
  };
}

export const KEYS: Suite<Store> = {
  async open(_folder, defer) {
    const node = await startNode([], defer);
    const [endpoint = ''] = node.cluster.endpoints;
    const ports = {
      client: clientPort(node.client),
      REST: restPort(endpoint, defer),
      gRPC: grpcPort(endpoint, defer),
    };
    return { ...node, fill: fillerOf(node.client), ports };
  },
  rows: [
    ...throughEachPort('500 puts among N keys', 'constant', (trial, port) =>
      trial.timed(() => putAll(port, sampleOf(trial))),
    ),
    ...throughEachPort('500 gets among N keys', 'constant', async (trial, port) => {
      const sample = sampleOf(trial);
      const values = await trial.timed(() => mapConcurrently(sample, (n) => port.get(keyOf(n))));
      assert.deepEqual(values, sample.map(valueOf));
    }),
    ...throughEachPort('500 deletes among N keys', 'constant', async (trial, port, { ports }) => {
      const sample = sampleOf(trial);
      await trial.timed(() => mapConcurrently(sample, async (n) => assert(await port.delete(keyOf(n)))));
      await putAll(ports.client, sample);
    }),
    ...throughEachPort('50 scans of a prefix among N keys', 'constant', (trial, port) => {
      const scan = async (n: number): Promise<void> => assert.equal(await port.scan(keyOf(n)), 1);
      return trial.timed(() =>
        mapConcurrently(
          sampleOf(trial).filter((_, i) => i % 10 === 0),
          scan,
        ),
      );
    }),
    ...throughEachPort('read a bucket of N keys', 'linear', async ({ size, timed }, port) =>
      assert.equal(await timed(() => port.readBucket(BUCKET)), size),
    ),
    row(
      { name: 'read a bucket of N keys', via: 'command line', job: 'linear', startsCold: true },
      async ({ size, timed }, { cluster }) => {
        const words = ['range', BUCKET, '--all', '--endpoints', cluster.endpoints.join()];
        assert.equal((await timed(() => wavetank(...words))).split(`${BUCKET}/`).length - 1, size);
      },
    ),
    row(
      { name: 'open a mirror of N keys', via: 'client', job: 'linear' },
      async ({ size, timed }, { client }) => {
        await using mirror = await timed(() => client.keys.mirror(`${BUCKET}/`));
        assert.equal(mirror.size, size);
      },
    ),
    row(
      { name: 'a mirror of N keys follows 1,500 puts', via: 'client', job: 'constant' },
      async (trial, store) => {
        let changes = 0;
        const onChange = (keys: readonly string[]): void => void (changes += keys.length);
        await using mirror = await store.client.keys.mirror(`${BUCKET}/`, { onChange });
        for (let round = 0; round < 3; round += 1) {
          changes = 0;
          await trial.timed(async () => {
            await putAll(store.ports.client, sampleOf(trial));
            while (changes < CALLS) await sleep(5);
          });
        }
        assert.equal(mirror.size, trial.size);
      },
    ),
  ],
};
