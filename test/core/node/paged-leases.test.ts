/** A leader keeps only a share of its leases and timers in memory, and still ends all of them. */

import { describe, expect, it } from 'vitest';
import { leaderBytes } from '../../../core/actors/table-bytes.js';
import { dataCodec, defineEntity, KeyValueCode } from '../../../core/index.js';
import { radixGet } from '../../../core/collections/radix-array.js';
import { entityKey } from '../../../core/operations/entity-command.js';
import type { ClientCall } from '../../../core/operations/command.js';
import { ask, execute, pass } from './kept-apart.js';
import { acquire, call, commandsAfter, lapsesOf, setFor } from './operations.js';
import { get, groupOf, restartNode, startReadyNode, type TestNode, limited } from './support.js';

const COUNT = 200;
const SHARE = 16_000;
/** With the drift of these tests, a leader waits a ninth longer. A restart may add as much again. */
const latest = (ms: number) => Math.ceil(1.25 * ms) + 2_500;
/** Neighbours in the tree end at very different times. */
const lengthOf = (i: number) => 10_000 + ((i * 37) % 20) * 1_000;
const nameOf = (i: number) => `n${String(i).padStart(4, '0')}`;
const KEPT_LOG = { snapshotEveryEntries: 1e9, snapshotPercentOfRecords: 1e9 };

function restarted(node: TestNode): TestNode {
  const next = restartNode(node);
  next.wall = node.wall;
  while (next.group().role !== 'leader') pass(next, 100);
  return next;
}

describe.each([
  { where: 'in memory', maxKeyBytesInMemory: 1e9, restarts: false },
  { where: 'on the disk', maxKeyBytesInMemory: 0, restarts: false },
  { where: 'of an earlier leader', maxKeyBytesInMemory: 0, restarts: true },
])('with entries $where', ({ maxKeyBytesInMemory, restarts }) => {
  it.each([
    ['key', (i: number) => setFor(lengthOf(i), nameOf(i))],
    ['lock', (i: number) => acquire('owner', lengthOf(i), nameOf(i))],
  ])('the lease of each %s ends in time, and the table stays within its share', (space, request) => {
    let node = startReadyNode({ ...KEPT_LOG, maxKeyBytesInMemory, ...limited({ leaseBytes: 2 * SHARE }) });
    execute(node, COUNT, (i) => request(i).operation);
    if (restarts) node = restarted(node);
    const endedAfter = new Map<string, number>();
    let mostBytes = 0;

    for (let ms = 500; ms <= latest(30_000); ms += 500) {
      const { applied } = node.group();
      pass(node, 500);
      for (const lapse of lapsesOf(commandsAfter(node, applied))) endedAfter.set(lapse, ms);
      const { keyValues, locks } = groupOf(node.state, 1);
      mostBytes = Math.max(mostBytes, leaderBytes(keyValues, locks));
    }

    expect(mostBytes).toBeLessThanOrEqual(SHARE + 1_000);
    for (let i = 0; i < COUNT; i += 1) {
      expect(endedAfter.get(`${space} ${nameOf(i)}`)).toBeGreaterThanOrEqual(lengthOf(i));
      expect(endedAfter.get(`${space} ${nameOf(i)}`)).toBeLessThanOrEqual(latest(lengthOf(i)));
    }
    const { keyValues, locks } = groupOf(node.state, 1);
    expect(leaderBytes(keyValues, locks)).toBe(0);
  });

  it('each timer fires in time, and the wake-ups stay within their share', () => {
    const alarm = defineEntity<{ firedAt: number }, number, number>({
      name: 'alarm',
      initial: { firedAt: 0 },
      receive(state, ms, { now, after, reply }) {
        if (ms > 0) after(ms, 0);
        else if (ms === 0) state.firedAt = now;
        reply(state.firedAt);
      },
    });
    const tell = (i: number, ms: number): ClientCall =>
      call({ type: 'AskEntity', key: entityKey('alarm', nameOf(i)), message: dataCodec().encode(ms) });
    const count = 50;
    let node = startReadyNode({
      maxKeyBytesInMemory,
      entities: { types: [alarm] },
      ...limited({ timerBytes: SHARE }),
    });
    execute(node, 1, () => tell(count, 100_000).operation);
    pass(node, 2_000);
    const setAt = node.wall;
    execute(node, count, (i) => tell(i, lengthOf(i)).operation);
    pass(node, 5_000);
    execute(node, count, (i) => tell(i, -1).operation);
    const stoppedAt = node.wall;
    if (restarts) node = restarted(node);
    const pausedMs = restarts ? node.wall - stoppedAt + 2_000 : 0;
    pass(node, 1_000);

    const wakeUps = node.state.entities && radixGet(node.state.entities.partitions, 1)?.wakeUps.size;
    pass(node, latest(30_000));

    expect(wakeUps).toBeLessThan(30);
    for (let i = 0; i < count; i += 1) {
      const token = ask(node, tell(i, -1));
      pass(node, 10);
      const { value } = node.answers.get(token) as { value: Uint8Array };
      const tookMs = Number(new TextDecoder().decode(value)) - setAt;
      expect(tookMs).toBeGreaterThanOrEqual(lengthOf(i));
      expect(tookMs).toBeLessThanOrEqual(1.125 * lengthOf(i) + 1_500 + pausedMs);
    }
  });
});

it('a paged lease counts from its own beginning, not from that of earlier ones', () => {
  const node = startReadyNode({ ...limited({ leaseBytes: 1 }) });
  for (const key of ['a', 'b', 'c', 'd']) {
    ask(node, setFor(10_000, key));
    pass(node, 3_000);
  }

  pass(node, 3_500);

  const codes = ['a', 'b', 'c', 'd'].map((key) => node.answers.get(ask(node, get(key)))?.code);
  expect(codes).toEqual([
    KeyValueCode.doesNotExist,
    KeyValueCode.doesNotExist,
    KeyValueCode.got,
    KeyValueCode.got,
  ]);
});

it('a read does not show a key whose paged lease is over, although the sweep has not come to it', () => {
  const node = startReadyNode({ ...limited({ leaseBytes: 1 }) });
  // The first lease takes all the room of the table.
  ask(node, setFor(1_700, 'first'));
  ask(node, setFor(300, 'paged'));
  pass(node, 200);
  const early = ask(node, get('paged'));

  pass(node, 400);
  const late = ask(node, get('paged'));

  expect(node.answers.get(early)?.code).toBe(KeyValueCode.got);
  expect(node.answers.get(late)?.code).toBe(KeyValueCode.doesNotExist);
});
