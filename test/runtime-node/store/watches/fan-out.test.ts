/** The limit on what one turn of the event loop copies for watchers and subscribers. `many-readers.long.test.ts` has real heaps. */

import { ServerResponse } from 'node:http';
import { setImmediate as nextTurn } from 'node:timers/promises';

import { expect, it, onTestFinished, vi } from 'vitest';

import type { EventPage } from '../../../../core/entities/event-page.js';
import { NO_ENTITY_RECORD } from '../../../../core/entities/record.js';
import { MAX_EVENTS } from '../../../../core/feed/entity-events.js';
import { KeyValueCode } from '../../../../core/operations/key-value-command.js';
import { encodeEntityRecord } from '../../../../core/wire/records/entity-record.js';
import { createBrowserClient } from '../../../../runtime-node/browser/index.js';
import { clientOver } from '../../../../runtime-node/store/client/client.js';
import type { WatchPort } from '../../../../runtime-node/store/client/watch-port.js';
import { piecesOfJson } from '../../../../runtime-node/service/http/json-pieces.js';
import { holdShared } from '../../../../runtime-node/service/http/shared-bytes.js';
import { createTransfers } from '../../../../runtime-node/service/http/transfers.js';
import { watchSettingsOf } from '../../../../runtime-node/service/http/watch-limits.js';
import { startNode } from '../../../../runtime-node/store/embedded/start-node.js';
import { readPage } from '../../../../runtime-node/store/service/entity-events.js';
import type { EntityNode } from '../../../../runtime-node/store/service/entity-node.js';
import { createFanOut } from '../../../../runtime-node/store/watches/fan-out.js';
import { createWatchService, type OpenWatch } from '../../../../runtime-node/store/watches/service.js';
import { shareOf } from '../../../../runtime-node/adapter/support/memory-budget.js';
import { memoryLimit } from '../../../../runtime-node/adapter/support/memory-limit.js';
import { createClient, defineEntity, startEmbedded } from '../../../../runtime-node/wavetank.js';
import { startReadyNode } from '../../../core/node/support.js';
import { realNode } from '../../adapter/support/real-node.js';
import { openStream } from './protocols.js';

const TEXT = 'x'.repeat(200_000);
const READERS = 100;
/** The last copy of a turn may exceed the limit. */
const COPIES_OF_A_TURN = Math.ceil(shareOf('fanOut', memoryLimit()) / TEXT.length);

const feed = defineEntity<object, string, undefined, string>({
  name: 'feed',
  initial: {},
  receive: (_state, message, { publish }) => message.split(' ').forEach(publish),
});

/** Counts calls by the turn of the event loop. */
function perTurn() {
  const counts = [0];
  let timer = setImmediate(function turn() {
    if (counts.at(-1) !== 0) counts.push(0);
    timer = setImmediate(turn);
  });
  onTestFinished(() => clearImmediate(timer));
  return { count: () => void counts.push((counts.pop() ?? 0) + 1), most: () => Math.max(...counts) };
}

it('work beyond the room of a turn begins in later turns, in the order of its arrival', async () => {
  const fanOut = createFanOut(10);
  const begun: number[] = [];

  for (const bytes of [6, 5, 100, 4, 3]) void fanOut.admit(bytes).then(() => begun.push(bytes));
  const turns: number[][] = [];
  for (await Promise.resolve(); begun.length > 0; await nextTurn()) turns.push(begun.splice(0));

  expect(turns).toEqual([[6, 5], [100], [4, 3]]);
});

it('the watchers of a key get its value in several turns', async () => {
  const { port } = await startNode({});
  onTestFinished(() => port.close());
  const open = () => openStream(port.watches as WatchPort, { scope: { key: 'k' } });
  const streams = await Promise.all(Array.from({ length: READERS }, open));
  const turns = perTurn();

  const received = streams.map((stream) => stream.changes(1).finally(turns.count));
  await clientOver(port, {}).keys.set('k', TEXT);

  const lengths = (await Promise.all(received)).map(([change]) => change?.value?.length);
  expect(lengths).toEqual(Array(READERS).fill(TEXT.length));
  // The counter's turns and those of the node overlap, so one of them may see two.
  expect(turns.most()).toBeLessThanOrEqual(2 * COPIES_OF_A_TURN);
});

it('the subscribers of an entity get its event in several turns', async () => {
  await using node = await startEmbedded({ entities: [feed], timeoutMs: 120_000 });
  const entity = node.entity(feed, 'one');
  await entity.ask(TEXT);
  const turns = perTurn();

  const firsts = Array.from({ length: READERS }, async () => {
    const events = entity.subscribe({ after: -1 })[Symbol.asyncIterator]();
    const { value } = await events.next().finally(turns.count);
    await events.return?.();
    return value.event;
  });

  expect(await Promise.all(firsts)).toEqual(Array(READERS).fill(TEXT));
  expect(turns.most()).toBeLessThanOrEqual(2 * COPIES_OF_A_TURN);
});

it('a node that stops ends its watches at once, also in a turn without room', () => {
  const node = { request: () => Promise.reject(new Error('no request')), whyNotReady: () => undefined };
  const options = { node: 1, partitions: 1, voters: [1] } as never;
  const service = createWatchService(node, options, watchSettingsOf({}, 1 << 30), 1 << 30);
  const machine = { start: () => ({ state: startReadyNode().state, effects: [] }) };
  service.around(machine as never).start(undefined as never);
  const watch = service.open({ scope: { key: 'k' } }, { wake: () => undefined, connection: {} }) as OpenWatch;

  service.fanOut.spend(1 << 30);
  const before = watch.take();
  service.close();

  expect(before).toEqual([]);
  expect(watch.take()).toMatchObject([{ type: 'Opened' }, { type: 'Lagged' }]);
});

it('changes and events wait for their reader as bytes, which are outside the heap', async () => {
  const options = { endpoints: [await realNode({}, [feed])], timeoutMs: 120_000 };
  await using client = createClient(options);
  await using watch = client.keys.watch('k/');
  await watch.opened;
  await client.entity(feed, 'one').ask(TEXT);
  const write = vi.spyOn(ServerResponse.prototype, 'write');
  onTestFinished(() => write.mockRestore());

  for (const bytes of [10_000, TEXT.length]) {
    await client.keys.set('k/1', TEXT.slice(0, bytes));
    await watch.next();
  }
  for await (const { event } of createBrowserClient(options).entity(feed, 'one').subscribe({ after: -1 }))
    if (event === TEXT) break;

  const long = write.mock.calls.map(([chunk]) => chunk).filter((chunk) => chunk.length > 5_000);
  expect(long.length).toBeGreaterThan(2);
  expect(long.filter((chunk) => !Buffer.isBuffer(chunk)).length).toBe(0);
});

it('the text of a long answer is encoded before its first piece is wanted', () => {
  const from = vi.spyOn(Buffer, 'from');
  const pieces = piecesOfJson(TEXT);
  const encoded = from.mock.calls.length;
  from.mockRestore();

  expect(encoded).toBe(1);
  expect(Buffer.concat([...pieces]).toString()).toBe(TEXT);
});

it('a page ends with the revision that reaches the limit on events', async () => {
  const url = await realNode({}, [feed]);
  await using client = createClient({ endpoints: [url], timeoutMs: 120_000 });
  for (let i = 0; i < 5; i += 1) await client.entity(feed, 'one').ask('x '.repeat(MAX_EVENTS / 2).trim());

  const answer = await fetch(`${url}/v1/entity-events?name=feed&id=one&after=0`);

  const { events, revision } = (await answer.json()) as EventPage;
  expect([events.length, revision]).toEqual([MAX_EVENTS, 2]);
});

/** An entity with 101 equal revisions. Its reads are answered without a turn of the event loop. */
function entityWith(bytesOfTurn: number, count: number) {
  const events = Array.from({ length: count }, () => ({ bytes: feed.codec.encode('x') }));
  const value = encodeEntityRecord({ ...NO_ENTITY_RECORD, state: feed.codec.encode({}), events });
  const fanOut = createFanOut(bytesOfTurn);
  const node = {
    entities: [feed],
    request: async () => ({ code: KeyValueCode.got, revision: 100, value }),
    fanOut,
    requireRead: () => undefined,
    access: { requireRevision: async () => undefined },
  } as unknown as EntityNode;
  return { fanOut, pageAfter: (after: number) => readPage(node, { name: 'feed', id: 'one', after }) };
}

it('a subscriber that had to wait for its turn gets a short page', async () => {
  // A turn has room for the reads of one page, and not for those of two.
  const { pageAfter } = entityWith(2 << 20, 0);

  expect([await pageAfter(0), await pageAfter(0)]).toMatchObject([{ revision: 100 }, { revision: 48 }]);
});

it('small events count with their objects, and not only with their bytes', async () => {
  const { fanOut, pageAfter } = entityWith(500_000, 4_000);

  expect((await pageAfter(99)).events).toHaveLength(4_000);
  expect(fanOut.hasRoom()).toBe(false);
});

it('a value that several transfers share counts once, until the last of them ends', () => {
  const sending = createTransfers({ maxBytes: 1_500, timeoutMs: 60_000 });
  onTestFinished(() => sending.close());
  const value = new Uint8Array(1_000);
  const ends = [1, 2, 3].map(() => {
    const transfer = sending.begin(() => undefined);
    const release = holdShared(transfer, value);
    return () => (transfer.end(), release(), sending.held());
  });

  expect([sending.held(), ends[1]?.(), ends[0]?.(), ends[2]?.()]).toEqual([1_000, 1_000, 1_000, 0]);
  expect(sending.aborted()).toBe(0);
});
