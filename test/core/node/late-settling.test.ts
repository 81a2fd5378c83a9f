import { describe, expect, it } from 'vitest';
import type { Operation, PageOutcome, ScanOperation } from '../../../core/index.js';
import { utf8Bytes } from '../../../core/data/utf8.js';
import { partitionOfKey } from '../../../core/keys/partition-of-key.js';
import type { FullNodeOptions } from '../../../core/settings/options.js';
import { Driver, put } from './driver.js';
import { groupOf, limited, type InFlight } from './support.js';

const [A, B] = [1, 2].map((group) => {
  for (let i = 0; ; i += 1) if (partitionOfKey(`b${i}/x`, 4) === group) return `b${i}`;
}) as [string, string];

const isSettle = ({ message }: InFlight) =>
  message.type === 'Forward' && JSON.stringify(message.operation).includes('"Settle"');

/** Three nodes. The coordinator leads neither partition, and the clock of B's leader is ahead. */
function start(options: Partial<FullNodeOptions> = {}) {
  const driver = new Driver(3, { intentGraceMs: 600_000, settleWaitMs: 1_000, ...options });
  const { cluster } = driver;
  const coordinator = [1, 2, 3].find((id) =>
    [1, 2].every((group) => cluster.leader(group).id !== id),
  ) as number;
  let token = 0;
  const pass = (ms: number) => cluster.pass(ms);
  cluster.leader(2).wall += 200;

  function ask(operation: Operation, node = cluster.leader(1).id) {
    const own = (token += 1);
    cluster.ask(node, own, { operation });
    cluster.settle();
    for (let ms = 0; ms < 3_000 && !cluster.node(node).answers.has(own); ms += 10) pass(10);
    return cluster.node(node).answers.get(own);
  }

  /** Commits a script, and loses the coordinator before it has settled anything. */
  function commit(source: string) {
    const script = utf8Bytes(source);
    cluster.ask(coordinator, (token += 1), {
      transaction: { type: 'RunScript', script, parameters: [], priority: 'normal' },
    });
    cluster.settle((one) => !isSettle(one));
    expect(cluster.node(coordinator).said.get(token)?.code).toBeLessThan(99);
    cluster.restart(coordinator);
  }

  function list(options: Partial<ScanOperation> = {}, node?: number) {
    const keys: string[] = [];
    for (let place = {}; ;) {
      const page = ask(
        { type: 'Scan', prefix: `${A}/`, limit: 1, ...options, ...place },
        node,
      ) as PageOutcome;
      keys.push(...page.items.map(({ key }) => key.slice(-1)));
      if (!page.hasMore) return keys.join('');
      place = { at: page.at, from: { key: page.lastKey, inclusive: false } };
    }
  }

  function changeLeader() {
    const { id } = cluster.leader(1);
    cluster.succeed(1, ({ from, to }) => from !== id && to !== id);
    pass(200);
  }

  const exists = (key: string, space = {}) => ask({ type: 'Exists', key, ...space })?.code === 10;
  return { cluster, coordinator, ask, commit, list, pass, exists, changeLeader };
}

describe('a listing of several pages', () => {
  it.each([
    ['at the leader', 'set', {}],
    ['at a follower', 'set', { mode: 'follower' }],
    ['of ephemeral keys', 'eset', { ephemeral: true }],
  ] as const)('%s shows a commit that is not settled', (_, set, options) => {
    const { cluster, ask, commit, list } = start();
    for (const key of [`${A}/1`, `${A}/2`])
      ask({ ...put(key, 'old'), ...('ephemeral' in options && options) });

    commit(`${set} "${A}/3" "new" set "${B}/3" "new"`);

    expect(list(options, cluster.leader(2).id)).toBe('123');
  });

  it('does not wait for a transaction that was prepared after it arrived', () => {
    const { cluster, ask, commit, pass } = start();
    const { id } = cluster.leader(1);
    for (const key of [`${A}/1`, `${A}/2`]) ask(put(key, 'old'));
    commit(`set "${A}/3" "new" set "${B}/3" "new"`);
    pass(1_500);
    cluster.ask(id, 900, { operation: { type: 'Scan', prefix: `${A}/`, limit: 1 } });
    const held: InFlight[] = [];
    const holdsQuestions = (one: InFlight) =>
      one.message.type !== 'Forward' || one.message.operation.type !== 'GetDecision' || held.push(one) === 0;
    cluster.settle(holdsQuestions);

    const script = utf8Bytes(`set "${A}/4" "new" set "${B}/4" "new"`);
    cluster.ask(cluster.leader(2).id, 901, {
      transaction: { type: 'RunScript', script, parameters: [], priority: 'normal' },
    });
    cluster.settle(holdsQuestions);
    expect(cluster.node(id).answers.has(900)).toBe(false);
    cluster.network.push(...held);
    cluster.settle();

    expect(cluster.node(id).answers.get(900)).toMatchObject({ hasMore: true });
    expect(groupOf(cluster.node(id).state, 1).partition.transactions.intents.size).toBe(1);
  });

  it('lacks a key that has expired under the intent of an aborted transaction', () => {
    const { cluster, coordinator, ask, list, pass } = start({ intentGraceMs: 300, expirySweepMs: 5_000 });
    for (const key of [`${A}/1`, `${A}/2`]) ask(put(key, 'old'));
    ask({ ...put(`${A}/3`, 'old'), expiresMs: 100 } as Operation);
    const script = utf8Bytes(`set "${A}/3" "new" set "${B}/3" "new"`);
    cluster.ask(coordinator, 900, {
      transaction: { type: 'RunScript', script, parameters: [], priority: 'normal' },
    });
    cluster.settle(({ message }) => message.type !== 'Forward' || message.group !== 2);
    cluster.restart(coordinator);
    pass(200);
    ask(put(`${A}/2`, 'sweeps'));

    expect(list()).toBe('12');
  });
});

describe('the time to live that a transaction gives', () => {
  const KEY = `${A}/timed`;
  const both = (statement: string, ms: number) => `${statement} ${ms} set "${B}/other" "new"`;

  it.each([
    ['a set', `set "${KEY}" "new" ex`, {}, {}],
    ['an extension', `extend "${KEY}"`, {}, {}],
    ['an ephemeral set', `eset "${KEY}" "new" ex`, { ephemeral: true }, {}],
    [
      'a set, without room in the table of leases',
      `set "${KEY}" "new" ex`,
      {},
      limited({ leaseBytes: 4_000 }),
    ],
  ])('counts from the prepare, for %s', (_, statement, space, options) => {
    const { ask, commit, pass, exists } = start(options);
    ask(put(KEY, 'old'));
    commit(both(statement, 10_000));

    pass(2_000);
    // Its lease begins after the prepare, and before the settling.
    ask({ ...put(`${A}/later`, 'new'), expiresMs: 60_000 } as Operation);
    const seen = [2_000, 5_500, 1_800].map((ms) => {
      pass(ms);
      return exists(KEY, space);
    });

    expect(seen).toEqual([true, true, false]);
  });

  it('is over at once if the transaction is settled after its end', () => {
    const { commit, pass, exists } = start();
    commit(both(`set "${KEY}" "new" ex`, 1_000));

    pass(4_000);

    expect([exists(KEY), exists(`${B}/other`)]).toEqual([false, true]);
  });

  it('is reported from the prepare on', () => {
    const { cluster, ask, commit, pass } = start();
    const preparedMs = cluster.leader(1).wall;
    commit(both(`set "${KEY}" "new" ex`, 10_000));

    pass(4_000);

    expect(ask({ type: 'Get', key: KEY })).toMatchObject({ expires: { wall: preparedMs + 10_000 } });
  });

  it('goes on through a change of leader and a snapshot', () => {
    const { cluster, ask, commit, pass, exists, changeLeader } = start({
      snapshotEveryEntries: 3,
      keepEntries: 0,
    });
    const begin = cluster.node(1).now;
    const passUntil = (ms: number) => pass(begin + ms - cluster.node(1).now);
    commit(both(`set "${KEY}" "new" ex`, 20_000));
    for (const name of ['1', '2', '3', '4']) ask(put(`${A}/${name}`, 'old'));
    passUntil(8_000);
    for (const id of cluster.ids) if (id !== cluster.leader(1).id) cluster.restart(id);
    passUntil(12_000);

    changeLeader();
    passUntil(19_900);
    const before = exists(KEY);
    passUntil(24_000);

    expect([before, exists(KEY)]).toEqual([true, false]);
  });
});
