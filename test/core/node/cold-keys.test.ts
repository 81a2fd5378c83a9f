import { expect, it } from 'vitest';
import {
  KeyValueCode,
  revision,
  type ClientCall,
  type NodeEvent,
  type NodeOptions,
} from '../../../core/index.js';
import { ask, coldKeys, newToken } from './kept-apart.js';
import { call, commandsAfter, lapsesOf, setFor } from './operations.js';
import {
  get,
  groupOf,
  revisionOf,
  set,
  startReadyCluster,
  startReadyNode,
  textOf,
  type InFlight,
  type TestCluster,
  type TestNode,
} from './support.js';
import { bytesOfReferences } from '../../../core/partition/paging/paged-maps.js';
import { long } from '../../support/tiers.js';
import { countPages } from '../../../core/collections/paged-map.js';

const NO_MEMORY = { maxKeyBytesInMemory: 0 };
const keyOf = (i: number) => `k/${String(i).padStart(4, '0')}`;
const range = (count: number, from = 0) => Array.from({ length: count }, (_, i) => from + i);
const requested = (request: ClientCall, token = newToken()): NodeEvent => ({
  type: 'RequestReceived',
  token,
  request,
});

function answers(
  cluster: TestCluster,
  requests: readonly ClientCall[],
  id = cluster.leader().id,
  filter?: (one: InFlight) => boolean,
) {
  const tokens = requests.map(() => newToken());
  cluster.turn(id, ...requests.map((request, i) => requested(request, tokens[i])));
  cluster.settle(filter);
  return tokens.map((token) => cluster.node(id).answers.get(token));
}

function filled(count: number, options: Partial<NodeOptions>): TestCluster {
  const cluster = startReadyCluster(1, options);
  answers(
    cluster,
    range(count).map((i) => set(keyOf(i), `${i}`)),
  );
  return cluster;
}

function withColdKey(options: Partial<NodeOptions> = {}): TestNode {
  const node = startReadyNode({ ...NO_MEMORY, ...options });
  ask(node, set('k', 'old'));
  return node;
}

it('all partitions share the memory for keys, and all keys are there after a restart', () => {
  const cluster = startReadyCluster(1, {
    partitions: 3,
    maxKeyBytesInMemory: 40_000,
    snapshotEveryEntries: 50,
  });

  for (const part of range(6)) {
    answers(
      cluster,
      range(50, 50 * part).map((i) => set(`key-${i}`, `${i}`)),
    );
    expect(cluster.node(1).state.keyBytes).toBeLessThanOrEqual(40_000);
  }
  cluster.restart(1);
  cluster.pass(3_000);

  expect(
    answers(
      cluster,
      range(300).map((i) => get(`key-${i}`)),
    ).map(textOf),
  ).toEqual(range(300).map(String));
  expect(cluster.node(1).state.keyBytes).toBeLessThanOrEqual(40_000);
});

it('a scan gets all its pages, although they do not fit into memory', () => {
  const cluster = filled(200, NO_MEMORY);

  const [page] = answers(cluster, [call({ type: 'Scan', prefix: 'k/', limit: 150 })]);

  expect(page).toMatchObject({ items: range(150).map((i) => ({ key: keyOf(i) })), hasMore: true });
  const { keyBytes, partition } = groupOf(cluster.node(1).state, 1);
  expect(keyBytes).toBe(bytesOfReferences(partition));
});

it('writes of a key that wait for its page keep their order, and share one read', () => {
  const node = withColdKey();
  const tokens = [ask(node, set('k', 'first')), ask(node, set('k', 'second'))];
  expect(node.reading).toHaveLength(1);

  while (node.reading.length + node.underWay.length > 0) {
    node.answerReads();
    node.complete();
  }

  expect(tokens.map((token) => revisionOf(node.answers.get(token)))).toEqual([1, 2]);
});

it('the number of operations that wait for pages is bounded', () => {
  const node = withColdKey({ maxOpenReads: 1 });
  ask(node, set('k', 'waits'));

  expect(node.answers.get(ask(node, set('k', 'refused')))).toMatchObject({
    code: KeyValueCode.mustRetry,
    reason: expect.stringContaining('maxOpenReads'),
  });
});

it('checkpoints only refer to leaves that have not changed, which stay in memory', () => {
  const cluster = filled(320, {
    maxKeyBytesInMemory: 1e6,
    snapshotChunkBytes: 4_000,
    snapshotEveryEntries: 1,
    snapshotPercentOfRecords: 0,
    retryWindow: 400,
  });
  const node = cluster.node(1);

  for (const i of range(6)) {
    cluster.pass(10);
    answers(cluster, [set(keyOf(0), `again ${i}`)]);
  }

  expect(coldKeys(node)).toHaveLength(9);
  expect(groupOf(node.state, 1).raft.snapshot?.state.paged).toEqual({ written: 9, saved: 9 * 31 });
  expect(textOf(node.answers.get(ask(node, get(keyOf(319)))))).toBe('319');
});

it('write-back is spread over many writes', () => {
  const cluster = filled(960, {
    maxKeyBytesInMemory: 1e7,
    snapshotChunkBytes: 4_000,
    snapshotEveryEntries: 1_000,
    snapshotPercentOfRecords: 0,
  });
  const written = range(1_200).map((i) => {
    answers(cluster, [set(keyOf(0), `again ${i}`)]);
    cluster.pass(1);
    return countPages(groupOf(cluster.node(1).state, 1).partition.keys.root);
  });

  expect(written.at(-1)).toBe(29);
  expect(Math.max(...written.map((pages, i) => pages - (written[i - 1] ?? 0)))).toBeLessThanOrEqual(3);
});

it('a follower gets pages in a snapshot, with the values and revisions to which they refer', () => {
  const cluster = startReadyCluster(3, {
    ...NO_MEMORY,
    separateValuesFrom: 4,
    snapshotEveryEntries: 1,
    snapshotPercentOfRecords: 0,
    keepEntries: 0,
    maxKeepEntries: 0,
  });
  const leader = cluster.leader().id;
  const away = (leader % 3) + 1;
  const isOfOthers = ({ from, to }: InFlight) => from !== away && to !== away;
  answers(
    cluster,
    range(40).flatMap((i) => [set('a', `value ${i}`), set(keyOf(i), 'v')]),
    leader,
    isOfOthers,
  );
  answers(cluster, [set('z', 'last')], leader, isOfOthers);

  cluster.pass(1_000);

  const reads = [0, 39].map((i) => call({ type: 'Get', key: 'a', revision: revision(i), mode: 'stale' }));
  expect(answers(cluster, reads, away).map(textOf)).toEqual(['value 0', 'value 39']);
});

it('a new leader finds a time to live on the disk', () => {
  const cluster = filled(100, NO_MEMORY);
  answers(cluster, [setFor(1_000, keyOf(70))]);
  const { lastIndex } = cluster.node(1).group();

  cluster.restart(1);
  cluster.pass(6_000);

  expect(lapsesOf(commandsAfter(cluster.node(1), lastIndex))).toEqual([`key ${keyOf(70)}`]);
});

it('retention removes old revisions of a key on the disk, but not the newest 16', () => {
  const cluster = startReadyCluster(1, {
    ...NO_MEMORY,
    persistentRevisionRetentionCount: 1,
    persistentRevisionCleanupMs: 100,
  });
  answers(
    cluster,
    range(35).map((i) => set('k', `${i}`)),
  );

  cluster.pass(1_000);

  const reads = [15, 18].map((i) => call({ type: 'Get', key: 'k', revision: revision(i) }));
  expect(answers(cluster, reads).map((answer) => answer?.code)).toEqual([
    KeyValueCode.errored,
    KeyValueCode.got,
  ]);
});

it('a long log is applied over several turns', () => {
  const cluster = filled(1, NO_MEMORY);
  const node = cluster.node(1);

  answers(
    cluster,
    range(1_100).map((i) => set(keyOf(i), 'v')),
  );
  expect(node.group().applied).toBeLessThan(node.group().commit);
  cluster.pass(10);

  expect(node.group().applied).toBe(node.group().commit);
});

it('a long log is applied no faster than the disk takes its values', () => {
  const node = withColdKey({ maxValueBytesInMemory: 0, maxUncommittedBytes: 1e8, maxJoinedWrites: 1 });
  const wake = () => {
    node.now = Math.max(node.now, node.timerAt);
    node.turn({ type: 'TimerFired' });
  };
  const run = (completes: boolean) => {
    for (let turn = 0; turn < 8; turn += 1) {
      if (completes && node.underWay.length > 0) node.complete();
      if (node.reading.length > 0) node.answerReads();
      wake();
    }
    return node.group().commit - node.group().applied;
  };
  node.turn(...range(2_200).map((i) => requested(set(keyOf(i), 'v'.repeat(5_000)))));
  node.answerReads();
  node.complete();

  expect(run(false)).toBe(2_200 - 1_024);
  expect(node.timerAt - node.now).toBe(5);
  expect(run(true)).toBe(0);
});

long.it.each([
  ['cold', NO_MEMORY, true],
  ['hot', {}, false],
])('only cold keys bring a checkpoint forward: 2,600 writes of a %s key', (_, options, isTaken) => {
  const cluster = startReadyCluster(1, options);

  for (const i of range(2_600)) answers(cluster, [set('k', `${i}`)]);

  expect(groupOf(cluster.node(1).state, 1).raft.snapshot !== undefined).toBe(isTaken);
});
