import { describe, expect, it } from 'vitest';

import { createClient, type Watch } from '../../../../runtime-node/client/index.js';
import { startEmbedded, type EmbeddedOptions } from '../../../../runtime-node/embedded/index.js';
import { startService } from '../api/services/start.js';
import { defined } from '../../../support/defined.js';
import { temporaryFolder } from '../../adapter/support/temporary-folder.js';
import { watchedNode } from './protocols.js';

async function take(watch: Watch, count: number): Promise<readonly string[]> {
  const keys: string[] = [];
  for await (const { key } of watch) if (keys.push(key) === count) break;
  return keys;
}

const THREE = 'begin set "a/1" 1 set "a/2" 2 set "a/3" 3 commit end';

describe.each(['REST', 'embedded'] as const)('our client over %s', (protocol) => {
  it('resumes after an overflow, unless it is told not to', async () => {
    const { client, metric } = await watchedNode(protocol, { watchMaxBufferedBytes: 1 });
    const watch = client.keys.watch('a/');
    const strict = client.keys.watch('a/', { resume: false });
    await Promise.all([watch.opened, strict.opened]);

    await client.script(THREE).run();
    await client.keys.set('a/4', 'v');

    expect(await take(watch, 4)).toEqual(['a/1', 'a/2', 'a/3', 'a/4']);
    await expect(strict.next()).rejects.toMatchObject({ code: 'lagged' });
    expect(await metric('wavetank_watches_lagged_total')).toBe(2);
  });

  it('gets the expiry of a key that nobody reads, also when it resumes', async () => {
    const { keys } = (await watchedNode(protocol)).client;
    const watch = keys.watch('a/');
    await watch.opened;
    const { cursors } = watch;

    const { revision } = await keys.set('a/1', 'v', { expiresMs: 1 });

    for (const each of [watch, keys.watch('a/', { from: cursors })]) {
      expect((await each.next()).value).toMatchObject({ kind: 'set' });
      expect((await each.next()).value).toMatchObject({ kind: 'expired', key: 'a/1', value: null, revision });
      await each.close();
    }
  });

  it('says when the missed changes are gone, and a hold keeps them', async () => {
    const { client } = await watchedNode(protocol, { watchHistoryBytes: 0 });
    const { keys, historyHolds } = client;
    const { lastModified: from } = await keys.set('a/0', 'v');
    const ids = (await historyHolds.acquire('me', [1, 2, 3, 4], from, { leaseMs: 60_000 })).map(
      ({ id }) => id,
    );
    await client.script(THREE).run();

    expect(await take(keys.watch('a/', { from }), 3)).toEqual(['a/1', 'a/2', 'a/3']);
    await expect(keys.watch('a/', { from: 1 }).next()).rejects.toMatchObject({ code: 'historyUnavailable' });
    expect(await historyHolds.renew(ids, { leaseMs: 60_000 })).toEqual(await historyHolds.list('me'));
    await historyHolds.release(ids);
    expect(await historyHolds.renew(ids, { leaseMs: 60_000 })).toBeUndefined();
  });

  it('ends a waiting watch by close, by its signal, and with the client', async () => {
    const { client } = await watchedNode(protocol);
    const abort = new AbortController();
    const watches = [{}, { signal: abort.signal }, {}].map((options) => client.keys.watch('a/', options));
    await Promise.all(watches.map(({ opened }) => opened));
    const [closed, cancelled, last] = watches.map((watch) => watch.next().catch((error: unknown) => error));

    await expect(client.keys.watch({ key: '' }).opened).rejects.toMatchObject({ code: 'invalidInput' });
    await watches[0]?.close();
    expect(await closed).toMatchObject({ done: true });
    abort.abort();
    expect(await cancelled).toMatchObject({ code: 'cancelled' });
    await client.close();
    expect(await last).toMatchObject({ code: 'closed' });
  });
});

it('a watch does not continue in another cluster, whose log has other changes at the same indexes', async () => {
  const [one, other] = [(await watchedNode('REST')).client, (await watchedNode('REST')).client];
  const watch = one.keys.watch('a/', { from: 1 });
  await one.keys.set('a/1', 'v');
  await take(watch, 1);
  await other.keys.set('a/2', 'v');

  await expect(other.keys.watch('a/', { from: watch.cursors }).next()).rejects.toMatchObject({
    code: 'historyUnavailable',
  });
});

it('a node stops although a watcher does not read', async () => {
  const { url, stop } = await startService();
  await using client = createClient({ endpoints: [url] });
  const watch = client.keys.watch('a/', { resume: false });
  await watch.opened;
  for (let i = 0; i < 12; i += 1) await client.keys.set('a/1', new Uint8Array(1 << 20));

  await stop();

  await expect(take(watch, 13)).rejects.toMatchObject({ code: 'lagged' });
});

it('saved cursors and holds are valid after a restart, and values are copies', async () => {
  const folder = await temporaryFolder();
  const first = await startEmbedded({ folder });
  await first.keys.set('a/old', 'v');
  const watch = first.keys.watch('a/');
  await watch.opened;
  const from = JSON.parse(JSON.stringify(watch.cursors)) as Watch['cursors'];
  const holds = await first.historyHolds.acquire('me', [1], 1, { leaseMs: 60_000 });
  await first.keys.set('a/new', 'v');
  await first.close();

  await using second = await startEmbedded({ folder });
  const { value: change } = await second.keys.watch('a/', { from }).next();
  change.value.fill(0);

  expect(change.key).toBe('a/new');
  expect(await second.keys.getText('a/new')).toBe('v');
  expect(await second.historyHolds.list()).toEqual(holds);
});

describe('an embedded node', () => {
  async function cursorsOf(options: EmbeddedOptions): Promise<Watch['cursors']> {
    await using client = await startEmbedded(options);
    await using watch = client.keys.watch('a/');
    await watch.opened;
    const { cursors } = watch;
    await client.keys.set('a/1', 'v');
    return cursors;
  }

  it('takes the cursors of its folder after a restart', async () => {
    const folder = await temporaryFolder();
    const from = await cursorsOf({ folder });

    await using client = await startEmbedded({ folder });

    expect(await take(client.keys.watch('a/', { from }), 1)).toEqual(['a/1']);
  });

  it('does not skip an extension that its snapshot has covered, for a watch from a time', async () => {
    const tuning = { snapshotEveryEntries: 1, snapshotPercentOfRecords: 0 };
    const options = { folder: await temporaryFolder(), partitions: 1, tuning };
    const first = await startEmbedded(options);
    const { lastModified } = await first.keys.set('a/1', 'v', { expiresMs: 600_000 });
    const from = lastModified.wall + 1;
    await expect.poll(() => Date.now()).toBeGreaterThan(from + 1);
    await first.keys.extend('a/1', 700_000);
    const { applied } = defined(first.status().groups.at(-1));
    await expect.poll(() => first.status().groups.at(-1)?.snapshotIndex).toBeGreaterThanOrEqual(applied);
    await first.close();

    await using client = await startEmbedded(options);
    await client.keys.set('a/2', 'v');

    await expect(client.keys.watch('a/', { from }).next()).rejects.toMatchObject({
      code: 'historyUnavailable',
    });
  });

  it.each(['memory', 'a folder'])('refuses the cursors of other data in %s', async (place) => {
    const fresh = async () => (place === 'memory' ? {} : { folder: await temporaryFolder() });
    const from = await cursorsOf(await fresh());

    await using client = await startEmbedded(await fresh());
    await client.keys.set('a/2', 'v');

    await expect(client.keys.watch('a/', { from }).next()).rejects.toMatchObject({
      code: 'historyUnavailable',
    });
  });
});
