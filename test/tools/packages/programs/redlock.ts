/** Works until the signal of `using` is aborted. With API=acquire it works until the `expiration` of its lock. */

import Redlock from 'redlock';
import { clients, LEASE_MS, repeat, work } from './lock-work.js';

const redlock = new Redlock(clients);

await repeat(async () => {
  if (process.env['API'] !== 'acquire')
    return redlock.using(['job'], LEASE_MS, (signal) => work(40, () => !signal.aborted));
  const lock = await redlock.acquire(['job'], LEASE_MS);
  await work(15, () => Date.now() < lock.expiration);
  return lock.release();
});
