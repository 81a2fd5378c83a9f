/** The clients against a node with a tiny retry window, behind a relay that loses answers or holds requests back. */

import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { text } from 'node:stream/consumers';
import { describe, expect, it, onTestFinished } from 'vitest';
import { createBrowserClient } from '../../../../runtime-node/browser/index.js';
import { createClient, defineEntity, startEmbedded } from '../../../../runtime-node/wavetank.js';
import { loneOptions, loneServer } from '../../adapter/support/lone-server.js';
import { temporaryFolder } from '../../adapter/support/temporary-folder.js';

const wallet = defineEntity<{ cents: number }, number, number>({
  name: 'wallet',
  initial: { cents: 0 },
  receive: (state, deposit, { reply }) => reply((state.cents += deposit)),
});
const retryWindow = 8;
const timeoutMs = 120_000;

/** Takes the next request away from the relay, whose client gets no answer. `pass` sends it to the node. */
type Interception = (pass: () => Promise<Response>) => Promise<unknown>;

async function start() {
  const tuning = { ...loneOptions('').tuning, retryWindow };
  const server = await loneServer(await temporaryFolder(), { partitions: 1, entities: [wallet], tuning });
  const node = `http://127.0.0.1:${server.clientAddress.port}`;
  const direct = createClient({ endpoints: [node], timeoutMs });
  const seen = { requests: 0, next: undefined as Interception | undefined };
  const relay = createServer((incoming, outgoing) => {
    void text(incoming).then(async (body) => {
      const key = incoming.headers['idempotency-key'];
      const headers = { 'content-type': 'application/json', ...(key && { 'idempotency-key': String(key) }) };
      const pass = () => fetch(node + incoming.url, { method: 'POST', headers, body });
      const { next } = seen;
      seen.requests += 1;
      seen.next = undefined;
      if (next !== undefined) return next(pass).then(() => outgoing.destroy());
      const answer = await pass();
      return outgoing.writeHead(answer.status).end(await answer.text());
    });
  });
  await new Promise<void>((resolve) => relay.listen(0, '127.0.0.1', resolve));
  onTestFinished(async () => {
    await direct.close();
    relay.closeAllConnections();
    relay.close();
  });
  return {
    seen,
    options: { endpoints: [`http://127.0.0.1:${(relay.address() as AddressInfo).port}`], timeoutMs },
    cents: async () => (await direct.entity(wallet, 'ada').read())?.state.cents,
    async passWindow() {
      for (let i = 0; i < 2 * retryWindow; i += 1) await direct.keys.set('other', 'x');
    },
  };
}

describe.each(['Node', 'a browser'])('the client for %s', (kind) => {
  async function open() {
    const started = await start();
    const own = kind === 'Node' ? createClient(started.options) : undefined;
    onTestFinished(() => own?.close());
    const ada = (own ?? createBrowserClient(started.options)).entity(wallet, 'ada');
    return { ...started, deposit: (cents: number) => ada.ask(cents) };
  }

  it('does not repeat a message whose record is gone, and says that its outcome is unknown', async () => {
    const { deposit, seen, passWindow, cents } = await open();
    await deposit(1);
    seen.next = (pass) => pass().then(passWindow);

    await expect(deposit(30)).rejects.toMatchObject({ code: 'unavailable', isOutcomeUnknown: true });

    expect(await cents()).toBe(31);
  });

  it('has a first attempt refused that arrives after its retry is forgotten', async () => {
    const { deposit, seen, passWindow, cents } = await open();
    await deposit(1);
    let held: (() => Promise<Response>) | undefined;
    seen.next = (pass) => Promise.resolve((held = pass));
    expect(await deposit(30)).toBe(31);
    await passWindow();

    expect(await (await held?.())?.json()).toMatchObject({ isTooOld: true });

    expect(await cents()).toBe(31);
  });

  it('succeeds when it is fresh and loses an answer, and after a pause, and needs one request otherwise', async () => {
    const { deposit, seen, passWindow } = await open();
    await passWindow();
    seen.next = (pass) => pass().then(passWindow);
    expect(await deposit(1)).toBe(1);
    await passWindow();
    expect(await deposit(1)).toBe(2);

    const before = seen.requests;
    for (let i = 0; i < 2 * retryWindow; i += 1) await deposit(1);

    expect(seen.requests - before).toBe(2 * retryWindow);
  });
});

it.each([false, true])(
  'an embedded node executes many calls at once, each once (ephemeral: %s)',
  async (ephemeral) => {
    await using embedded = await startEmbedded({ partitions: 1, tuning: { retryWindow }, timeoutMs });

    const all = await Promise.all(
      Array.from({ length: 40 }, () => embedded.keys.set('k', 'v', { ephemeral })),
    );

    expect(new Set(all.map(({ revision }) => revision)).size).toBe(40);
    expect((await embedded.keys.stat('k', { ephemeral }))?.revision).toBe(39);
  },
);

it('a waiter for a lock asks again although its record is gone', async () => {
  const { options, seen, passWindow } = await start();
  await using client = createClient(options);
  await client.keys.set('other', 'x');
  seen.next = (pass) => pass().then(passWindow);

  const lock = await client.locks.acquire('job', { expiresMs: 600_000, waitMs: 600_000 });

  expect([lock.fencingToken, await lock.release()]).toEqual([0, true]);
});
