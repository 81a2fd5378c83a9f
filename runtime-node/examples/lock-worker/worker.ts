/** An ordinary program. Under a lock, it reads a counter from another service and writes it back, one higher. */

import { setTimeout as sleep } from 'node:timers/promises';
import { createClient } from 'wavetank/client';
import { note } from 'wavetank/facts';

const endpoints = process.env['ENDPOINTS']?.split(',') ?? ['http://127.0.0.1:2070'];
const counter = process.env['COUNTER'] ?? 'http://127.0.0.1:8080';
const client = createClient({ endpoints });

async function increment(): Promise<boolean> {
  await using lock = await client.locks.acquire('counter', {
    expiresMs: 1_000,
    waitMs: 5_000,
    autoExtend: true,
  });
  if (!lock.isAcquired) return false;
  const url = `${counter}/?token=${lock.fencingToken}`;
  const signal = AbortSignal.timeout(10_000);
  const read = await fetch(url, { signal });
  if (!read.ok) return false;
  const value = Number(await read.text());
  await sleep(200 * Math.random());
  // The lease may have ended by now. A look at `lock.signal` would not be enough: it can also end while the write is on its way.
  return (await fetch(url, { method: 'PUT', body: String(value + 1), signal })).ok;
}

for (;;) {
  try {
    if (await increment()) note({ type: 'incremented' });
  } catch (error) {
    console.log(`trying again after ${String(error)}`);
  }
  await sleep(500 * Math.random());
}
