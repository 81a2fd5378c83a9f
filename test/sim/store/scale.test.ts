import { describe, expect, it } from 'vitest';
import { describeScale } from '../../../sim/store/scale/report.js';
import { runScale } from '../../../sim/store/scale/scale.js';
import { DEFAULT_SCALE_SETTINGS } from '../../../sim/store/scale/settings.js';

const SMALL = { ...DEFAULT_SCALE_SETTINGS, nodes: 12, zones: 4, partitions: 1_200 };

describe('the scale model', () => {
  const report = runScale(SMALL);
  const eventOf = (name: string) => {
    const found = report.events.find(({ event }) => event === name);
    if (found === undefined) throw new Error(`there is no event "${name}"`);
    return found;
  };

  it('ends each event with every node within a tenth of the mean', () => {
    expect(report.isEven).toBe(true);
    for (const { unevenness } of report.events)
      expect(Math.max(...Object.values(unevenness))).toBeLessThan(0.1);
    expect(describeScale(report)).toContain("every node's load is within 10 % of the mean");
  });

  it.each(['node loss', 'doubling'])('copies little more than it must after a %s', (name) => {
    const { copiedBytes, neededBytes } = eventOf(name);

    expect(copiedBytes / neededBytes).toBeGreaterThan(0.9);
    expect(copiedBytes / neededBytes).toBeLessThan(1.15);
  });

  it('copies no faster than the new nodes can receive', () => {
    const { copiedBytes, observedSeconds } = eventOf('doubling');

    expect(copiedBytes / observedSeconds).toBeLessThan(11 * SMALL.bandwidthMiBPerSecond * 2 ** 20);
  });

  it('answers a rolling restart with moves of leaders, not with copies', () => {
    const { copiedBytes, leaderMoves } = eventOf('rolling restart');

    expect(leaderMoves).toBeGreaterThan(SMALL.nodes);
    expect(copiedBytes).toBeLessThan(report.storedBytes / 100);
  });

  it('gives the same result for the same seed, and says when a node has too few partitions to be even', () => {
    const tiny = { ...SMALL, partitions: 12 };

    const first = runScale(tiny);

    expect(runScale(tiny)).toEqual(first);
    expect(runScale({ ...tiny, seed: 2 }).events).not.toEqual(first.events);
    expect(describeScale(first)).toContain('The load is NOT within 10 %');
  });

  it.each([
    [{ nodes: 1e6 }, 'nodes must be a whole number from 4 to 5000, but is 1000000.'],
    [{ zones: 13 }, 'use 3 to 12 zones'],
    [{ partitions: 100_000 }, 'use more nodes or fewer partitions'],
  ])('refuses %o', (settings, words) => {
    expect(() => runScale({ ...SMALL, ...settings })).toThrow(words);
  });
});
