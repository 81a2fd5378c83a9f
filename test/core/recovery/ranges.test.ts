/** Recovery from logs that end at any step of splits and merges. */

import fc from 'fast-check';
import { describe, expect, it } from 'vitest';

import { snapshotChanges } from '../../../core/backup/founding.js';
import { nodeId, type PartitionState } from '../../../core/index.js';
import { mapForEach, mapGet } from '../../../core/collections/ordered-map.js';
import { isInSpan } from '../../../core/keys/key-span.js';
import { encodeCommand } from '../../../core/wire/operations/command.js';
import { ownsKey } from '../../../core/partition/ranges/ownership.js';
import { headOf, isRemoved, mapIn, partitionsOf, rangesOf } from '../../../core/placement/partition-map.js';
import { routeKey } from '../../../core/placement/routing.js';
import { planRecovery, statesOf } from '../../../core/recovery/plan.js';
import type { Folder } from '../../../core/recovery/survivors.js';
import { FIRST_FULL, GROUPS, KEYS, LOGS, MOMENTS, type Moment } from '../backup/moving-history.js';
import { perform } from './simulated-disks.js';
import { IS_FULL, runs } from '../../support/tiers.js';

const VOTERS = [1, 2, 3].map(nodeId);
const LAST = MOMENTS.length - 1;
const momentAt = (place: number) => MOMENTS[place] as Moment;
const everywhere = (place: number) => GROUPS.map(() => place);

/** @param places by group: the moment at which its log ends; undefined for no replica. */
function folder(node: number, places: readonly (number | undefined)[], isCompacted = false): Folder {
  const stored: unknown[] = GROUPS.flatMap((group): unknown[] => {
    const place = places[group];
    const state = place === undefined ? undefined : momentAt(place).states[group];
    if (state === undefined || state.applied === 0) return [];
    if (isCompacted) return [...snapshotChanges(group, state, VOTERS)].flatMap(({ changes }) => changes);
    const entries = LOGS[group]
      ?.slice(0, state.applied)
      .map((command) => ({ term: 1, payload: encodeCommand(command) }));
    return [
      { key: `group/0000000${group}/hard`, value: { type: 'HardState', term: 1, vote: 0 } },
      { key: `group/0000000${group}/segment/0`, value: { type: 'Segment', firstIndex: 1, entries } },
    ];
  });
  return { name: `f${node}`, cluster: 'c', node, partitions: 1, voters: VOTERS, stored } as Folder;
}

/** Also checks that each key is in the one partition that serves it. */
function recover(...folders: Folder[]) {
  const tuning = { retryWindow: 1_000, separateValuesFrom: 512, hotRevisions: 16 };
  const plan = perform(planRecovery(folders, { tuning, skip: 0, isAtomic: false }));
  const [meta, ...partitions] = statesOf(plan, [nodeId(7)]);
  const map = mapIn(1, meta?.state);
  const revisions = new Map<string, number>();
  expect(partitions.map(({ group }) => group)).toEqual(partitionsOf(map));
  expect(headOf(map).move).toBeUndefined();
  for (const { group, state } of partitions) {
    expect(KEYS.filter((key) => ownsKey(state, key))).toEqual(
      KEYS.filter((key) => routeKey(map, key) === group),
    );
    mapForEach(state.keys, (key, { revision, lastModified }) => {
      expect([routeKey(map, key), lastModified.wall <= state.lastModified.wall]).toEqual([group, true]);
      revisions.set(key, revision);
    });
  }
  return { report: plan.report, revisions, starts: rangesOf(map).map(({ start }) => start) };
}

describe('a recovery of key ranges', () => {
  it.each([false, true])(
    'loses nothing with a majority, at every step of a move (compacted: %s)',
    (isCompacted) => {
      for (let place = FIRST_FULL; place <= LAST; place += 1) {
        const { report, revisions } = recover(
          ...[1, 2].map((node) => folder(node, everywhere(place), isCompacted)),
        );

        expect(revisions).toEqual(momentAt(place).revisions);
        expect(report).toMatchObject({ isComplete: true, ranges: [] });
      }
    },
  );

  it('keeps the newest copy that any partition serves, and names the keys that it lacks, wherever the logs end', () => {
    const anyPlace = fc.integer({ min: FIRST_FULL, max: LAST });
    const orLost = fc.option(anyPlace, { nil: undefined });
    const results = new Set<string>();
    fc.assert(
      fc.property(fc.tuple(anyPlace, orLost, orLost, orLost), fc.boolean(), (places, isCompacted) => {
        const { report, revisions } = recover(folder(1, places, isCompacted));
        const map = mapIn(1, momentAt(places[0]).states[0]);
        const states = GROUPS.filter((group) => group > 0 && !isRemoved(map, group)).map(
          (group) => momentAt(places[group] ?? 0).states[group] as PartitionState,
        );
        for (const key of KEYS) {
          const served = states.map(
            (state) => (ownsKey(state, key) ? mapGet(state.keys, key)?.revision : -1) ?? -1,
          );
          expect(revisions.get(key) ?? -1).toBeGreaterThanOrEqual(Math.max(...served));
          const isNamed = report.ranges.some((range) => isInSpan(range, key) && range.result !== 'older');
          expect(revisions.has(key) || isNamed || report.partitions[1]?.isLost).toBe(true);
        }
        for (const { result } of report.ranges) results.add(result);
      }),
      { numRuns: runs(250, 50) },
    );

    if (IS_FULL) expect([...results].sort()).toEqual(['lost', 'older', 'partial']);
  });

  it('names a partition without a replica, and takes its keys from the log of their earlier owner if it can', () => {
    const places = [LAST, LAST, LAST, undefined];

    const [whole, compacted] = [false, true].map((isCompacted) => recover(folder(1, places, isCompacted)));

    expect(whole?.report.partitions.filter(({ isLost }) => isLost).map(({ group }) => group)).toEqual([3]);
    expect(whole?.report.ranges).toMatchObject([{ start: 's/5', end: '', result: 'older' }]);
    expect(compacted?.report.ranges).toMatchObject([{ start: 's/5', end: '', result: 'lost' }]);
    expect(compacted?.starts).toEqual(['', 's/5']);
  });
});
