import { describe, expect, it } from 'vitest';
import { withDamagedChunks } from '../../../core/actors/background-writer/journal.js';
import { indexInKey } from '../../../core/actors/background-writer/value-records.js';
import { isStateLost } from '../../../core/actors/damage.js';
import { radixGet } from '../../../core/collections/radix-array.js';
import { groupId, logIndex, nodeId, revision } from '../../../core/machine/units.js';
import { hostRequest } from '../../../core/messages/admin.js';
import { DAMAGED_CHUNK, DAMAGED_VALUE } from '../../../core/messages/disk.js';
import { repairMessage } from '../../../core/messages/repair.js';
import { KeyValueCode, SetFlag, type ClientCall } from '../../../core/operations/command.js';
import { FIRST_BLOCK, FIRST_LEAF_PAGE } from '../../../core/partition/mvcc/archived-revisions.js';
import type { FullNodeOptions } from '../../../core/settings/options.js';
import { decodeNodeMessage, encodeNodeMessage } from '../../../core/wire/messages/node-message.js';
import { DEFAULT_LIMITS } from '../../../core/settings/internal-limits.js';
import { defined } from '../../support/defined.js';
import { coldKeys, newToken } from './kept-apart.js';
import {
  get,
  groupOf,
  set,
  startReadyCluster,
  textOf,
  type InFlight,
  type TestCluster,
  type TestNode,
} from './support.js';

const OFTEN = { snapshotEveryEntries: 1, snapshotPercentOfRecords: 0 };
const COLD = { ...OFTEN, separateValuesFrom: 4, maxValueBytesInMemory: 0 };
const PAGED = { maxKeyBytesInMemory: 0, snapshotChunkBytes: 40 };
const KEYS = ['a', 'b', 'c'];
const VALUES = KEYS.map((key) => `value of ${key}`);

type Filter = (one: InFlight) => boolean;
const without =
  (type: string): Filter =>
  ({ message }) =>
    message.type !== type;

function answerOf(cluster: TestCluster, request: ClientCall, filter?: Filter, node = cluster.leader()) {
  const token = newToken();
  cluster.ask(node.id, token, request);
  for (let i = 0; i < 600 && !node.answers.has(token); i += 1) cluster.pass(10, filter);
  return node.answers.get(token);
}

function filled(options: Partial<FullNodeOptions>, size = 3) {
  const cluster = startReadyCluster(size, options);
  for (const key of KEYS) answerOf(cluster, set(key, `value of ${key}`));
  cluster.pass(200);
  const leader = cluster.leader();
  const [follower, other] = cluster.ids.filter((id) => id !== leader.id).map(cluster.node) as [
    TestNode,
    TestNode,
  ];
  return { cluster, leader, follower, other };
}

/** Damages the newest record with this text, and gives its key. */
function damage(node: TestNode, text: string) {
  const { key } = defined(
    node.stored.findLast(({ value }) => value.type === 'Value' && Buffer.from(value.bytes).includes(text)),
  );
  node.disk.set(key, DAMAGED_VALUE);
  return key;
}

const report = (cluster: TestCluster, { id }: TestNode, ...keys: string[]) =>
  cluster.ask(id, newToken(), hostRequest({ type: 'ReportDamage', keys }));
const damaged = ({ stored }: TestNode) =>
  stored.filter(({ value }) => value === DAMAGED_VALUE || value === DAMAGED_CHUNK).map(({ key }) => key);
const readAll = (cluster: TestCluster, filter?: Filter) =>
  KEYS.map((key) => textOf(answerOf(cluster, get(key), filter)));
const valuesOf = ({ state }: TestNode) => defined(radixGet(defined(state.values).groups, 1));

function loseState(cluster: TestCluster, { id, stored }: TestNode, group = 1) {
  cluster.restart(
    id,
    withDamagedChunks(stored.filter(({ key }) => !key.startsWith(`group/0000000${group}/snapshot/`))),
  );
  expect(isStateLost(groupOf(cluster.node(id).state, group).raft)).toBe(true);
  return cluster.node(id);
}

describe.each([
  ['value', COLD],
  ['page of keys', PAGED],
])('a damaged %s', (_, options) => {
  it('is repaired when a read needs it, and the read succeeds', () => {
    const { cluster, leader } = filled(options);
    damage(leader, 'value of b');

    expect(readAll(cluster)).toEqual(VALUES);
    expect(damaged(leader)).toEqual([]);
    expect(valuesOf(leader).damaged).toBeUndefined();
  });

  it('is repaired when the host reports it, although every node has one', () => {
    const { cluster } = filled(options);
    const nodes = cluster.ids.map(cluster.node);
    const before = nodes.map(({ stored }) => stored);

    nodes.forEach((node, i) => report(cluster, node, damage(node, defined(VALUES[i]))));
    cluster.pass(300, ({ message }) => {
      expect(decodeNodeMessage(encodeNodeMessage(message))).toEqual({ ok: true, value: message });
      return true;
    });

    expect(nodes.map(({ stored }) => stored)).toEqual(before);
  });

  it.each([1, 3])('without a good copy on %i nodes fails only the requests that need it', (size) => {
    const { cluster, leader } = filled(options, size);
    for (const id of cluster.ids) damage(cluster.node(id), 'value of b');

    const refused = answerOf(cluster, get('b'));

    expect(refused).toMatchObject({
      code: KeyValueCode.mustRetry,
      reason: expect.stringContaining('is damaged on the disk'),
    });
    expect(answerOf(cluster, set('a', 'again'))?.code).toBe(KeyValueCode.set);
    expect(textOf(answerOf(cluster, get('c')))).toBe('value of c');
    expect(leader.state).toMatchObject({ halted: false, openReads: 0, receiving: [] });
  });
});

describe('a damaged value', () => {
  it('is written again from memory where there is no peer', () => {
    const { cluster, leader } = filled({ ...COLD, maxValueBytesInMemory: 1_000 }, 1);

    report(cluster, leader, damage(leader, 'value of a'));
    cluster.settle();

    expect(damaged(leader)).toEqual([]);
  });

  it('is not replaced by other bytes', () => {
    const { cluster, leader, follower, other } = filled(COLD);
    const key = damage(leader, 'value of a');
    for (const { disk } of [follower, other])
      disk.set(key, { type: 'Value', bytes: new TextEncoder().encode('value of x') });

    expect(answerOf(cluster, get('a'))?.code).toBe(KeyValueCode.mustRetry);
    expect(damaged(leader)).toEqual([key]);
  });

  it('does not come back with a late answer after it was removed', () => {
    const { cluster, leader } = filled(COLD);
    answerOf(cluster, set('s', 'secret', undefined, SetFlag.set | SetFlag.noRevision));
    cluster.pass(200);
    const key = damage(leader, 'secret');
    const late: InFlight[] = [];
    report(cluster, leader, key);
    cluster.settle((one) => without('RecordAnswer')(one) || late.push(one) === 0);
    answerOf(cluster, set('s', 'other', undefined, SetFlag.set | SetFlag.noRevision));

    cluster.network.push(...late);
    cluster.pass(100);

    expect(late).toHaveLength(2);
    expect(coldKeys(leader)).not.toContain(key);
  });

  it('takes bounded memory on both sides, and none for ever', () => {
    const { cluster, leader } = filled({ ...COLD, snapshotEveryEntries: 1_000, requestTimeoutMs: 200 }, 1);
    const names = Array.from({ length: DEFAULT_LIMITS.damagedRecords + 9 }, (_, i) => `k${i}`);
    const askAll = (make: (name: string) => ClientCall) =>
      cluster.turn(
        1,
        ...names.map(
          (name) => ({ type: 'RequestReceived', token: newToken(), request: make(name) }) as const,
        ),
      );
    askAll((name) => set(name, 'long'));
    cluster.settle();
    for (const key of coldKeys(leader)) leader.disk.set(key, DAMAGED_VALUE);
    const index = logIndex(indexInKey(defined(coldKeys(leader)[0])));
    const message = repairMessage({ type: 'RecordAsk', group: groupId(1), index, applied: index });

    cluster.turn(1, ...names.map(() => ({ type: 'MessageReceived', from: nodeId(2), message }) as const));
    expect(leader.reading).toHaveLength(DEFAULT_LIMITS.readsForPeers);
    askAll(get);
    cluster.settle();
    expect(valuesOf(leader).damaged).toHaveLength(DEFAULT_LIMITS.damagedRecords);
    cluster.pass(30_000);

    expect(valuesOf(leader).damaged).toBeUndefined();
    expect(leader.state.values?.probes).toEqual([]);
  });
});

it.each([
  [1, 'from a peer'],
  [2, 'with the whole state'],
])('with hotRevisions=%i a damaged block comes %s', (hotRevisions) => {
  const { cluster, leader } = filled({ ...OFTEN, versionsPerBlock: 4, hotRevisions });
  for (let i = 0; i < 8; i += 1) answerOf(cluster, set('a', `later ${i}`));
  cluster.pass(200);
  expect(indexInKey(damage(leader, 'value of a'))).toBe(FIRST_BLOCK);
  const oldest: ClientCall = { operation: { type: 'Get', key: 'a', revision: revision(0) } };

  expect(textOf(answerOf(cluster, oldest))).toBe('value of a');
  expect(damaged(leader)).toEqual([]);
  expect(valuesOf(leader).generation > 0).toBe(hotRevisions > 1);
});

describe('after hotRevisions was changed back on one node', () => {
  const BLOCKS = { ...OFTEN, versionsPerBlock: 2 };
  const ROUNDS = [0, 1, 2, 3, 4, 5];
  const WRITTEN = KEYS.flatMap((key) => ROUNDS.map((round) => `${key} ${round}`));

  /** The nodes have the same revisions, in other blocks on node 1 than on node 2. */
  function changedBack() {
    const cluster = startReadyCluster(2, BLOCKS);
    const restart = (hotRevisions: number) => {
      cluster.restart(1, undefined, undefined, { hotRevisions });
      cluster.pass(3_000);
    };
    const write = (rounds: readonly number[]) => {
      for (const round of rounds) for (const key of KEYS) answerOf(cluster, set(key, `${key} ${round}`));
      cluster.pass(200);
    };
    restart(3);
    write(ROUNDS.slice(0, 3));
    restart(1);
    write(ROUNDS.slice(3));
    return cluster;
  }

  const historyOn = (cluster: TestCluster, id: number) =>
    KEYS.flatMap((key) =>
      ROUNDS.map((round) => {
        const request: ClientCall = {
          operation: { type: 'Get', key, revision: revision(round), mode: 'stale' },
        };
        return textOf(answerOf(cluster, request, undefined, cluster.node(id)));
      }),
    );

  it.each([1, 2])('node %i gets no wrong revisions for a damaged block', (id) => {
    const cluster = changedBack();

    report(cluster, cluster.node(id), damage(cluster.node(id), 'b 0'));
    cluster.pass(5_000);

    expect(damaged(cluster.node(id))).toEqual([]);
    expect(historyOn(cluster, id)).toEqual(WRITTEN);
  });

  it('its block is refused although it has lost its state', () => {
    const cluster = changedBack();
    loseState(cluster, cluster.node(1));

    const key = damage(cluster.node(2), 'b 0');
    report(cluster, cluster.node(2), key);
    cluster.pass(1_000, without('CopyAsk'));

    expect(damaged(cluster.node(2))).toEqual([key]);
  });
});

it('a follower gets a whole state if the others have changed the keys of its damaged page', () => {
  const { cluster, leader, follower } = filled(PAGED);
  expect(indexInKey(damage(follower, 'value of b'))).toBeGreaterThanOrEqual(FIRST_LEAF_PAGE);

  answerOf(cluster, set('b', 'changed'));
  cluster.pass(300, without('RecordAnswer'));
  expect(follower.group().applied).toBeLessThan(leader.group().applied);
  cluster.pass(3_000);

  expect(follower.group().digest).toBe(leader.group().digest);
  expect(damaged(follower)).toEqual([]);
});

it('a running node writes a damaged snapshot and a damaged log again', () => {
  const { cluster, follower } = filled({
    snapshotEveryEntries: 3,
    snapshotPercentOfRecords: 0,
    snapshotChunkBytes: 40,
    meta: true,
    checksIdentity: true,
  });
  const { digest } = follower.group();

  for (const kinds of [/./, /snapshot/]) {
    for (const { key } of follower.stored) if (kinds.test(key)) follower.disk.set(key, DAMAGED_CHUNK);
    for (let i = 0; i < 2; i += 1) {
      report(cluster, follower, ...damaged(follower));
      cluster.pass(100);
    }
    expect(damaged(follower)).toEqual([]);
  }
  cluster.restart(follower.id);

  expect(cluster.node(follower.id).group().digest).toBe(digest);
});

describe('a replica that has lost its snapshot', () => {
  it('acknowledges writes, and sends its clients to the others', () => {
    const { cluster, follower, other } = filled(COLD);
    const lost = loseState(cluster, follower);
    const filter: Filter = (one) => without('CopyAsk')(one) && one.to !== other.id;

    expect(answerOf(cluster, set('d', 'new'), filter, lost)?.code).toBe(KeyValueCode.set);
    const stale = answerOf(cluster, { operation: { type: 'Get', key: 'a', mode: 'stale' } }, filter, lost);

    expect(textOf(stale)).toBe('value of a');
    expect(lost.group().applied).toBe(0);
  });

  it('gets a copy from a replica that is too far behind to be elected', () => {
    const { cluster, leader, follower, other } = filled({ ...COLD, snapshotEveryEntries: 4 });
    answerOf(cluster, set('d', 'acknowledged'), ({ to }) => to !== other.id);
    const lost = [leader, follower].map((node) => loseState(cluster, node));

    cluster.pass(4_000, without('CopyAsk'));
    expect(() => cluster.leader()).toThrow('nobody leads');
    cluster.pass(4_000);

    expect([...readAll(cluster), textOf(answerOf(cluster, get('d')))]).toEqual([...VALUES, 'acknowledged']);
    expect(lost.flatMap(damaged)).toEqual([]);
    expect(other.state.sending).toEqual([]);
  });

  it('ends a transfer of leadership to it at once', () => {
    const { cluster, leader, follower } = filled(OFTEN);
    loseState(cluster, follower);

    cluster.ask(leader.id, newToken(), {
      admin: { type: 'TransferLeadership', group: groupId(1), target: nodeId(follower.id) },
    });
    expect(groupOf(leader.state, 1).raft.transfer).toBeDefined();
    cluster.settle(without('SnapshotChunk'));

    expect(groupOf(leader.state, 1).raft).toMatchObject({ role: 'leader', transfer: undefined });
  });

  it('of the meta partition leads no other partition', () => {
    const { cluster, leader, follower, other } = filled({ ...OFTEN, meta: true });
    for (const node of [leader, follower]) loseState(cluster, node, 0);

    cluster.pass(5_000, ({ to }) => to !== other.id);
    expect(() => cluster.leader()).toThrow('nobody leads');
    cluster.pass(4_000);

    expect(readAll(cluster)).toEqual(VALUES);
  });
});
