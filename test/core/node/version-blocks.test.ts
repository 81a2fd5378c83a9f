/** The records that a node writes for superseded versions, and when their bytes leave its disk. */

import { describe, expect, it } from 'vitest';
import { indexInKey } from '../../../core/actors/background-writer/value-records.js';
import type { StorageChange } from '../../../core/machine/machine.js';
import { revision } from '../../../core/machine/units.js';
import { hostRequest } from '../../../core/messages/admin.js';
import type { Stored, StoredValue } from '../../../core/messages/disk.js';
import { stillCheckpointing } from '../../../core/node/compaction.js';
import { FIRST_BLOCK } from '../../../core/partition/mvcc/archived-revisions.js';
import { ask, execute, newToken, pass } from './kept-apart.js';
import { call } from './operations.js';
import {
  effectsOf,
  groupOf,
  restartNode,
  set,
  startNode,
  startReadyCluster,
  startReadyNode,
  textOf,
  type TestNode,
} from './support.js';

const OPTIONS = {
  partitions: 1,
  hotRevisions: 1,
  versionsPerBlock: 4,
  snapshotEveryEntries: 1_000,
  snapshotPercentOfRecords: 0,
};
const KEYS = ['a', 'b', 'c', 'd'];

const valuesIn = (bytes: Uint8Array): string[] =>
  Buffer.from(bytes)
    .toString('latin1')
    .match(/<[a-d]\d+>/g) ?? [];
const erase = (key: string) =>
  ({ operation: { type: 'Delete', key, erases: true }, isInternal: true }) as const;
const getRevision = (key: string, wanted: number) => call({ type: 'Get', key, revision: revision(wanted) });

function writeRounds(node: TestNode, from: number, before: number): void {
  for (let round = from; round < before; round += 1)
    execute(node, KEYS.length, (i) => set(KEYS[i] as string, `<${KEYS[i]}${round}>`).operation);
}

function beginCompaction(node: TestNode): void {
  node.turn({
    type: 'RequestReceived',
    token: newToken(),
    request: hostRequest({ type: 'Compact', step: 'checkpoints' }),
  });
}

/** Block n is on the disk, and has revision n of the four keys. */
function started(rounds = 6): TestNode {
  const node = startReadyNode(OPTIONS);
  writeRounds(node, 0, rounds);
  // It makes a checkpoint.
  eraseKeys(node, 'no such key');
  return restarted(node);
}

function restarted(node: TestNode): TestNode {
  const next = restartNode(node, `run-${newToken()}`);
  pass(next, 3_000);
  return next;
}

function inBlock(node: TestNode, block: number): string {
  const record = node.stored.find(
    ({ key }) => key.startsWith('cold/') && indexInKey(key) === FIRST_BLOCK + block,
  );
  return record?.value.type === 'Value' ? valuesIn(record.value.bytes).join('') : 'no record';
}

/** It completes the writes, but no read. */
function eraseKeys(node: TestNode, ...keys: string[]): void {
  for (const key of keys) for (let step = 0; step < 2; step += 1) ask(node, erase(key));
}

function read(node: TestNode, key: string, wanted: number) {
  const token = ask(node, getRevision(key, wanted));
  pass(node, 0);
  return textOf(node.answers.get(token));
}

describe('a superseded version', () => {
  it('is written once after it has left the hot revisions, however many checkpoints follow', () => {
    const node = startReadyNode({ ...OPTIONS, snapshotEveryEntries: 4 });
    writeRounds(node, 0, 2);
    const seen = new Set(node.stored.map(({ value }) => value));
    const written: string[] = [];

    for (let round = 2; round < 22; round += 1) {
      writeRounds(node, round, round + 1);
      for (const { value } of node.stored) {
        if ('bytes' in value && !seen.has(value)) written.push(...valuesIn(value.bytes));
        seen.add(value);
      }
    }

    expect(written.filter((value) => value === '<a0>')).toHaveLength(1);
    // Two checkpoints have it as the current version and as the hot one.
    expect(written.filter((value) => value === '<a10>')).toHaveLength(3);
    expect(node.state.values?.heldBytes).toBe(0);
    expect(read(restarted(node), 'a', 0)).toBe('<a0>');
  });

  it('of a folder without blocks stays readable, and moves into one at the next write of its key', () => {
    const old = startReadyNode({ ...OPTIONS, versionsPerBlock: 0, snapshotEveryEntries: 4 });
    writeRounds(old, 0, 22);
    const node = startNode({
      options: { ...old.options, versionsPerBlock: 4 },
      stored: old.stored,
      incarnation: 'new',
    });
    pass(node, 3_000);

    writeRounds(node, 22, 24);

    expect([inBlock(old, 0), inBlock(node, 0)]).toEqual(['no record', '<a16><a17><a18><a19>']);
    for (let round = 0; round < 24; round += 1) expect(read(node, 'c', round)).toBe(`<c${round}>`);
  });

  it('in a damaged block is not shown, and the block is read again', () => {
    const node = started();
    ask(node, getRevision('a', 0));
    const { read: number, key } = node.reading[0] as TestNode['reading'][number];
    const value = node.stored.find((record) => record.key === key)?.value as StoredValue;

    const effects = node.turn({
      type: 'ReadCompleted',
      read: number,
      value: { ...value, bytes: value.bytes.with(7, 0) },
    });

    expect(effectsOf(effects, 'Reply')).toEqual([]);
    expect(effectsOf(effects, 'Read')).toMatchObject([{ key }]);
  });
});

describe('a block', () => {
  it('is cleaned when half of its versions are dead, and dropped when all are', () => {
    const node = started();

    const found = KEYS.map((key) => {
      eraseKeys(node, key);
      pass(node, 1_000);
      return inBlock(node, 0);
    });

    expect(found).toEqual(['<a0><b0><c0><d0>', '<c0><d0>', '<d0>', 'no record']);
  });

  it('loses a single dead version before a compaction ends, also among many blocks', () => {
    const node = started(140);
    eraseKeys(node, 'b');
    const before = node.state;

    beginCompaction(node);
    expect(stillCheckpointing(before, node.state)).toEqual([1]);
    expect(node.reading.length).toBeLessThanOrEqual(128);
    pass(node, 1_000);

    expect(stillCheckpointing(before, node.state)).toEqual([]);
    expect(
      node.stored.flatMap(({ value }) => ('bytes' in value ? valuesIn(value.bytes) : [])).join(),
    ).not.toContain('b');
    expect(read(node, 'c', 137)).toBe('<c137>');
  });

  it('is cleaned after a crash that came between the checkpoint and the cleaning', () => {
    const node = started();
    eraseKeys(node, 'a', 'b');
    expect(inBlock(node, 0)).toBe('<a0><b0><c0><d0>');

    expect(inBlock(restarted(node), 0)).toBe('<c0><d0>');
  });

  it('is not cleaned before the checkpoint is durable', () => {
    const node = started();
    eraseKeys(node, 'a');
    ask(node, erase('b'));
    node.turn({ type: 'RequestReceived', token: newToken(), request: erase('b') });
    const isSnapshot = (change: StorageChange<Stored>) =>
      change.type === 'Put' && change.value.type === 'Snapshot';

    node.complete();
    node.answerReads();
    node.complete();

    expect(node.underWay.map(({ changes }) => changes.some(isSnapshot))).toEqual([true]);
    pass(node, 1_000);
    expect(inBlock(node, 0)).toBe('<c0><d0>');
  });

  it('is not cleaned while a read of an older state waits', () => {
    const node = started();
    const token = ask(node, getRevision('a', 0));

    eraseKeys(node, 'a', 'b');

    expect(node.reading).toHaveLength(1);
    pass(node, 1_000);
    expect([textOf(node.answers.get(token)), inBlock(node, 0)]).toEqual(['<a0>', '<c0><d0>']);
  });

  it('is not dropped while it is read for its cleaning', () => {
    const node = started();

    eraseKeys(node, ...KEYS);
    pass(node, 1_000);

    expect([node.state.halted, inBlock(node, 0)]).toEqual([false, 'no record']);
  });

  it('reaches a follower with a snapshot, without its dead versions', () => {
    const cluster = startReadyCluster(3, { ...OPTIONS, keepEntries: 0, maxKeepEntries: 0 });
    const leader = cluster.leader(1);
    const away = (leader.id % 3) + 1;
    const writes = [0, 1, 2].flatMap((round) => KEYS.map((key) => set(key, `<${key}${round}>`)));
    for (const request of [...writes, erase('b'), erase('b')]) {
      cluster.ask(leader.id, newToken(), request);
      cluster.pass(10, ({ from, to }) => from !== away && to !== away);
    }

    cluster.network = [];
    cluster.pass(3_000);

    const follower = cluster.node(away);
    expect([inBlock(leader, 0), inBlock(follower, 0)]).toEqual(['<a0><b0><c0><d0>', '<a0><c0><d0>']);
    expect(groupOf(follower.state, 1).partition.blocks).toEqual(groupOf(leader.state, 1).partition.blocks);
  });
});
