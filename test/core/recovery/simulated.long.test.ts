/** Recovery from every choice of disks, at many moments of simulated runs, against what those runs really committed. */

import { describe, expect, it } from 'vitest';

import { recoverGroups } from '../../../core/actors/background-writer/journal.js';
import { snapshotChanges } from '../../../core/backup/founding.js';
import { rangeOfKey } from '../../../core/backup/layout.js';
import { compareTimestamps, nodeId } from '../../../core/index.js';
import { mapGet } from '../../../core/collections/ordered-map.js';
import { PageFault } from '../../../core/collections/tree-node.js';
import { partitionOfKey } from '../../../core/keys/partition-of-key.js';
import type { KeyEntry } from '../../../core/operations/entries.js';
import { termAt } from '../../../core/raft/log.js';
import { withPageLoaded } from '../../../core/wire/records/leaf-pages.js';
import { ownsKey } from '../../../core/partition/ranges/ownership.js';
import { planRecovery, statesOf, type RecoveryPlan } from '../../../core/recovery/plan.js';
import { readReference, replay, type Replayed } from '../../../core/recovery/replay.js';
import { scenarioOf } from '../../../sim/store/profiles/profiles.js';
import { momentsOf, perform, type Disk, type Moment } from './simulated-disks.js';

/** `RECOVERY_SEEDS=200` tries that number of seeds of each profile, at more moments. */
const SEEDS = Number(process.env['RECOVERY_SEEDS'] ?? 0);
const RUNS: readonly (readonly [profile: string, seed: number, every: number])[] = [
  ['transactions', 1, 52],
  ['transactions', 4, 52],
  ['transactions', 8, 52],
  ['short-commits', 1, 39],
  ['one-round', 15, 13],
  ['one-round', 1, 13],
  ['one-round', 12, 13],
  ['cold-transactions', 5, 26],
  ['cold-keys', 8, 13],
  ['membership', 9, 26],
  ['losses', 42, 13],
  ['range-transactions', 1, 53],
  ['placement', 1, 53],
];

function subsetsOf<T>(items: readonly T[]): T[][] {
  return Array.from({ length: 2 ** items.length - 1 }, (_, i) =>
    items.filter((_, bit) => (i + 1) & (1 << bit)),
  );
}

function ownerOf({ partitions, layout }: RecoveryPlan, key: string): Replayed {
  const owner = rangeOfKey(layout, key)?.partition ?? partitionOfKey(key, layout.partitions);
  return partitions.find(({ group }) => group === owner) as Replayed;
}

/** No partition has a copy of a key that it does not serve, and a complete recovery has every write. */
function checkKeys(plan: RecoveryPlan, { truth }: Moment, where: string): void {
  for (const [key, revision] of truth.revisions) {
    const owner = ownerOf(plan, key);
    const isCopy = (each: Replayed) => each !== owner && entryOf(each, key) !== undefined;
    if (!ownsKey(owner.state, key) || plan.partitions.some(isCopy))
      expect.fail(`${where}: "${key}" is not just in the partition that serves it`);
    if (plan.report.isComplete && (entryOf(owner, key)?.revision ?? -1) < revision)
      expect.fail(`${where}: "${key}" lacks revision ${revision}`);
  }
}

function entryOf(partition: Replayed, key: string): KeyEntry | undefined {
  for (;;) {
    try {
      return mapGet(partition.state.keys, key);
    } catch (error) {
      if (!(error instanceof PageFault)) throw error;
      const bytes = perform(readReference(partition, error.page));
      partition.state = withPageLoaded(partition.state, { page: error.page, bytes }, 0).contents;
    }
  }
}

/** The committed transactions of which the recovered state has some writes and lacks others. */
function halves(plan: RecoveryPlan, { truth }: Moment): string[] {
  return [...truth.transactions].flatMap(([transaction, { at, keys }]) => {
    if (at === undefined) return [];
    const has = [...keys].map((key) => {
      const entry = entryOf(ownerOf(plan, key), key);
      return entry !== undefined && compareTimestamps(entry.lastModified, at) >= 0;
    });
    return has.includes(true) && has.includes(false) ? [transaction] : [];
  });
}

/** A new node can read the state as its snapshot, and all that it refers to is there. */
function checkWritable(partition: Replayed): void {
  const { group } = partition;
  const pieces = [...snapshotChanges(group, partition.state, [nodeId(1)])];
  for (const { references } of pieces) for (const each of references) perform(readReference(partition, each));
  const stored = pieces.flatMap(({ changes }) => changes).filter((change) => change.type === 'Put');
  expect(recoverGroups(stored).get(group)?.image.snapshot?.state.digest ?? 0).toBe(partition.state.digest);
}

function check(disks: readonly Disk[], moment: Moment, isAtomic: boolean, seen: Set<string>): RecoveryPlan {
  const { truth, tuning } = moment;
  const where = `at ${moment.atMs} ms from ${disks.map(({ node }) => node).join()}${isAtomic ? ', atomic' : ''}`;
  const plan = perform(planRecovery(disks, { tuning, skip: 1_000, isAtomic }));
  const { report } = plan;

  for (const { group, isComplete, committed } of report.partitions) {
    const partition = plan.partitions.find((each) => each.group === group);
    const known = truth.groups[group];
    if (partition === undefined || known === undefined) continue;
    const { log, state } = partition;
    const sure = isComplete ? known.lastCommitted : committed;
    const entry = known.committed.get(sure);
    if (committed > known.lastCommitted) expect.fail(`${where}: group ${group} claims too much`);
    if (log.raft.log.lastIndex < sure || (entry !== undefined && termAt(log.raft.log, sure) !== entry.term))
      expect.fail(`${where}: group ${group} lacks the committed entry ${sure}`);
    const digest = known.digests.get(committed);
    if (digest !== undefined && perform(replay(log, committed, tuning)).state.digest !== digest)
      expect.fail(`${where}: group ${group} has another state than the nodes had at ${committed}`);
    if (state.transactions.prepared.size + state.transactions.open.size > 0)
      expect.fail(`${where}: a transaction is left open in group ${group}`);
    if (state.paged !== undefined) seen.add('pages');
  }
  for (const partition of statesOf(plan, [nodeId(1)])) checkWritable(partition);
  checkKeys(plan, moment, where);

  const named = report.transactions.filter(({ fate }) => fate === 'torn' || fate === 'unknown');
  if (report.isComplete) expect(named, where).toEqual([]);
  const unnamed = halves(plan, moment).filter(
    (half) => !named.some(({ transaction }) => transaction === half),
  );
  const hasForgotten = plan.partitions.some(
    ({ log }) => (log.raft.snapshot?.state.retries.forgotten ?? 0) > 0,
  );
  // The contents of a lost partition or range are reported as a whole.
  const hasLost = report.ranges.length > 0 || report.partitions.some(({ isLost }) => isLost);
  if (report.isComplete || !(hasForgotten || hasLost)) expect(unnamed, where).toEqual([]);
  for (const { fate } of report.transactions) seen.add(isAtomic ? `atomic ${fate}` : fate);
  for (const { fate, memberOf } of report.transactions)
    if (memberOf !== undefined) seen.add(`member ${fate}`);
  seen.add(report.isComplete ? 'complete' : 'incomplete');
  if (hasLost) seen.add('lost partition');
  if (plan.partitions.length > plan.layout.partitions + 1) seen.add('split');
  if (report.folders.some(({ isOlderCopy }) => isOlderCopy)) seen.add('older copy');
  return plan;
}

describe('a recovery from simulated disks', () => {
  const seen = new Set<string>();
  const more = RUNS.flatMap(([profile]) =>
    Array.from({ length: SEEDS }, (_, i) => [profile, i + 1, 13] as const),
  );

  it.each([...RUNS, ...more])(
    'keeps what it promises, and names what it cuts in half (%s, seed %i)',
    (profile, seed, every) => {
      const drawn = scenarioOf(profile, seed);
      // A damaged folder is refused, and a node that does not check its identity must not lose its disk.
      const { checksIdentity = false } = drawn.settings.node;
      const left = ['TornWrite', 'BitRot', ...(checksIdentity ? [] : ['LoseDisk'])];
      const scenario = { ...drawn, faults: drawn.faults.filter(({ type }) => !left.includes(type)) };
      const hasFixedMembers = !scenario.spares && !checksIdentity && profile !== 'placement';
      const own = new Set<string>();

      for (const moment of momentsOf(scenario, every, Math.floor(160 / every))) {
        for (const disks of subsetsOf(moment.disks).filter(
          ({ length }) =>
            length <= scenario.nodes / 2 + 1 || (profile === 'placement' && length === moment.disks.length),
        )) {
          const { report } = check(disks, moment, false, own);
          if (hasFixedMembers) expect(report.isComplete).toBe(2 * disks.length > scenario.nodes);
          if (!report.transactions.some(({ fate }) => fate === 'torn')) continue;
          const atomic = check(disks, moment, true, own).report;
          if (atomic.transactions.every(({ fate }) => fate !== 'torn')) own.add('taken back');
        }
      }

      expect(own).toContain('complete');
      for (const each of own) seen.add(each);
    },
  );

  it('has met each case', () => {
    const cases = [
      'complete',
      'incomplete',
      'committed',
      'aborted',
      'torn',
      'unknown',
      'member committed',
      'member aborted',
      'member torn',
      'taken back',
      'older copy',
      'pages',
      'split',
      'lost partition',
    ];

    expect([...seen]).toEqual(expect.arrayContaining(cases));
  });
});
