import { once } from 'node:events';
import { createServer, type ServerResponse } from 'node:http';
import { Socket, type AddressInfo } from 'node:net';
import { text } from 'node:stream/consumers';

import seedrandom from 'seedrandom';
import { describe, expect, it, onTestFinished, vi } from 'vitest';

import { KeyValueCode } from '../../../../core/index.js';
import { refusal } from '../../../../core/operations/operation.js';
import type {
  Connections,
  Outcome,
  Streaming,
} from '../../../../runtime-node/service/client/http-connections.js';
import { createClient } from '../../../../runtime-node/client/index.js';
import {
  sendJoined,
  type PendingCall,
  type Reply,
} from '../../../../runtime-node/store/client/joined-request.js';
import { runs } from '../../../support/tiers.js';
import { grpcFake } from '../grpc/grpc-fake.js';
import { fakeNode, type FakeAnswer, type SeenRequest } from '../../adapter/support/fake-node.js';
import { UNHURRIED, until } from '../../adapter/support/lone-server.js';
import { realNode } from '../../adapter/support/real-node.js';
import { useTurnClock } from '../../adapter/support/turn-clock.js';

const SET = { type: KeyValueCode.set, revision: 0 };
const keysOf = (count: number) => Array.from({ length: count }, (_, i) => `k${i}`);

function clientOf(endpoint: string) {
  const client = createClient({ endpoints: [endpoint], timeoutMs: UNHURRIED.requestTimeoutMs });
  onTestFinished(() => client.close());
  return client;
}

/** The paths of the requests that this process writes from now on. */
function sentPaths(): () => readonly string[] {
  const write = vi.spyOn(Socket.prototype, 'write');
  onTestFinished(() => write.mockRestore());
  return () => write.mock.calls.flatMap(([data]) => /^POST (\S+)/.exec(String(data))?.[1] ?? []);
}

/** A node that gives this answer to joined calls, and sets each key that is sent alone. */
const nodeThatAnswers = (joined: FakeAnswer) => fakeNode(({ path }) => (path === '/v1/calls' ? joined : SET));

/** A node that has not answered the set of the key `slow` yet. */
async function nodeWithSlowKey() {
  const fake = await grpcFake();
  let release = (): void => undefined;
  const released = new Promise<void>((resolve) => (release = resolve));
  onTestFinished(() => release());
  fake.answerWith(async ({ operation }) => {
    if ('key' in operation && operation.key === 'slow') await released;
    return refusal(KeyValueCode.set);
  });
  return { fake, release, keys: clientOf(fake.url).keys };
}

/** A client's first write to a partition needs one more request. */
async function learnMarks(keys: ReturnType<typeof clientOf>['keys']): Promise<void> {
  await Promise.all(keysOf(100).map((key) => keys.delete(key)));
}

describe('the client', () => {
  it('writes a single call before it returns, and joins concurrent ones within the bounds', async () => {
    const { keys } = clientOf(await realNode());
    await learnMarks(keys);
    const paths = sentPaths();
    const valueOf = (key: string, i: number) => `${key} ü\n`.repeat(i < 280 ? 1 : 700);

    const first = keys.set('first', 'v');
    expect(paths()).toEqual(['/v1/kv/try-set']);
    await Promise.all([first, ...keysOf(300).map((key, i) => keys.set(key, valueOf(key, i)))]);

    expect(paths().slice(1)).toEqual(Array.from({ length: 5 }, () => '/v1/calls'));
    expect(await Promise.all(keysOf(300).map((key) => keys.getText(key)))).toEqual(keysOf(300).map(valueOf));
  });

  it('gives each joined call its own outcome, and the node counts each', async () => {
    const endpoint = await realNode();
    const client = clientOf(endpoint);
    const { keys, locks } = client;
    const large = 'x'.repeat(1 << 20);
    await keys.set('large', large);
    await learnMarks(keys);
    const paths = sentPaths();

    const results = await Promise.all([
      keys.exists('large'),
      keys.set('large', 'no', { ifNotExists: true }),
      keys.getText('large').then((value) => value === large),
      keys.set('a', 'v', { expiresMs: 1.5 }).catch((error: unknown) => error),
      keys.set('b', 'v'),
      locks.acquire('lock', { expiresMs: 1_000 }),
    ]);

    expect(paths()).toEqual(['/v1/kv/try-exists', '/v1/calls']);
    expect(results).toMatchObject([
      true,
      { written: false },
      true,
      { code: 'invalidInput', reason: expect.stringMatching(/^expiresMs: expected/) },
      { written: true },
      { isAcquired: true },
    ]);
    expect(await (await fetch(`${endpoint}/metrics`)).text()).toContain(
      'wavetank_requests_total{kind="Set",code="set"} 2',
    );
  });

  it('gets the answers of the other calls while one is blocked', async () => {
    const { fake, release, keys } = await nodeWithSlowKey();

    const [first, slow, last] = ['first', 'slow', 'last'].map((key) => keys.set(key, 'v'));
    await Promise.all([first, last]);
    release();

    expect(await slow).toMatchObject({ written: true });
    expect(new Set(fake.asked.map(({ requestId }) => requestId)).size).toBe(3);
    expect(fake.asked).toHaveLength(3);
  });

  it('ends a joined call by its own signal or timeout, and the others go on', async () => {
    useTurnClock();
    const { fake, release, keys } = await nodeWithSlowKey();
    const cancelling = new AbortController();
    const options = [{}, {}, { signal: cancelling.signal }];

    const [first, withLongTimeout, cancelled] = options.map((one) => keys.set('slow', 'v', one));
    const hasty = keys.set('slow', 'v', { timeoutMs: 50 }).catch((error: unknown) => error);
    await until(() => fake.asked.length >= 3);
    cancelling.abort();

    await expect(cancelled).rejects.toMatchObject({ code: 'cancelled', isOutcomeUnknown: true });
    expect(await hasty).toMatchObject({ code: 'unavailable' });
    release();
    expect(await Promise.all([first, withLongTimeout])).toMatchObject([{ written: true }, { written: true }]);
  });

  it.each(['in the queue', 'while it connects'])('never sends a call that is cancelled %s', async (when) => {
    const { fake, release, keys } = await nodeWithSlowKey();
    const cancelling = new AbortController();

    const others = ['slow', 'a', 'b'].map((key) => keys.set(key, 'v'));
    const cancelled = keys.set('cancelled', 'v', { signal: cancelling.signal });
    if (when === 'in the queue') cancelling.abort();
    else setImmediate(() => cancelling.abort());

    await expect(cancelled).rejects.toMatchObject({ code: 'cancelled', isOutcomeUnknown: false });
    release();
    await Promise.all(others);
    expect(fake.asked.map(({ operation }) => ('key' in operation ? operation.key : '')).sort()).toEqual([
      'a',
      'b',
      'slow',
    ]);
  });

  it('ends the calls in its queue when it is closed', async () => {
    const client = clientOf((await nodeThatAnswers(404)).endpoint);
    const paths = sentPaths();

    const calls = keysOf(3).map((key) => client.keys.set(key, 'v').catch((error: unknown) => error));
    await client.close();

    expect(await Promise.all(calls)).toMatchObject(
      keysOf(3).map(() => ({ code: 'closed', isOutcomeUnknown: false })),
    );
    expect(paths()).toEqual(['/v1/kv/try-set']);
  });

  it.each([404, 403, 413])(
    'sends calls alone after status %i, and tries again a minute later',
    async (status) => {
      const node = await nodeThatAnswers(status);
      const client = clientOf(node.endpoint);
      // Scripts are never repeated after a failure.
      const round = () => Promise.all(keysOf(4).map(() => client.script('return 1').run()));
      const joined = () => node.asked.filter(({ path }) => path === '/v1/calls').length;

      await round();
      await round();
      expect([joined(), node.asked.length]).toEqual([1, 9]);
      const now = performance.now.bind(performance);
      const clock = vi.spyOn(performance, 'now').mockImplementation(() => now() + 60_000);
      onTestFinished(() => clock.mockRestore());
      await round();

      expect([joined(), node.asked.length]).toEqual([2, 14]);
    },
  );

  it.each(['hang up', 502, {}] as const)(
    'repeats sets alone under their ids after %j, but no script',
    async (failure) => {
      const node = await nodeThatAnswers(failure);
      const client = clientOf(node.endpoint);

      const sets = keysOf(3).map((key) => client.keys.set(key, 'v'));
      const script = client
        .script('set a 1')
        .run()
        .catch((error: unknown) => error);
      await Promise.all(sets);

      const joined = node.asked.flatMap(({ body }) => (body['calls'] ?? []) as SeenRequest[]);
      expect(joined).toHaveLength(3);
      expect(node.asked).toEqual(expect.arrayContaining(joined.slice(0, 2)));
      expect(await script).toMatchObject({ isOutcomeUnknown: true, attempts: 1 });
    },
  );

  it('closes a connection on which nobody waits any more', async () => {
    let open: ServerResponse | undefined;
    const server = createServer((request, response) => {
      void text(request).then(() => {
        if (request.url === '/v1/calls') open = response;
        else response.end(JSON.stringify(SET));
      });
    }).listen(0, '127.0.0.1');
    onTestFinished(() => void server.close().closeAllConnections());
    await once(server, 'listening');
    const { keys } = clientOf(`http://127.0.0.1:${(server.address() as AddressInfo).port}`);
    const cancelling = new AbortController();

    const calls = Promise.allSettled(
      keysOf(3).map((key) => keys.set(key, 'v', { signal: cancelling.signal })),
    );
    await until(() => open !== undefined);
    cancelling.abort();
    await calls;

    await expect.poll(() => open?.destroyed).toBe(true);
  });
});

it('the reader of joined answers ends each call once, however the bytes are cut or damaged', () => {
  const random = seedrandom('joined answers');
  const below = (n: number) => Math.floor(random() * n);
  for (let round = 0; round < runs(2_000, 300); round++) {
    const replies: (Reply | 'alone')[][] = keysOf(1 + below(4)).map(() => []);
    const calls = replies.map((own): PendingCall => ({
      path: '/p',
      body: '{}',
      giveUp: undefined,
      done: (reply) => own.push(reply),
    }));
    const bodies = calls.map((_, i) => ({ type: i, reason: 'ü😀\n'.repeat(below(3)) }));
    const lines = bodies.map((body, call) => `${JSON.stringify({ call, status: 200, body })}\n`);
    const bytes = Buffer.from([...lines, ...lines.slice(below(8))].reverse().join(''));
    const isDamaged = below(2) === 0;
    if (isDamaged) bytes[below(bytes.length)] = below(256);
    let asked: readonly [(outcome: Outcome) => void, Streaming | undefined] | undefined;
    const connections: Connections = {
      headers: {},
      destroy: () => undefined,
      hasIdle: () => true,
      isAvoided: () => false,
      ask(_url, _request, done, streaming) {
        asked = [done, streaming];
        return () => undefined;
      },
    };

    sendJoined(connections, new URL('http://127.0.0.1/v1/calls'), calls, {
      sendAlone: (call) => replies[calls.indexOf(call)]?.push('alone'),
      sendAgain: () => expect.unreachable(),
      notUnderstood: () => undefined,
    });
    for (let at = 0; at < bytes.length;)
      asked?.[1]?.take(bytes.subarray(at, (at += below(40))), { keepsMs: 1 });
    asked?.[0]({ type: 'Answered', answer: { status: 200, body: '', keepsMs: 1 } });

    expect(replies.map(({ length }) => length)).toEqual(calls.map(() => 1));
    if (!isDamaged)
      expect(replies.flat()).toEqual(
        bodies.map((fields) => ({ type: 'Answered', status: 200, fields, isClosing: false })),
      );
  }
});
