/** A key also ends when the clocks of a majority are past its date. */

import { describe, expect, it } from 'vitest';

import { KeyValueCode, type ClientCall } from '../../../core/operations/command.js';
import { LockCode } from '../../../core/operations/lock-command.js';
import type { FullNodeOptions } from '../../../core/settings/options.js';
import { acquire, call, getLock, setFor } from './operations.js';
import { get, limited, set, startCluster, type InFlight, type TestCluster } from './support.js';

const HOUR_MS = 3_600_000;
const DAY_MS = 24 * HOUR_MS;
const { got, doesNotExist } = KeyValueCode;

/** Asks node 1, and returns the answer once it is there. */
function answerTo(cluster: TestCluster, request: ClientCall, filter?: (one: InFlight) => boolean) {
  const node = cluster.node(1);
  const token = node.answers.size + 1;
  cluster.ask(1, token, request);
  cluster.settle(filter);
  while (!node.answers.has(token)) cluster.pass(10, filter);
  return node.answers.get(token);
}

function withKey(size: number, options: Partial<FullNodeOptions> = {}): TestCluster {
  const cluster = startCluster(size, options);
  cluster.pass(3_000);
  answerTo(cluster, setFor(HOUR_MS, 'k'));
  return cluster;
}

/** All nodes stop, and start again when their wall clocks have advanced by these times. */
function restartAfter(cluster: TestCluster, downMs: readonly number[]): void {
  for (const id of cluster.ids) cluster.restart(id, undefined, cluster.node(id).wall + (downMs[id - 1] ?? 0));
}

describe.each([1, 3])('after a downtime of %i nodes', (size) => {
  const allFor = (ms: number): number[] => Array.from({ length: size }, () => ms);

  it.each([
    ['read', get('k')],
    ['extension', call({ type: 'Extend', key: 'k', expiresMs: HOUR_MS })],
    ['deletion', call({ type: 'Delete', key: 'k' })],
  ])('the first %s finds no key that is past its date', (_, request) => {
    const cluster = withKey(size);

    restartAfter(cluster, allFor(HOUR_MS + 600));

    expect(answerTo(cluster, request)?.code).toBe(doesNotExist);
  });

  it('a key lives until its date, and a lock keeps the rest of its lease', () => {
    const cluster = withKey(size);
    answerTo(cluster, acquire('a', HOUR_MS));

    restartAfter(cluster, allFor(HOUR_MS - 6_000));

    expect(answerTo(cluster, get('k'))?.code).toBe(got);
    cluster.pass(7_000);
    expect(answerTo(cluster, get('k'))?.code).toBe(doesNotExist);
    expect(answerTo(cluster, getLock())?.code).toBe(LockCode.got);
  });
});

it('no page of a listing shows a key that the leader has not found yet', () => {
  const cluster = withKey(1, limited({ leaseSearchEntries: 1 }));
  for (const key of ['ka', 'kb', 'kc']) answerTo(cluster, set(key, 'v'));
  answerTo(cluster, setFor(HOUR_MS, 'kz'));
  restartAfter(cluster, [DAY_MS]);

  const first = answerTo(cluster, call({ type: 'Scan', prefix: 'k', group: 1 as never, limit: 1 }));
  const at = first?.family === 'page' ? { at: first.at } : {};
  const all = answerTo(cluster, call({ type: 'Scan', prefix: 'k', group: 1 as never, limit: 9, ...at }));

  expect(all).toMatchObject({ items: [{ key: 'ka' }, { key: 'kb' }, { key: 'kc' }] });
});

it('a key ends without a request when all clocks jump past its date, as after a suspension', () => {
  const cluster = withKey(3);

  for (const id of cluster.ids) cluster.node(id).wall += DAY_MS;
  cluster.pass(2_000);
  answerTo(cluster, set('other', 'v'));
  cluster.pass(2_000);

  expect(answerTo(cluster, call({ type: 'Get', key: 'k', mode: 'stale' }))?.code).toBe(doesNotExist);
});

describe.each([1, 2, 3])('a wrong clock on node %i', (wrong) => {
  it('ends no key, whether it jumps ahead or starts ahead', () => {
    const cluster = withKey(3);

    cluster.node(wrong).wall += DAY_MS;
    cluster.pass(6_000);
    expect(answerTo(cluster, get('k'))?.code).toBe(got);
    restartAfter(cluster, []);

    expect(answerTo(cluster, get('k'))?.code).toBe(got);
  });
});

it.each([1, 2])('a key that was dated by the slow clock of node %i keeps its time to live', (slow) => {
  const cluster = startCluster(3);
  const isWithoutThird = ({ from, to }: InFlight): boolean => from !== 3 && to !== 3;
  cluster.node(slow).wall -= DAY_MS;
  cluster.pass(4_000, isWithoutThird);
  const written = answerTo(cluster, setFor(HOUR_MS, 'k'), isWithoutThird);

  cluster.pass(4_000);
  restartAfter(cluster, []);

  expect(written).toMatchObject({
    expires: { wall: expect.toSatisfy((wall) => wall < cluster.node(3).wall) },
  });
  expect(answerTo(cluster, get('k'))?.code).toBe(got);
});
