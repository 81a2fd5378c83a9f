/** Posts entries forever, and notes those that the server has confirmed. */

import { setTimeout as sleep } from 'node:timers/promises';
import { note } from '../../../../../runtime-node/facts/index.js';

for (;;) {
  await sleep(Math.random() * 500);
  const entry = crypto.randomUUID().slice(0, 8);
  const answer = await fetch('http://server/entries', {
    method: 'POST',
    body: entry,
    signal: AbortSignal.timeout(1_000),
  }).catch(() => undefined);
  if (answer?.ok === true) note({ type: 'confirmed', entries: [entry] });
}
