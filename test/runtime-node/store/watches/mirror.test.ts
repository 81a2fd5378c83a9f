import { describe, expect, it, onTestFinished } from 'vitest';

import type { WatchFrame } from '../../../../core/watches/frames.js';
import type { Mirror } from '../../../../runtime-node/client/index.js';
import { clientOver } from '../../../../runtime-node/store/client/client.js';
import type { ClientPort } from '../../../../runtime-node/store/client/port.js';
import type { WatchPort } from '../../../../runtime-node/store/client/watch-port.js';
import { startNode } from '../../../../runtime-node/store/embedded/start-node.js';
import { watchedNode } from './protocols.js';

const pair = (value: string): string => `set "c/a" "${value}" set "c/b" "${value}"`;

function contentsOf(mirror: Mirror): string {
  return mirror
    .keys()
    .map((key) => `${key}=${mirror.getText(key)}`)
    .join(' ');
}

/** The option `onChange`, and each state that it has seen. */
function recorder() {
  const states: string[] = [];
  const changed: (readonly string[])[] = [];
  const onChange = (keys: readonly string[], mirror: Mirror): void => {
    states.push(contentsOf(mirror));
    changed.push(keys.toSorted());
  };
  return { states, changed, onChange };
}

describe.each(['REST', 'embedded'] as const)('a mirror over %s', (protocol) => {
  it('shows a snapshot, and then whole commits, deletions and expiries', async () => {
    const { client } = await watchedNode(protocol);
    const { states, changed, onChange } = recorder();
    await client.keys.set('other', 'v');
    await client.script(pair('1')).run();

    await using mirror = await client.keys.mirror('c/', { onChange });
    expect(states).toEqual(['c/a=1 c/b=1']);
    await client.script(pair('2')).run();
    await client.keys.delete('c/a');
    await client.keys.extend('c/b', 1);

    await expect.poll(() => mirror.size).toBe(0);
    expect(states).toEqual(['c/a=1 c/b=1', 'c/a=2 c/b=2', 'c/b=2', '']);
    expect(changed).toEqual([['c/a', 'c/b'], ['c/a', 'c/b'], ['c/a'], ['c/b']]);
    expect(mirror.isConnected).toBe(true);
  });

  it('reads many pages of several buckets, as `get` gives their keys', async () => {
    const { keys } = (await watchedNode(protocol)).client;
    const names = Array.from({ length: 1_500 }, (_, at) => `c/${at % 2}/${at}`);
    await keys.setMany(names.map((key) => ({ key, value: '{"n":1}' })));

    await using mirror = await keys.mirror('c/');

    expect(mirror.keys()).toEqual(names.toSorted());
    expect(mirror.get('c/1/7')).toEqual({ key: 'c/1/7', ...(await keys.get('c/1/7')) });
    expect([mirror.getJson('c/1/7'), mirror.getJson('c/none')]).toEqual([{ n: 1 }, undefined]);
  });

  it('reads the keys again when their history is lost', async () => {
    const { client } = await watchedNode(protocol, { watchMaxBufferedBytes: 1, watchHistoryBytes: 0 });
    const { states, changed, onChange } = recorder();
    await client.keys.setMany(['c/gone', 'c/same'].map((key) => ({ key, value: 'v' })));
    await using mirror = await client.keys.mirror('c/', { onChange });

    await client.script(`${pair('1')} delete "c/gone"`).run();

    await expect.poll(() => states).toEqual(['c/gone=v c/same=v', 'c/a=1 c/b=1 c/same=v']);
    expect(changed.at(-1)).toEqual(['c/a', 'c/b', 'c/gone']);
    expect(mirror.isConnected).toBe(true);
  });

  it('refuses bad input', async () => {
    const { keys } = (await watchedNode(protocol)).client;
    await using mirror = await keys.mirror('c/');

    await expect(keys.mirror('')).rejects.toThrow('the prefix is empty');
    await expect(keys.mirror('c/', { maxBytes: 0 })).rejects.toThrow('maxBytes must be above 0');
    await expect(keys.mirror('c/', { onchange: () => 1 } as never)).rejects.toThrow('onChange');
    expect(() => mirror.get('a')).toThrow('the key "a" lacks the prefix');
  });

  it('ends by close, by its signal, and with the client', async () => {
    const { client } = await watchedNode(protocol);
    const abort = new AbortController();
    const [closed, cancelled, last] = [
      await client.keys.mirror('c/'),
      await client.keys.mirror('c/', { signal: abort.signal }),
      await client.keys.mirror('c/'),
    ];

    await closed.close();
    expect(() => closed.get('c/a')).toThrow('the mirror was closed');
    abort.abort();
    expect(() => cancelled.keys()).toThrow('cancelled by the caller');
    await expect(client.keys.mirror('c/', { signal: abort.signal })).rejects.toMatchObject({
      code: 'cancelled',
    });
    await client.close();
    expect(() => last.size).toThrow('the client was closed');
    expect(last.isConnected).toBe(false);
  });
});

it('a mirror follows its keys through a split and a merge', async () => {
  const { client } = await watchedNode(
    'REST',
    {},
    { rangeSplitMinRangeSize: 1, rangeSplitSettleWindowMs: 0 },
  );
  await client.registerKeyRange('c');
  await client.script(pair('1')).run();
  await using early = await client.keys.mirror('c/');

  await client.splitRange('c', 'c/b');
  await client.keys.set('c/b', '2');
  await using late = await client.keys.mirror('c/');
  expect(contentsOf(late)).toBe('c/a=1 c/b=2');
  await expect.poll(async () => (await client.mergeRanges()).merges).toBe(1);
  await client.keys.set('c/c', '3');

  for (const mirror of [early, late]) await expect.poll(() => contentsOf(mirror)).toBe('c/a=1 c/b=2 c/c=3');
});

/** A node in this process, and a client whose watches pass their frames through `relay`. */
async function relayed(
  relay: (frames: AsyncIterable<readonly WatchFrame[]>) => AsyncIterable<readonly WatchFrame[]>,
) {
  const { port } = await startNode({ partitions: 1, watches: { watchProgressMs: 10 } });
  onTestFinished(() => port.close());
  const own = port.watches as WatchPort;
  const watches: WatchPort = { ...own, frames: (...given) => relay(own.frames(...given)) };
  const errors: unknown[] = [];
  const through: ClientPort = { ...port, watches };
  return { client: clientOver(through, { onBackgroundError: (error) => errors.push(error) }), errors };
}

it('a mirror does not go back to the changes that precede its snapshot', async () => {
  const { client } = await relayed(async function* (batches) {
    for await (const frames of batches) {
      if (frames[0]?.type === 'Opened')
        for (const value of ['open', 'closed']) await client.keys.set('c/access', value);
      for (const frame of frames) {
        yield [frame];
        // The snapshot overtakes the watch.
        await client.keys.get('c/access');
        await client.keys.get('c/access');
      }
    }
  });
  const { states, onChange } = recorder();

  await client.keys.mirror('c/', { onChange });
  await client.keys.set('c/end', '');

  await expect.poll(() => states).toEqual(['c/access=closed', 'c/access=closed c/end=']);
});

it('a mirror keeps a commit back while its stream is broken in the middle of it', async () => {
  let breaks = 1;
  const { client } = await relayed(async function* (batches) {
    for await (const frames of batches) {
      const half = frames.findIndex((frame) => frame.type === 'Change' && frame.key === 'c/b');
      if (half >= 0 && (breaks -= 1) === 0) return yield frames.slice(0, half);
      yield frames;
    }
  });
  const { states, onChange } = recorder();
  await client.keys.mirror('c/', { onChange });

  await client.script(pair('1')).run();

  await expect.poll(() => states).toEqual(['', 'c/a=1 c/b=1']);
  expect(breaks).toBeLessThan(0);
});

it('a mirror that outgrows maxBytes ends, and says so', async () => {
  const { client, errors } = await relayed((batches) => batches);
  await client.keys.set('c/a', 'v');
  await using mirror = await client.keys.mirror('c/', { maxBytes: 300 });

  await client.keys.set('c/b', 'v');

  await expect.poll(() => errors).toMatchObject([{ code: 'limitReached' }]);
  expect(() => mirror.get('c/a')).toThrow('its keys take more than 300 bytes');
  await expect(client.keys.mirror('c/', { maxBytes: 300 })).rejects.toMatchObject({ code: 'limitReached' });
});

it('the first snapshot fails after timeoutMs, with the last trouble', async () => {
  const { client } = await relayed(async function* () {
    yield [{ type: 'Refused', code: 101, reason: 'this node is not ready' }];
  });

  await expect(client.keys.mirror('c/', { timeoutMs: 1 })).rejects.toMatchObject({
    code: 'unavailable',
    reason: 'no snapshot within 1 ms (this node is not ready)',
  });
});
