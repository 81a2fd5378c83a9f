import { describe, expect, it } from 'vitest';
import { ScriptCode, type KeyValueOutcome, type NodeOptions } from '../../../core/index.js';
import { utf8Bytes } from '../../../core/data/utf8.js';
import { SessionCode, type RunAnswer } from '../../../core/transactions/calls.js';
import { Driver, keyIn, put } from './driver.js';
import { commandsAfter, operationsOf } from './operations.js';
import { get, groupOf, set, textOf, type InFlight } from './support.js';

const [A, B] = [keyIn(1), keyIn(2)];
const BOTH = `set "${A}" "new" set "${B}" "new"`;
const TOKEN = 1_000_000;

function start({ cluster }: Driver, node: number, source = BOTH): () => RunAnswer | undefined {
  cluster.ask(node, TOKEN, {
    transaction: { type: 'RunScript', script: utf8Bytes(source), parameters: [], priority: 'normal' },
  });
  return () => cluster.node(node).said.get(TOKEN) as RunAnswer | undefined;
}

const logOf = ({ cluster }: Driver, group: number) =>
  commandsAfter(cluster.leader(group), 0, group).map((command) =>
    operationsOf(command)
      .map(({ type }) => type)
      .join('+'),
  );

const openRecords = ({ cluster }: Driver) =>
  [1, 2].map((group) => groupOf(cluster.leader(group).state, group).partition.transactions.open.size);

/** A cluster, a node that leads neither partition, and another node. */
function startThree(options: Partial<NodeOptions> = {}) {
  const driver = new Driver(3, options);
  const leaders: number[] = [1, 2].map((group) => driver.cluster.leader(group).id);
  const node = [1, 2, 3].find((id) => !leaders.includes(id)) as number;
  const read = (key: string) => driver.plain((node % 3) + 1, get(key));
  return { driver, cluster: driver.cluster, node, other: (node % 3) + 1, read };
}

const isPrepareOfB = ({ message }: InFlight) =>
  message.type === 'Forward' && message.operation.type === 'Prepare' && message.group === 2;

describe('the settling of a script', () => {
  it('shares the entries of the next script, or follows after a while', () => {
    const driver = new Driver(1);

    const revisions = [1, 2, 3].map(() => driver.run(1, BOTH).entries[0]?.revision);
    driver.cluster.pass(300);

    const log = ['Prepare', 'Settle+Prepare', 'Settle+Prepare', 'Settle', 'Finish+Finish'];
    expect([logOf(driver, 1), logOf(driver, 2)]).toEqual([log, log]);
    expect([revisions, openRecords(driver)]).toEqual([
      [0, 1, 2],
      [0, 0],
    ]);
  });

  it('does not wait when its node reads one of its keys', () => {
    const driver = new Driver(1, { settleWaitMs: 1_000 });
    driver.run(1, BOTH);

    expect(textOf(driver.plain(1, get(A)))).toBe('new');
    expect(logOf(driver, 2)).toContain('Settle');
  });

  it('does not hold up a script of another node', () => {
    const { driver, cluster, node, other } = startThree({ settleWaitMs: 1_000 });
    driver.run(node, BOTH);

    const answer = start(driver, other);
    cluster.pass(50);

    expect(answer()?.entries[0]?.revision).toBe(1);
  });
});

describe('a transaction whose coordinator is cut off', () => {
  const without =
    (node: number) =>
    ({ from, to }: InFlight) =>
      from !== node && to !== node;

  it('after all prepares is committed with one time, and leaves no open record', () => {
    const { driver, cluster, node, read } = startThree({ intentGraceMs: 300 });
    driver.run(node, BOTH);

    cluster.pass(1_500, without(node));

    expect(openRecords(driver)).toEqual([0, 0]);
    const [a, b] = [A, B].map(read);
    expect([textOf(a), textOf(b)]).toEqual(['new', 'new']);
    expect((a as KeyValueOutcome).lastModified).toEqual((b as KeyValueOutcome).lastModified);
  });

  it('between two prepares is aborted, and the late one is refused', () => {
    const { driver, cluster, node, read } = startThree({ intentGraceMs: 300, requestTimeoutMs: 1_000 });
    const late: InFlight[] = [];
    const answer = start(driver, node);
    cluster.settle((one) => !isPrepareOfB(one) || late.push(one) === 0);

    cluster.pass(1_200, without(node));
    cluster.network.push(...late);
    cluster.pass(3_000);

    expect(logOf(driver, 2).slice(0, 2)).toEqual(['Decide', 'Prepare']);
    expect([answer()?.code, ...[A, B].map(read).map(textOf)]).toEqual([ScriptCode.aborted, null, null]);
  });
});

it('a snapshot read between two prepares shows none of the transaction, and a later one all', () => {
  const { driver, cluster, node, other } = startThree({ settleWaitMs: 1_000 });
  const late: InFlight[] = [];
  const { lastModified } = driver.plain(other, set(A, 'old')) as KeyValueOutcome;
  const after = (ms: number, key: string) =>
    ({
      operation: { type: 'Get', key, at: { ...lastModified, wall: (lastModified.wall + ms) as never } },
    }) as const;
  start(driver, node);
  cluster.settle((one) => !isPrepareOfB(one) || late.push(one) === 0);

  cluster.ask(other, 1, after(3_000, A));
  cluster.ask(other, 2, after(3_000, B));
  cluster.settle();
  cluster.network.push(...late);
  cluster.pass(300);

  expect([1, 2].map((token) => textOf(cluster.node(other).answers.get(token)))).toEqual(['old', null]);
  expect([A, B].map((key) => textOf(driver.plain(other, after(4_000, key))))).toEqual(['new', 'new']);
});

it.each([5_000, 100])(
  'a script learns its result by a probe if an answer is lost (intentGraceMs %i)',
  (intentGraceMs) => {
    const { driver, cluster, node } = startThree({ intentGraceMs, requestTimeoutMs: 500 });
    driver.plain(node, set(B, 'old'));

    const answer = start(driver, node);
    cluster.pass(
      600,
      ({ to, message }) => to !== node || message.type !== 'ForwardAnswer' || message.group !== 2,
    );
    cluster.pass(2_000);

    expect(answer()).toMatchObject({ code: ScriptCode.set, entries: [{ key: B, revision: 1 }] });
  },
);

describe('a session', () => {
  function commit(
    driver: Driver,
    node: number,
    locking: 'optimistic' | 'pessimistic',
    reads = false,
  ): string {
    const id = driver.start(node, { locking });
    for (const key of [A, B]) {
      if (reads) driver.do(node, id, { type: 'Get', key });
      driver.do(node, id, put(key, 'new'));
    }
    const before = logOf(driver, 2).length;
    expect(driver.commit(node, id).code).toBe(SessionCode.committed);
    return logOf(driver, 2).slice(before).includes('CommitAtOnce') ? 'short' : 'one round';
  }

  it('takes one round if it has locked or read its keys', () => {
    const driver = new Driver(1);

    const kinds = [
      commit(driver, 1, 'pessimistic'),
      commit(driver, 1, 'optimistic', true),
      commit(driver, 1, 'optimistic'),
    ];

    expect(kinds).toEqual(['one round', 'one round', 'short']);
  });

  it('takes the short commit for a second after another has met a write intent', () => {
    const { driver, cluster, node, other } = startThree({ settleWaitMs: 1_000 });
    const blocked = driver.start(node);
    driver.do(node, blocked, put(A, 'blocked'));
    driver.run(other, BOTH);
    driver.commit(node, blocked);

    const soon = commit(driver, node, 'optimistic', true);
    cluster.pass(1_000);

    expect([soon, commit(driver, node, 'optimistic', true)]).toEqual(['short', 'one round']);
  });
});

describe('a script that meets a lock', () => {
  it.each([
    ['commits when it is released', BOTH, 4_900, ScriptCode.set],
    ['is aborted after scriptLockWaitMs', BOTH, 5_100, ScriptCode.aborted],
    ['is aborted after its own timeout', `begin (timeout=100) ${BOTH} commit end`, 200, ScriptCode.aborted],
  ])('%s', (_, source, heldMs, code) => {
    const driver = new Driver(1);
    const holder = driver.start(1, { locking: 'pessimistic' });
    driver.do(1, holder, put(B, 'held'));

    const answer = start(driver, 1, source);
    driver.cluster.pass(heldMs);
    driver.rollback(1, holder);
    driver.cluster.pass(50);

    expect(answer()?.code).toBe(code);
    expect(driver.run(1, `begin (timeout=50) ${BOTH} commit end`).code).toBe(ScriptCode.set);
  });
});
