/** A commit whose participant has no record of it, because the retry window has passed or a merge has removed the partition. */

import { expect, it } from 'vitest';
import { ScriptCode, type NodeOptions } from '../../../core/index.js';
import { utf8Bytes } from '../../../core/data/utf8.js';
import type { RunAnswer } from '../../../core/transactions/calls.js';
import { partitionOfKey } from '../../../core/keys/partition-of-key.js';
import { isUnknownOutcome } from '../../../core/operations/unknown-outcome.js';
import { Driver, keyIn } from './driver.js';
import { carries, Ranged } from './ranging.js';
import { limited, get, set, textOf, type InFlight, type TestCluster } from './support.js';

const [A, B] = [keyIn(1), keyIn(2)];
const WINDOW = 16;
const TOKEN = 1_000_000;

const otherKeyIn = (group: number) =>
  Array.from({ length: 99 }, (_, i) => `other${i}`).find((key) => partitionOfKey(key, 4) === group) as string;

function start(
  cluster: TestCluster,
  node: number,
  [a, b] = [A, B],
  token = TOKEN,
): () => RunAnswer | undefined {
  const script = utf8Bytes(`set "${a}" "new" set "${b}" "new"`);
  cluster.ask(node, token, {
    transaction: { type: 'RunScript', script, parameters: [], priority: 'normal' },
  });
  return () => cluster.node(node).said.get(token) as RunAnswer | undefined;
}

/** The coordinator leads neither partition. */
function startThree(options: Partial<NodeOptions>) {
  const driver = new Driver(3, { retryWindow: WINDOW, requestTimeoutMs: 1_000, ...options });
  const { cluster } = driver;
  const node = [1, 2, 3].find((id) => [1, 2].every((group) => cluster.leader(group).id !== id)) as number;
  const passWindow = (group: number, passes: (one: InFlight) => boolean): void => {
    for (let i = 0; i <= WINDOW + 2; i += 1) {
      cluster.ask(cluster.leader(group).id, 100 * group + i, set(otherKeyIn(group), `${i}`));
      cluster.settle(passes);
    }
  };
  const hearsNothing = ({ to, message }: InFlight) => to !== node || message.type !== 'ForwardAnswer';
  return { driver, cluster, node, passWindow, hearsNothing };
}

it.each([16, 1])(
  'a commit that all have forgotten is unknown at once (oneRoundParts %i)',
  (oneRoundParts) => {
    const { cluster, node, passWindow } = startThree({ ...limited({ oneRoundParts }), intentGraceMs: 100 });
    const missesAnchor = ({ to, message }: InFlight) =>
      to !== node || message.type !== 'ForwardAnswer' || (oneRoundParts === 1 && message.group === 1);
    const answer = start(cluster, node);
    cluster.pass(900, missesAnchor);
    for (const group of [1, 2]) passWindow(group, missesAnchor);

    cluster.pass(300);

    expect(isUnknownOutcome(answer() ?? { code: 0 })).toBe(true);
  },
);

it('a commit is reported if one participant still has its record', () => {
  const { cluster, node, passWindow, hearsNothing } = startThree({ intentGraceMs: 100 });
  const answer = start(cluster, node);
  cluster.pass(900, hearsNothing);
  passWindow(1, hearsNothing);

  cluster.pass(300);

  expect(answer()).toMatchObject({ code: ScriptCode.set, entries: [{ key: B, revision: 0 }] });
});

it('a transaction that is too old to be prepared is aborted at once', () => {
  const { driver, cluster, node, passWindow } = startThree({});
  const passes = (one: InFlight) => !(one.message.type === 'Forward' && one.message.group === 2);
  const answer = start(cluster, node);
  cluster.pass(900, passes);
  passWindow(2, passes);

  cluster.pass(300);

  expect(answer()?.code).toBe(ScriptCode.aborted);
  expect(textOf(driver.plain(node, get(A)))).toBeNull();
});

it('a script runs again if a merge removes a participant before its prepare arrives', () => {
  const ranged = new Ranged({ rangeSplitSettleWindowMs: 0, rangeRetireAfterMs: 0 });
  ranged.fill('1289');
  const partition = ranged.split('k/5').partition as number;
  const node = (ranged.cluster.leader(partition).id % 3) + 1;
  ranged.passes = (one) =>
    !('group' in one.message && one.message.group === partition && carries(one, 'Prepare'));
  const answer = start(ranged.cluster, node, ['k/9', 'other']);

  expect(ranged.command({ type: 'MergeRanges' }).merges).toBe(1);

  expect(ranged.until(answer).code).toBe(ScriptCode.set);
  expect(['k/9', 'other'].map((key) => ranged.read(key))).toEqual(['new', 'new']);
});

it('a script releases its keys if a merge has brought them into one partition while it waited', () => {
  const ranged = new Ranged({ rangeSplitSettleWindowMs: 0, rangeRetireAfterMs: 0 });
  const { cluster } = ranged;
  ranged.fill('1289');
  const partition = ranged.split('k/5').partition as number;
  const node = (cluster.leader(partition).id % 3) + 1;
  ranged.passes = (one) =>
    !('group' in one.message && one.message.group === partition && carries(one, 'Prepare'));
  const answers = [TOKEN, TOKEN + 1].map((token) => start(cluster, node, ['k/1', 'k/9'], token));

  expect(ranged.command({ type: 'MergeRanges' }).merges).toBe(1);

  expect(answers.map((answer) => ranged.until(answer).code)).toEqual([ScriptCode.set, ScriptCode.set]);
  expect(cluster.node(node).state.scripts?.claims.size).toBe(0);
});

it('an abort after a prepare without an answer does not say that the outcome is unknown', () => {
  const { cluster, node } = startThree({});
  const answer = start(cluster, node);

  cluster.pass(1_500, (one) => !(one.message.type === 'Forward' && carries(one, 'Prepare')));

  expect(answer()?.code).toBe(ScriptCode.aborted);
  expect(answer()?.reason).not.toMatch(/not known|operation id/);
});
