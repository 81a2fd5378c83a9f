/** Clients on keys, a lock, a sequence and transactions, which count every failed request and remember what was acknowledged. */

import { setTimeout as sleep } from 'node:timers/promises';

import { createClient, type BeginOptions, type WavetankClient } from '../../runtime-node/client/index.js';

export interface Load {
  /** Resolves when each client has finished `count` more rounds. */
  rounds(count: number): Promise<void>;
  /** The clients work without rest until the promise settles. At other times they rest, so that a starting node gets the processor. */
  fullWhile<Result>(work: () => Promise<Result>): Promise<Result>;
  /** New sessions begin on the other nodes only, or on all again. Resolves when the present one has ended. */
  drain(endpoint: string | undefined): Promise<void>;
  /** Lets every client finish its round. */
  stop(): Promise<Acknowledged>;
}

export interface Acknowledged {
  readonly failures: readonly string[];
  readonly keys: ReadonlyMap<string, string>;
  readonly fencingTokens: readonly number[];
  readonly sequenceValues: readonly number[];
  /** Each adds one to both `COUNTERS`. */
  readonly transactions: number;
}

/** In different partitions. */
export const COUNTERS: readonly string[] = ['left/counter', 'right/counter'];

const THINK_MS = 15;
const REST_MS = 300;
const POLL_MS = 100;
/** A session whose node has stopped keeps its locks until their lease ends. */
const TIMEOUT_MS = 60_000;

/** @param sessions further options of the transactions. */
export async function startLoad(endpoints: readonly string[], sessions: BeginOptions = {}): Promise<Load> {
  const failures: string[] = [];
  const keys = new Map<string, string>();
  const fencingTokens: number[] = [];
  const sequenceValues: number[] = [];
  let transactions = 0;
  let drained: WavetankClient | undefined;
  const works: readonly ((client: WavetankClient, round: number) => Promise<unknown>)[] = [
    async (client, round) => {
      // Every fourth value is separated from its key, and one key gets archived revisions.
      const value = `value ${round}`.padEnd(round % 4 === 0 ? 2_000 : 0, '.');
      for (const key of [`bucket-${round % 7}/${round}`, 'often']) {
        await client.keys.set(key, value);
        keys.set(key, value);
      }
      if ((await client.keys.getText('often')) !== value) throw new Error(`a stale read in round ${round}`);
    },
    async (client) => {
      const lock = await client.locks.acquire('lock', { expiresMs: TIMEOUT_MS });
      if (!lock.isAcquired) throw new Error('the free lock was not acquired');
      fencingTokens.push(lock.fencingToken);
      await lock.release();
    },
    async (client, round) =>
      sequenceValues.push(await client.sequences.next('numbers', { idempotencyKey: `${round}` })),
    async (client) => {
      await (drained ?? client).transaction(
        async (tx) => {
          for (const key of COUNTERS) await tx.set(key, `${Number((await tx.getText(key)) ?? 0) + 1}`);
        },
        { locking: 'optimistic', ...sessions },
      );
      transactions += 1;
    },
    // These share their commits once the upgrade is finalized. The previous release would misread such a commit.
    (client, round) =>
      Promise.all(
        Array.from({ length: 8 }, async (_, i) => {
          const [a, b] = [`left/pair-${i}`, `right/pair-${i}`];
          const script = 'let x = get @a let y = get @b set @a @round set @b @round';
          await (drained ?? client).script(script).run({ a, b, round });
          for (const key of [a, b]) keys.set(key, `${round}`);
        }),
      ),
    // The client joins these, also for nodes of a release that lacks the route.
    (client, round) =>
      Promise.all(
        Array.from({ length: 8 }, async (_, i) => {
          await client.keys.set(`together-${i}/key`, `${round}`);
          keys.set(`together-${i}/key`, `${round}`);
        }),
      ),
  ];
  const clients = works.map((_, first) =>
    createClient({
      endpoints: endpoints.map((_each, i) => endpoints[(first + i) % endpoints.length] as string),
      timeoutMs: TIMEOUT_MS,
    }),
  );
  await clients[0]?.sequences.create('numbers');

  const done = works.map(() => 0);
  let isStopping = false;
  let hurries = 0;
  const workers = works.map(async (work, number) => {
    const client = clients[number] as WavetankClient;
    for (let round = 1; !isStopping; round += 1) {
      await work(client, round).catch((error: unknown) => failures.push(String(error)));
      done[number] = round;
      let restedMs = 0;
      do await sleep(THINK_MS);
      while (hurries === 0 && (restedMs += THINK_MS) < REST_MS);
    }
    await client.close();
  });
  async function fullWhile<Result>(work: () => Promise<Result>): Promise<Result> {
    hurries += 1;
    return work().finally(() => (hurries -= 1));
  }
  const rounds = (count: number): Promise<void> =>
    fullWhile(async () => {
      const goals = done.map((number) => number + count);
      while (goals.some((goal, number) => (done[number] as number) < goal)) await sleep(THINK_MS);
    });
  return {
    rounds,
    fullWhile,
    async drain(endpoint) {
      const before = drained;
      const others = endpoints.filter((one) => one !== endpoint);
      drained =
        endpoint === undefined
          ? undefined
          : createClient({ endpoints: others, timeoutMs: TIMEOUT_MS, routed: false });
      await rounds(1);
      await before?.close();
    },
    async stop() {
      isStopping = true;
      await Promise.all(workers);
      return { failures, keys, fencingTokens, sequenceValues, transactions };
    },
  };
}

/** The time between two looks at a cluster. */
export function pause(): Promise<void> {
  return sleep(POLL_MS);
}
