import fc from 'fast-check';
import { expect, it } from 'vitest';

import { ScriptCode } from '../../../core/index.js';
import { utf8Bytes } from '../../../core/data/utf8.js';
import type { RunAnswer } from '../../../core/transactions/calls.js';
import { partitionOfKey } from '../../../core/keys/partition-of-key.js';
import { runs } from '../../support/tiers.js';
import { Driver, put } from './driver.js';
import { commandsAfter, operationsOf } from './operations.js';
import { get, groupOf, revisionOf, set, textOf, type InFlight } from './support.js';

const GROUP = partitionOfKey('x/a', 4);
const BOTH = 'set "x/a" "1" set "x/b" "2"';
const INCREMENT = 'let n = get "x/n" set "x/n" to_int(n) + 1';
let lastToken = 1_000_000;

/** Hands the scripts to a node in one turn. The function gives their answers so far. */
function start({ cluster }: Driver, node: number, ...sources: readonly string[]) {
  const events = sources.map((source) => {
    const transaction = {
      type: 'RunScript',
      script: utf8Bytes(source),
      parameters: [],
      priority: 'normal',
    } as const;
    return { type: 'RequestReceived', token: (lastToken += 1), request: { transaction } } as const;
  });
  cluster.turn(node, ...events);
  return () => events.map(({ token }) => cluster.node(node).said.get(token) as RunAnswer | undefined);
}

const followerOf = ({ cluster }: Driver) => (cluster.leader(GROUP).id % 3) + 1;
const isNoAnswer = ({ message }: InFlight) => message.type !== 'ForwardAnswer';

it('transactions within one partition share an entry, and leave no session or record', () => {
  const driver = new Driver(1);

  const answers = start(driver, 1, BOTH, 'set "x/c" "1" set "x/d" "2"');
  driver.cluster.settle();

  const node = driver.cluster.node(1);
  expect(answers().map((answer) => answer?.code)).toEqual([ScriptCode.set, ScriptCode.set]);
  expect(commandsAfter(node, 0, GROUP).map((command) => operationsOf(command).length)).toEqual([2]);
  expect(node.state.coordination).toBeUndefined();
  expect(node.state.scripts?.count).toBe(0);
  expect(groupOf(node.state, GROUP).partition.transactions.closed.size).toBe(0);
});

it('a script that reads fixed keys of one partition needs no session either', () => {
  const driver = new Driver(1);
  driver.plain(1, set('x/n', '41'));

  driver.run(1, INCREMENT);

  expect(textOf(driver.plain(1, get('x/n')))).toBe('42');
  expect(driver.cluster.node(1).state.coordination).toBeUndefined();
});

it('two scripts that increment one key both count', () => {
  const driver = new Driver(1);
  driver.plain(1, set('x/n', '0'));

  const answers = start(driver, 1, INCREMENT, INCREMENT);
  driver.cluster.pass(100);

  expect(answers().map((answer) => answer?.code)).toEqual([ScriptCode.set, ScriptCode.set]);
  expect(textOf(driver.plain(1, get('x/n')))).toBe('2');
});

it('a script that writes nothing does not return what it has read of two different times', () => {
  const driver = new Driver(3);
  const { cluster } = driver;
  const leader = cluster.leader(GROUP).id;
  driver.run(leader, 'set "x/a" "old" set "x/b" "old"');
  const source =
    'let a = get "x/a" let b = get "x/b" if a == "never" then set "x/a" "" end return concat(a, b)';
  const answers = start(driver, followerOf(driver), source);
  const isValidation = ({ message }: InFlight) => message.type === 'Forward';
  const validation = cluster.network.filter(isValidation);
  cluster.settle((one) => !isValidation(one));

  // The guess becomes wrong, so the script reads both keys.
  driver.run(leader, 'set "x/a" "mid" set "x/b" "mid"');
  cluster.network.push(...validation);
  const late: InFlight[] = [];
  const isSecondRead = ({ message }: InFlight) =>
    message.type === 'Forward' && 'key' in message.operation && message.operation.key === 'x/b';
  cluster.settle((one) => !isSecondRead(one) || late.push(one) === 0);
  driver.run(leader, 'set "x/a" "new" set "x/b" "new"');
  cluster.network.push(...late);
  cluster.pass(100);

  expect([validation.length, late.length]).toEqual([1, 1]);
  expect(answers()[0]?.entries[0]?.value).toEqual(utf8Bytes('newnew'));
});

it('a lock of another transaction aborts the script, which writes nothing', () => {
  const driver = new Driver(1, { scriptLockWaitMs: 1_000 });
  driver.do(1, driver.start(1, { locking: 'pessimistic' }), put('x/b', 'held'));

  expect(driver.run(1, BOTH)).toMatchObject({
    code: ScriptCode.aborted,
    reason: expect.stringContaining('x/b'),
  });
  expect(textOf(driver.plain(1, get('x/a')))).toBeNull();
});

it('a commit whose answers are lost for longer than a request waits is still answered, and takes effect once', () => {
  const driver = new Driver(3);
  const answers = start(driver, followerOf(driver), BOTH);

  driver.cluster.pass(6_000, isNoAnswer);
  driver.cluster.pass(1_000);

  expect(answers()[0]).toMatchObject({ code: ScriptCode.set, entries: [{ key: 'x/b', revision: 0 }] });
  expect(revisionOf(driver.plain(1, get('x/a')))).toBe(0);
});

it('a commit without any answer ends as unknown, and is forgotten', () => {
  const driver = new Driver(3, { partitions: 4, heartbeatIntervalMs: 400, electionTimeoutMs: 4_000 });
  driver.cluster.pass(9_000);
  const node = followerOf(driver);
  const answers = start(driver, node, BOTH);

  driver.cluster.pass(60_100, isNoAnswer);

  expect(answers()[0]).toMatchObject({
    code: ScriptCode.errored,
    reason: expect.stringContaining('not be found out'),
  });
  expect(driver.cluster.node(node).state.internal?.requests.root).toBeUndefined();
});

const key = fc.constantFrom('"x/a"', '"x/b"', '"x/none"');
const statement = fc.oneof(
  fc
    .tuple(key, fc.constantFrom('', 'nx', 'xx', 'cmp "1"', 'cmp ""', 'cmprev 0', 'ex 5000', 'norev'))
    .map(([name, option]) => `set ${name} "2" ${option}`),
  key.map((name) => `delete ${name}`),
  fc.tuple(key, fc.constantFrom(0, 9_000)).map(([name, ms]) => `extend ${name} ${ms}`),
  key.map((name) => `let v = get ${name} if v == "1" then set "x/b" v end`),
  key.map((name) => `exists ${name}`),
  fc.constantFrom('if not set then throw "no" end', 'return 7'),
);

it('a script has the same answer and effect with and without a session', () => {
  const drivers = [256, 1].map((maxJoinedWrites) => new Driver(1, { maxJoinedWrites }));
  const withoutTimes = (value: unknown) =>
    JSON.stringify(value, (name, part: unknown) =>
      name === 'lastModified' || name === 'servedAt' ? undefined : name === 'expires' ? 'some' : part,
    );
  let bucket = 0;

  fc.assert(
    fc.property(fc.array(statement, { minLength: 2, maxLength: 4 }), (statements) => {
      const own = (text: string) => text.replaceAll('x/', `x${bucket}/`);
      bucket += 1;
      const [without, within] = drivers.map((driver) => {
        driver.run(1, own('set "x/a" "1"'));
        driver.run(1, own('set "x/b" "0"'));
        const answer = driver.run(1, own(statements.join('\n')));
        return withoutTimes([
          answer,
          ...['a', 'b', 'none'].map((name) => driver.run(1, own(`get "x/${name}"`))),
        ]);
      });
      expect(without).toBe(within);
    }),
    { numRuns: runs(500) },
  );
});
