import { describe, expect, it } from 'vitest';
import { KeyValueCode } from '../../../core/operations/command.js';
import { votesAnywhere } from '../../../core/placement/leaving.js';
import { SessionCode } from '../../../core/transactions/calls.js';
import { Driver, keyIn, put } from './driver.js';
import { change, order, without, type Filter } from './member-changes.js';
import { groupOf, set, startCluster, type TestCluster } from './support.js';

const OPTIONS = { meta: true, checksIdentity: true, partitions: 2 };
const KEYS = ['a', 'b', 'c', 'd'];

function replacing(filter: Filter): TestCluster {
  const cluster = startCluster(3, OPTIONS, [4]);
  cluster.pass(2_500);
  order(cluster, 1, change([4], [2]), filter);
  cluster.pass(4_000, filter);
  return cluster;
}

function codesOfWrites(cluster: TestCluster, filter?: Filter): ReadonlySet<number | undefined> {
  const first = cluster.node(2).answers.size;
  KEYS.forEach((key, i) => cluster.ask(2, first + i, set(key, 'v')));
  cluster.pass(300, filter);
  return new Set(KEYS.map((_, i) => cluster.node(2).answers.get(first + i)?.code));
}

/** The successor gets nothing of partition 1. */
const slowPartition: Filter = ({ to, message }) =>
  to !== 4 || message.type !== 'Group' || message.group !== 1;

describe('a replaced node', () => {
  it.each([
    ['has not started', without(4), 3],
    ['lacks one partition', slowPartition, 1],
  ])('serves and is listed while its successor %s', (_, filter, votesIn) => {
    const cluster = replacing(filter);

    expect(codesOfWrites(cluster, filter)).toEqual(new Set([KeyValueCode.set]));
    for (const asked of [1, 2]) {
      const { report } = order(cluster, asked, { type: 'ListMembers' }, filter);
      expect(report?.members[1]).toMatchObject({ node: 2, isLeaving: true, alive: true, votesIn });
    }
  });

  it('stays a learner of the other partitions until it has lost its last vote, and then leaves', () => {
    const cluster = replacing(slowPartition);
    expect(groupOf(cluster.node(1).state, 0).raft.config).toMatchObject({ voters: [1, 3, 4], learners: [2] });

    cluster.pass(3_000);

    const { report } = order(cluster, 1, { type: 'ListMembers' });
    expect(report?.members.map(({ node }) => node)).toEqual([1, 3, 4]);
    expect(report?.unsettled).toEqual([]);
    expect(votesAnywhere(cluster.node(2).state.groups)).toBe(false);
    expect(codesOfWrites(cluster)).toEqual(new Set([KeyValueCode.mustRetry]));
  });
});

it('a removed node finishes its open transaction, so that no lock stays behind', () => {
  const driver = new Driver(3, { meta: true, checksIdentity: true });
  const { cluster } = driver;
  const id = driver.start(2, { locking: 'pessimistic', timeoutMs: 30_000 });
  driver.do(2, id, put(keyIn(1), 'x'));

  order(cluster, 1, change([], [2]));
  cluster.pass(4_000);

  expect(votesAnywhere(cluster.node(2).state.groups)).toBe(false);
  expect(driver.do(2, id, put(keyIn(2), 'x')).code).toBe(SessionCode.operated);
  expect(driver.commit(2, id).code).toBe(SessionCode.committed);
  expect(driver.plain(1, set(keyIn(1), 'y'))?.code).toBe(KeyValueCode.set);
});
