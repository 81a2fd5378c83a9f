/** Reads, sessions, scripts, ephemeral entries and logs stay within their shares of a node's memory. */

import { describe, expect, it } from 'vitest';
import { KeyValueCode } from '../../../core/index.js';
import { type RunAnswer, SessionCode } from '../../../core/transactions/calls.js';
import { groupsToReplay } from '../../../core/node/readiness.js';
import { ScriptCode } from '../../../core/script/effects.js';
import { Driver, put } from './driver.js';
import { ask, execute, newToken, pass } from './kept-apart.js';
import { ephemeral } from './operations.js';
import {
  get,
  groupOf,
  remove,
  restartNode,
  set,
  startReadyCluster,
  startReadyNode,
  textOf,
  type TestNode,
  limited,
} from './support.js';

const text = (length: number) => 'x'.repeat(length);

it('a read whose value does not fit beside those being loaded is refused before the disk is asked', () => {
  const node = startReadyNode({ maxValueBytesInMemory: 0, ...limited({ readValueBytes: 2_500 }) });
  for (const key of ['a', 'b', 'c']) ask(node, set(key, text(1_000)));

  const tokens = ['a', 'b', 'c'].map((key) => ask(node, get(key)));
  const loads = node.reading.length;
  pass(node, 0);
  const again = ask(node, get('c'));
  pass(node, 0);

  expect(loads).toBe(2);
  expect(node.state.values?.reservedBytes).toBe(0);
  expect([...tokens, again].map((token) => node.answers.get(token)?.code)).toEqual([
    KeyValueCode.got,
    KeyValueCode.got,
    KeyValueCode.mustRetry,
    KeyValueCode.got,
  ]);
});

it('ephemeral keys are refused beyond their share, and taken again when some are deleted', () => {
  const node = startReadyNode({
    partitions: 2,
    ...limited({ deadEphemeralEntries: 1 }),
    ...({ ephemeralBytes: 100_000 } as object),
  });
  const write = (key: string) => node.answers.get(ask(node, ephemeral(set(key, text(10_000)))));

  const answers = Array.from({ length: 12 }, (_, i) => write(`k${i}`));
  const persistent = node.answers.get(ask(node, set('k', text(10_000))));
  for (const key of ['k0', 'k1', 'k2', 'k3']) ask(node, ephemeral(remove(key)));
  pass(node, 3_000);

  expect(answers.filter((answer) => answer?.code === KeyValueCode.set)).toHaveLength(10);
  expect(answers.at(-1)?.reason).toContain('ephemeral keys and locks on this node have used up');
  expect(persistent?.code).toBe(KeyValueCode.set);
  expect(write('again')?.code).toBe(KeyValueCode.set);
});

it('old retry records of ephemeral writes are no objects, and still answer a retry', () => {
  const node = startReadyNode();
  ask(node, ephemeral(set('k', 'first', 'once')));

  execute(node, 2_000, () => ephemeral(set('k', 'later')).operation);
  ask(node, ephemeral(set('k', 'first', 'once')));

  expect(groupOf(node.state, 1).keyValues?.ephemeral.state.retries.indexOf.size).toBeLessThanOrEqual(512);
  expect(textOf(node.answers.get(ask(node, ephemeral(get('k')))))).toBe('later');
});

it('a session that does not fit beside the others is aborted, but not a small one, nor one that is alone', () => {
  const driver = new Driver(1, { ...limited({ sessionBytes: 100_000 }) });
  const [first, second, small] = [driver.start(1), driver.start(1), driver.start(1)];

  const alone = driver.do(1, first, put('a', text(150_000)));
  const beside = driver.do(1, second, put('b', text(20_000)));
  const little = driver.do(1, small, put('c', text(100)));
  driver.commit(1, first);
  driver.cluster.pass(1_000);
  const later = driver.do(1, driver.start(1), put('b', text(20_000)));

  expect([alone, little, later].map(({ code }) => code)).toEqual(Array(3).fill(SessionCode.operated));
  expect(beside).toMatchObject({ code: SessionCode.aborted, reason: expect.stringContaining('overloaded') });
  expect(driver.cluster.node(1).state.coordination?.holdings?.bytes).toBeLessThan(30_000);
  expect(driver.commit(1, second).code).toBe(SessionCode.aborted);
});

it('the names of its locks count towards the memory of a session', () => {
  const driver = new Driver(1, { ...limited({ sessionBytes: 100_000 }) });
  const need = { type: 'KeyLock', key: text(20_000) } as const;

  driver.do(1, driver.start(1), { type: 'LockInTransaction', need, leaseMs: 0 });

  expect(driver.cluster.node(1).state.coordination?.holdings?.bytes).toBeGreaterThanOrEqual(20_000);
});

it('the values of sessions may exceed their share of the heap, but not that of the physical memory', () => {
  const driver = new Driver(1, {
    ...limited({ sessionBytes: 100_000 }),
    ...({ sessionValueBytes: 1_000_000 } as object),
  });

  const codes = ['a', 'b', 'c', 'd'].map(
    (key) => driver.do(1, driver.start(1), put(key, text(300_000))).code,
  );

  expect(codes).toEqual([...Array<number>(3).fill(SessionCode.operated), SessionCode.aborted]);
});

describe('scripts', () => {
  function begin(node: TestNode, source: string): () => RunAnswer | undefined {
    const script = new TextEncoder().encode(source);
    const token = newToken();
    const transaction = { type: 'RunScript', script, parameters: [], priority: 'normal' } as const;
    node.turn({ type: 'RequestReceived', token, request: { transaction } });
    return () => node.said.get(token) as RunAnswer | undefined;
  }

  it('one whose variables do not fit is told to retry, and has written nothing', () => {
    const node = startReadyNode({ ...limited({ scriptBytes: 100_000 }) });
    const large = (key: string) => `set ${key} 1 let numbers = 1..2000 sleep 500`;

    const answers = [large('a'), large('b'), 'set c 1 sleep 500'].map((source) => begin(node, source));
    pass(node, 1_000);

    expect(answers.map((answer) => answer()?.code === ScriptCode.mustRetry)).toEqual([false, true, false]);
    expect(['a', 'b', 'c'].map((key) => node.answers.get(ask(node, get(key)))?.code)).toEqual([
      KeyValueCode.got,
      KeyValueCode.doesNotExist,
      KeyValueCode.got,
    ]);
    expect(node.state.scripts?.holdings).toBeUndefined();
  });

  it.each(['let numbers = 1..1000 sleep 500', 'for i in 1..1000 do sleep 1 end'])(
    'an item of an array counts with its 100 bytes of heap: %s',
    (source) => {
      const node = startReadyNode();

      begin(node, source);

      expect(node.state.scripts?.holdings?.bytes).toBeGreaterThan(100_000);
    },
  );

  it('a long one is told to retry while other plans fill their share, unless its text is running', () => {
    const node = startReadyNode({ ...limited({ planBytes: 80_000 }) });
    const long = (name: string) => `let ${name} = "${text(1_100)}" sleep 500`;

    const answers = [...['a', 'b', 'c', 'a'].map(long), 'sleep 500'].map((source) => begin(node, source));
    pass(node, 1_000);

    expect(answers.map((answer) => answer()?.code === ScriptCode.mustRetry)).toEqual([
      false,
      false,
      true,
      false,
      false,
    ]);
    expect(node.state.scripts?.runningPlans?.bytes).toBe(0);
  });

  it('a scan waits for the room of its page', () => {
    const node = startReadyNode({ maxValueBytesInMemory: 0, ...limited({ scriptBytes: 100_000 }) });
    for (const key of ['a/1', 'b/1', 'c/1']) ask(node, set(key, text(1_000)));

    const answers = ['a', 'b', 'c'].map((bucket) => begin(node, `get by bucket ${bucket}`));
    const loads = node.reading.length;
    pass(node, 100);

    expect(loads).toBe(1);
    expect(answers.map((answer) => answer()?.entries.length)).toEqual([1, 1, 1]);
  });

  it('a scan whose rows do not fit beside other scripts is told to retry', () => {
    const node = startReadyNode({ ...limited({ scriptBytes: 100_000 }) });
    execute(node, 200, (i) => set(`a/${i}`, 'v').operation);
    begin(node, 'let numbers = 1..2000 sleep 500');

    const beside = begin(node, 'get by bucket a');
    pass(node, 1_000);
    const alone = begin(node, 'get by bucket a');
    pass(node, 100);

    expect(beside()?.code).toBe(ScriptCode.mustRetry);
    expect(alone()?.entries).toHaveLength(200);
  });
});

describe('a long log', () => {
  const longKey = (i: number) => `${i}`.padEnd(5_000, '.');
  const SMALL_CACHE = { maxKeyBytesInMemory: 100_000, ...limited({ appliedBytesPerTurn: 50_000 }) };

  it('is replayed in parts that fit, and the node is not ready meanwhile', () => {
    const first = startReadyNode({ maxJoinedWrites: 1 });
    execute(first, 200, (i) => set(longKey(i), 'v').operation);
    const node = restartNode({ ...first, options: { ...first.options, ...SMALL_CACHE } });
    while (node.group().role !== 'leader') pass(node, 1);
    const led = node.state;

    const [applied, replaying] = [node.group().applied, groupsToReplay(led, node.state)];
    pass(node, 1_000);

    expect(applied).toBeLessThan(100);
    expect(replaying).toEqual([1]);
    expect(groupsToReplay(led, node.state)).toEqual([]);
  });

  it('does not grow on a follower that cannot apply it, and the follower catches up later', () => {
    const cluster = startReadyCluster(3, { maxKeyBytesInMemory: 0, ...limited({ unappliedEntries: 5 }) });
    const leader = cluster.leader();
    const follower = cluster.node(leader.id === 1 ? 2 : 1);
    const write = () => {
      cluster.ask(leader.id, newToken(), set('k', 'v'));
      cluster.pass(10);
    };
    write();
    cluster.pass(200);
    // The disk of the follower keeps its reads for now.
    const { answerReads } = follower;
    const held: TestNode['reading'][number][] = [];
    follower.answerReads = () => (held.push(...(follower.reading as typeof held).splice(0)), []);

    for (let i = 0; i < 40; i += 1) write();
    const { lastIndex, applied } = follower.group();
    follower.answerReads = answerReads;
    (follower.reading as typeof held).push(...held);
    cluster.pass(3_000);

    expect(lastIndex - applied).toBeLessThan(10);
    expect(leader.group().applied).toBeGreaterThan(40);
    expect(follower.group().applied).toBe(leader.group().applied);
  });
});

it('a new key leaves at most 2 objects, also while a checkpoint runs', () => {
  const node = startReadyNode({
    snapshotEveryEntries: 1_000,
    snapshotChunkBytes: 100,
    // The retry records are objects until they fill a block.
    retryWindow: 100,
    ...limited({ looseBytes: 200_000, packingRoundBytes: 50_000 }),
  });
  let written = 0;
  const write = () => {
    node.now += 1;
    const requests = Array.from({ length: 50 }, () => set(`order-${1e6 + (written += 1)}`, 'v'));
    node.turn(
      ...requests.map((request) => ({ type: 'RequestReceived', token: newToken(), request }) as const),
    );
    for (let i = 0; i < 2 && node.underWay.length > 0; i += 1) node.complete();
  };
  while (node.state.writing.length === 0) write();
  const before = { objects: countObjects([node.state.writing, groupOf(node.state, 1).partition]), written };

  for (let i = 0; i < 6; i += 1) write();

  const objects = countObjects([node.state.writing, groupOf(node.state, 1).partition]);
  expect(node.state.writing).toHaveLength(1);
  expect((objects - before.objects) / (written - before.written)).toBeLessThanOrEqual(2);
});

function countObjects(root: object): number {
  const seen = new Set<object>([root]);
  for (const object of seen) {
    if (ArrayBuffer.isView(object)) continue;
    for (const value of Object.values(object))
      if (typeof value === 'object' && value !== null) seen.add(value as object);
  }
  return seen.size;
}
