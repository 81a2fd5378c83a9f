/** Begins puts at the rates of the phases, whatever has become of the earlier ones, and notes how each ends. */

import { setTimeout as sleep } from 'node:timers/promises';
import { createClient } from '../../../../../runtime-node/store/client/client.js';
import type { WavetankError } from '../../../../../runtime-node/service/client/error.js';
import { note } from '../../../../../runtime-node/tester/facts.js';
import type { Noted, Plan } from './spike.js';

const { endpoints, beginMs, phases, timeoutMs, clients }: Plan = JSON.parse(process.argv[2] ?? '');
const tell: (fact: Noted) => void = note;
const callers = Array.from({ length: clients }, (_, i) =>
  createClient({ endpoints: [...endpoints.slice(i % 3), ...endpoints.slice(0, i % 3)] }),
);

async function put(number: number): Promise<void> {
  const begunMs = performance.now();
  try {
    await callers[number % clients]?.keys.set(`b${number % 101}/key`, 'value', { timeoutMs });
    tell({ put: 'ok', begunMs });
  } catch (error) {
    tell({ put: (error as WavetankError).isOutcomeUnknown ? 'unknown' : 'refused', begunMs });
  }
}

for (const caller of callers) await caller.keys.set('first/key', 'value');
const calls: Promise<void>[] = [];
let dueMs = beginMs;
for (const { perSecond, seconds } of phases) {
  for (let left = perSecond * seconds; left > 0; left -= 1) {
    dueMs += 1_000 / perSecond;
    if (dueMs > performance.now()) await sleep(dueMs - performance.now());
    calls.push(put(calls.length));
  }
}
await Promise.all(calls);
