import { describe, expect, it } from 'vitest';

import { hostRequest, type NodeRequest } from '../../../core/messages/admin.js';
import { KeyValueCode, SetFlag } from '../../../core/operations/command.js';
import { LockCode } from '../../../core/operations/lock-command.js';
import { groupId } from '../../../core/machine/units.js';
import type { FullNodeOptions } from '../../../core/settings/options.js';
import { Driver, keyIn, put } from './driver.js';
import {
  acquire,
  call,
  commandsAfter,
  operationsOf,
  ephemeral,
  LEASE_BY_LEADER_MS,
  setFor,
} from './operations.js';
import {
  get,
  groupOf,
  remove,
  revisionOf,
  set,
  startReadyCluster,
  textOf,
  type InFlight,
  type TestCluster,
} from './support.js';
import { storedOperation } from '../../../core/operations/stored-forms.js';

let lastToken = 10_000;

/** Hands the requests to a node in one turn. The function gives their answers so far. */
function together(cluster: TestCluster, node: number, ...requests: readonly NodeRequest[]) {
  const tokens = requests.map(() => (lastToken += 1));
  cluster.turn(
    node,
    ...requests.map(
      (request, i) => ({ type: 'RequestReceived', token: tokens[i] as number, request }) as const,
    ),
  );
  return () => tokens.map((token) => cluster.node(node).answers.get(token));
}

function answersTo(cluster: TestCluster, node: number, ...requests: readonly NodeRequest[]) {
  const answers = together(cluster, node, ...requests);
  cluster.settle();
  return answers();
}

const sets = (count: number, prefix = 'k') =>
  Array.from({ length: count }, (_, i) => set(`${prefix}${i}`, 'v'));

/** The number of writes in each entry of the leader's log. */
const entriesOf = (cluster: TestCluster, group = 1) =>
  commandsAfter(cluster.leader(group), 0, group).map((command) => operationsOf(command).length);

function started(options: Partial<FullNodeOptions> = {}) {
  const cluster = startReadyCluster(3, options);
  const leader = cluster.leader().id;
  return { cluster, leader, follower: (leader % 3) + 1 };
}

describe('writes that arrive together', () => {
  it('share an entry, and each has its own outcome', () => {
    const { cluster, follower } = started();
    answersTo(cluster, follower, set('old', 'v'), set('gone', 'v'));

    const answers = answersTo(
      cluster,
      follower,
      set('new', 'v'),
      set('old', 'w', undefined, SetFlag.ifNotExists),
      remove('gone', 'id'),
      remove('never'),
    );

    const { set: done, notSet, deleted, doesNotExist } = KeyValueCode;
    expect(answers.map((answer) => answer?.code)).toEqual([done, notSet, deleted, doesNotExist]);
    expect(entriesOf(cluster)).toEqual([2, 4]);
    expect(cluster.node(follower).state).toMatchObject({ requestCount: 0, joining: undefined });
  });

  it('keep their order, and a second write of a key begins the next entry', () => {
    const { cluster, leader } = started();

    const answers = answersTo(cluster, leader, set('a', '1'), set('b', '1'), set('a', '2'), set('c', '1'));

    expect(answers.map(revisionOf)).toEqual([0, 0, 1, 0]);
    expect(entriesOf(cluster)).toEqual([2, 2]);
  });

  it('are not overtaken by a large write', () => {
    const { cluster, leader } = started();

    answersTo(cluster, leader, set('a', 'small'), set('a', 'x'.repeat(20_000)));

    expect(textOf(answersTo(cluster, leader, get('a'))[0])).toHaveLength(20_000);
  });

  it('contend for a lock in one entry', () => {
    const { cluster, leader } = started();

    const answers = answersTo(cluster, leader, acquire('one'), acquire('two'));

    expect(answers.map((answer) => answer?.code)).toEqual([LockCode.locked, LockCode.busy]);
    expect(entriesOf(cluster)[0]).toBe(2);
  });

  it('find keys and locks expired, and get their own times to live', () => {
    const { cluster, leader } = started({ expirySweepMs: 3_600_000 });
    answersTo(cluster, leader, setFor(950, 'a'), setFor(950, 'b'), acquire('one'), acquire('one', 950, 's'));
    cluster.pass(LEASE_BY_LEADER_MS + 20);

    const absent = ['a', 'b'].map((key) => set(key, 'v', undefined, SetFlag.ifNotExists));
    const answers = answersTo(cluster, leader, ...absent, acquire('two'), acquire('two', 950, 's'));

    const codes = [KeyValueCode.set, KeyValueCode.set, LockCode.locked, LockCode.locked];
    expect(answers.map((answer) => answer?.code)).toEqual(codes);
  });

  it.each([
    [{ maxJoinedWrites: 1 }, [1, 1, 1, 1, 1]],
    [{ maxJoinedWrites: 2 }, [2, 2, 1]],
    [{ retryWindow: 12 }, [3, 2]],
  ])('obey %o', (options, entries) => {
    const { cluster, leader } = started(options);

    answersTo(cluster, leader, ...sets(5));

    expect(entriesOf(cluster)).toEqual(entries);
  });

  it('leave an entry at about 256 KiB', () => {
    const { cluster, leader } = started({ separateValuesFrom: 1 << 20 });

    answersTo(cluster, leader, ...Array.from({ length: 20 }, (_, i) => set(`k${i}`, 'x'.repeat(16_000))));

    expect(entriesOf(cluster)).toEqual([17, 3]);
  });

  it('count as requests of their node', () => {
    const { cluster, leader } = started({ maxRequests: 3 });

    const answers = answersTo(cluster, leader, ...sets(4));

    expect(answers.map((answer) => answer?.code)).toEqual([0, 0, 0, KeyValueCode.mustRetry]);
  });

  it('cannot be joined by a client', () => {
    const { cluster, leader } = started();
    const joined = storedOperation({
      type: 'Batch',
      group: groupId(1),
      operations: [{ operation: put('a', 'v') }],
    });

    expect(answersTo(cluster, leader, call(joined))[0]?.reason).toBe('only nodes may join writes');
  });
});

describe('joined writes take effect once', () => {
  it('when their answer is lost', () => {
    const { cluster, follower } = started();
    const answers = together(cluster, follower, ...sets(3));
    cluster.settle(({ message }: InFlight) => message.type !== 'ForwardAnswer');

    cluster.pass(600);

    expect(answers().map(revisionOf)).toEqual([0, 0, 0]);
  });

  it('when their leader fails after the commit', () => {
    const { cluster, leader, follower } = started();
    const answers = together(cluster, follower, ...sets(3));
    cluster.settle(({ message }) => message.type !== 'ForwardAnswer');

    cluster.succeed(1, ({ from, to }) => from !== leader && to !== leader);
    cluster.pass(600);

    expect(answers().map(revisionOf)).toEqual([0, 0, 0]);
  });

  it('when a client repeats one under its id, joined or alone, at any node', () => {
    const { cluster, leader, follower } = started();
    const first = answersTo(cluster, follower, set('a', '1', 'one'), set('b', '1', 'two'));

    const joined = answersTo(cluster, leader, set('b', '1', 'two'), set('c', '1', 'one'));
    const alone = answersTo(cluster, leader, set('a', '1', 'one'));

    expect([alone[0], joined[0]].map((answer) => ({ ...answer, servedAt: 0 }))).toEqual(
      first.map((answer) => ({ ...answer, servedAt: 0 })),
    );
    expect(joined[1]?.reason).toBe('request id one was already used for another operation (set a)');
  });

  it('or are told that nobody knows', () => {
    const { cluster, follower } = started();
    const answers = together(cluster, follower, set('a', 'v'), acquire('me'), set('b', 'v'));

    cluster.pass(5_100, ({ message }) => message.type !== 'ForwardAnswer');

    for (const answer of answers())
      expect(answer?.reason).toContain('whether the operation took effect is not known');
    expect(cluster.node(follower).state.requestCount).toBe(0);
    cluster.pass(1_000);
    expect(revisionOf(answersTo(cluster, follower, get('a'))[0])).toBe(0);
  });
});

describe('a write that is blocked does not hold up the others', () => {
  it('when a transaction has locked its key', () => {
    const driver = new Driver(1);
    driver.do(1, driver.start(1, { locking: 'pessimistic' }), put('x/held', 'v'));

    const answers = answersTo(driver.cluster, 1, set('x/a', 'v'), set('x/held', 'v'), set('x/b', 'v'));

    expect(answers.map((answer) => answer?.code)).toEqual([0, KeyValueCode.mustRetry, 0]);
    expect(answers[1]?.reason).toContain('holds a lock on x/held');
  });

  it('when its key has a write intent', () => {
    const driver = new Driver(3);
    const { cluster } = driver;
    const [held, anchor] = [keyIn(1), keyIn(2)];
    const node = cluster.leader(1).id;
    const isNotOfAnchor = ({ message }: InFlight) => !('group' in message) || message.group !== 2;
    const script = new TextEncoder().encode(`set "${held}" "t" set "${anchor}" "t"`);
    together(cluster, node, {
      transaction: { type: 'RunScript', script, parameters: [], priority: 'normal' },
    });
    cluster.settle(isNotOfAnchor);

    const answers = together(cluster, node, set(held, 'v'), set(`${held}/free`, 'v'));
    cluster.settle(isNotOfAnchor);
    const meanwhile = answers();
    cluster.pass(2_000);

    expect(meanwhile.map((answer) => answer?.code)).toEqual([undefined, KeyValueCode.set]);
    expect(answers()[0]?.code).toBe(KeyValueCode.set);
  });

  it('when the disk is almost full', () => {
    const { cluster, leader } = started({ minFreeDiskBytes: 1_000 });
    answersTo(cluster, leader, set('old', 'v'));
    answersTo(cluster, leader, { admin: { type: 'ReportSpace', freeBytes: 10, totalBytes: 1e9 } });

    const answers = answersTo(cluster, leader, set('new', 'v'), remove('old'));

    expect(answers.map((answer) => answer?.code)).toEqual([KeyValueCode.errored, KeyValueCode.deleted]);
  });

  it('when the heap of a follower is full', () => {
    const { cluster, leader } = started();
    answersTo(cluster, leader, set('old', 'v'));
    answersTo(cluster, (leader % 3) + 1, hostRequest({ type: 'ReportHeap', isFull: true }));

    const answers = answersTo(cluster, leader, set('new', 'v'), remove('old'));

    expect(answers.map((answer) => answer?.code)).toEqual([KeyValueCode.errored, KeyValueCode.deleted]);
  });

  it('and a full disk does not refuse the repetition of a joined write that is in the log', () => {
    const { cluster, leader } = started({ minFreeDiskBytes: 1_000 });
    together(cluster, leader, set('a', 'v', 'id'), set('b', 'v'));
    together(cluster, leader, { admin: { type: 'ReportSpace', freeBytes: 10, totalBytes: 1e9 } });

    const answers = together(cluster, leader, set('a', 'v', 'id'));
    cluster.pass(300);

    expect(answers()[0]?.code).toBe(KeyValueCode.set);
  });
});

describe('new writes', () => {
  it('do not wait for a few unanswered ones', () => {
    const { cluster, leader } = started();

    for (const request of sets(3)) together(cluster, leader, request);

    expect(entriesOf(cluster)).toEqual([1, 1, 1]);
  });

  it('wait for many unanswered ones, and then go together', () => {
    const { cluster, leader } = started();
    together(cluster, leader, ...sets(8));

    for (const request of sets(3, 'later')) together(cluster, leader, request);
    const meanwhile = entriesOf(cluster);
    cluster.settle();

    expect([meanwhile, entriesOf(cluster)]).toEqual([[8], [8, 3]]);
  });

  it('do not wait while the host has processor time to spare', () => {
    const { cluster, leader } = started();
    const report = (hasSpareCpu: boolean) => hostRequest({ type: 'ReportSpareCpu', hasSpareCpu });
    together(cluster, leader, ...sets(8));

    const entries = [set('a', 'v'), report(true), set('b', 'v'), report(false), set('c', 'v')].map(
      (request) => {
        together(cluster, leader, request);
        return entriesOf(cluster).length;
      },
    );

    expect(entries).toEqual([1, 2, 3, 3, 3]);
  });

  it('wait no longer than joinWaitMs, although some answers come', () => {
    const { cluster, follower } = started({ joinWaitMs: 30 });
    // Each set of one key needs its own command, and has its own answer.
    together(cluster, follower, ...Array.from({ length: 12 }, () => set('a', 'v')));
    together(cluster, follower, set('later', 'v'));
    const answers: InFlight[] = [];
    cluster.settle((one) => one.message.type !== 'ForwardAnswer' || answers.push(one) === 0);

    const entries = answers.slice(0, 2).map((answer) => {
      cluster.pass(20, ({ message }) => message.type !== 'ForwardAnswer');
      cluster.network.push(answer);
      cluster.settle();
      return entriesOf(cluster).length;
    });

    expect(entries).toEqual([12, 13]);
  });

  it('are given up if their time has passed during a pause of the node, and later ones are not', () => {
    const { cluster, leader } = started();
    together(cluster, leader, ...sets(8));
    const late = together(cluster, leader, set('late', 'v'));

    cluster.node(leader).now += 6_000;
    const fresh = together(cluster, leader, set('fresh', 'v'));
    const reason = late()[0]?.reason;
    cluster.pass(2_000);

    expect(reason).toMatch(/until its time was over; .* has not taken effect/);
    expect(fresh()[0]?.code).toBe(KeyValueCode.set);
    expect(answersTo(cluster, leader, get('late'))[0]?.code).toBe(KeyValueCode.doesNotExist);
  });

  it('wait no longer than joinWaitMs without answers, and ephemeral ones not at all', () => {
    const { cluster, leader } = started({ joinWaitMs: 30 });
    together(cluster, leader, ...sets(8));
    together(cluster, leader, set('later', 'v'), ephemeral(set('other', 'v')));

    cluster.pass(20, () => false);
    const early = entriesOf(cluster);
    cluster.pass(10, () => false);

    expect([early, entriesOf(cluster)]).toEqual([[8], [8, 1]]);
  });
});

describe('waiting writes, when the round before them has ended', () => {
  /** A round with `writes` writes takes 20 ms. The others arrive meanwhile. */
  function afterRound(writes: number, others: number, options: Partial<FullNodeOptions> = {}) {
    const { cluster, leader } = started(options);
    together(cluster, leader, ...sets(writes));
    together(cluster, leader, ...sets(others, 'other'));
    cluster.node(leader).now += 20;
    cluster.settle();
    const arrive = (count: number, prefix: string) => {
      together(cluster, leader, ...sets(count, prefix));
      return entriesOf(cluster);
    };
    const pass = (ms: number) => {
      cluster.node(leader).now += ms;
      cluster.turn(leader, { type: 'TimerFired' });
      return entriesOf(cluster);
    };
    return { arrive, pass };
  }

  it('linger until most of its clients are back', () => {
    const { arrive } = afterRound(12, 8);

    expect([arrive(9, 'a'), arrive(1, 'b')]).toEqual([[12], [12, 18]]);
  });

  it('linger for at most half of its time', () => {
    const { pass } = afterRound(12, 8);

    expect([pass(9), pass(1)]).toEqual([[12], [12, 8]]);
  });

  it('do not linger for a few clients', () => {
    expect(afterRound(4, 3).pass(0)).toEqual([4, 3]);
  });

  it('do not linger if they fill half a command', () => {
    expect(afterRound(12, 8, { maxJoinedWrites: 16 }).pass(0)).toEqual([12, 8]);
  });

  it('do not include a write that comes afterwards and alone', () => {
    expect(afterRound(12, 0).arrive(1, 'a')).toEqual([12, 1]);
  });
});

it('checkpoints and the kept log count joined writes', () => {
  const { cluster, leader } = started({ snapshotEveryEntries: 100, keepEntries: 50 });

  for (let round = 0; round < 6; round += 1) answersTo(cluster, leader, ...sets(25));
  cluster.pass(300);

  const { snapshot, log } = groupOf(cluster.node(leader).state, 1).raft;
  expect(snapshot?.index).toBe(5);
  expect(log.baseIndex).toBe(2);
});
