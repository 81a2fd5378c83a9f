/** Work whose data lives for a short time: keys, locks, sequences, entities, sessions, holds and watches, each at a fixed rate. */

import { randomBytes, randomUUID } from 'node:crypto';
import { setTimeout as sleep } from 'node:timers/promises';
import type { WavetankClient } from '../../../runtime-node/client/index.js';
import { counter } from './entity.js';

export interface ChurnLoad {
  /** Rounds of work that have ended, and those among them that failed. */
  counts(): { readonly done: number; readonly failed: number };
  /** Waits for the work that is under way, and deletes what it has left. */
  stopAndDelete(): Promise<void>;
}

const VALUE_BYTES = 4_000;
const BATCH = 10;
const BUCKETS = 16;
const LIFE_MS = 20_000;
/** Jobs that wait in the queue. */
const QUEUE = 2_000;
/** Entities cannot be deleted, so they are always the same. */
const ENTITIES = 20;

export function startChurn(client: WavetankClient): ChurnLoad {
  const { keys, locks, sequences, holds } = client;
  const jobsOf = (round: number): string[] =>
    Array.from({ length: BATCH }, (_, at) => `jobs-${round % BUCKETS}/${round * BATCH + at}`);
  const counts = { done: 0, failed: 0 };
  let isStopping = false;

  /** Rounds a second, and one round. */
  const WORK: readonly (readonly [number, (round: number) => Promise<unknown>])[] = [
    [
      10,
      (round) =>
        keys.setMany(
          Array.from({ length: BATCH }, (_, at) => ({
            key: `sessions-${round % BUCKETS}/${randomUUID()}`,
            value: randomBytes(VALUE_BYTES),
            expiresMs: LIFE_MS,
            ephemeral: at < 2,
          })),
        ),
    ],
    [
      5,
      async (round) => {
        await keys.setMany(jobsOf(round).map((key) => ({ key, value: randomBytes(VALUE_BYTES) })));
        if (round >= QUEUE / BATCH) await keys.deleteMany(jobsOf(round - QUEUE / BATCH));
      },
    ],
    [
      20,
      async (round) => {
        const lock = await locks.acquire(`orders/${randomUUID()}`, { expiresMs: 5_000 });
        if (round % 4 > 0) await lock.release();
      },
    ],
    [
      2,
      async (round) => {
        await sequences.create(`invoices-${round}`);
        await sequences.next(`invoices-${round}`, { idempotencyKey: 'first' });
        await sequences.delete(`invoices-${round}`);
      },
    ],
    [5, (round) => client.entity(counter, `${round % ENTITIES}`).ask(1)],
    [
      2,
      () =>
        client.transaction(async (session) => {
          for (const bucket of ['carts', 'stock'])
            await session.set(`${bucket}/${randomUUID()}`, 'x', { expiresMs: LIFE_MS });
        }),
    ],
    [0.2, (round) => holds.acquire(`report-${round}`, Date.now(), { leaseMs: 3_000 })],
    [
      0.5,
      async (round) => {
        const watch = keys.watch(`jobs-${round % BUCKETS}/`);
        await watch.opened.then(() => sleep(1_000)).finally(() => watch.close());
      },
    ],
  ];

  async function repeat(perSecond: number, work: (round: number) => Promise<unknown>): Promise<void> {
    for (let round = 0; !isStopping; round += 1) {
      const pause = sleep(1_000 / perSecond);
      await work(round).catch((error: unknown) => {
        counts.failed += 1;
        process.stderr.write(`a round failed: ${String(error)}\n`);
      });
      counts.done += 1;
      await pause;
    }
  }

  const running = Promise.all(WORK.map(([perSecond, work]) => repeat(perSecond, work)));
  return {
    counts: () => ({ ...counts }),
    async stopAndDelete() {
      isStopping = true;
      await running;
      for (let bucket = 0; bucket < BUCKETS; bucket += 1) {
        const left: string[] = [];
        for await (const { key } of keys.iterate(`jobs-${bucket}`)) left.push(key);
        if (left.length > 0) await keys.deleteMany(left);
      }
    },
  };
}
