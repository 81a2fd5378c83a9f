/** Leads from the event `elected` to the event `demoted` or `error`. */

import { createSafeRedisLeader } from 'safe-redis-leader';
import { note } from '../../../../runtime-node/facts/index.js';
import { clients, LEASE_MS } from './lock-work.js';

const election = await createSafeRedisLeader({
  asyncRedis: clients[0],
  ttl: LEASE_MS,
  wait: 500,
  key: 'job',
});
let working: NodeJS.Timeout | undefined;
election.on('elected', () => {
  note({ type: 'begins' });
  working = setInterval(() => note({ type: 'works' }), 500);
});
for (const event of ['demoted', 'error']) election.on(event, () => clearInterval(working));
await election.elect();
note({ type: 'done' });
