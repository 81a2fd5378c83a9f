/** `readline` is Node's own. Only its private method that reads the clock is wrapped. */

import { Interface } from 'node:readline';
import { override, type Override } from '../node/builtins/override.js';
import { current } from '../node/process.js';
import { assume } from './imitation.js';

const times = new WeakMap<object, number>();

/**
 * `readline` joins a CR and a later LF if they are at most `crlfDelay` apart by the real clock. So we decide by the simulated
 * clock, and set `crlfDelay` to force that result.
 */
export function lineOverrides(): Override[] {
  const base = Object.getPrototypeOf(Interface.prototype) as { crlfDelay: number };
  function write(real: (data: unknown) => unknown, lines: typeof base, data: unknown): unknown {
    const { crlfDelay } = lines;
    const now = current().clock.loopMs;
    lines.crlfDelay = now - (times.get(lines) ?? now) <= crlfDelay ? Infinity : -Infinity;
    times.set(lines, now);
    try {
      return real(data);
    } finally {
      lines.crlfDelay = crlfDelay;
    }
  }
  const keys = Object.getOwnPropertySymbols(base).filter(({ description }) => description === '_normalWrite');
  assume(keys.length === 1, 'readline has one private method _normalWrite');
  return [
    override(Interface.prototype as unknown as typeof base, '_normalWrite', write),
    ...keys.map((key) => override(base, key, write)),
  ];
}
