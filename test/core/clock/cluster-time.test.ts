import fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import {
  CLOCK_SETTLES_MS,
  clockReported,
  clockStatusOf,
  compareOwnClock,
  startClusterTime,
  wallTimeOf,
  type ClockReading,
  type ClusterTime,
} from '../../../core/clock/cluster-time.js';
import type { Clocks } from '../../../core/machine/machine.js';
import { monotonicMs, nodeId, wallMs } from '../../../core/machine/units.js';
import { runs } from '../../support/tiers.js';

const MAX_ERROR_MS = 500;
const DAY_MS = 86_400_000;
const START_MS = 1_750_000_000_000;

/** A node's clocks at a time since the start, with the wall clock off by `wrongByMs`. */
function clocks(atMs: number, wrongByMs = 0): Clocks {
  return { monotonic: monotonicMs(7 + atMs), wall: wallMs(START_MS + atMs + wrongByMs) };
}

function reading(atMs: number, wrongByMs = 0, estimateWrongByMs?: number): ClockReading {
  const wall = wallMs(START_MS + atMs + wrongByMs);
  return estimateWrongByMs === undefined
    ? { wall }
    : { wall, estimate: wallMs(START_MS + atMs + estimateWrongByMs) };
}

/** Gives node 1 the reports of these nodes, from node 2 on. The other voters are silent. */
function hear(
  time: ClusterTime,
  now: Clocks,
  readings: readonly (ClockReading | undefined)[],
  nodes = readings.length + 1,
): ClusterTime {
  const voters = Array.from({ length: nodes }, (_, i) => nodeId(i + 1));
  const rules = () => ({ self: nodeId(1), voters, maxClockErrorMs: MAX_ERROR_MS });
  return readings.reduce<ClusterTime>(
    (known, one, i) => (one === undefined ? known : clockReported(known, now, nodeId(i + 2), one, rules)),
    time,
  );
}

function errorOf(time: ClusterTime, now: Clocks, atMs: number): number {
  return wallTimeOf(time, now) - START_MS - atMs;
}

/** How wrong the node's time is after it has compared its clock. */
function errorAt(time: ClusterTime, atMs: number, wrongByMs: number): number {
  const now = clocks(atMs, wrongByMs);
  return errorOf(compareOwnClock(time, now, MAX_ERROR_MS), now, atMs);
}

describe('a node with a majority', () => {
  const healthy = hear(startClusterTime(clocks(0)), clocks(0), [reading(0), reading(0)]);

  it('goes by its own clock while that is near the others', () => {
    expect(errorAt(healthy, 10, 499)).toBe(499);
    expect(errorAt(healthy, 10, -499)).toBe(-499);
  });

  it.each([501, -501, DAY_MS, -DAY_MS, 365 * DAY_MS])('does not follow its own clock by %i ms', (wrongBy) => {
    expect(errorAt(healthy, 10, wrongBy)).toBe(0);
  });

  it('keeps its time when it reads the reports that have waited during its pause', () => {
    const resumed = hear(healthy, clocks(5_000), [reading(100), reading(100)]);

    expect(resumed.estimateMs).toBe(healthy.estimateMs);
    expect(errorAt(resumed, 5_000, 0)).toBe(0);
  });

  it('does not follow it however long it stays wrong', () => {
    let time = healthy;
    for (let at = 0; at < 60_000; at += 100) {
      time = compareOwnClock(time, clocks(at, DAY_MS), MAX_ERROR_MS);
      time = hear(time, clocks(at, DAY_MS), [reading(at), reading(at)]);
    }
    expect(errorAt(time, 60_000, DAY_MS)).toBe(0);
    expect(time.wrongSince).toBeDefined();
    expect(compareOwnClock(time, clocks(60_001), MAX_ERROR_MS).wrongSince).toBeUndefined();
  });

  it('is not moved by one wrong clock while another node is away', () => {
    const later = hear(healthy, clocks(20_000), [reading(20_000, DAY_MS)], 3);

    expect(errorAt(later, 20_000, 0)).toBe(0);
    expect(errorAt(later, 20_000, -DAY_MS)).toBe(0);
  });

  it('follows the others at once when its monotonic clock stood still', () => {
    const now = { monotonic: monotonicMs(20), wall: wallMs(START_MS + DAY_MS) };

    const time = hear(healthy, now, [reading(DAY_MS), reading(DAY_MS)]);

    expect(errorOf(time, now, DAY_MS)).toBe(0);
    expect(time.wrongSince).toBeUndefined();
  });
});

describe('a node that starts', () => {
  it('with a clock that is ahead takes the time of the first that it hears', () => {
    const time = hear(startClusterTime(clocks(0, DAY_MS)), clocks(5, DAY_MS), [reading(5)], 3);

    expect(errorOf(time, clocks(5, DAY_MS), 5)).toBe(0);
  });

  it('takes the estimate of a node that knows a majority while it does not', () => {
    const now = clocks(5, DAY_MS);

    const time = hear(startClusterTime(clocks(0, DAY_MS)), now, [reading(5, -DAY_MS, 3)], 5);

    expect(errorOf(time, now, 5)).toBe(3);
  });
});

describe('a node whose clock is the only one', () => {
  it('passes over a jump that does not last', () => {
    let time = startClusterTime(clocks(0));
    for (let at = 0; at < CLOCK_SETTLES_MS; at += 100) {
      time = compareOwnClock(time, clocks(at, DAY_MS), MAX_ERROR_MS);
      expect(errorOf(time, clocks(at, DAY_MS), at)).toBe(0);
    }
    expect(errorAt(time, CLOCK_SETTLES_MS, 0)).toBe(0);
  });

  it('believes a new time that lasts', () => {
    const jumped = compareOwnClock(startClusterTime(clocks(0)), clocks(1, DAY_MS), MAX_ERROR_MS);

    expect(errorAt(jumped, 1 + CLOCK_SETTLES_MS, DAY_MS)).toBe(DAY_MS);
  });

  it('follows a clock that is corrected slowly', () => {
    let time = startClusterTime(clocks(0));
    for (let at = 0; at < 100_000; at += 50) time = compareOwnClock(time, clocks(at, at / 50), MAX_ERROR_MS);

    expect(time.wrongSince).toBeUndefined();
    expect(errorAt(time, 100_000, 2_000)).toBe(2_000);
  });
});

describe('whatever a minority shows', () => {
  it('the time of a node that hears everybody stays within the error that is allowed', () => {
    const wrong = fc.integer({ min: -400 * DAY_MS, max: 400 * DAY_MS });
    const right = fc.integer({ min: -50, max: 50 });
    const clusters = fc.integer({ min: 1, max: 3 }).chain((minority) =>
      fc.record({
        offsets: fc
          .tuple(
            fc.array(wrong, { minLength: minority, maxLength: minority }),
            fc.array(right, { minLength: minority + 1, maxLength: minority + 1 }),
          )
          .chain(([bad, good]) => fc.shuffledSubarray([...bad, ...good], { minLength: 2 * minority + 1 })),
      }),
    );
    fc.assert(
      fc.property(clusters, ({ offsets }) => {
        const [own = 0, ...others] = offsets;
        const now = clocks(10, own);
        const readings = others.map((offset) => reading(10, offset));
        const time = hear(startClusterTime(clocks(0, own)), now, readings);
        expect(Math.abs(errorOf(time, now, 10))).toBeLessThanOrEqual(MAX_ERROR_MS + 50);
      }),
      { seed: 18, numRuns: runs(500) },
    );
  });
});

describe('a node whose peers measure round trips', () => {
  const voters = [1, 2, 3].map(nodeId);
  const rules = () => ({ self: nodeId(1), voters, maxClockErrorMs: MAX_ERROR_MS, hasRoundTrips: true });

  /** Both peers have right clocks, and their reports take `delayMs`. */
  function probed(time: ClusterTime, fromMs: number, delayMs: number, wrongByMs = 0): ClusterTime {
    for (let atMs = fromMs; atMs < fromMs + 6_000; atMs += 200)
      for (const peer of voters.slice(1))
        time = clockReported(
          time,
          clocks(atMs, wrongByMs),
          peer,
          reading(atMs - delayMs),
          rules,
          delayMs + 5,
        );
    return time;
  }

  it('keeps its clock when its links become slow', () => {
    const time = probed(probed(startClusterTime(clocks(0)), 0, 1), 6_000, 3_000);

    expect(time.lastWrong).toBeUndefined();
    expect(errorAt(time, 12_000, 0)).toBe(0);
  });

  it('reports no wrong clock when it starts behind slow links', () => {
    const time = probed(startClusterTime(clocks(0)), 0, 3_000);

    expect(time.lastWrong).toBeUndefined();
    expect(clockStatusOf(time)).toMatchObject({ wrong: false, aheadMs: 0 });
  });

  it('reports a clock that is further ahead than the delays explain', () => {
    const slow = probed(startClusterTime(clocks(0, 2_000)), 0, 3_000, 2_000);
    const quick = probed(slow, 6_000, 1, 2_000);

    expect(clockStatusOf(probed(startClusterTime(clocks(0, DAY_MS)), 0, 3_000, DAY_MS)).wrong).toBe(true);
    expect(clockStatusOf(quick).wrong).toBe(true);
    expect(quick.lastWrong).toBeDefined();
  });
});
