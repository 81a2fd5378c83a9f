/** The bank's result: how much of a random sample of its mistakes the default sweep finds. `sample.json` has the last one. */

import { execFileSync } from 'node:child_process';
import { createHash } from 'node:crypto';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { ROOT } from './mutant.js';
import { intervalOf } from './statistics.js';

export const SAMPLE_SIZE = 80;
/** The budget of each mistake. */
export const SWEEP_SEEDS = 63;

export interface Sample {
  readonly commit: string;
  /** The text that seeds the choice of mistakes. */
  readonly draw: string;
  /** The number of mistakes from which they were drawn. */
  readonly bank: number;
  readonly seeds: number;
  /** `seed` is the first one that fails. A miss has none. */
  readonly mistakes: readonly { readonly id: string; readonly seed?: number; readonly property?: string }[];
}

const FILE = 'test/tools/bug-bank/sample.json';

/** The rank of a mistake depends only on its id and the draw. So a draw gives nearly the same sample of a bank that has grown. */
export function drawSample<Kind extends { readonly id: string }>(
  bank: readonly Kind[],
  size: number,
  draw: string,
): readonly Kind[] {
  const rankOf = ({ id }: Kind): string => createHash('sha256').update(`${draw} ${id}`).digest('hex');
  const lowest = new Set(bank.map(rankOf).sort().slice(0, size));
  return bank.filter((mistake) => lowest.has(rankOf(mistake)));
}

/** The commit that is checked out; undefined if the source differs from it, or is in no repository. */
export function cleanCommit(): string | undefined {
  const git = (...words: string[]): string =>
    execFileSync('git', words, { cwd: ROOT, encoding: 'utf8' }).trim();
  try {
    const changes = git('status', '--porcelain', '--', 'core', 'sim', 'runtime-node', 'test', `:!${FILE}`);
    return changes === '' ? git('rev-parse', '--short=8', 'HEAD') : undefined;
  } catch {
    return undefined;
  }
}

export function readSample(): Sample {
  return JSON.parse(readFileSync(join(ROOT, FILE), 'utf8')) as Sample;
}

/** Each mistake has one line. */
export function writeSample(sample: Sample): void {
  writeFileSync(join(ROOT, FILE), `${JSON.stringify(sample).replaceAll('{"id":', '\n  {"id":')}\n`);
}

export function describeSample({ commit, draw, bank, seeds, mistakes }: Sample): string {
  const size = mistakes.length;
  const found = mistakes.filter(({ seed }) => seed !== undefined).length;
  const percent = (share: number): number => Math.round(100 * share);
  return [
    '| mistake | first seed | found by |',
    '|---|---:|---|',
    ...mistakes.map(({ id, seed, property }) => `| \`${id}\` | ${seed ?? 'none'} | ${property ?? '–'} |`),
    '',
    `At commit ${commit}, a default sweep of ${seeds} seeds finds ${found} of ${size} mistakes (${percent(found / size)} %).`,
    `They are a random sample of ${bank} (--draw ${draw}).`,
    `For the whole bank that means ${intervalOf(found, size).map(percent).join(' to ')} %, with a confidence of 95 %.`,
  ].join('\n');
}
