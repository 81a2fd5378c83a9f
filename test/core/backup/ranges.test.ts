/** Backups by a node whose replicas are at any step of splits and merges. */

import fc from 'fast-check';
import { describe, expect, it } from 'vitest';

import { captureBackup } from '../../../core/backup/capture.js';
import type { Chain } from '../../../core/backup/catalog.js';
import {
  answerCut,
  checkCapacity,
  cutTimedOut,
  followCut,
  needsLease,
  requestsOfCut,
  startCut,
  type Cut,
} from '../../../core/backup/cut.js';
import { encodeManifest, parseManifest, type Manifest } from '../../../core/backup/manifest.js';
import {
  createNode,
  DEFAULT_NODE_OPTIONS,
  KeyValueCode,
  logIndex,
  monotonicMs,
  nodeId,
  TransactionCode,
  wallMs,
  type ClientAnswer,
  type PartitionState,
} from '../../../core/index.js';
import { mapGet, mapSet } from '../../../core/collections/ordered-map.js';
import { emptyRadixArray, radixSet } from '../../../core/collections/radix-array.js';
import type { GroupState, NodeState } from '../../../core/node/state.js';
import type { OwnedRange } from '../../../core/partition/ranges/ownership.js';
import { rangesOf } from '../../../core/placement/partition-map.js';
import { routeKey } from '../../../core/placement/routing.js';
import { finishTask, memoryHost } from '../../../sim/store/backups/memory-host.js';
import { restoreAndStart } from '../../../sim/store/backups/restored.js';
import { idOf, refusalOf, stamp } from './made-up.js';
import { FIRST_FULL, GROUPS, KEYS, MOMENTS, type Moment } from './moving-history.js';
import { IS_FULL, runs } from '../../support/tiers.js';

const clocks = (ms: number) => ({ monotonic: monotonicMs(0), wall: wallMs(ms) });
const options = { ...DEFAULT_NODE_OPTIONS, node: nodeId(1), voters: [nodeId(1), nodeId(2)], partitions: 1 };
const EMPTY_NODE = createNode(options).start({
  now: clocks(0),
  entropy: 1,
  incarnation: '',
  stored: [],
}).state;
const momentAt = (place: number) => MOMENTS[place] as Moment;

/** @param places by group: the moment that the replica has reached; undefined where the node has none. */
function nodeAt(places: readonly (number | undefined)[], leastMs = 0): NodeState {
  let groups = emptyRadixArray<GroupState>();
  for (const group of GROUPS) {
    const place = places[group];
    if (place === undefined) continue;
    const state = momentAt(place).states[group] as PartitionState;
    const partition = leastMs === 0 ? state : { ...state, lastModified: stamp(leastMs) };
    groups = radixSet(groups, group, { partition } as GroupState);
  }
  return { ...EMPTY_NODE, groups };
}

const everywhere = (place: number) => GROUPS.map(() => place);

/** The leaders answer as they would at this moment. */
function answerAll(cut: Cut, place: number): void {
  for (const request of requestsOfCut(cut)) {
    const { group } = request;
    const code = group === 0 ? KeyValueCode.doesNotExist : TransactionCode.done;
    const index = logIndex(momentAt(place).states[group]?.applied ?? 0);
    answerCut(cut, request, { code, servedAt: { group, index } } as ClientAnswer);
  }
}

/** A cut that begins at a moment, by a node that has come as far as `places` says, and whose partitions then reach the cut's time. */
function cutOf(begun: number, places: readonly (number | undefined)[], ms = 1_000): Cut {
  const cut = startCut(nodeAt(places), clocks(ms), { partitions: 1, readsMap: true }, () => undefined);
  answerAll(cut, begun);
  if (cut.chosen !== undefined) followCut(cut, { state: nodeAt(places, ms + 1), effects: [] }, clocks(ms));
  return cut;
}

function backUp(files: Map<string, Uint8Array>, { images }: Cut, parent?: Manifest): Manifest {
  if (images === undefined) throw new Error('the cut is not complete');
  const plan = {
    id: idOf(images.at.wall),
    requested: 'Full',
    substitution: null,
    cluster: 'c',
    node: 1,
  } as const;
  return finishTask(memoryHost(files), captureBackup(images, { ...plan, parent, createdMs: 1 }));
}

/** The revision of each key, and the borders. */
function restoredFrom(files: Map<string, Uint8Array>, chain: Chain, timeMs: number) {
  const { map, partitions } = restoreAndStart(files, { chain, timeMs, voters: [nodeId(1)], fencingGap: 0 });
  const found = [...partitions].flatMap(([group, { keys }]) =>
    [...keys].map(([key, { entry }]) => ({ key, group, entry })),
  );
  expect(found.map(({ group }) => group)).toEqual(found.map(({ key }) => routeKey(map, key)));
  const revisions = new Map(found.map(({ key, entry }) => [key, entry.revision as number]));
  return { revisions, starts: rangesOf(map).map(({ start }) => start) };
}

describe('a backup of key ranges', () => {
  const last = MOMENTS.length - 1;

  it('has each key once at every step of a move, and waits only from the ceding to the cutover', () => {
    const waits: string[] = [];
    for (let place = FIRST_FULL; place <= last; place += 1) {
      const [files, cut] = [new Map<string, Uint8Array>(), cutOf(place, everywhere(place))];
      if (cut.images === undefined) waits.push(cutTimedOut(cut, 1_000).message);
      else
        expect(restoredFrom(files, [backUp(files, cut)], 1_000).revisions).toEqual(momentAt(place).revisions);
    }

    expect(waits).toEqual(
      Array(6).fill(expect.stringMatching(/^a split or merge of partition \d did not end/)),
    );
  });

  it('has every earlier write, however far the replicas of the node are from each other', () => {
    const anyPlace = fc.integer({ min: FIRST_FULL, max: last });
    const lead = fc.integer({ min: -3, max: 20 });
    let taken = 0;
    fc.assert(
      fc.property(anyPlace, fc.tuple(lead, lead, lead, lead), (begun, leads) => {
        const cut = cutOf(
          begun,
          leads.map((ahead) => Math.min(last, begun + ahead)),
        );
        if (cut.images === undefined) return;
        taken += 1;
        const files = new Map<string, Uint8Array>();
        const { revisions } = restoredFrom(files, [backUp(files, cut)], 1_000);
        expect(
          KEYS.filter((key) => (revisions.get(key) ?? -1) < (momentAt(begun).revisions.get(key) ?? 0)),
        ).toEqual([]);
      }),
      { numRuns: runs(250) },
    );

    if (IS_FULL) expect(taken).toBeGreaterThan(40);
  });

  it('continues a chain across splits and merges, and restores the borders of the backup that covers the time', () => {
    const files = new Map<string, Uint8Array>();
    const full = backUp(files, cutOf(FIRST_FULL, everywhere(FIRST_FULL), FIRST_FULL + 1));
    const chain = [full, backUp(files, cutOf(last, everywhere(last)), full)] as const;

    for (let place = FIRST_FULL; place <= last; place += 1) {
      expect(restoredFrom(files, chain, place + 1)).toEqual({
        revisions: momentAt(place).revisions,
        starts: place === FIRST_FULL ? [''] : ['', 's/5'],
      });
    }
  });

  it('waits for a replica that the node lacks, and asks for the lease that brings it', () => {
    const cut = cutOf(last, [last, last, undefined, undefined]);

    expect(needsLease(cut)).toBe(true);
    expect(cutTimedOut(cut, 1_000).message).toMatch(/^this node got no replica of partition 3 within 1 s/);
  });

  it('fetches no replica to a disk that is almost full', () => {
    const [lacking, whole] = [undefined, last].map((place) => {
      const state = { ...nodeAt([last, last, last, place]), isDiskLow: true } as const;
      const cut = startCut(state, clocks(1_000), { partitions: 1, readsMap: true }, () => undefined);
      return refusalOf(() => checkCapacity(cut));
    });

    expect(lacking).toMatch(/^IoError: .*ask a node with disk space for all data/);
    expect(whole).toBe('nothing was refused');
  });

  it('chooses its time again when a range has left and returned behind the map', () => {
    const pins: string[] = [];
    const before = nodeAt(everywhere(last));
    const cut = startCut(before, clocks(1_000), { partitions: 1, readsMap: true }, (image) =>
      pins.push(image),
    );
    answerAll(cut, last);
    const after = nodeAt(everywhere(last), 1_001);
    const home = momentAt(last).states[1] as Required<PartitionState>;
    const ranges = mapSet(home.ownership.ranges, 's', {
      ...(mapGet(home.ownership.ranges, 's') as OwnedRange),
      move: 99,
    });
    const partition = { ...home, lastModified: stamp(1_001), ownership: { ...home.ownership, ranges } };

    const groups = radixSet(after.groups, 1, { partition } as GroupState);
    followCut(cut, { state: { ...after, groups }, effects: [] }, clocks(1_000));

    expect(pins).toEqual(['before', 'before']);
  });

  it('has a manifest whose split keys are checked', () => {
    const manifest = backUp(new Map(), cutOf(last, everywhere(last)));
    const text = Buffer.from(encodeManifest(manifest, undefined)).toString();
    const refusal = (from: string, to: string) =>
      refusalOf(() => parseManifest(manifest.id, text.replace(from, to), undefined));

    expect(JSON.parse(text)).toMatchObject({ format: 10, keySpaces: [{ name: 's', splitKeys: ['s/5'] }] });
    expect(parseManifest(manifest.id, text, undefined)).toEqual(manifest);
    expect(refusal('"s/5"', '"s/6"')).toContain('checksum does not match');
    expect(refusal('"format": 10', '"format": 1')).toContain('checksum does not match');
    expect(refusal('"s/5"', '"s/5", "s/4"')).toContain('has no valid "keySpaces"');
  });
});
