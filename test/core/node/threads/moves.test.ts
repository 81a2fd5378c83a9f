import { describe, expect, it } from 'vitest';
import { holdsLease } from '../../../../core/raft/lease.js';
import { groupId, monotonicMs } from '../../../../core/machine/units.js';
import { threadOfGroup } from '../../../../core/node/threads/main-thread.js';
import { moveEvent } from '../../../../core/node/threads/posts.js';
import { usageOfNode } from '../../../../core/node/threads/shares.js';
import { KeyValueCode } from '../../../../core/operations/command.js';
import { ephemeral } from '../operations.js';
import { get, set, startNode, textOf, type TestNode } from '../support.js';
import { startThreaded } from './threaded-cluster.js';

describe('a move to a worker and back', () => {
  it('keeps the leadership, the lease and ephemeral keys', () => {
    const t = startThreaded(2, { leaseMs: 160, placementIntervalMs: 0 });
    const { c, leader } = t;
    c.call(leader, ephemeral(set('e', 'in memory')));
    t.pass(80);
    const { term } = t.group(leader)?.raft ?? {};
    // Nothing could renew the lease.
    t.lost.between = () => true;

    for (const thread of [1, 0]) {
      t.move(leader, thread);

      const raft = t.group(leader)?.raft;
      expect([t.threadOf(leader), raft?.role, raft?.term]).toEqual([thread, 'leader', term]);
      expect(raft && holdsLease(raft, monotonicMs(c.cluster.node(leader).now))).toBe(true);
    }
    t.lost.between = () => false;
    expect(textOf(c.call(leader, ephemeral(get('e'))))).toBe('in memory');
  });

  it('answers the writes and reads that waited, before the gateway would repeat them', () => {
    const t = startThreaded(2, { placementIntervalMs: 0, forwardTimeoutMs: 1_900 });
    const { c, leader } = t;
    const node = c.cluster.node(leader);
    const askedAt = node.now;
    t.lost.between = () => true;
    c.cluster.ask(leader, 101, set('k', 'v'));
    c.cluster.ask(leader, 102, get('other'));

    for (const thread of [1, 0, 1]) t.move(leader, thread);
    expect(node.answers.size).toBe(0);
    t.lost.between = () => false;
    c.until(() => node.answers.size === 2);

    expect(node.now - askedAt).toBeLessThan(1_900);
    expect([101, 102].map((token) => node.answers.get(token)?.code)).toEqual([
      KeyValueCode.set,
      KeyValueCode.doesNotExist,
    ]);
  });

  it('takes along the values that are only in memory', () => {
    const t = startThreaded(1, { separateValuesFrom: 4 });
    t.c.call(1, set('k', 'a separated value'));
    const unwritten = () =>
      [t.c.cluster.node(1).state, t.worker(1).state].map((one) => one.values?.unwrittenBytes);

    t.move(1, 1);
    expect(unwritten()).toEqual([0, 17]);
    expect(usageOfNode(t.c.cluster.node(1).state).unwrittenValueBytes).toBe(17);
    t.move(1, 0);

    expect(unwritten()).toEqual([17, 0]);
    expect(textOf(t.c.call(1, get('k')))).toBe('a separated value');
  });

  it('changes no record', () => {
    const t = startThreaded(1);
    t.c.call(1, set('k', 'v'));
    const { stored } = t.c.cluster.node(1);

    for (const thread of [1, 0]) t.move(1, thread);

    expect(t.c.cluster.node(1).stored).toEqual(stored);
  });
});

describe('no move happens', () => {
  const threadAfterMove = (node: TestNode, group = 1, thread = 1) => {
    node.turn(moveEvent(groupId(group), thread));
    expect(node.group(group).group).toBe(group);
    return threadOfGroup(node.state, groupId(group));
  };
  const start = (options = {}) =>
    startNode({ voters: [1, 2, 3], options: { meta: true, threads: 2, ...options } });

  it('for group 0, or to a thread that the node lacks', () => {
    expect([threadAfterMove(start(), 0), threadAfterMove(start(), 1, 2), threadAfterMove(start())]).toEqual([
      0, 0, 1,
    ]);
  });

  it('while the node does not know who it is', () => {
    const member = startNode({ options: { meta: true, checksIdentity: true, threads: 2 } });
    while (member.underWay.length > 0) member.complete();
    const options = { ...member.options, voters: start().options.voters };
    const muted = startNode({ voters: [1, 2, 3], options });

    expect([threadAfterMove(muted), threadAfterMove(member)]).toEqual([0, 1]);
  });

  it('while the group is quiescent, and a group on a worker stays awake', () => {
    const t = startThreaded(2, { quiesceAfterMs: 100, placementIntervalMs: 0 });
    const { c, leader } = t;
    c.until(() => c.group(leader, 1)?.raft.rest.asleep === true);

    t.move(leader, 1);
    expect(t.threadOf(leader)).toBe(0);
    c.call(leader, set('k', 'v'));
    t.move(leader, 1);
    t.pass(400);

    expect([t.threadOf(leader), t.group(leader)?.raft.rest.asleep]).toEqual([1, false]);
  });
});

it('purges a replica on a worker only when it is back', () => {
  const t = startThreaded(2, { replicationFactor: 1 });
  const { c } = t;
  c.settle(1, 1);
  const [[from = 0], [to = 0]] = [c.hosts(1), c.others(1)];
  c.call(from, set('k', 'v'));
  t.move(from, 1);

  c.move(1, from, to);
  const isRecalled = () => c.cluster.node(from).state.threads?.returning.root !== undefined;
  // The worker stalls as soon as it has the recall in its inbox.
  const { loses } = c;
  c.loses = (one) => {
    t.worker(from).isStalled ||= isRecalled();
    return loses(one);
  };
  c.until(isRecalled);
  t.pass(200);
  expect(c.keysOf(from, 1).some((key) => key.includes('segment'))).toBe(true);
  c.loses = loses;
  t.worker(from).isStalled = false;
  c.until(() => t.group(from) === undefined);

  expect(c.keysOf(from, 1).some((key) => key.includes('segment'))).toBe(false);
  expect(textOf(c.call(from, get('k')))).toBe('v');
});

it('gives a thread the memory that the others leave, and at least an equal part', () => {
  const t = startThreaded(1, { separateValuesFrom: 4, maxValueBytesInMemory: 1_000 });
  const limits = () =>
    [t.c.cluster.node(1).state, t.worker(1).state].map((one) => one.threads?.memory?.maxValueBytesInMemory);
  t.move(1, 1);

  t.c.call(1, set('a', 'x'.repeat(300)));
  t.pass(120);
  expect(limits()).toEqual([700, 1_000]);
  for (const key of 'bcdef') t.c.call(1, set(key, 'x'.repeat(300)));
  t.pass(120);
  expect(limits()).toEqual([500, 1_000]);
  expect(usageOfNode(t.c.cluster.node(1).state).valueBytes).toBe(900);
  t.move(1, 0);
  t.pass(120);

  expect(limits()[0]).toBeUndefined();
});
