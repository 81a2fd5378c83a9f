import fc from 'fast-check';
import { describe, expect, it, vi } from 'vitest';
import {
  draw,
  drawBelow,
  drawBetween,
  drawChance,
  drawOne,
  MAX_RECENT_STREAMS,
  streamOf,
} from '../../../sim/world/chance.js';

const counters = fc.array(fc.nat(), { minLength: 1, maxLength: 20 });

/** How often each of `count` outcomes comes up in `total` draws. */
function histogram(count: number, total: number, outcome: (counter: number) => number): readonly number[] {
  const tally = Array.from({ length: count }, () => 0);
  for (let i = 0; i < total; i += 1) {
    const place = outcome(i);
    tally[place] = (tally[place] ?? 0) + 1;
  }
  return tally;
}

/** The chi-squared statistic of a histogram against an even one. */
function unevenness(tally: readonly number[]): number {
  const total = tally.reduce((sum, seen) => sum + seen, 0);
  const expected = total / tally.length;
  return tally.reduce((sum, seen) => sum + (seen - expected) ** 2 / expected, 0);
}

describe('keyed chance', () => {
  it('gives these draws, on every engine and in every version', () => {
    const link = streamOf(7, 'link', '1>2');
    const disk = streamOf(7, 'disk', 3);

    const draws = [
      draw(link, 0),
      draw(link, 1),
      draw(link, 1, 1),
      draw(disk, 123_456_789_012),
      draw(disk, 5),
    ];

    expect(link).toEqual({ low: 419_077_727, high: -784_523_289 });
    expect(draws).toEqual([2_777_358_455, 3_056_843_678, 314_072_500, 3_765_305_391, 2_658_246_793]);
  });

  it('does not depend on the order in which draws are made', () => {
    fc.assert(
      fc.property(fc.integer(), counters, (seed, asked) => {
        const stream = streamOf(seed, 'purpose', 'identity');

        const forwards = asked.map((counter) => draw(stream, counter));
        const backwards = asked.toReversed().map((counter) => draw(stream, counter));

        expect(backwards.toReversed()).toEqual(forwards);
      }),
    );
  });

  it('gives a purpose the same draws whatever other purposes there are', () => {
    const alone = draw(streamOf(1, 'crash', 2), 9);

    for (const purpose of ['isolate', 'mute', 'pause']) draw(streamOf(1, purpose, 2), 9);
    const amongOthers = draw(streamOf(1, 'crash', 2), 9);

    expect(amongOthers).toBe(alone);
  });

  it('tells seeds, purposes, identities, counters and salts apart', () => {
    const draws = [
      draw(streamOf(1, 'a', 1), 1, 1),
      draw(streamOf(2, 'a', 1), 1, 1),
      draw(streamOf(1, 'b', 1), 1, 1),
      draw(streamOf(1, 'a', 2), 1, 1),
      draw(streamOf(1, 'a', 1), 2, 1),
      draw(streamOf(1, 'a', 1), 1, 2),
      draw(streamOf(1, 'a', 1), 2, 2),
    ];

    expect(new Set(draws).size).toBe(draws.length);
  });

  it('keeps all bits of a counter that passes 2^32', () => {
    const stream = streamOf(1, 'a');

    const draws = [draw(stream, 5), draw(stream, 5 + 2 ** 32), draw(stream, 5 + 2 ** 40)];

    expect(new Set(draws).size).toBe(3);
  });

  it('draws unsigned 32-bit integers', () => {
    fc.assert(
      fc.property(fc.integer(), fc.nat(), fc.nat(), (seed, counter, salt) => {
        const drawn = draw(streamOf(seed, 'a'), counter, salt);

        expect(Number.isInteger(drawn) && drawn >= 0 && drawn < 2 ** 32).toBe(true);
      }),
    );
  });
});

describe('draws from a range', () => {
  it('stay in it', () => {
    fc.assert(
      fc.property(fc.integer(), fc.nat(), fc.integer({ min: 1, max: 1e9 }), (seed, counter, size) => {
        const stream = streamOf(seed, 'a');

        const below = drawBelow(stream, size, counter);
        const between = drawBetween(stream, -size, size, counter);

        expect(below >= 0 && below < size && Number.isInteger(below)).toBe(true);
        expect(between >= -size && between <= size && Number.isInteger(between)).toBe(true);
      }),
    );
  });

  it('reach both ends', () => {
    const stream = streamOf(3, 'ends');

    const drawn = new Set(Array.from({ length: 200 }, (_, i) => drawBetween(stream, 4, 6, i)));

    expect([...drawn].sort((a, b) => a - b)).toEqual([4, 5, 6]);
  });

  // The seeds are fixed, so these hold always or never: 30.1 is passed by one even source in a thousand (9 degrees).
  it.each(['link', 'disk', 'client'])('are roughly even under the purpose %s', (purpose) => {
    const stream = streamOf(11, purpose);

    const tally = histogram(10, 10_000, (counter) => drawBelow(stream, 10, counter));

    expect(unevenness(tally)).toBeLessThan(30.1);
  });

  it('are roughly even over identities and salts too', () => {
    const overIdentities = histogram(10, 5_000, (identity) =>
      drawBelow(streamOf(5, 'node', identity), 10, 0),
    );
    const overSalts = histogram(10, 5_000, (salt) => drawBelow(streamOf(5, 'node'), 10, 0, salt));

    expect(unevenness(overIdentities)).toBeLessThan(30.1);
    expect(unevenness(overSalts)).toBeLessThan(30.1);
  });
});

describe('a chance', () => {
  const stream = streamOf(1, 'chance');
  const often = (perMillion: number): number =>
    Array.from({ length: 20_000 }, (_, i) => drawChance(stream, perMillion, i)).filter(Boolean).length;

  it('of nothing never comes', () => {
    expect(often(0)).toBe(0);
  });

  it('of a million in a million always comes', () => {
    expect(often(1_000_000)).toBe(20_000);
  });

  it('comes about as often as it says', () => {
    const seen = often(100_000);

    expect(seen).toBeGreaterThan(1_800);
    expect(seen).toBeLessThan(2_200);
  });

  it('that is raised keeps what came before', () => {
    fc.assert(
      fc.property(fc.nat(1_000_000), fc.nat(1_000_000), fc.nat(), (a, b, counter) => {
        const [low, high] = a < b ? [a, b] : [b, a];

        if (drawChance(stream, low, counter)) expect(drawChance(stream, high, counter)).toBe(true);
      }),
    );
  });
});

describe('a choice', () => {
  it('is one of what there is, and each is chosen at some time', () => {
    const stream = streamOf(2, 'choice');

    const chosen = new Set(Array.from({ length: 100 }, (_, i) => drawOne(stream, ['a', 'b', 'c'], i)));

    expect([...chosen].sort()).toEqual(['a', 'b', 'c']);
  });
});

it('a stream has the same bits after an earlier one was reseeded, and after many others', () => {
  const first = { ...streamOf(1, 'kept') };

  Object.assign(streamOf(1, 'kept'), { low: 0, high: 0 });
  expect(streamOf(1, 'kept')).toEqual(first);

  for (let i = 0; i < MAX_RECENT_STREAMS; i += 1) streamOf(1, 'other', i);
  Object.assign(streamOf(1, 'kept'), { low: 0, high: 0 });
  expect(streamOf(1, 'kept')).toEqual(first);
});

it('the kept streams stay within their limit', () => {
  const set = vi.spyOn(Map.prototype, 'set');
  for (let i = 0; i <= MAX_RECENT_STREAMS; i += 1) streamOf(1, 'bounded', i);
  const kept = set.mock.contexts.at(-1) as Map<string, unknown>;
  set.mockRestore();

  expect(kept.has(`1/bounded/${MAX_RECENT_STREAMS}`)).toBe(true);
  expect(kept.size).toBeLessThanOrEqual(MAX_RECENT_STREAMS);
});
