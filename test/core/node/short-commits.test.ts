import { expect, it } from 'vitest';
import { ScriptCode } from '../../../core/index.js';
import { utf8Bytes } from '../../../core/data/utf8.js';
import { SessionCode, type RunAnswer } from '../../../core/transactions/calls.js';
import { Driver, keyIn, put } from './driver.js';
import { commandsAfter } from './operations.js';
import { limited, get, groupOf, set, textOf, type InFlight } from './support.js';

const [A, B] = [keyIn(1), keyIn(2)];
const BOTH = `set "${A}" "a" set "${B}" "b"`;
const SHORT = { ...limited({ oneRoundParts: 1 }), scriptLockWaitMs: 0 };
let token = 1_000_000;

/** Gives the answer, once there is one. */
function start({ cluster }: Driver, source: string, node = 1): () => RunAnswer | undefined {
  const own = (token += 1);
  cluster.ask(node, own, {
    transaction: { type: 'RunScript', script: utf8Bytes(source), parameters: [], priority: 'normal' },
  });
  return () => cluster.node(node).said.get(own) as RunAnswer | undefined;
}

function run(driver: Driver, source: string) {
  const answer = start(driver, source);
  driver.cluster.settle();
  return answer();
}

const logOf = ({ cluster }: Driver, group: number) =>
  commandsAfter(cluster.leader(group), 0, group).map(({ operation }) => operation.type);

it('two partitions take three entries, and a record is finished by the next commit or after a while', () => {
  const driver = new Driver(1, SHORT);

  run(driver, BOTH);
  run(driver, BOTH);
  driver.cluster.pass(300);

  expect(logOf(driver, 1)).toEqual(['Prepare', 'Settle', 'Prepare', 'Settle']);
  expect(logOf(driver, 2)).toEqual(['CommitAtOnce', 'CommitAtOnce', 'Finish']);
  expect(groupOf(driver.cluster.node(1).state, 2).partition.transactions.open.size).toBe(0);
});

it('a transaction that has read a key which it does not write takes the separate steps', () => {
  const driver = new Driver(1, SHORT);

  run(driver, `get "${keyIn(3)}" ${BOTH}`);

  expect([...logOf(driver, 1), ...logOf(driver, 2)]).toContain('Decide');
});

it.each([
  BOTH,
  `set "${B}" "1" set "${A}" "2"`,
  `set "${B}" "1" set "${A}" "2" set "${B}" "3" ex 5000`,
  `set "${B}" "1" set "${B}" "2" norev`,
  `begin ${BOTH} commit end`,
  `begin ${BOTH} end`,
  `${BOTH} nx`,
])('a script has the same answer with and without locks: %s', (source) => {
  // A script with an admission limit has a session, and the read makes it take locks.
  const [short, long] = [source, source.replace('set', `get "${keyIn(3)}" set`)].map(
    (script, maxConcurrentScripts) => {
      const driver = new Driver(1, { maxConcurrentScripts });
      for (const key of [A, B, B, B]) driver.plain(1, set(key, 'old'));
      return [run(driver, script), ...[A, B].map((key) => textOf(driver.plain(1, get(key))))];
    },
  );

  expect(short?.[0]).toBeDefined();
  expect(short).toEqual(long);
});

it.each([A, B])('a script without locks is aborted by a lock on %s, and writes nothing', (key) => {
  const driver = new Driver(1, SHORT);
  const holder = driver.start(1, { locking: 'pessimistic' });
  driver.do(1, holder, put(key, 'held'));

  const answer = run(driver, BOTH);

  expect(answer).toMatchObject({
    code: ScriptCode.aborted,
    reason: `another transaction holds the lock: ${key}`,
  });
  expect(driver.rollback(1, holder).code).toBe(SessionCode.rolledBack);
  expect([A, B].map((each) => textOf(driver.plain(1, get(each))))).toEqual([null, null]);
});

it('a script that meets a write intent commits after the other one', () => {
  const driver = new Driver(1, SHORT);

  const both = [start(driver, BOTH), start(driver, BOTH)];
  driver.cluster.pass(100);

  expect(both.map((answer) => answer()?.entries[0]?.revision)).toEqual([0, 1]);
});

it('a script learns its revision from the record when the answer of the commit is lost', () => {
  const driver = new Driver(3, SHORT);
  for (const text of ['0', '1']) driver.plain(1, set(B, text));
  const anchor = driver.cluster.leader(2).id;
  const isKept = ({ message }: InFlight) => message.type !== 'ForwardAnswer' || message.group !== 2;

  const answer = start(driver, BOTH, (anchor % 3) + 1);
  driver.cluster.pass(5_200, isKept);
  driver.cluster.pass(1_000);

  expect(logOf(driver, 2)).toContain('Decide');
  expect(answer()).toMatchObject({ code: ScriptCode.set, entries: [{ key: B, revision: 2 }] });
});
