import { expect, it } from 'vitest';
import { createProgress } from '../../../../runtime-node/service/sweep/progress.js';

/** Each seed takes a second. */
function logOf(seeds: number, seconds: number, quiet = false): readonly string[] {
  const lines: string[] = [];
  let nowMs = 0;
  const stream = { isTTY: false, write: (line: unknown): boolean => lines.push(String(line)) > 0 };
  const progress = createProgress({ name: 'chat', seeds, seconds }, quiet, stream, () => nowMs);
  for (nowMs = 1_000; nowMs <= 1_000 * Math.min(seeds, seconds); nowMs += 1_000) progress.advance();
  progress.finish();
  return lines;
}

it('a log gets lines of a long sweep, at growing intervals', () => {
  expect(logOf(35, Infinity)).toEqual([
    'sweeping chat: 10/35 done  1.0 seeds/s  25 s left\n',
    'sweeping chat: 20/35 done  1.0 seeds/s  15 s left\n',
  ]);
  expect(logOf(Infinity, 15)).toEqual(['sweeping chat: 10 done  1.0 seeds/s  5 s left\n']);
});

it('a log gets nothing of a short or quiet sweep', () => {
  expect([...logOf(9, Infinity), ...logOf(35, Infinity, true)]).toEqual([]);
});
