import { describe, expect, it } from 'vitest';
import { emptyOrderedMap, mapSet } from '../../../../core/collections/ordered-map.js';
import { emptyRadixArray, radixSet } from '../../../../core/collections/radix-array.js';
import { scenarioOf } from '../../../../sim/store/profiles/profiles.js';
import type { NodeSettings } from '../../../../sim/store/settings.js';
import { run } from '../../../../sim/store/system.js';
import { addParts, grownParts, type Sizes } from '../../../../sim/store/months/sizes.js';

describe('two months of churn on one node', () => {
  function runWith(changes: Partial<NodeSettings>) {
    const scenario = scenarioOf('months', 3);
    return run({
      ...scenario,
      settings: { ...scenario.settings, node: { ...scenario.settings.node, ...changes } },
    });
  }

  it('level off, and give the space back', () => {
    const { verdict, failure, virtualMs } = runWith({});

    expect({ verdict, failure }).toEqual({ verdict: 'valid', failure: undefined });
    expect(virtualMs).toBeGreaterThan(60 * 86_400_000);
  });

  it('grow in memory and on the disk while neither dead entries nor old versions are removed', () => {
    const { failure } = runWith({ removeDeadEntriesAfterMs: 0, persistentRevisionRetentionAgeMs: 0 });

    expect(failure?.property).toBe('sizes level off');
    expect(failure?.detail).toMatch(/disk\./);
    expect(failure?.detail).toMatch(/state\.groups\./);
  });
});

it('a table that nobody has named is measured, over all groups', () => {
  const sizesWith = (entries: number): Sizes => {
    let table = emptyOrderedMap<number>();
    for (let i = 0; i < entries; i += 1) table = mapSet(table, `name-${i}`, i);
    const groups = [1, 2].reduce(
      (all, id) => radixSet(all, id, { actor: { table } }),
      emptyRadixArray<object>(),
    );
    const sizes: Sizes = new Map();
    addParts(sizes, 'state', { groups, steady: [1, 2, 3] });
    return sizes;
  };

  expect(grownParts([sizesWith(10)], [sizesWith(40), sizesWith(11)], 1)).toEqual([]);
  expect(grownParts([sizesWith(10)], [sizesWith(40)], 1)).toEqual([
    expect.stringContaining('state.groups.actor.table from'),
  ]);
});
