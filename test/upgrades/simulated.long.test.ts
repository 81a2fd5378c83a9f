/** An earlier release and the current code in one simulated cluster. `sweep.ts` runs many more seeds. */

import { expect, test } from 'vitest';

import { logIndex, nodeId, type Command, type PartitionState } from '../../core/index.js';
import type { Separated } from '../../core/partition/contents.js';
import { MAX_HISTORY_BYTES } from '../../core/partition/key-entry.js';
import { applyCommand, EMPTY_PARTITION } from '../../core/partition/partition.js';
import { encodeVersions } from '../../core/wire/records/archived-revisions.js';
import { encodeChunk, FIRST_CHUNK } from '../../core/wire/records/snapshot-chunk.js';
import { runSystem } from '../../sim/index.js';
import { upgradeSystem } from '../tools/upgrades/system.js';
import { ALL_RELEASES, importRelease, loadRelease } from './release.js';

const FEWEST_SEEDS = 4;
const MOST_SEEDS = 40;

test.each(ALL_RELEASES)(
  'an upgrade from the release of cluster version %i under faults breaks nothing',
  { timeout: 900_000 },
  async (newestVersion) => {
    const system = upgradeSystem(await loadRelease(newestVersion));
    let unreached = system.sometimes;

    for (let seed = 1; seed <= (unreached.length === 0 ? FEWEST_SEEDS : MOST_SEEDS); seed += 1) {
      const { verdict, failure, reached } = runSystem(system, system.storm(seed));
      expect(failure ?? verdict, `seed ${seed}`).toBe('valid');
      unreached = unreached.filter((feature) => !(feature in reached));
    }

    expect(unreached).toEqual([]);
  },
);

test('revisions are archived and trimmed as the first release does it', async () => {
  const release = await loadRelease(1);
  const old = await importRelease<{ applyCommand: typeof applyCommand; EMPTY_PARTITION: PartitionState }>(
    1,
    'core/partition/partition.js',
  );
  const apart: Separated = {
    separateFrom: Infinity,
    encodeVersions,
    hotRevisions: 1,
    isOfFirstVersion: true,
  };
  // The history of the key gets full by bytes, with a small value as the last one. Then it gets full by number.
  const large = Math.floor(MAX_HISTORY_BYTES / 3) - 2_000;
  const steps = [
    large,
    large,
    large,
    4_000,
    4_000,
    4_000,
    'trim',
    ...Array<number>(40).fill(1),
    'trim',
  ] as const;
  let ours = EMPTY_PARTITION;
  let theirs = old.EMPTY_PARTITION;

  steps.forEach((step, at) => {
    const index = logIndex(at + 1);
    const command = commandOf(step, index);
    ours = applyCommand(ours, index, command, 1_000, apart).state;
    theirs = old.applyCommand(theirs, index, command, 1_000, apart).state;

    const bytes = encodeChunk(ours, FIRST_CHUNK, 1 << 30).bytes;
    expect(
      Buffer.compare(bytes, release.encodeChunk(theirs, FIRST_CHUNK, 1 << 30).bytes),
      `index ${index}`,
    ).toBe(0);
  });
  expect(ours.past?.written).toBeGreaterThan(1);
});

function commandOf(step: number | 'trim', index: number): Command {
  const stampedAt = { node: nodeId(1), wall: index, counter: 0 };
  const common = { requestId: `r${index}`, basis: 0, stampedAt };
  const trim = { from: '', to: '', keep: 1, before: { node: 0, wall: 0, counter: 0 } };
  const set = { type: 'Set', key: 'k', flags: 1, compareValue: null, compareRevision: 0 };
  return (
    step === 'trim'
      ? { ...common, operation: { type: 'Exists', key: 'k' }, trim }
      : { ...common, operation: { ...set, value: new Uint8Array(step) } }
  ) as Command;
}
