/** Requests that wait for a lock at the leader. */

import { describe, expect, it } from 'vitest';

import { AWAY_MS } from '../../../core/actors/lock-table.js';
import { LockCode, type NodeOptions } from '../../../core/index.js';
import type { NodeRequest } from '../../../core/messages/admin.js';
import type { LockOutcome } from '../../../core/operations/lock-command.js';
import { LINE_MS, MAX_WAIT_MS } from '../../../core/operations/transaction-command.js';
import { SessionCode } from '../../../core/transactions/calls.js';
import { Driver, keyIn, put } from './driver.js';
import { call } from './operations.js';
import { groupOf, startReadyCluster, type TestCluster } from './support.js';

const { locked, busy } = LockCode;
const LEASE_MS = 60_000;

/** Sends a request, and gives a function that looks for its answer. */
function asker(cluster: TestCluster) {
  let token = 0;
  return (node: number, request: NodeRequest, settles = true) => {
    const own = (token += 1);
    cluster.ask(node, own, request);
    if (settles) cluster.settle();
    return () =>
      (cluster.node(node).answers.get(own) ?? cluster.node(node).said.get(own)) as Required<LockOutcome>;
  };
}

describe.each([{}, { ephemeral: true as const }])('waiters for a distributed lock %o', (space) => {
  function start(options: Partial<NodeOptions> = {}, holdsMs = LEASE_MS) {
    const cluster = startReadyCluster(3, options);
    const ask = asker(cluster);
    const lock = (name: string) => ({ resource: 'job', owner: new TextEncoder().encode(name), ...space });
    const acquire = (name: string, more = {}, node = cluster.leader().id, id?: string) =>
      ask(node, call({ type: 'AcquireLock', ...lock(name), expiresMs: LEASE_MS, ...more }, id));
    const wait = (name: string, node?: number, more = {}, id?: string) =>
      acquire(name, { claim: 1, waitMs: MAX_WAIT_MS, ...more }, node, id);
    const release = (name: string, settles = true) =>
      ask(cluster.leader().id, call({ type: 'ReleaseLock', ...lock(name) }), settles);
    expect(acquire('holder', { expiresMs: holdsMs })().code).toBe(locked);
    return { cluster, ask, lock, acquire, wait, release };
  }

  it('get it in the order of their arrival, each at the release before it', () => {
    const { wait, release } = start();
    const answers = [wait('a', 3), wait('b', 1), wait('c', 2)];
    const tokens = () => answers.map((answer) => answer()?.fencingToken);
    expect(tokens()).toEqual([undefined, undefined, undefined]);

    release('holder');
    expect(tokens()).toEqual([1, undefined, undefined]);
    release('a');
    release('b');

    expect(tokens()).toEqual([1, 2, 3]);
  });

  it('are not overtaken by an attempt that comes right behind the release', () => {
    const { cluster, ask, lock, wait, release } = start();
    const waiter = wait('a');

    release('holder', false);
    const attempt = ask(
      cluster.leader().id,
      call({ type: 'AcquireLock', ...lock('b'), expiresMs: LEASE_MS }),
    );

    expect([waiter().code, attempt().code]).toEqual([locked, busy]);
  });

  it('keep their places from one request to the next', () => {
    const { cluster, wait, release } = start();
    const first = wait('a');
    cluster.pass(MAX_WAIT_MS - 100);
    const second = wait('b');
    cluster.pass(100);
    expect(first().code).toBe(busy);

    release('holder');

    expect(second()).toBeUndefined();
    expect(wait('a')().code).toBe(locked);
  });

  it('are passed over if they do not ask again', () => {
    const { cluster, wait, release } = start();
    wait('a', undefined, { waitMs: 0 });
    cluster.pass(LINE_MS - 100);
    const second = wait('b');
    release('holder');
    expect(second()).toBeUndefined();

    cluster.pass(100);

    expect(second().code).toBe(locked);
  });

  it('keep their places through a pause', () => {
    const { cluster, wait, release } = start();
    wait('a', undefined, { waitMs: 0 });
    cluster.pass(3 * LINE_MS);
    const [second, first] = [wait('b'), wait('a')];

    release('holder');

    expect([first()?.code, second()?.code]).toEqual([locked, undefined]);
  });

  it('never get it after they have given up, also not by a late copy of their request', () => {
    const { acquire, wait, release } = start();
    const [first, second] = [wait('a', 2, {}, 'c:1'), wait('b')];

    acquire('a', { claim: 1, givesUp: true }, 2, 'c:1');
    release('holder');
    release('b');

    expect([first().code, second().code]).toEqual([busy, locked]);
    expect(wait('a', 3, {}, 'c:1')().code).toBe(busy);
  });

  it('get it when its lease ends, and may count their lease from then', () => {
    const { cluster, acquire, wait } = start({ expirySweepMs: 10_000 }, 600);
    acquire('other', { resource: 'swept', expiresMs: 10 });
    const waiter = wait('a');
    cluster.pass(600);
    expect(waiter()).toBeUndefined();

    cluster.pass(80);

    expect(waiter().code).toBe(locked);
    expect(waiter().grantedMs - LEASE_MS).toSatisfy((waitedMs: number) => waitedMs > 550 && waitedMs <= 680);
  });

  it('leave it to a client that has polled since before they came', () => {
    const { cluster, acquire, wait, release } = start();
    wait('a');
    acquire('poller');
    cluster.pass(100);
    acquire('poller');
    const later = wait('b');

    release('holder');
    release('a');
    cluster.pass(100);

    expect(acquire('poller')().code).toBe(locked);
    release('poller');
    expect(later().code).toBe(locked);
  });

  it('do not wait for a client that has asked only once', () => {
    const { acquire, wait, release } = start();
    wait('a');
    acquire('once');
    const later = wait('b');

    release('holder');
    release('a');

    expect(later().code).toBe(locked);
  });

  it('are refused at once beyond their limit, and the holder still renews', () => {
    const { cluster, ask, lock, wait } = start({ maxBlockedOperations: 2 });

    const answers = ['a', 'b', 'c'].map((name) => wait(name));

    expect(answers.map((answer) => answer()?.code)).toEqual([undefined, undefined, busy]);
    expect(ask(1, call({ type: 'ExtendLock', ...lock('holder'), expiresMs: 1 }))().code).toBe(
      LockCode.extended,
    );
    cluster.pass(3 * LINE_MS + AWAY_MS);
    const { persistent, ephemeral } = groupOf(cluster.leader().state, 1).locks?.locks ?? {};
    expect(persistent ?? ephemeral).toMatchObject({ size: 0, kept: { count: 0, bytes: 0 } });
  });

  it('are refused with the limit if they ask for too long a wait', () => {
    expect(start().wait('a', 1, { waitMs: 5_000 })()).toMatchObject({
      code: LockCode.invalidInput,
      reason: expect.stringContaining('from 0 to 750'),
    });
  });
});

it('a release and the next grant share a round of the log', () => {
  const cluster = startReadyCluster(3);
  const ask = asker(cluster);
  const { id } = cluster.leader();
  const lock = (owner: number) => ({ resource: 'job', owner: Uint8Array.of(owner) });
  ask(id, call({ type: 'AcquireLock', ...lock(1), expiresMs: LEASE_MS }));
  ask(id, call({ type: 'AcquireLock', ...lock(2), expiresMs: LEASE_MS, waitMs: 500 }));
  const { lastIndex } = groupOf(cluster.leader().state, 1).raft.log;

  ask(id, call({ type: 'ReleaseLock', ...lock(1) }), false);

  expect(groupOf(cluster.leader().state, 1).raft.log.lastIndex).toBe(lastIndex + 2);
});

describe('sessions that wait for a key', () => {
  const [A, B] = [keyIn(1), keyIn(2)];

  function start() {
    const driver = new Driver(3);
    const ask = asker(driver.cluster);
    let operations = 0;
    const session = (node: number) => {
      driver.cluster.pass(10);
      const id = driver.start(node, { locking: 'pessimistic', timeoutMs: 60_000 });
      return {
        set: (key: string) => driver.do(node, id, put(key, 'v')).code,
        commit: () => driver.commit(node, id).code,
        rollback: () => driver.rollback(node, id).code,
        wait(key: string) {
          const operation = {
            type: 'LockInTransaction',
            need: { type: 'KeyLock', key },
            leaseMs: 0,
            waitMs: MAX_WAIT_MS,
          } as const;
          const handle = { id, coordinatorKey: 'k' };
          return ask(node, {
            transaction: {
              type: 'OperateInTransaction',
              handle,
              operationId: `wait-${(operations += 1)}`,
              operation,
            },
          });
        },
      };
    };
    return { cluster: driver.cluster, sessions: [session(1), session(2), session(3)] as const };
  }

  it('are called one at a time, in the order of their arrival', () => {
    const {
      sessions: [holder, first, second],
    } = start();
    holder.set(A);
    const answers = [first.wait(A), second.wait(A)];
    const codes = () => answers.map((answer) => answer()?.code);
    expect(codes()).toEqual([undefined, undefined]);

    holder.commit();

    expect(codes()).toEqual([SessionCode.alreadyLocked, undefined]);
    expect([second.set(A), first.set(A)]).toEqual([SessionCode.alreadyLocked, SessionCode.operated]);
  });

  it('move up when the one before them ends', () => {
    const {
      cluster,
      sessions: [holder, first, second],
    } = start();
    holder.set(A);
    first.wait(A);
    const answer = second.wait(A);
    holder.commit();

    first.rollback();
    cluster.settle();

    expect(answer()).toBeDefined();
    expect(second.set(A)).toBe(SessionCode.operated);
  });

  it('find a deadlock at once, although the lock has passed on since they were refused', () => {
    const {
      cluster,
      sessions: [holder, first, youngest],
    } = start();
    holder.set(A);
    youngest.set(B);
    first.wait(A);
    youngest.set(A);
    const answer = youngest.wait(A);
    holder.commit();
    first.set(A);

    first.set(B);
    cluster.settle();

    expect(answer()).toMatchObject({
      code: SessionCode.aborted,
      reason: expect.stringContaining('a deadlock'),
    });
  });
});
