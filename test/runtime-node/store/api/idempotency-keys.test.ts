/** Which requests make a node keep their reply beyond the retry window. */

import { expect, it, onTestFinished, vi } from 'vitest';
import { createBrowserClient } from '../../../../runtime-node/browser/index.js';
import { createClient, defineEntity, startEmbedded } from '../../../../runtime-node/wavetank.js';
import { loneOptions, loneServer } from '../../adapter/support/lone-server.js';
import { temporaryFolder } from '../../adapter/support/temporary-folder.js';

const counter = defineEntity<{ n: number }, null, number>({
  name: 'counter',
  initial: { n: 0 },
  receive: (state, _message, { reply }) => reply((state.n += 1)),
});
const retryWindow = 8;

it('the key of a user outlasts the retry window with every client, and that of a browser for its retries does not', async () => {
  const tuning = { ...loneOptions('').tuning, retryWindow };
  const server = await loneServer(await temporaryFolder(), { partitions: 1, entities: [counter], tuning });
  const options = { endpoints: [`http://127.0.0.1:${server.clientAddress.port}`], timeoutMs: 120_000 };
  await using client = createClient(options);
  await using embedded = await startEmbedded({ partitions: 1, entities: [counter], tuning: { retryWindow } });
  const browser = createBrowserClient(options);
  const spy = vi.spyOn(globalThis, 'fetch');
  onTestFinished(() => spy.mockRestore());
  await browser.entity(counter, 'own').ask(null);
  const [url, init] = spy.mock.calls.at(-1) as Parameters<typeof fetch>;
  const askAll = () =>
    Promise.all(
      [client, embedded, browser].map((each, i) =>
        each.entity(counter, `${i}`).ask(null, { idempotencyKey: 'k' }),
      ),
    );
  await askAll();

  for (const { keys } of [client, embedded])
    for (let i = 0; i < 4 * retryWindow; i += 1) await keys.set(`${i}`, 'x');

  expect(await askAll()).toEqual([1, 1, 1]);
  expect(await (await fetch(url, { ...init, signal: null })).json()).toMatchObject({ isTooOld: true });
});
