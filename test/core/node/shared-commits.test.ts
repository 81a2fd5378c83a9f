import { describe, expect, it } from 'vitest';
import { ScriptCode, type KeyValueOutcome, type NodeOptions, type Timestamp } from '../../../core/index.js';
import { writesApplied } from '../../../core/partition/write-count.js';
import { SessionCode, type RunAnswer, type SessionAnswer } from '../../../core/transactions/calls.js';
import { Driver, put } from './driver.js';
import { setFor } from './operations.js';
import { get, groupOf, limited, set, textOf, type InFlight } from './support.js';
import {
  askTogether,
  codesOf,
  keyOf,
  operationsIn,
  script,
  setAll,
  sizesIn,
  transactionsIn,
  withoutAppendsOf,
} from './together.js';

const pair = (number: number) => [keyOf(1, number), keyOf(2, number)] as const;
const pairs = (count: number, from = 0) =>
  Array.from({ length: count }, (_, i) => setAll('new', ...pair(from + i)));
const { set: SET } = ScriptCode;
const commit = (id: Timestamp, anchorKey?: string) =>
  ({
    transaction: {
      type: 'CommitTransaction',
      handle: { id, coordinatorKey: 'k' },
      ...(anchorKey && { anchorKey }),
    },
  }) as const;

/** A session that has read and written these keys. */
function openSession(driver: Driver, node: number, keys: readonly string[], options = {}): Timestamp {
  const id = driver.start(node, { locking: 'pessimistic', ...options });
  for (const key of keys) {
    driver.do(node, id, { type: 'Get', key });
    driver.do(node, id, put(key, 'session'));
  }
  return id;
}

describe('transactions that are ready together', () => {
  it('share one prepare and one settle in each partition, and each gets its own revision', () => {
    const driver = new Driver(1);
    driver.plain(1, set(keyOf(2, 1), 'old'));

    const answers = askTogether(driver, 1, pairs(3));
    driver.cluster.pass(400);

    expect(answers().map((one) => (one as RunAnswer).entries[0]?.revision)).toEqual([0, 1, 0]);
    expect(operationsIn(driver, 1).map(({ type }) => type)).toEqual(['Prepare', 'Settle', 'Finish']);
    expect(driver.cluster.node(1).state.coordination?.commitCounts).toEqual({
      bySize: [0, 0, 1],
      members: 3,
      waitedMs: 0,
    });
  });

  it('each count towards the retry window', () => {
    const driver = new Driver(1);
    const writes = () => writesApplied(groupOf(driver.cluster.node(1).state, 1).partition);
    const before = writes();

    askTogether(driver, 1, pairs(5));
    driver.cluster.settle();

    expect(writes() - before).toBe(5);
  });

  it.each<[string, Partial<NodeOptions>, number[]]>([
    ['maxJoinedWrites', { maxJoinedWrites: 4 }, [4, 2]],
    ['a quarter of the retry window', { retryWindow: 16 }, [4, 2]],
    ['the bytes of a batch', limited({ joinedBytes: 25 }), [3, 3]],
    ['the number of partitions', limited({ sharedCommitParts: 2 }), [1, 1, 1, 1, 1, 1]],
  ])('are divided by %s', (_, options, sizes) => {
    const driver = new Driver(1, options);

    const answers = askTogether(driver, 1, pairs(6));
    driver.cluster.pass(100);

    expect([sizesIn(driver, 1), new Set(codesOf(answers))]).toEqual([sizes, new Set([SET])]);
  });

  it('leave a large one to a commit of its own', () => {
    const driver = new Driver(1);

    askTogether(driver, 1, [...pairs(2), setAll('x'.repeat(9_000), ...pair(2))]);
    driver.cluster.pass(100);

    expect(sizesIn(driver, 1).toSorted((a, b) => a - b)).toEqual([1, 2]);
  });

  it('give each key the time to live of its own member', () => {
    const driver = new Driver(1);
    const [a, b] = pair(0);

    askTogether(driver, 1, [script(`set "${a}" "new" ex 1000 set "${b}" "new"`), ...pairs(1, 1)]);
    driver.cluster.pass(1_500);

    expect([a, b, keyOf(1, 1)].map((key) => textOf(driver.plain(1, get(key))))).toEqual([null, 'new', 'new']);
  });
});

describe('a transaction that comes while others are under way', () => {
  it('waits for nothing if they are few', () => {
    const driver = new Driver(1);
    askTogether(driver, 1, pairs(3));

    askTogether(driver, 1, pairs(1, 3));

    expect(driver.cluster.node(1).state.coordination?.commitCounts.members).toBe(4);
  });

  it('joins the next commit if they are many', () => {
    const driver = new Driver(1);
    askTogether(driver, 1, pairs(4));

    const answers = [4, 5, 6].map((from) => askTogether(driver, 1, pairs(1, from)));
    driver.cluster.settle();

    expect([sizesIn(driver, 1), answers.flatMap(codesOf)]).toEqual([
      [4, 3],
      [SET, SET, SET],
    ]);
  });
});

describe('a conflict', () => {
  it('with a lock refuses only its member, which writes nothing in its other partition', () => {
    const driver = new Driver(1, { scriptLockWaitMs: 0 });
    openSession(driver, 1, [keyOf(2, 0)]);

    const answers = askTogether(driver, 1, pairs(3));
    driver.cluster.pass(300);

    expect(codesOf(answers)).toEqual([ScriptCode.aborted, SET, SET]);
    expect([0, 1].map((number) => textOf(driver.plain(1, get(keyOf(1, number)))))).toEqual([null, 'new']);
  });

  it('with a newer write aborts only its session, and names the key', () => {
    const driver = new Driver(1);
    const ids = [0, 1].map((number) => openSession(driver, 1, pair(number), { locking: 'optimistic' }));
    driver.plain(1, set(keyOf(2, 0), 'other'));

    const answers = askTogether(
      driver,
      1,
      ids.map((id) => commit(id)),
    );
    driver.cluster.pass(100);

    expect(answers()).toMatchObject([
      { code: SessionCode.aborted, refusal: 'stagedBaseMoved', reason: expect.stringContaining(keyOf(2, 0)) },
      { code: SessionCode.committed },
    ]);
    expect([sizesIn(driver, 1), textOf(driver.plain(1, get(keyOf(1, 0))))]).toEqual([[2], null]);
  });

  it('between two sessions that are ready together lets one commit', () => {
    const driver = new Driver(1);
    const ids = [0, 0, 1].map((number) => openSession(driver, 1, pair(number), { locking: 'optimistic' }));

    const answers = askTogether(
      driver,
      1,
      ids.map((id) => commit(id)),
    );
    driver.cluster.pass(300);

    expect(codesOf(answers)).toEqual([SessionCode.committed, SessionCode.aborted, SessionCode.committed]);
  });
});

describe('a session that is a member', () => {
  it('has no locks left when its client learns of the commit', () => {
    const driver = new Driver(1);
    const ids = [0, 1].map((number) => openSession(driver, 1, pair(number)));
    const locks = () => groupOf(driver.cluster.node(1).state, 1).keyValues?.locks?.persistent?.size;
    const before = locks();

    const answers = askTogether(
      driver,
      1,
      ids.map((id) => commit(id)),
    );
    driver.cluster.complete(1);

    expect([before, codesOf(answers), sizesIn(driver, 1), locks()]).toEqual([
      2,
      [SessionCode.committed, SessionCode.committed],
      [2],
      0,
    ]);
  });

  it('is refused if it has its locks from an earlier leader', () => {
    const driver = new Driver(3);
    const { cluster } = driver;
    const old = cluster.leader(2).id;
    const node = (old % 3) + 1;
    const first = openSession(driver, node, pair(0));
    cluster.succeed(2, ({ from, to }) => from !== old && to !== old);
    cluster.pass(2_500);
    const second = openSession(driver, node, pair(1));

    const answers = askTogether(driver, node, [commit(first), commit(second)]);
    cluster.pass(100);

    expect(answers()).toMatchObject([{ refusal: 'lostLock' }, { code: SessionCode.committed }]);
    expect(sizesIn(driver, 2)).toEqual([2]);
  });

  it('has a result that its client finds after the loss of its node', () => {
    const driver = new Driver(1, { intentGraceMs: 300 });
    const ids = [0, 1].map((number) => openSession(driver, 1, pair(number), { locking: 'optimistic' }));
    driver.plain(1, set(keyOf(2, 1), 'other'));
    const told = askTogether(
      driver,
      1,
      ids.map((id) => commit(id)),
    );
    driver.cluster.pass(100);
    const [first, second] = told() as SessionAnswer[];

    driver.cluster.restart(1);
    driver.cluster.pass(3_000);
    const again = askTogether(
      driver,
      1,
      ids.map((id, i) => commit(id, [first, second][i]?.anchorKey)),
    );
    driver.cluster.pass(100);

    expect(again()).toMatchObject([
      { code: SessionCode.committed, commitTimestamp: first?.commitTimestamp },
      { code: SessionCode.aborted },
    ]);
  });
});

describe('a partition that commits nothing', () => {
  const stuck = [keyOf(1, 0), keyOf(3, 0)] as const;
  const free = pair(1);
  const both = [setAll('new', ...stuck), setAll('new', ...free)] as const;

  it('holds up the answer and the versions of a member that does not touch it only briefly', () => {
    const driver = new Driver(3);

    const answers = askTogether(driver, 1, both);
    driver.cluster.pass(100, withoutAppendsOf(3));

    expect([codesOf(answers), sizesIn(driver, 1)]).toEqual([[undefined, SET], [2]]);
    expect([1, 2].map((group) => transactionsIn(driver, group).intents.size)).toEqual([1, 0]);
  });

  it('commits its own member when it returns', () => {
    const driver = new Driver(3);
    const answers = askTogether(driver, 1, both);
    driver.cluster.pass(300, withoutAppendsOf(3));

    driver.cluster.pass(1_500);

    expect(codesOf(answers)).toEqual([SET, SET]);
    expect(stuck.map((key) => textOf(driver.plain(2, get(key))))).toEqual(['new', 'new']);
    expect([1, 2, 3].map((group) => transactionsIn(driver, group).open.size)).toEqual([0, 0, 0]);
  });

  it('does not keep a resolver from settling the other member', () => {
    const driver = new Driver(3);
    const { cluster } = driver;
    const node = [1, 2, 3].find((id) => [1, 2].every((group) => cluster.leader(group).id !== id)) as number;
    const reader = cluster.leader(1).id;
    const isHeard = (one: InFlight) =>
      withoutAppendsOf(3)(one) && !(one.message.type === 'ForwardAnswer' && one.to === node);
    const isAsked = ({ message }: InFlight) => !(message.type === 'Forward' && message.group === 3);
    askTogether(driver, node, both);
    cluster.settle(isHeard);

    cluster.ask(reader, 1, get(free[0]));
    cluster.pass(100, (one) => isHeard(one) && isAsked(one));

    expect(textOf(cluster.node(reader).answers.get(1))).toBe('new');
    expect(transactionsIn(driver, 1).intents.size).toBe(1);
  });

  it('holds up the next commit only briefly', () => {
    const driver = new Driver(3);
    const touching = [0, 1, 2, 3].map((number) => setAll('new', keyOf(1, number), keyOf(3, number)));
    askTogether(driver, 1, [...touching, ...pairs(1, 4)]);
    driver.cluster.settle(withoutAppendsOf(3));

    const next = askTogether(driver, 1, pairs(1, 5));
    driver.cluster.pass(90, withoutAppendsOf(3));

    expect(codesOf(next)).toEqual([SET]);
  });

  it('does not keep a key alive whose member is settled', () => {
    const driver = new Driver(3);
    driver.plain(1, setFor(600, stuck[0]));
    const leased = script(`set "${free[0]}" "new" ex 100 set "${free[1]}" "new"`);

    askTogether(driver, 1, [both[0], leased]);
    driver.cluster.pass(500, withoutAppendsOf(3));
    driver.cluster.pass(1_000);

    expect([free[0], stuck[0]].map((key) => textOf(driver.plain(1, get(key))))).toEqual([null, 'new']);
  });
});

it('the resolvers of a lost coordinator give each member one time, and leave no open record', () => {
  const driver = new Driver(3, { intentGraceMs: 300 });
  const { cluster } = driver;
  const node = [1, 2, 3].find((id) => [1, 2].every((group) => cluster.leader(group).id !== id)) as number;
  const other = (node % 3) + 1;
  const isKept = ({ to, message }: InFlight) => to !== node || message.type !== 'ForwardAnswer';
  askTogether(driver, node, pairs(2));
  cluster.settle(isKept);

  cluster.pass(1_500, ({ from, to }) => from !== node && to !== node);

  expect([1, 2].map((group) => transactionsIn(driver, group).open.size)).toEqual([0, 0]);
  const [a, b] = pair(1).map((key) => driver.plain(other, get(key)) as KeyValueOutcome);
  expect([textOf(a), a?.lastModified]).toEqual(['new', b?.lastModified]);
});
