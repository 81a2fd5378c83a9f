import fc from 'fast-check';
import { afterEach, describe, expect, it, vi } from 'vitest';

import { isWavetankError } from '../../../../runtime-node/service/client/error.js';
import type { Lock, Locks } from '../../../../runtime-node/store/client/lock.js';
import { runs } from '../../../support/tiers.js';
import { lockPartition, type Fate } from './lock-partition.js';
import { failureOf } from './support.js';

afterEach(() => void vi.useRealTimers());

const pass = (ms: number) => vi.advanceTimersByTimeAsync(ms);
const take = (locks: Locks, expiresMs: number) => locks.acquire('job', { owner: 'ada', expiresMs });
const isHeld = async (locks: Locks) => (await locks.info('job')) !== undefined;

describe('the handles of one client', () => {
  it('a second acquisition gets the lease that it counts', async () => {
    const locks = lockPartition().client();
    const first = await take(locks, 1_000);

    const second = await take(locks, 60_000);
    await pass(59_000);

    expect([second.fencingToken, second.leftMs(), await isHeld(locks)]).toEqual([
      first.fencingToken,
      1_000,
      true,
    ]);
  });

  it('a nested block neither shortens nor frees the outer lock', async () => {
    const locks = lockPartition().client();
    const outer = await take(locks, 60_000);

    const inner = await take(locks, 1_000);
    await inner.extend(10);
    expect(await inner.release()).toBe(true);
    await pass(59_000);

    expect([outer.leftMs(), await isHeld(locks)]).toEqual([1_000, true]);
    expect([await outer.release(), await isHeld(locks)]).toEqual([true, false]);
  });

  it('a shorter extension counts although its answer is lost', async () => {
    const { client, fates } = lockPartition();
    const lock = await take(client(), 60_000);

    fates.push('answer lost');
    await failureOf(lock.extend(1_000));

    expect(lock.leftMs()).toBe(1_000);
  });

  it('a failed extension does not shorten a later one', async () => {
    const { client, fates, late } = lockPartition();
    const lock = await take(client(), 60_000);
    fates.push('held back');
    await failureOf(lock.extend(1_000));

    await lock.extend(120_000);
    late[0]?.();
    await pass(119_000);

    expect([lock.leftMs(), await isHeld(client())]).toEqual([1_000, true]);
  });

  it('a failed release by name does not free a later grant', async () => {
    const { client, fates, late } = lockPartition();
    const locks = client();
    const first = await take(locks, 1_000);
    fates.push('held back');
    await failureOf(locks.release('job', 'ada'));
    expect(first.signal.aborted).toBe(true);
    await pass(2_000);

    await take(locks, 60_000);
    late[0]?.();

    expect([late.length, await isHeld(locks)]).toEqual([1, true]);
  });

  it('a failed acquisition with a generated owner does not take the lock later', async () => {
    const { client, fates, late } = lockPartition();
    fates.push('held back');
    await failureOf(client().acquire('job', { expiresMs: 60_000 }));
    await pass(1);

    late[0]?.();

    expect([late.length, await isHeld(client())]).toEqual([1, false]);
  });

  it('a lease that ends before its answer comes is asked for again', async () => {
    const { client, fates } = lockPartition();
    fates.push({ answeredAfterMs: 5_000 });

    const acquired = take(client(), 1_000);
    await pass(5_000);

    expect((await acquired).leftMs()).toBe(1_000);
  });

  it('a lease that is shorter than every round trip is granted with that time added', async () => {
    const { client, fates } = lockPartition();
    fates.push(...Array.from({ length: 3 }, () => ({ answeredAfterMs: 50 })));

    const leftMs = take(client(), 10).then((lock) => lock.leftMs());
    await pass(1_000);

    expect(await leftMs).toBe(10);
  });

  it('an acquisition fails if every answer comes too late', async () => {
    const { client, fates } = lockPartition();
    fates.push(...[20, 40, 200, 600].map((answeredAfterMs) => ({ answeredAfterMs })));

    const failure = failureOf(take(client(), 10));
    await pass(1_000);

    expect(await failure).toMatchObject({ code: 'unavailable', reason: expect.stringContaining('longer') });
  });

  it('acquireOrThrow throws if the lock is busy', async () => {
    const locks = lockPartition().client();

    const lock = await locks.acquireOrThrow('job', { expiresMs: 1_000 });
    const error = await failureOf(locks.acquireOrThrow('job', { expiresMs: 1_000 }));

    expect([lock.isAcquired, error.code, error.isOutcomeUnknown]).toEqual([true, 'alreadyLocked', false]);
  });
});

describe('two clients with one owner name', () => {
  it('the later one takes over, and the earlier one keeps its lease', async () => {
    const { client } = lockPartition();
    const earlier = await take(client(), 60_000);

    const later = await take(client(), 1_000);
    expect(await later.release()).toBe(true);
    await client().extend('job', 'ada', 1);
    await pass(59_000);

    expect([later.fencingToken, await isHeld(client())]).toEqual([earlier.fencingToken, true]);
    await pass(1_010);
    expect(await isHeld(client())).toBe(false);
  });

  it('the earlier one can neither extend nor free the lock', async () => {
    const { client } = lockPartition();
    const earlier = await take(client(), 1_000);
    await take(client(), 60_000);

    expect((await failureOf(earlier.extend())).code).toBe('invalidOwner');
    expect(await earlier.release()).toBe(false);
    await pass(59_000);

    expect(await isHeld(client())).toBe(true);
  });
});

const STEP = fc.record({
  kind: fc.constantFrom('acquire', 'acquire', 'extend', 'extend by name', 'release', 'pass', 'arrive'),
  who: fc.nat(7),
  ms: fc.constantFrom(10, 100, 1_000),
  autoExtend: fc.boolean(),
  fate: fc.constantFrom<Fate>('answered', 'answered', 'answer lost', 'held back', { answeredAfterMs: 60 }),
});

it.each([
  ['three clients with one owner name', 3],
  ['one client', 1],
])('the partition holds the lock for every live handle of %s', async (_, count) => {
  const property = fc.asyncProperty(fc.array(STEP, { minLength: 10, maxLength: 40 }), async (steps) => {
    const { client, fates, late } = lockPartition();
    const clients = Array.from({ length: count }, client);
    const handles: Lock[] = [];
    const begin = (call: Promise<unknown> | undefined): void =>
      void call?.catch((error: unknown) => expect(isWavetankError(error)).toBe(true));
    const check = async (): Promise<void> => {
      const waiting = fates.splice(0);
      const holder = await client().info('job');
      fates.push(...waiting);
      for (const lock of handles.filter(({ signal }) => !signal.aborted))
        expect(holder?.fencingToken).toBe(lock.fencingToken);
    };

    for (const { kind, who, ms, autoExtend, fate } of steps) {
      const [locks, lock] = [clients[who % count] as Locks, handles.at(-1 - (who % 3))];
      fates.splice(0, fates.length, fate);
      if (kind === 'acquire')
        begin(
          locks.acquire('job', { owner: 'ada', expiresMs: ms, autoExtend }).then((got) => handles.push(got)),
        );
      if (kind === 'extend' && lock?.isAcquired) begin(lock.extend(ms));
      if (kind === 'extend by name') begin(locks.extend('job', 'ada', ms));
      if (kind === 'release') begin(lock?.release());
      if (kind === 'arrive') late.splice(who % (late.length || 1), 1)[0]?.();
      await pass(kind === 'pass' ? ms / 2 : 0);
      await check();
    }
    for (const ms of [20, 100, 500]) await pass(ms).then(check);
    vi.clearAllTimers();
  });

  await fc.assert(property, { numRuns: runs(1_000) });
});
