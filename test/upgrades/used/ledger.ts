/** Writes data of each kind to a store, remembers what was acknowledged, and expects all of it later. */

import { expect } from 'vitest';

import { KEYED_ALLOCATION_MS } from '../../../core/partition/sequence-block.js';
import type { WavetankClient } from '../../../runtime-node/client/index.js';
import { COUNTERS } from '../load.js';

export interface Ledger {
  /** By key, the value of each acknowledged revision. */
  readonly revisions: Map<string, Map<number, string>>;
  /** By key, the value of a later write that got no answer. */
  readonly unanswered: Map<string, string>;
  readonly deleted: Set<string>;
  /** The newest fencing token of each lock of `LOCKS`. */
  readonly tokens: Map<string, number>;
  /** The values of the sequence, by idempotency key. */
  readonly numbers: Map<string, { readonly number: number; readonly askedAtMs: number }>;
  /** Each transaction adds one to both `COUNTERS`. */
  readonly transactions: { begun: number; committed: number };
  writes: number;
}

export const LOCKS: readonly string[] = ['lock-a', 'lock-b', 'lock-c'];
export const SEQUENCE = 'numbers';
const LEASE_MS = 5_000;
const AT_ONCE = 100;

export function emptyLedger(): Ledger {
  return {
    revisions: new Map(),
    unanswered: new Map(),
    deleted: new Set(),
    tokens: new Map(),
    numbers: new Map(),
    transactions: { begun: 0, committed: 0 },
    writes: 0,
  };
}

export async function inBatches<Item, Result>(
  items: readonly Item[],
  work: (item: Item) => Promise<Result>,
): Promise<Result[]> {
  const results: Result[] = [];
  for (let at = 0; at < items.length; at += AT_ONCE)
    results.push(...(await Promise.all(items.slice(at, at + AT_ONCE).map(work))));
  return results;
}

/** Every seventh value is so large that it is separated from its key. Writes of one key must not overlap. */
export async function put({ keys }: WavetankClient, ledger: Ledger, key: string): Promise<void> {
  ledger.writes += 1;
  const value = `value ${ledger.writes}`.padEnd(ledger.writes % 7 === 0 ? 2_000 : 0, '.');
  ledger.unanswered.set(key, value);
  const { revision } = await keys.set(key, value);
  ledger.unanswered.delete(key);
  ledger.deleted.delete(key);
  const known = ledger.revisions.get(key) ?? new Map<number, string>();
  expect(revision, key).toBeGreaterThan(Math.max(-1, ...known.keys()));
  ledger.revisions.set(key, known.set(revision, value));
}

export async function remove({ keys }: WavetankClient, ledger: Ledger, key: string): Promise<void> {
  await keys.delete(key);
  ledger.deleted.add(key);
}

/** Takes the lock and releases it. Its token must be above all earlier ones. */
export async function takeLock({ locks }: WavetankClient, { tokens }: Ledger, name: string): Promise<void> {
  const lock = await locks.acquire(name, { expiresMs: LEASE_MS, waitMs: 120_000 });
  if (!lock.isAcquired) throw new Error(`the lock ${name} is not granted`);
  expect(lock.fencingToken, name).toBeGreaterThan(tokens.get(name) ?? -1);
  tokens.set(name, lock.fencingToken);
  await lock.release();
}

/** The number must be above all earlier ones. */
export async function takeNumber({ sequences }: WavetankClient, ledger: Ledger): Promise<void> {
  ledger.writes += 1;
  const idempotencyKey = `number ${ledger.writes}`;
  const askedAtMs = Date.now();
  const number = await sequences.next(SEQUENCE, { idempotencyKey });
  expect(number).toBeGreaterThan([...ledger.numbers.values()].at(-1)?.number ?? 0);
  ledger.numbers.set(idempotencyKey, { number, askedAtMs });
}

export async function transact(client: WavetankClient, { transactions }: Ledger): Promise<void> {
  transactions.begun += 1;
  await client.transaction(
    async (tx) => {
      for (const key of COUNTERS) await tx.set(key, `${Number((await tx.getText(key)) ?? 0) + 1}`);
    },
    { locking: 'optimistic' },
  );
  transactions.committed += 1;
}

/** The node that the client asks has every key and every revision in its own replicas. */
export async function expectKeys({ keys }: WavetankClient, ledger: Ledger): Promise<void> {
  const { revisions, unanswered, deleted, transactions } = ledger;
  const read = 'follower';
  await inBatches([...revisions], async ([key, known]) => {
    const newest = deleted.has(key) ? undefined : [...known.values()].at(-1);
    const allowed = unanswered.has(key) ? [newest, unanswered.get(key)] : [newest];
    expect(allowed, key).toContain(await keys.getText(key, { read }));
  });
  const all = [...revisions].flatMap(([key, known]) => [...known].map((pair) => [key, ...pair] as const));
  await inBatches(all, async ([key, revision, value]) => {
    expect(await keys.getText(key, { read, revision }), `${key} at revision ${revision}`).toBe(value);
  });
  const [left, right] = await inBatches(COUNTERS, async (key) => Number(await keys.getText(key, { read })));
  expect(left).toBe(right);
  expect(left).toBeGreaterThanOrEqual(transactions.committed);
  expect(left).toBeLessThanOrEqual(transactions.begun);
}

/** The sequence answers its idempotency keys as before, and it and the locks go on above what they have given out. */
export async function expectCounters(client: WavetankClient, ledger: Ledger): Promise<void> {
  // On a very slow computer, the first keys have reached the end of their time.
  const kept = [...ledger.numbers].filter(
    ([, { askedAtMs }]) => Date.now() - askedAtMs < KEYED_ALLOCATION_MS / 2,
  );
  await inBatches(kept, async ([idempotencyKey, { number }]) => {
    expect(await client.sequences.next(SEQUENCE, { idempotencyKey }), idempotencyKey).toBe(number);
  });
  await takeNumber(client, ledger);
  await inBatches(LOCKS, (name) => takeLock(client, ledger, name));
}
