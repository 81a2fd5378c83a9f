import { describe, expect, it } from 'vitest';
import { ScriptCode, type NodeOptions } from '../../../core/index.js';
import { claimedKey } from '../../../core/actors/scripts/key-queue.js';
import { NO_SCRIPTS } from '../../../core/actors/scripts/state.js';
import type { RunAnswer } from '../../../core/transactions/calls.js';
import { Driver } from './driver.js';
import { get, limited, set, textOf, type InFlight } from './support.js';
import { askTogether, codesOf, keyOf, script, setAll, sizesIn, withoutAppendsOf } from './together.js';

const [A, B, C] = [keyOf(1), keyOf(2), keyOf(3)];
const { set: SET } = ScriptCode;
const transfer = (from: string, to: string) =>
  script(`let x = get "${from}" let y = get "${to}" set "${from}" to_int(x) - 1 set "${to}" to_int(y) + 1`);
const increment = script(`let x = get "${A}" set "${A}" to_int(x) + 1`);

/** A cluster with 10 in each key, and a node that leads neither of the first two partitions. */
function start(options: Partial<NodeOptions> = {}) {
  const driver = new Driver(3, { appendFallbackMs: 0, ...options });
  const { cluster } = driver;
  const node = [1, 2, 3].find((id) => [1, 2].every((group) => cluster.leader(group).id !== id)) as number;
  for (const key of [A, B, C]) driver.plain(node, set(key, '10'));
  let reads = 0;
  const counting = ({ message }: InFlight) => {
    if (message.type === 'Forward' && message.operation.type === 'Get') reads += 1;
    return true;
  };
  const values = (...keys: string[]) => keys.map((key) => textOf(driver.plain(node, get(key))));
  return { driver, cluster, node, counting, reads: () => reads, values };
}

/** Writes a key, and keeps that from the replica on one node. No time passes, so the node still guesses. */
function writeUnseen({ cluster }: Driver, node: number, key: string, text: string): void {
  cluster.ask(cluster.leader(1).id, 1, set(key, text));
  cluster.settle(({ to }) => to !== node);
}

describe('a script that reads and writes its keys', () => {
  it('commits without a read', () => {
    const { driver, cluster, node, counting, reads, values } = start();

    const answers = askTogether(driver, node, [transfer(A, B)]);
    cluster.settle(counting);

    expect([codesOf(answers), reads(), values(A, B)]).toEqual([[SET], 0, ['9', '11']]);
  });

  it('runs again if the replica of its node is behind', () => {
    const { driver, cluster, node, values } = start();
    writeUnseen(driver, node, A, '20');

    const answers = askTogether(driver, node, [transfer(A, B)]);
    cluster.pass(300);

    expect([codesOf(answers), values(A, B)]).toEqual([[SET], ['19', '11']]);
  });

  it.each([
    ['one key', `let x = get "${A}" if to_int(x) < 15 then throw "low" end set "${A}" "paid"`],
    [
      'two keys',
      `let x = get "${A}" if to_int(x) < 15 then throw "low" end set "${A}" "paid" set "${B}" "paid"`,
    ],
  ])('shows no error that rests on a wrong guess of %s', (_, source) => {
    const { driver, cluster, node, values } = start();
    writeUnseen(driver, node, A, '20');

    const answers = askTogether(driver, node, [script(source)]);
    cluster.pass(300);

    expect([codesOf(answers), values(A)]).toEqual([[SET], ['paid']]);
  });

  it('is not aborted for a wrong guess, however late the refusal comes', () => {
    const { driver, cluster, node, values } = start({ requestTimeoutMs: 300 });
    writeUnseen(driver, node, A, '20');
    const answers = askTogether(driver, node, [increment]);

    cluster.pass(400, ({ to, message }) => to !== node || message.type !== 'ForwardAnswer');
    cluster.pass(1_000);

    expect([codesOf(answers), values(A)]).toEqual([[SET], ['21']]);
  });

  it.each([
    ['a while', 300, {}],
    ['a moment', 40, {}],
    ['as long as it is quiescent', 0, { quiesceAfterMs: 50 }],
  ])(
    'reads first if a partition has not been heard for %s, so that it is aborted and blocks no key',
    (_, ms, options) => {
      const { driver, cluster, node } = start({ requestTimeoutMs: 500, ...options });
      if (ms === 0) cluster.pass(1_000);
      const leader = cluster.leader(2).id;
      const isKept = ({ from, to }: InFlight) => ![from, to].includes(node) || ![from, to].includes(leader);
      cluster.pass(ms, isKept);

      const answers = askTogether(driver, node, [transfer(A, B)]);
      cluster.pass(600, isKept);

      expect([codesOf(answers), sizesIn(driver, 1)]).toEqual([[ScriptCode.aborted], []]);
    },
  );

  it('guesses right after a commit of its node, although the replica has heard no leader', () => {
    const { driver, cluster, node, counting, reads } = start();
    const isKept = (one: InFlight) =>
      counting(one) && (one.to !== node || one.message.type === 'ForwardAnswer');
    cluster.pass(40, isKept);
    askTogether(driver, node, [transfer(A, B)]);
    cluster.settle(isKept);
    const first = reads();

    const answers = askTogether(driver, node, [transfer(A, B)]);
    cluster.settle(isKept);

    expect([codesOf(answers), first, reads()]).toEqual([[SET], 2, 2]);
  });
});

describe('scripts of one node on the same key', () => {
  it.each([
    ['in one partition', increment, '30'],
    ['in two', transfer(B, A), '30'],
  ])('take turns %s, and none reads or meets a conflict', (_, request, sum) => {
    const { driver, cluster, node, counting, reads, values } = start();

    const answers = askTogether(
      driver,
      node,
      Array.from({ length: 20 }, () => request),
    );
    cluster.pass(20, counting);

    expect([new Set(codesOf(answers)), reads(), values(A)]).toEqual([new Set([SET]), 0, [sum]]);
    expect(answers().map((one) => (one as RunAnswer).entries[0]?.revision)).toEqual(
      Array.from({ length: 20 }, (_, i) => i + 1),
    );
  });

  it('take turns also if more arrive at once than one turn may run', () => {
    const { driver, cluster, node, counting, reads, values } = start(limited({ scriptSlicesPerTurn: 3 }));

    const answers = askTogether(
      driver,
      node,
      Array.from({ length: 20 }, () => increment),
    );
    cluster.pass(20, counting);
    const early = codesOf(answers).filter((code) => code !== undefined).length;
    cluster.pass(80, counting);

    expect([early, new Set(codesOf(answers)), reads(), values(A)]).toEqual([9, new Set([SET]), 0, ['30']]);
  });

  it('do not take turns on a key that they only read', () => {
    const { driver, cluster, node } = start();
    const reading = (key: string) => script(`let x = get "${C}" set "${key}" x`);

    askTogether(driver, node, [reading(A), reading(B)]);

    expect([A, B, C].map((key) => claimedKey(cluster.node(node).state.scripts ?? NO_SCRIPTS, [key]))).toEqual(
      [A, B, undefined],
    );
  });

  it('run at once when the one before them has written nothing', () => {
    const { driver, cluster, node } = start();
    const once = script(`let x = get "${A}" if x == "10" then set "${A}" "taken" ex 60000 end`);
    const isRead = ({ message }: InFlight) => message.type === 'Forward' && message.operation.type === 'Get';
    const reads: InFlight[] = [];

    askTogether(
      driver,
      node,
      Array.from({ length: 6 }, () => once),
    );
    // The replica of the node stays behind, so no script can guess.
    const isForReplica = ({ to, message }: InFlight) => to === node && message.type === 'Group';
    cluster.pass(150, (one) => !isForReplica(one) && (!isRead(one) || reads.push(one) === 1));

    // The second script has had its read, and the other four wait for theirs together.
    expect(reads).toHaveLength(5);
  });

  it('hold up no script on their other keys while they wait, and end after the request timeout', () => {
    const { driver, cluster, node } = start({ requestTimeoutMs: 400 });

    const answers = askTogether(driver, node, [
      setAll('1', A, C),
      setAll('2', A, B),
      setAll('3', B, keyOf(4)),
    ]);
    cluster.pass(100, withoutAppendsOf(3));
    const early = codesOf(answers);
    cluster.pass(400, withoutAppendsOf(3));

    expect([early, codesOf(answers)[1]]).toEqual([[undefined, undefined, SET], ScriptCode.aborted]);
  });

  it('are refused when the waiting ones have used up their memory', () => {
    const { driver, cluster, node } = start(limited({ scriptBytes: 50_000 }));
    const parameters = [{ name: '@v', value: 'x'.repeat(7_000) }];
    const { transaction } = script(`set "${A}" @v set "${B}" "1"`) as { transaction: object };
    const large = { transaction: { ...transaction, parameters } } as never;

    const answers = askTogether(
      driver,
      node,
      Array.from({ length: 12 }, () => large),
    );
    cluster.pass(100);

    expect(new Set(codesOf(answers))).toEqual(new Set([SET, ScriptCode.mustRetry]));
    expect(cluster.node(node).state.scripts?.holdings).toBeUndefined();
  });
});

it('a node remembers the writes of its scripts within a bound, and for at most two seconds', () => {
  const driver = new Driver(1, limited({ rememberedWriteBytes: 2_000 }));
  const remembered = () => {
    const { written } = driver.cluster.node(1).state.scripts ?? {};
    return written && written.newer.size + written.older.size;
  };

  for (let i = 0; i < 30; i += 1) driver.run(1, `let x = get "k${i}" set "k${i}" "1"`);
  const most = remembered();
  driver.cluster.pass(2_010);

  expect([most, remembered()]).toEqual([6, undefined]);
});
