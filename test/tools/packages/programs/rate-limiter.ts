/** Takes points from a limit that lasts longer than the run. */

import { setTimeout as sleep } from 'node:timers/promises';
import { RateLimiterRedis } from 'rate-limiter-flexible';
import { createClient } from 'redis';
import { note } from '../../../../runtime-node/facts/index.js';

const storeClient = createClient({ url: 'redis://redis' }).on('error', () => undefined);
await storeClient.connect();
const limiter = new RateLimiterRedis({ storeClient, useRedisPackage: true, points: 20, duration: 3_600 });
for (let i = 0; i < 30; i += 1) {
  await sleep(1_000 * Math.random());
  await limiter.consume('user').then(
    () => note({ type: 'allowed' }),
    () => undefined,
  );
}
note({ type: 'done' });
process.exit(0);
