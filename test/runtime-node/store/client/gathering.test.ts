import { beforeEach, describe, expect, it } from 'vitest';

import { createBatches } from '../../../../runtime-node/service/machine-clients/command-batches.js';
import type { Connections } from '../../../../runtime-node/service/client/http-connections.js';
import { createHttpCalls } from '../../../../runtime-node/store/client/http-calls.js';
import { useVirtualTimers, type VirtualTimers } from '../../adapter/support/virtual-timers.js';

let timers: VirtualTimers;
beforeEach(() => void (timers = useVirtualTimers()));

/** @param request sends one request, and calls back when it has ended. */
type Client = (request: (ended: () => void) => void) => () => Promise<unknown>;

function callsOver(ask: Connections['ask'], hasIdle: boolean) {
  const unused = { headers: {}, isAvoided: () => false, destroy: () => undefined };
  const calls = createHttpCalls({ ...unused, ask, hasIdle: () => hasIdle });
  return (timeoutMs: number, done: (reply: unknown) => void = () => undefined) =>
    calls.send({ endpoint: 'http://a', path: '/p', body: '{}', mayJoin: true, timeoutMs }, done);
}

const ofStore: Client = (request) => {
  const send = callsOver((_url, _text, done) => {
    request(() => done({ type: 'Lost', reason: 'a model' }));
    return () => undefined;
  }, true);
  return () => new Promise((done) => send(10_000, done));
};

const ofService: Client = (request) => {
  const send = createBatches(() => new Promise((done) => request(() => done([]))));
  return () => send('1', {});
};

const CLIENTS = [
  ['the store', ofStore],
  ['a replicated service', ofService],
] as const;

/** Begins a call in every second millisecond, for two seconds. */
async function offer(client: Client, answerMs: number) {
  const seen = { requests: 0, underWay: 0, most: 0, ended: 0 };
  const call = client((ended) => {
    seen.requests += 1;
    seen.most = Math.max(seen.most, (seen.underWay += 1));
    setTimeout(() => ((seen.underWay -= 1), ended()), answerMs);
  });
  for (let i = 0; i < 1_000; i += 1) {
    void call().then(() => (seen.ended += 1));
    await timers.advance(2);
  }
  await timers.finish();
  return seen;
}

it.each(CLIENTS)('the client of %s sends each call at once to a quick node', async (_, client) => {
  expect(await offer(client, 5)).toMatchObject({ requests: 1_000, ended: 1_000 });
});

it.each(CLIENTS)('the client of %s needs few connections to a slow node', async (_, client) => {
  const { most, ended } = await offer(client, 400);

  expect(ended).toBe(1_000);
  expect(most).toBeLessThan(40);
});

it.each(CLIENTS)('stuck requests to %s cost a caller one short wait', async (_, client) => {
  let isStuck = true;
  const call = client((ended) => void (isStuck || setTimeout(ended, 1)));
  for (let i = 0; i < 100; i += 1) {
    void call();
    await timers.advance(60);
  }
  isStuck = false;
  let ended = 0;
  void (async () => {
    for (; ended < 20; ended += 1) await call();
  })();

  for (let ms = 0; ms < 150; ms += 1) await timers.advance(1);

  expect(ended).toBe(20);
});

describe('a node that accepts no connection', () => {
  async function unaccepted() {
    const sentAt: number[] = [];
    const send = callsOver(() => (sentAt.push(performance.now()), () => undefined), false);
    for (let i = 0; i < 500; i += 1) {
      send(10_000);
      await timers.advance(10);
    }
    await timers.finish();
    return { sentAt, send };
  }

  it('gets few further ones', async () => {
    expect((await unaccepted()).sentAt.length).toBeLessThan(60);
  });

  it('gets a call with a short timeout in time', async () => {
    const { sentAt, send } = await unaccepted();
    const begunAt = performance.now();

    send(10_000);
    send(50);
    await timers.finish();

    expect(sentAt.at(-1)).toBe(begunAt + 10);
  });

  it('gets the rest of a request together, after one of its calls has given up', async () => {
    const { sentAt, send } = await unaccepted();
    const [giveUp] = Array.from({ length: 100 }, () => send(10_000));
    await timers.finish();
    const before = sentAt.length;

    giveUp?.('too late');
    await timers.finish();

    expect(sentAt).toHaveLength(before + 1);
  });
});
