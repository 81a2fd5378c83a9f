/** Each feature through each interface, on a small input and on one ten times as large. It marks what grows faster than its job. */

import type { Section } from '../table.js';
import { CALLS } from './calls.js';
import { CHECKS } from './checks.js';
import { FRAMEWORK } from './framework.js';
import { KEYS } from './keys.js';
import { MACHINES } from './machines.js';
import { FACTOR, measure, type Measured } from './measure.js';
import { OPERATIONS } from './operations.js';
import type { Suite } from './row.js';
import { TRACES } from './traces.js';

const SUITES: readonly Suite<unknown>[] = [KEYS, CALLS, OPERATIONS, FRAMEWORK, MACHINES, TRACES, CHECKS];
const ALLOWED = { constant: 1, linear: FACTOR };
/** For noise, caches and a logarithm. */
const TOLERANCE = 1.5;

/** @param texts only rows whose name or interface contains one of these. */
export async function benchWide(texts: readonly string[] = ['']): Promise<Section> {
  const measured: Measured[] = [];
  for (const suite of SUITES) {
    const rows = suite.rows.filter(({ name, via }) => texts.some((text) => `${name}, ${via}`.includes(text)));
    if (rows.length > 0) measured.push(...(await measure({ ...suite, rows })));
  }
  if (measured.length === 0) throw new Error(`no row of wide contains "${texts.join('" or "')}"`);
  return {
    title: 'Growth of the CPU time, for an input that is ten times as large',
    columns: ['', 'interface', 'small N', 'large N', 'small ms', 'large ms', 'growth', 'job', ''],
    rows: measured.map(({ row: { name, via, size, job }, smallMs, largeMs }) => {
      const growth = largeMs / smallMs;
      const mark = Number.isNaN(growth) ? 'failed' : growth > TOLERANCE * ALLOWED[job] ? 'faster' : '';
      const costs = [smallMs, largeMs].map(Math.round);
      return [name, via, size, FACTOR * size, ...costs, growth.toFixed(1), job, mark];
    }),
    notes: [
      'The time is that of all processes, with the client. For a command or a page, the time for a tiny input is subtracted.',
      `A constant job allows a growth of 1, and a linear one ${FACTOR}. "faster" marks more than ${TOLERANCE} times that.`,
    ],
  };
}
