import { expect, it } from 'vitest';

import { compareTimestamps, ZERO_TIMESTAMP } from '../../../core/clock/hybrid-clock.js';
import { ScriptCode, type KeyValueOutcome } from '../../../core/index.js';
import { utf8Bytes } from '../../../core/data/utf8.js';
import type { RunAnswer } from '../../../core/transactions/calls.js';
import { Driver, keyIn } from './driver.js';
import { commandsAfter, operationsOf } from './operations.js';
import { limited, get, groupOf, revisionOf, set, textOf, type InFlight } from './support.js';

const [A, B, C] = [keyIn(1), keyIn(2), keyIn(3)];
let lastToken = 1_000_000;

function start({ cluster }: Driver, node: number, source: string): () => RunAnswer | undefined {
  const token = (lastToken += 1);
  const script = utf8Bytes(source);
  cluster.ask(node, token, {
    transaction: { type: 'RunScript', script, parameters: [], priority: 'normal' },
  });
  return () => cluster.node(node).said.get(token) as RunAnswer | undefined;
}

const logOf = ({ cluster }: Driver, group: number) =>
  commandsAfter(cluster.leader(group), 0, group).flatMap((command) =>
    operationsOf(command).map(({ type }) => type),
  );

const recordsOf = ({ cluster }: Driver, group: number) =>
  groupOf(cluster.leader(group).state, group).partition.transactions;

const textsOf = (driver: Driver, ...keys: string[]) => keys.map((key) => textOf(driver.plain(1, get(key))));

/** A node that does not lead the group. */
const followerOf = ({ cluster }: Driver, group: number) => (cluster.leader(group).id % 3) + 1;

/** The scripts of one node take turns on a key, so only those of another node meet their write intents. */
const otherThan = (node: number) => (node % 3) + 1;

const hasBegunSession = ({ cluster }: Driver, node: number) =>
  compareTimestamps(cluster.node(node).state.coordination?.lastName ?? ZERO_TIMESTAMP, ZERO_TIMESTAMP) > 0;

const forwards =
  (type: string, group: number) =>
  ({ message }: InFlight) =>
    message.type === 'Forward' && message.operation.type === type && message.group === group;

/** Runs a script until it sends a request, calls `meanwhile`, and lets the script go on. */
function interrupt(driver: Driver, source: string, type: string, group: number, meanwhile: () => void) {
  const { cluster } = driver;
  const answer = start(driver, followerOf(driver, group), source);
  const late: InFlight[] = [];
  cluster.settle((one) => !forwards(type, group)(one) || late.push(one) === 0);
  expect(late).toHaveLength(1);
  meanwhile();
  cluster.network.push(...late);
  cluster.pass(300);
  return answer();
}

it.each([
  ['only sets keys', `set "${A}" "1" set "${B}" "1" set "${C}" "1"`],
  ['writes what it reads', `set "${A}" "1" nx set "${B}" "1" nx`],
  ['reads a partition that it does not write', `get "${C}" set "${A}" "1" set "${B}" "1"`],
  ['only reads', `get "${A}" get "${B}"`],
  ['is optimistic', `begin (locking=optimistic) get "${A}" set "${B}" "1" commit end`],
  ['reads the clock', `let now = hlc() set "${A}" now set "${B}" now`],
  ['is too large to be joined', `set "x/a" "${'x'.repeat(20_000)}" set "x/b" "1"`],
])('a script that %s needs no session, and leaves nothing behind', (_, source) => {
  const driver = new Driver(1);

  const { code } = driver.run(1, source);
  driver.cluster.pass(300);

  const { coordination, scripts } = driver.cluster.node(1).state;
  expect([ScriptCode.set, ScriptCode.doesNotExist]).toContain(code);
  expect(hasBegunSession(driver, 1)).toBe(false);
  expect(coordination?.commits.root).toBeUndefined();
  expect(scripts).toMatchObject({ count: 0, unfinished: [], commits: { root: undefined } });
  for (const group of [1, 2, 3, 4])
    expect(recordsOf(driver, group)).toMatchObject({ open: { size: 0 }, prepared: { size: 0 } });
});

it('the partition with a key that is only read becomes the anchor, which keeps the commit short', () => {
  const driver = new Driver(1);

  driver.run(1, `get "${B}/read" set "${A}" "1" set "${B}" "1"`);

  expect([logOf(driver, 1), logOf(driver, 2)]).toEqual([['Prepare', 'Settle'], ['CommitAtOnce']]);
});

it.each([
  ['that it prepares', B, `get "${A}/read" set "${A}" v set "${B}" v`, 'Prepare', 2],
  ['of its anchor', `${B}/read`, `set "${A}" v set "${B}" v`, 'CommitAtOnce', 2],
  ['of a partition that it only reads', C, `set "${A}" v set "${B}" v`, 'Validate', 3],
])('a script runs again if a key %s changes after its read', (_, key, writes, type, group) => {
  const driver = new Driver(3);
  driver.plain(1, set(key, 'old'));

  const answer = interrupt(driver, `let v = get "${key}" ${writes}`, type, group, () =>
    driver.plain(driver.cluster.leader(group).id, set(key, 'new')),
  );

  expect(answer?.code).toBe(ScriptCode.set);
  expect(textsOf(driver, A, B)).toEqual(['new', 'new']);
});

it('a script that only reads does not return what it has read of two different times', () => {
  const driver = new Driver(3);
  driver.run(1, `set "${A}" "old" set "${B}" "old"`);

  const answer = interrupt(
    driver,
    `let a = get "${A}" let b = get "${B}" return concat(a, b)`,
    'Get',
    2,
    () => driver.run(1, `set "${A}" "new" set "${B}" "new"`),
  );

  expect(answer?.entries[0]?.value).toEqual(utf8Bytes('newnew'));
});

it('a commit is not earlier than a change that the script has read', () => {
  const driver = new Driver(1);
  const { lastModified: now } = driver.plain(1, set(C, 'first')) as KeyValueOutcome;
  // A read of a later time advances the time of the partition.
  driver.plain(1, { operation: { type: 'Get', key: C, at: { ...now, wall: (now.wall + 5_000) as never } } });
  const read = driver.plain(1, set(C, 'read')) as KeyValueOutcome;

  driver.run(1, `let v = get "${C}" set "${A}" v`);

  const written = driver.plain(1, get(A)) as KeyValueOutcome;
  expect(compareTimestamps(written.lastModified, read.lastModified)).toBeGreaterThanOrEqual(0);
});

it.each([C, `${A}/c`])(
  'a script that only sets keys waits for a write intent, without a session: %s',
  (other) => {
    const driver = new Driver(3, limited({ oneRoundParts: 1 }));
    const node = otherThan(followerOf(driver, 2));
    let second: () => RunAnswer | undefined = () => undefined;

    interrupt(driver, `set "${A}" "1" set "${B}" "1"`, 'CommitAtOnce', 2, () => {
      second = start(driver, node, `set "${A}" "2" set "${other}" "2"`);
      driver.cluster.settle();
    });

    expect(second()?.code).toBe(ScriptCode.set);
    expect(textsOf(driver, A, B, other)).toEqual(['2', '1', '2']);
    expect(hasBegunSession(driver, node)).toBe(false);
  },
);

it('two scripts that meet the write intents of each other both commit', () => {
  const driver = new Driver(3);

  const answers = [`set "${A}" "1" set "${B}" "1"`, `set "${B}" "2" set "${A}" "2"`].map((source, i) =>
    start(driver, i + 1, source),
  );
  driver.cluster.pass(1_000);

  expect(answers.map((answer) => answer()?.code)).toEqual([ScriptCode.set, ScriptCode.set]);
  expect(new Set(textsOf(driver, A, B)).size).toBe(1);
  expect([1, 2].map((node) => hasBegunSession(driver, node))).toEqual([false, false]);
});

it('nobody asks for the decision of a young transaction that is only in the way of another', () => {
  const driver = new Driver(3, limited({ oneRoundParts: 1 }));
  const asked: InFlight[] = [];
  const isNoCommit = (one: InFlight) => {
    if (forwards('GetDecision', 2)(one)) asked.push(one);
    return !forwards('CommitAtOnce', 2)(one);
  };
  const node = followerOf(driver, 2);
  start(driver, node, `set "${A}" "1" set "${B}" "1"`);
  driver.cluster.settle(isNoCommit);
  start(driver, otherThan(node), `set "${A}" "1" set "${C}" "1"`);

  driver.cluster.pass(150, isNoCommit);
  const early = asked.length;
  driver.cluster.pass(100, isNoCommit);

  expect([early, asked.length]).toEqual([0, 1]);
});

it('a script goes on in a session when a write intent stays', () => {
  const driver = new Driver(3, limited({ oneRoundParts: 1 }));
  const node = followerOf(driver, 2);
  start(driver, node, `set "${A}" "1" set "${B}" "1"`);
  const isNoCommit = (one: InFlight) => !forwards('CommitAtOnce', 2)(one);
  driver.cluster.settle(isNoCommit);

  start(driver, otherThan(node), `set "${A}" "2" set "${C}" "2"`);
  driver.cluster.pass(1_500, isNoCommit);

  expect(driver.cluster.node(otherThan(node)).state.coordination?.sessionCount).toBe(1);
});

it('the record stays open while a partition has not settled, and the intent resolver ends both', () => {
  const driver = new Driver(3, { requestTimeoutMs: 500 });
  const { cluster } = driver;
  const answer = start(driver, followerOf(driver, 1), `set "${A}" "1" set "${C}" "1" set "${B}" "1"`);

  cluster.pass(1_500, (one) => !forwards('Settle', 1)(one));
  const open = recordsOf(driver, 2).open.size;
  cluster.pass(20_000);

  expect(answer()?.code).toBe(ScriptCode.set);
  expect([open, recordsOf(driver, 2).open.size, recordsOf(driver, 1).prepared.size]).toEqual([1, 0, 0]);
  expect(textsOf(driver, A, B, C)).toEqual(['1', '1', '1']);
});

it('a script whose anchor has committed, and has not answered in time, takes effect once', () => {
  const driver = new Driver(3, { requestTimeoutMs: 500 });
  const { cluster } = driver;
  const answer = start(driver, followerOf(driver, 2), `set "${A}" "1" set "${B}" "1"`);

  cluster.pass(600, ({ message }) => message.type !== 'ForwardAnswer' || message.group !== 2);
  cluster.pass(5_000);

  expect(answer()?.code).toBe(ScriptCode.set);
  expect([A, B].map((key) => revisionOf(driver.plain(1, get(key))))).toEqual([0, 0]);
});
