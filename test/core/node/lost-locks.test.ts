import { describe, expect, it } from 'vitest';
import { groupId, KeyValueCode, ScriptCode, transactionIdOf, type Timestamp } from '../../../core/index.js';
import { utf8Bytes } from '../../../core/data/utf8.js';
import { SessionCode, type SessionOperation } from '../../../core/transactions/calls.js';
import { Driver, keyIn, put } from './driver.js';
import { commandsAfter } from './operations.js';
import { get, set, type InFlight } from './support.js';

const [A, B] = [keyIn(1), keyIn(2)];
const lock = (key: string, leaseMs = 0): SessionOperation => ({
  type: 'LockInTransaction',
  need: { type: 'KeyLock', key },
  leaseMs,
});
const read = (key: string): SessionOperation => ({ type: 'Get', key });
const LONG = { timeoutMs: 100_000 };
const YIELD = { ...LONG, conflictPolicy: 'yield' } as const;
const LOST = { code: SessionCode.aborted, refusal: 'lostLock' };

/** Another node comes to lead the partition of A. All nodes keep their sessions. */
function changeLeader({ cluster }: Driver): void {
  const { id } = cluster.leader(1);
  cluster.succeed(1, ({ from, to }) => from !== id && to !== id);
  cluster.pass(500);
}

describe('after a change of leader', () => {
  it.each([
    ['writes one partition', [put(A, 'a')]],
    ['writes two', [put(A, 'a'), put(B, 'b')]],
    ['reads one key', [read(A)]],
    ['reads two keys', [read(A), read(B)]],
    ['reads there and writes elsewhere', [read(A), put(B, 'b')]],
    ['only writes elsewhere', [put(B, 'b')]],
  ])('a transaction that had a lock and %s is aborted', (_what, operations) => {
    const driver = new Driver(3);
    const id = driver.start(1, LONG);
    for (const operation of [lock(A), ...operations]) driver.do(1, id, operation);

    changeLeader(driver);

    expect(driver.commit(2, id)).toMatchObject(LOST);
    expect([A, B].map((key) => driver.plain(1, get(key))?.code)).toEqual([103, 103]);
  });

  it('the record decides a refused commit, which the old leader may have logged', () => {
    const driver = new Driver(3);
    const id = driver.start(1, LONG);
    for (const operation of [lock(A), put(A, 'a')]) driver.do(1, id, operation);
    changeLeader(driver);

    driver.commit(1, id);

    expect(commandsAfter(driver.cluster.leader(1), 0, 1).map(({ operation }) => operation.type)).toEqual([
      'Decide',
    ]);
  });

  it('a lock that the new leader grants again still counts as lost', () => {
    const driver = new Driver(3);
    const id = driver.start(1, LONG);
    driver.do(1, id, lock(A));
    changeLeader(driver);

    expect(driver.do(1, id, lock(A)).code).toBe(SessionCode.locked);
    expect(driver.commit(1, id)).toMatchObject(LOST);
  });

  it('a lock whose lease has ended does not count', () => {
    const driver = new Driver(3);
    const id = driver.start(1, LONG);
    driver.do(1, id, lock(A, 10));

    changeLeader(driver);

    expect(driver.commit(1, id).code).toBe(SessionCode.committed);
  });

  it('a transaction that had a yielding lock is aborted', () => {
    const driver = new Driver(3);
    const id = driver.start(1, YIELD);
    driver.do(1, id, lock(A));

    changeLeader(driver);

    expect(driver.commit(1, id)).toMatchObject(LOST);
  });

  it('a script is told to run again', () => {
    const driver = new Driver(3);
    const { cluster } = driver;
    const script = utf8Bytes(`begin (timeout=20000) get "${A}" sleep 4000 set "${A}" "a" commit end`);
    cluster.ask(1, 1, { transaction: { type: 'RunScript', script, parameters: [], priority: 'normal' } });
    cluster.pass(100);

    changeLeader(driver);
    cluster.pass(4_000);

    expect(cluster.node(1).said.get(1)?.code).toBe(ScriptCode.mustRetry);
    expect(driver.plain(1, get(A))?.code).toBe(KeyValueCode.doesNotExist);
  });
});

/** Asks a node to commit, while the forwarded requests of one type are lost. */
function stallCommit({ cluster }: Driver, node: number, id: Timestamp, type: string, ms: number): void {
  const passes = ({ message }: InFlight): boolean =>
    message.type !== 'Forward' ||
    message.operation.type !== type ||
    (message.operation.type === 'Decide' && message.operation.decision.type === 'Abort');
  cluster.ask(node, 1, { transaction: { type: 'CommitTransaction', handle: { id, coordinatorKey: 'k' } } });
  cluster.pass(ms, passes);
}

it('a commit whose decision comes after recovery has aborted it is refused', () => {
  const driver = new Driver(3, { intentGraceMs: 200 });
  const node = (driver.cluster.leader(A < B ? 1 : 2).id % 3) + 1;
  const id = driver.start(node, { readValidation: 'trackAndValidate' });
  // With a key that is only read, the decision has a step of its own.
  driver.do(node, id, read(keyIn(3)));
  for (const key of [A, B]) driver.do(node, id, put(key, 'late'));

  stallCommit(driver, node, id, 'Decide', 1_500);

  expect(driver.commit(node, id)).toMatchObject({ code: SessionCode.aborted, refusal: 'decisionDeadline' });
});

describe('a yielding lock', () => {
  it('cannot be taken over once the commit has pinned it', () => {
    const driver = new Driver(3);
    const leader = driver.cluster.leader(1);
    const node = (leader.id % 3) + 1;
    const id = driver.start(node, YIELD);
    driver.do(node, id, put(A, 'job'));
    stallCommit(driver, node, id, 'CommitAtOnce', 20);

    driver.cluster.ask(leader.id, 2, set(A, 'user'));
    driver.cluster.settle();

    expect(leader.answers.get(2)?.code).toBe(KeyValueCode.mustRetry);
    expect(driver.commit(node, id).code).toBe(SessionCode.committed);
  });

  it('stays lost when a late copy of its request locks the key again', () => {
    const driver = new Driver(1);
    const id = driver.start(1, YIELD);
    driver.do(1, id, put(A, 'job'));
    driver.plain(1, set(A, 'user'));
    const transaction = transactionIdOf(id, driver.cluster.node(1).state.incarnation);

    const copy = driver.plain(1, {
      operation: {
        type: 'AcquireTransactionLocks',
        group: groupId(1),
        transaction,
        needs: [{ type: 'KeyLock', key: A }],
        leaseMs: 15_000,
        yields: true,
      },
    });

    expect(copy?.code).toBe(SessionCode.locked);
    expect(driver.commit(1, id).refusal).toBe('lostStagedIntent');
  });

  it('is renewed, still yields then, and does not come back with a renewal', () => {
    const driver = new Driver(1);
    const [kept, lost] = [driver.start(1, YIELD), driver.start(1, YIELD)];
    driver.do(1, kept, put(A, 'job'));
    driver.do(1, lost, put(B, 'job'));

    driver.cluster.pass(11_000);
    const written = driver.plain(1, set(B, 'user'));
    driver.cluster.pass(6_000);

    expect(written?.code).toBe(KeyValueCode.set);
    expect(driver.commit(1, kept).code).toBe(SessionCode.committed);
    expect(driver.commit(1, lost).refusal).toBe('lostStagedIntent');
  });
});
