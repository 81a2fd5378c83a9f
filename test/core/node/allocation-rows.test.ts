/** A sequence keeps each idempotency key for ten minutes, however many there are. */

import { expect, it } from 'vitest';
import type { ClientCall, FullNodeOptions } from '../../../core/index.js';
import { mapForEach, mapGet } from '../../../core/collections/ordered-map.js';
import { partitionOfKey } from '../../../core/keys/partition-of-key.js';
import { isReplyKey } from '../../../core/keys/row-keys.js';
import { KEYED_ALLOCATION_MS } from '../../../core/partition/sequence-block.js';
import { call, createSequence, reserve, valuesOf } from './operations.js';
import { groupOf, startReadyCluster } from './support.js';

const NAME = 'shop/order~1';

function start(options: Partial<FullNodeOptions> = {}) {
  const slow = { heartbeatIntervalMs: 2_000, electionTimeoutMs: 20_000, requestTimeoutMs: 60_000 };
  const cluster = startReadyCluster(1, { partitions: 3, ...slow, ...options });
  let token = 0;
  const ask = (request: ClientCall) => {
    cluster.ask(1, (token += 1), request);
    cluster.settle();
    while (!cluster.node(1).answers.has(token)) cluster.pass(100);
    return cluster.node(1).answers.get(token);
  };
  const group = ask(createSequence(NAME))?.servedAt?.group as number;
  const partition = () => groupOf(cluster.node(1).state, group).partition;
  const rows = (): readonly string[] => {
    const keys: string[] = [];
    mapForEach(partition().keys, (key) => void (isReplyKey(key) && keys.push(key)));
    return keys;
  };
  return {
    cluster,
    group,
    ask,
    partition,
    rows,
    next: (key: string) => valuesOf(ask(reserve(1, key, NAME))),
  };
}

it('a key gives the same value after many newer ones, and the entry of the sequence does not grow', () => {
  const { next, partition, rows, group } = start();

  const values = Array.from({ length: 300 }, (_, i) => next(`key ${i}`));

  expect(values.map((_, i) => next(`key ${i}`))).toEqual(values);
  expect(next('new')).toBe('301..301');
  expect(mapGet(partition().sequences, NAME)?.keyed).toEqual([]);
  expect(new Set(rows().map((row) => partitionOfKey(row, 3)))).toEqual(new Set([group]));
});

it('a key is read from the disk, also after a restart', () => {
  const { next, cluster } = start({ maxKeyBytesInMemory: 1, snapshotEveryEntries: 20 });
  const values = Array.from({ length: 120 }, (_, i) => next(`key ${i}`));

  cluster.restart(1);

  expect(values.map((_, i) => next(`key ${i}`))).toEqual(values);
});

it.each([false, true])(
  'a key is removed after its time, and not before (after a restart: %s)',
  (restarts) => {
    const { next, cluster, rows } = start();
    const first = next('key');
    if (restarts) cluster.restart(1);

    cluster.pass(KEYED_ALLOCATION_MS - 60_000);
    const [kept, again] = [rows().length, next('key')];
    cluster.pass(KEYED_ALLOCATION_MS);

    expect([kept, again, rows()]).toEqual([1, first, []]);
    expect(next('key')).not.toBe(first);
  },
);

it('a sequence that is created again knows none of the old keys', () => {
  const { next, ask } = start();
  next('first');
  next('second');

  ask(call({ type: 'DeleteSequence', name: NAME }));
  ask(createSequence(NAME));

  expect([next('second'), next('first')]).toEqual(['1..1', '2..2']);
});
