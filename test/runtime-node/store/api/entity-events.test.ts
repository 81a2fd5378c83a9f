import { describe, expect, it } from 'vitest';
import { createBrowserClient } from '../../../../runtime-node/browser/index.js';
import { originOf } from '../../../../runtime-node/service/http/allowed-origins.js';
import { createEntityChanges, MAX_WAITING } from '../../../../runtime-node/store/watches/entity-changes.js';
import { createClient, defineEntity, startEmbedded } from '../../../../runtime-node/wavetank.js';
import { realNode } from '../../adapter/support/real-node.js';

const feed = defineEntity<object, bigint[] | 'destroy' | 'fail', undefined, bigint>({
  name: 'feed',
  initial: {},
  receive(_state, message, { publish, destroy }) {
    if (message === 'fail') throw new Error('as asked');
    if (message === 'destroy') destroy();
    else message.forEach(publish);
  },
});

async function all<Item>(items: AsyncIterable<Item>) {
  const found: Item[] = [];
  for await (const item of items) found.push(item);
  return found;
}

describe.each([
  ['the embedded node', () => startEmbedded({ entities: [feed], timeoutMs: 120_000 })],
  ['the client', async () => createClient({ endpoints: [await realNode({}, [feed])], timeoutMs: 120_000 })],
  [
    'the client for browsers',
    async () => ({
      ...createBrowserClient({ endpoints: [await realNode({}, [feed])], timeoutMs: 120_000 }),
      [Symbol.asyncDispose]: async (): Promise<void> => undefined,
    }),
  ],
])('%s', (_, open) => {
  it('gets each event once and in order, until the entity is destroyed', async () => {
    await using client = (await open()) as Awaited<ReturnType<typeof startEmbedded>>;
    const entity = client.entity(feed, 'ü/&1');
    const fromStart = all(entity.subscribe({ after: -1 }));
    const messages = Array.from({ length: 300 }, (_, i) => [BigInt(2 * i), BigInt(2 * i + 1)]);
    await entity.ask([-1n]);
    await Promise.all(messages.map((message) => entity.ask(message)));
    const before = await entity.subscribe({ after: -1 })[Symbol.asyncIterator]().next();
    const stored = all(entity.subscribe({ after: 0 }));
    await entity.ask('destroy');

    const events = await stored;
    expect(before.value).toEqual({ revision: 0, event: -1n });
    expect(new Set(events.map(({ event }) => event))).toEqual(new Set(messages.flat()));
    expect(events.map(({ revision }) => revision)).toEqual(messages.flatMap((_, i) => [i + 1, i + 1]));
    expect((await fromStart).slice(1)).toEqual(events);
    await entity.ask([7n]);
    const again = await entity.subscribe({ after: -1 })[Symbol.asyncIterator]().next();
    expect(again.value).toEqual({ revision: 302, event: 7n });
    await expect(all(entity.subscribe({ after: 999 }))).rejects.toMatchObject({ code: 'historyUnavailable' });
  });

  it('lists the entities that have a state', async () => {
    await using client = (await open()) as Awaited<ReturnType<typeof startEmbedded>>;
    const ids = ['a', 'b:1', ...Array.from({ length: 12 }, (_, i) => `many${i}`)];
    await Promise.all([...ids, 'gone'].map((id) => client.entity(feed, id).ask([])));
    await client.entity(feed, 'gone').ask('destroy');
    await expect(client.entity(feed, 'failed').ask('fail')).rejects.toMatchObject({ code: 'handlerFailed' });

    expect((await all<string>(client.list(feed))).map(String).sort()).toEqual(ids.sort());
    expect(await all(client.list(feed, { prefix: 'b:' }))).toEqual(['b:1']);
  });
});

it('a subscription from the start skips an earlier entity of the id, however long ago that was destroyed', async () => {
  await using client = await startEmbedded({ entities: [feed], timeoutMs: 120_000 });
  const entity = client.entity(feed, 'reused');
  for (const message of [[1n], 'destroy', [2n]] as const) await entity.ask(message as bigint[] | 'destroy');
  await Promise.all(Array.from({ length: 300 }, () => entity.ask([])));

  const first = await entity.subscribe({ after: -1 })[Symbol.asyncIterator]().next();

  expect(first.value).toEqual({ revision: 2, event: 2n });
});

it('a list has pages, and a subscription says when retention has removed its events', async () => {
  const tuning = { persistentRevisionRetentionCount: 1, persistentRevisionCleanupMs: 20 };
  await using node = await startEmbedded({ entities: [feed], partitions: 1, tuning, timeoutMs: 120_000 });
  await Promise.all(Array.from({ length: 1_100 }, (_, i) => node.entity(feed, `${i}`).ask([])));
  const entity = node.entity(feed, '0');
  await Promise.all(Array.from({ length: 100 }, () => entity.ask([1n])));
  await expect
    .poll(() => entity.read({ revision: 1 }).catch(() => 'removed'), { timeout: 20_000 })
    .toBe('removed');

  expect(new Set(await all(node.list(feed))).size).toBe(1_100);
  for (const after of [-1, 0])
    await expect(all(entity.subscribe({ after }))).rejects.toMatchObject({ code: 'historyUnavailable' });
});

it('a bounded number of requests wait for a change, and each is woken by its key', async () => {
  const changes = createEntityChanges(1);
  const waiting = Array.from({ length: MAX_WAITING }, (_, i) => changes.awaitChange(`${i}`));
  expect(changes.awaitChange('more')).toBeUndefined();

  changes.follow({} as never, [{ key: '7' }]);

  expect(changes.awaitChange('more')).toBeDefined();
  changes.close();
  await Promise.all(waiting.map(async (each) => each?.come));
});

it('an origin is a scheme, a host and a port', () => {
  expect(['HTTPS://App.example:443/', 'http://a:1'].map(originOf)).toEqual([
    'https://app.example',
    'http://a:1',
  ]);
  expect(['*', 'null', 'https://*.example', 'https://a/b', 'file:///a', ''].filter(originOf)).toEqual([]);
});
