/** A light client that holds three locks through the load, and notes at the end which of them it still has. */

import { setTimeout as sleep } from 'node:timers/promises';
import { createClient } from '../../../../../runtime-node/store/client/client.js';
import { note } from '../../../../../runtime-node/tester/facts.js';
import type { Noted, Plan } from './spike.js';

const { endpoints, beginMs, phases, timeoutMs, leaseMs }: Plan = JSON.parse(process.argv[2] ?? '');
const client = createClient({ endpoints, timeoutMs, onBackgroundError: () => undefined });
const endMs = phases.reduce((ms, { seconds }) => ms + 1_000 * seconds, beginMs);

const locks = await Promise.all(
  ['a/lock', 'b/lock', 'c/lock'].map((name) =>
    client.locks.acquire(name, { expiresMs: leaseMs, autoExtend: true, timeoutMs: beginMs }),
  ),
);
await sleep(endMs - performance.now());
note({ keptLocks: locks.filter((lock) => lock.leftMs() > 0).length } satisfies Noted);
