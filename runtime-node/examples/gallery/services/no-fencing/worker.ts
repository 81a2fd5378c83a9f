/** Takes the lock, reads the counter and writes it back, one higher. */

import { setTimeout as sleep } from 'node:timers/promises';

async function post(url: string, body: object = {}): Promise<{ token?: number; value?: number }> {
  const answer = await fetch(url, {
    method: 'POST',
    body: JSON.stringify(body),
    signal: AbortSignal.timeout(10_000),
  });
  if (!answer.ok) throw new Error(`${url} answers ${answer.status}`);
  return JSON.parse(await answer.text());
}

async function increment(): Promise<void> {
  const { token } = await post('http://locks/acquire');
  if (token === undefined) return;
  const { value = 0 } = await post('http://counter/read', { token });
  await post('http://counter/write', { token, value: value + 1 });
}

for (;;) {
  await sleep(600 + 600 * Math.random());
  await increment().catch((error: Error) => console.log(error.message));
}
