/** Calls that wait for a lock, against a real node. */

import { request } from 'node:http';
import { describe, expect, it, onTestFinished } from 'vitest';

import type { WavetankClient } from '../../../../runtime-node/client/index.js';
import { startEmbedded } from '../../../../runtime-node/embedded/index.js';
import { realNode } from '../../adapter/support/real-node.js';
import { clientOf, failureOf } from './support.js';

const LONG = { expiresMs: 600_000, waitMs: 600_000 };

async function metricOf(endpoint: string, name: string): Promise<number> {
  const page = await (await fetch(`${endpoint}/metrics`)).text();
  return Number(new RegExp(`^${name} (\\d+)$`, 'm').exec(page)?.[1]);
}

function waitersAt(endpoint: string): Promise<number> {
  return metricOf(endpoint, 'wavetank_lock_waiters');
}

const WAYS: Readonly<Record<string, () => Promise<WavetankClient>>> = {
  'over HTTP': async () => clientOf([await realNode()]),
  async 'in this process'() {
    const node = await startEmbedded();
    onTestFinished(() => node.close());
    return node;
  },
};

describe.each(Object.entries(WAYS))('a client %s', (_way, start) => {
  it.each([undefined, 'named'])('leaves the line when its call is aborted (owner: %s)', async (owner) => {
    const { locks } = await start();
    const held = await locks.acquire('job', LONG);
    const aborting = new AbortController();
    const gone = failureOf(
      locks.acquire('job', { ...LONG, signal: aborting.signal, ...(owner && { owner }) }),
    );
    await locks.acquire('job', { ...LONG, waitMs: 50 });
    const next = locks.acquire('job', LONG);

    aborting.abort();
    expect((await gone).code).toBe('cancelled');
    await held.release();

    expect((await next).isAcquired).toBe(true);
  });

  it('commits all increments of one key, by sessions that wait for each other', async () => {
    const client = await start();
    const options = { lifetimeMs: 300_000, lockWaitMs: 300_000, timeoutMs: 300_000, attempts: 1 };

    await Promise.all(
      Array.from({ length: 20 }, () =>
        client.transaction(async (tx) => tx.set('n', `${Number((await tx.getText('n')) ?? 0) + 1}`), options),
      ),
    );

    expect(await client.keys.getText('n')).toBe('20');
  });

  it('waits for the one key of a `deleteMany` that is locked', async () => {
    const client = await start();
    const options = { lifetimeMs: 300_000, lockWaitMs: 300_000, timeoutMs: 300_000 };
    await client.keys.setMany(['a', 'b'].map((key) => ({ key, value: 'v' })));
    const [holder, waiter] = [await client.begin(options), await client.begin(options)];
    await holder.lock('b');

    const deleted = waiter.deleteMany(['a', 'b']);
    await failureOf((await client.begin({ lockWaitMs: 50 })).lock('b'));
    await holder.rollback();
    await deleted;
    await waiter.commit();

    expect([await client.keys.exists('a'), await client.keys.exists('b')]).toEqual([false, false]);
  });
});

it('a waiter whose connection closes never gets the lock', async () => {
  const endpoint = await realNode();
  const { locks } = clientOf([endpoint]);
  const held = await locks.acquire('job', LONG);
  const connections = () => metricOf(endpoint, 'wavetank_client_connections');
  const body = JSON.stringify({
    resource: 'job',
    owner: 'YQ==',
    expiresMs: 600_000,
    waitMs: 750,
    operationIdLow: 1,
  });
  const asking = request(`${endpoint}/v1/locks/try-lock`, {
    method: 'POST',
    headers: { 'content-type': 'application/json' },
  });
  let isAnswered = false;
  asking
    .on('error', () => undefined)
    .on('response', () => (isAnswered = true))
    .end(body);
  await expect.poll(async () => isAnswered || (await waitersAt(endpoint)) === 1, { interval: 1 }).toBe(true);
  const open = await connections();

  asking.destroy();
  await expect.poll(connections, { interval: 1 }).toBeLessThan(open);
  await held.release();

  expect(await locks.info('job')).toBeUndefined();
});

it('a client that closes takes its waiters out of their lines, also in the moment of a release', async () => {
  const endpoint = await realNode();
  const [{ locks }, leaving] = [clientOf([endpoint]), clientOf([endpoint])];
  const held = await locks.acquire('job', LONG);
  const gone = failureOf(leaving.locks.acquire('job', LONG));
  await expect.poll(() => waitersAt(endpoint)).toBe(1);

  await Promise.all([held.release(), leaving.close()]);

  expect((await gone).code).toBe('closed');
  await expect.poll(() => locks.info('job')).toBeUndefined();
});

it('waiters have a limit, and leave the room for requests to others', async () => {
  const endpoint = await realNode({ maxRequestsUnderWay: 4 });
  const { locks } = clientOf([endpoint]);
  const held = await locks.acquire('job', LONG);
  const waiters = Array.from({ length: 12 }, () => locks.acquire('job', LONG).then((lock) => lock.release()));
  await expect.poll(() => waitersAt(endpoint)).toBe(4);

  await held.extend();
  await held.release();

  expect(await Promise.all(waiters)).toEqual(Array(12).fill(true));
});
