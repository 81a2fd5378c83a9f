/** The kinds of work of the overload. `flood` clients of one kind ask for several times the memory that a node has. */

import type { ApplicationClient, Session } from '../../../../runtime-node/client/index.js';
import { pause } from '../inject.js';
import { tryFullBackup } from '../restoring.js';
import type { Ledger } from './ledger.js';
import { counter, job } from './system.js';

/** What one client has for one round of its work. */
export interface Round {
  readonly client: ApplicationClient;
  readonly ledger: Ledger;
  /** The name of this client. No other client has it at the same time. */
  readonly own: string;
  /** A name that no other round has. */
  readonly fresh: string;
  readonly pick: <T>(...choices: readonly T[]) => T;
  readonly below: (limit: number) => number;
  /** The URL of some node. */
  readonly endpoint: string;
  /** Calls a method of gRPC on some node. */
  readonly grpc: (method: string, request: object) => Promise<void>;
}

export interface Workload {
  /** The number of its clients while it floods the cluster. Otherwise it has one. */
  readonly flood: number;
  readonly run: (round: Round) => Promise<unknown>;
}

const KB = 1 << 10;
const MB = 1 << 20;
const DAY_MS = 86_400_000;

/** The buckets that all clients read. Values below 512 bytes stay with their keys. */
const BUCKETS: readonly { readonly name: string; readonly keys: number; readonly bytes: number }[] = [
  { name: 'small', keys: 4_000, bytes: 400 },
  { name: 'medium', keys: 3_000, bytes: 4_000 },
  { name: 'large', keys: 6, bytes: 2 * MB },
];

const times = <T>(length: number, make: (i: number) => T): T[] => Array.from({ length }, (_, i) => make(i));

/** Writes the buckets that all clients read. */
export async function fillBuckets(client: ApplicationClient, ledger: Ledger): Promise<void> {
  for (const { name, keys, bytes } of BUCKETS) {
    const items = times(keys, (i) => ({ key: `shared-${name}/${i}`, value: ledger.value(bytes) }));
    const atOnce = Math.ceil(MB / (bytes + KB));
    for (let at = 0; at < keys; at += atOnce) await client.keys.setMany(items.slice(at, at + atOnce));
  }
}

function bucketOf({ pick }: Round): string {
  return `shared-${pick(...BUCKETS).name}`;
}

function manyKeys({ pick }: Round): string[] {
  const { name, keys } = pick(...BUCKETS);
  return times(Math.min(keys, 1_000), (i) => `shared-${name}/${i}`);
}

async function set({ client, ledger }: Round, key: string, bytes: number): Promise<void> {
  const value = ledger.value(bytes);
  await client.keys.set(key, value, { noRevision: bytes > 64 * KB });
  ledger.written(key, value);
}

async function setMany(round: Round, keys: readonly string[], bytes: number, expiresMs = 0): Promise<void> {
  const { client, ledger } = round;
  const value = ledger.value(bytes);
  const results = await client.keys.setMany(
    keys.map((key) => ({ key, value, ...(expiresMs > 0 && { expiresMs }) })),
  );
  if (expiresMs > 0 && expiresMs < DAY_MS) return;
  for (const { key, outcome } of results) if (outcome === 'set') ledger.written(key, value);
}

async function inSession({ client, pick }: Round, work: (session: Session) => Promise<void>): Promise<void> {
  await using session = await client.begin({ locking: pick('optimistic', 'pessimistic') });
  await work(session);
  await pause(pick(0, 1_000));
  await session.commit();
}

export const WORKLOADS: Readonly<Record<string, Workload>> = {
  keys: {
    flood: 400,
    async run(round) {
      const { client, own, below, pick } = round;
      await set(round, `keys-${own}/${below(8)}`, pick(20, 400, 4 * KB));
      await client.keys.get(`keys-${own}/${below(8)}`, pick({}, { revision: 0 }));
    },
  },
  deletes: {
    flood: 100,
    async run({ client, fresh }) {
      const keys = times(20, (i) => `deleted-${fresh}/${i}`);
      await client.keys.setMany(keys.map((key) => ({ key, value: 'x' })));
      await client.keys.deleteMany(keys);
    },
  },
  largeWrites: {
    flood: 40,
    run: (round) => set(round, `large/${round.own}`, round.pick(200 * KB, MB, 4 * MB)),
  },
  largeReads: { flood: 150, run: ({ client, below }) => client.keys.get(`shared-large/${below(6)}`) },
  longNames: {
    flood: 40,
    run(round) {
      const expiresMs = round.pick(3_000, DAY_MS);
      const names = times(20, (i) =>
        `long-${round.own}/${expiresMs}-${round.below(4)}-${i}`.padEnd(8 * KB, '.'),
      );
      return setMany(round, names, 20, expiresMs);
    },
  },
  timesToLive: {
    flood: 60,
    run(round) {
      const expiresMs = round.pick(500, 5_000, 60_000, DAY_MS);
      const keys = times(expiresMs === DAY_MS ? 10 : 200, (i) => `expiring-${round.fresh}/${i}`);
      return setMany(round, keys, 50, expiresMs);
    },
  },
  ephemeralKeys: {
    flood: 60,
    run: ({ client, ledger, fresh, pick }) =>
      client.keys.setMany(
        times(50, (i) => ({
          key: `ephemeral-${fresh}/${i}`.padEnd(pick(20, 4 * KB), '.'),
          value: ledger.value(pick(20, 20 * KB)),
          ephemeral: true,
          expiresMs: pick(1_000, 30_000),
        })),
      ),
  },
  batchWrites: {
    flood: 60,
    run: (round) =>
      setMany(
        round,
        times(round.pick(100, 900), (i) => `batch-${round.own}/${i}`),
        round.pick(20, 400, 2 * KB),
      ),
  },
  batchReads: { flood: 80, run: (round) => round.client.keys.getMany(manyKeys(round)) },
  buckets: { flood: 100, run: (round) => round.client.keys.getByBucket(`${bucketOf(round)}/`) },
  ranges: { flood: 100, run: (round) => round.client.keys.range(`${bucketOf(round)}/`, { limit: 5_000 }) },
  scans: { flood: 80, run: (round) => round.client.keys.scan(round.pick(bucketOf(round), 'long-')) },
  grpcReads: {
    flood: 100,
    run: (round) =>
      round.pick(true, false)
        ? round.grpc('GetByBucket', { PrefixKey: bucketOf(round), Durability: 1 })
        : round.grpc('TryGetManyValues', {
            Items: manyKeys(round).map((Key) => ({ Key, Revision: -1, Durability: 1 })),
          }),
  },
  locks: {
    flood: 300,
    async run({ client, ledger, fresh, pick, below }) {
      const ephemeral = pick(false, false, true);
      const resource = pick(`lock-${below(50)}`, `lock-${fresh}`);
      const lock = await client.locks.acquire(resource, { expiresMs: pick(500, 20_000), ephemeral });
      if (!lock.isAcquired) return;
      if (!ephemeral) ledger.given(resource, lock.fencingToken);
      if (pick(true, false)) await lock.release();
    },
  },
  sequences: {
    flood: 300,
    async run({ client, ledger, fresh, below }) {
      const name = `sequence-${below(500)}`;
      if ((await client.sequences.get(name)) === undefined) await client.sequences.create(name);
      ledger.given(name, await client.sequences.next(name, { idempotencyKey: fresh }));
    },
  },
  sessionWrites: {
    flood: 80,
    async run(round) {
      const { ledger, own, pick } = round;
      const value = ledger.value(pick(20, 400, 50 * KB));
      const keys = times(pick(2, 40), (i) => `session-${own}-${i % 2}/${i}`);
      await inSession(round, async (session) => {
        await session.setAll(keys.map((key) => ({ key, value, noRevision: true })));
      });
      for (const key of keys) ledger.written(key, value);
    },
  },
  sessionReads: {
    flood: 80,
    run: (round) =>
      inSession(round, async (session) => void (await session.getByBucket(`${bucketOf(round)}/`))),
  },
  scriptWrites: {
    flood: 200,
    async run({ client, ledger, own, pick }) {
      const [a, b, value] = [`script-a/${own}`, `script-b/${own}`, ledger.value(pick(20, 30 * KB))];
      await client.script('set @a @value set @b @value').run({ a, b, value });
      ledger.written(a, value);
      ledger.written(b, value);
    },
  },
  scriptReads: {
    flood: 80,
    run: (round) =>
      round.client
        .script(
          round.pick(
            'get by bucket @bucket',
            'let rows = scan by prefix @bucket sleep 500 return count(rows)',
            'let numbers = 1..90000 sleep 1000 return count(numbers)',
          ),
        )
        .run({ bucket: bucketOf(round) }),
  },
  watches: {
    flood: 300,
    async run({ client, pick }) {
      await using watch = client.keys.watch(pick('', 'large/', 'batch-'), { resume: false });
      await watch.opened;
      // Nobody reads the changes meanwhile.
      await pause(3_000);
    },
  },
  holds: {
    flood: 50,
    async run({ client, fresh, own, pick }) {
      const { lastModified } = await client.keys.set(`held/${own}`, 'x');
      await client.historyHolds.acquire(fresh, [1, 2], lastModified, { leaseMs: 5_000 });
      const { id } = await client.holds.acquire(fresh, lastModified, { leaseMs: 5_000 });
      if (pick(true, false)) await client.holds.release(id);
    },
  },
  entities: {
    flood: 300,
    async run({ client, ledger, pick, below }) {
      const id = `${below(pick(4, 20_000))}`;
      const message = { count: 1, text: 'x'.repeat(pick(10, 10, 50 * KB)), timerMs: pick(1_000, DAY_MS) };
      ledger.counted(id, await client.entity(counter, id).ask(message));
    },
  },
  workflows: {
    flood: 150,
    async run({ client, ledger, fresh, pick, below }) {
      const text = 'x'.repeat(below(8) + pick(0, 0, 20 * KB));
      await client.workflow(job, fresh).start({ text, sleepMs: pick(100, 10_000, DAY_MS) });
      ledger.started(fresh);
    },
  },
  backups: {
    flood: 6,
    async run({ endpoint }) {
      const backup = await tryFullBackup(endpoint);
      await pause(backup === undefined ? 2_000 : 30_000);
      if (backup === undefined) throw new Refused('the node took no backup');
    },
  },
};

/** A refusal that does not come from Wavetank's client. */
export class Refused extends Error {}
