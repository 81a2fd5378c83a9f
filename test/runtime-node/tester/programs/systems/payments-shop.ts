/** Has each order charged, and retries after a timeout. With KEYS=none it sends no idempotency key. */

import { setTimeout as sleep } from 'node:timers/promises';
import { note } from '../../../../../runtime-node/facts/index.js';

for (let order = 1; order <= 30; order += 1) {
  const headers = process.env['KEYS'] === 'none' ? {} : { 'idempotency-key': crypto.randomUUID() };
  for (let isCharged = false; !isCharged; await sleep(300)) {
    try {
      const answer = await fetch(`http://bank/orders/${order}`, {
        method: 'POST',
        headers,
        signal: AbortSignal.timeout(1_000),
      });
      isCharged = (await answer.text()) === 'charged';
    } catch (error) {
      console.log(`order ${order} is tried again: ${String(error)}`);
    }
  }
}
note({ type: 'done' });
