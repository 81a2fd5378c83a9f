import { describe, expect, it } from 'vitest';
import type { Makers } from '../../../sim/index.js';
import { foldLoops, MAX_LOOP_ROWS, MIN_ROUNDS } from '../../../sim/story/folding.js';
import { failureText } from '../../../sim/story/report-text.js';
import { entryAt, type Entry } from '../../../sim/story/rows.js';
import { quiet, storyOf, systemOf } from './systems.js';

/** A row for each text. Its step is its place, from 1. */
function rows(texts: readonly string[], marked?: number): readonly Entry[] {
  return texts.map((text, i) => ({
    ...entryAt(i, i, 'a', [text]),
    step: i + 1,
    traits: { shapes: [text] },
    ...(i + 1 === marked && { mark: 'the wrong answer' }),
  }));
}

const rounds = (count: number, words: readonly string[]) =>
  Array.from({ length: count }, (_, round) => words.map((word) => `${word} ${100 + round}`)).flat();
const stepsOf = (entries: readonly Entry[]) => entries.map(({ step, folded = [] }) => [step, ...folded]);

describe('a loop', () => {
  it('keeps its first and its last round', () => {
    const folded = foldLoops(rows([...rounds(5, ['ask', 'refuse']), 'end']), '');

    expect(stepsOf(folded)).toEqual([[1, 3, 5, 7], [2, 4, 6, 8], [9], [10], [11]]);
  });

  it('keeps a marked row, and the first row with a value that the failure names', () => {
    expect(stepsOf(foldLoops(rows(rounds(9, ['ask']), 5), ''))).toContainEqual([5]);
    expect(stepsOf(foldLoops(rows(rounds(9, ['ask'])), '104 is lost'))).toContainEqual([5]);
  });

  it('stays if it has few rounds, or very long ones', () => {
    const long = Array.from({ length: MAX_LOOP_ROWS + 1 }, (_, i) => 'x'.repeat(i + 1));

    for (const texts of [rounds(MIN_ROUNDS - 1, ['ask']), rounds(MIN_ROUNDS, long)])
      expect(foldLoops(rows(texts), '')).toHaveLength(texts.length);
  });
});

it('a step that changes nothing has one row for each state of its node, and --verbose has all', () => {
  const system = systemOf<{ asked: number }>({
    initial: { asked: 0 },
    start: (_own, { after, node }) => void (node === 1 && after(30, { to: 'one', type: 'Tick' })),
    receive: (_own, _note, { after }) => after(30, { to: 'one', type: 'Tick' }),
    request: (own, value, token, { reply }) => reply(token, (own.asked += 1) === 2 ? -1 : value),
  });

  const { report, text } = storyOf(system, quiet(system, [100, 200]));

  expect(text.match(/timer Tick.*/g)).toEqual([
    'timer Tick; likewise steps 5, 6',
    'timer Tick; likewise steps 9, 10',
  ]);
  expect(failureText(report, true).match(/timer Tick$/gm)).toHaveLength(6);
});

it('a long stall has each kind of step once, and keeps a change between two other words', () => {
  const PHASES = ['idle', 'busy', 'idle', 'busy', 'stuck', 'busy'];
  const system = systemOf<{ ticks: number; phase: string }>(
    {
      initial: { ticks: 0, phase: 'idle' },
      start: (_own, { after, node }) => after(20 + 3 * node, { to: 'one', type: 'Tick' }),
      receive(own, _note, { after, node }) {
        own.ticks += 1;
        own.phase = PHASES[own.ticks] ?? own.phase;
        if (own.ticks < 20) after(20 + 3 * node, { to: 'one', type: 'Tick' });
      },
      request: (_own, value, token, { reply }) => reply(token, value),
    },
    { properties: ({ eventually }: Makers<unknown, never>) => [eventually('ends', () => false)] },
  );
  const scenario = quiet(system, [], { calm: { atMs: 1, heal: 'all', limitMs: 2_000 }, minimumMs: 1 });

  const { report, run } = storyOf(system, scenario);

  expect(report.verbose.rows?.length).toBeGreaterThan(60);
  expect(run.match(/phase: .*/g)).toEqual([
    'phase: "idle" → "busy"',
    'phase: "busy" → "idle"',
    'phase: "busy" → "stuck"',
    'phase: "stuck" → "busy"',
  ]);
  expect(report.rows.length).toBeLessThan(10);
});
