/** Measures the rows of a suite: all on their small input, and then all on their large one. */

import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

import { cpuMs, untilQuiet } from './cpu.js';
import type { Row, Suite } from './row.js';

export const FACTOR = 10;
/** A shorter trial is repeated, because Linux counts in ticks. */
const LEAST_MS = 500;
const WARM_UP_MS = 1_000;
const TINY_SHARE = 1 / 100;

export interface Measured {
  readonly row: Row<never>;
  readonly smallMs: number;
  readonly largeMs: number;
}

export async function measure<Fixture>(suite: Suite<Fixture>): Promise<readonly Measured[]> {
  const folder = mkdtempSync(join(tmpdir(), 'wavetank-bench-'));
  const closers: (() => unknown)[] = [() => rmSync(folder, { recursive: true, force: true })];
  try {
    const fixture = await suite.open(folder, (close) => closers.unshift(close));
    let trials = 0;
    const costs = async (shareOf: (row: Row<Fixture>) => number, leastMs = LEAST_MS): Promise<number[]> => {
      const all = [];
      for (const row of suite.rows) {
        const size = Math.ceil(row.size * shareOf(row));
        all.push(size === 0 ? 0 : await costOf(row, { size, leastMs }, fixture, () => `t${(trials += 1)}`));
      }
      return all;
    };
    const tiny = (): Promise<number[]> => costs((row) => (row.startsCold ? TINY_SHARE : 0));
    // Noise only adds time, and a start-up that is taken as too long would look like growth.
    const starts = [await tiny(), await tiny()];
    // The compiler's work would hide the growth.
    await costs((row) => (row.startsCold ? 0 : 1), WARM_UP_MS);
    const [small, large] = [await costs(() => 1), await costs(() => FACTOR)];
    return suite.rows.map((row, i) => {
      const net = (all: readonly number[]): number =>
        (all[i] ?? 0) - Math.min(...starts.map((each) => each[i] ?? 0));
      return { row, smallMs: net(small), largeMs: net(large) };
    });
  } finally {
    for (const close of closers) await close();
  }
}

/** The mean of some trials, or NaN if one has failed. */
async function costOf<Fixture>(
  row: Row<Fixture>,
  { size, leastMs }: { readonly size: number; readonly leastMs: number },
  fixture: Fixture,
  nextId: () => string,
): Promise<number> {
  let [usedMs, trials] = [0, 0];
  async function timed<T>(work: () => T | Promise<T>): Promise<T> {
    if (trials === 0) await untilQuiet();
    const before = cpuMs();
    const result = await work();
    usedMs += cpuMs() - before;
    return result;
  }
  const what = `${row.name}, ${row.via}, N = ${size}`;
  try {
    for (; usedMs < leastMs; trials += 1) await row.run({ size, id: nextId(), timed }, fixture);
  } catch (error) {
    console.error(`${what}:`, error);
    process.exitCode = 1;
    return NaN;
  }
  console.error(`${what}: ${Math.round(usedMs / trials)} ms`);
  return usedMs / trials;
}
