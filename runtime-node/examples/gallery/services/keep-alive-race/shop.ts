/** Asks for the stock twice, about five seconds apart, over a connection that it keeps open. */

import { Agent, get } from 'node:http';
import { text } from 'node:stream/consumers';
import { setTimeout as sleep } from 'node:timers/promises';
import { note } from 'wavetank/facts';

const bug = process.env['BUG'];
const agent = new Agent({ keepAlive: true });

function readStock(): Promise<string> {
  return new Promise((resolve, reject) => {
    const request = get('http://stock/items/1', { agent }, (answer) => resolve(text(answer)));
    request.on('error', (error: NodeJS.ErrnoException) => {
      if (bug === 'keep-alive-race') return reject(error);
      if (request.reusedSocket && error.code === 'ECONNRESET') resolve(readStock());
      else reject(error);
    });
  });
}

for (const waitMs of [100, 4_950 + Math.random() * 100]) {
  await sleep(waitMs);
  await readStock().then(
    () => note({ type: 'read' }),
    (error: Error) => note({ type: 'failed', error: error.message }),
  );
}
note({ type: 'done' });
