/** Works for a quarter of the lease after it has got the mutex. */

import { RedlockMutex } from 'redis-semaphore';
import { clients, LEASE_MS, repeat, work } from './lock-work.js';

await repeat(async () => {
  let isLost = false;
  const mutex = new RedlockMutex(clients, 'job', {
    lockTimeout: LEASE_MS,
    retryInterval: 200,
    onLockLost: () => (isLost = true),
  });
  if (await mutex.tryAcquire()) await work(5, () => !isLost);
  await mutex.release();
});
