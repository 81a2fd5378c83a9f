/**
 * The reports of the last half hour, for a page that is opened after an incident. It has each report with a change, and one for every
 * ten seconds, which is the time that a report's rates cover. A large cluster gets fewer reports, and not a shorter time.
 */

import { changesOf } from '../../../sim/live/changes.js';
import type { LiveReport } from '../../../sim/live/report.js';
import { WINDOW_SECONDS } from './traffic.js';

export interface History {
  add(report: LiveReport): void;
  /** The kept reports with a higher `uptimeMs`, as a JSON list. */
  after(uptimeMs: number): string;
}

interface Kept {
  readonly uptimeMs: number;
  readonly hasChange: boolean;
  /** Outside of the heap, whose size decides when the node refuses writes. */
  readonly json: Buffer;
}

const KEPT_MS = 30 * 60_000;
const MAX_BYTES = 8 << 20;
/** A report with a change is dropped only for a gap that is this many times shorter. */
const WEIGHT_OF_CHANGE = 100;

export function createHistory(maxBytes: number = MAX_BYTES): History {
  const kept: Kept[] = [];
  let last: LiveReport | undefined;
  const bytes = (): number => kept.reduce((sum, { json }) => sum + json.length, 0);
  return {
    add(report) {
      const { uptimeMs } = report;
      const hasChange = last !== undefined && changesOf(last, report).length > 0;
      if (last !== undefined && !hasChange && uptimeMs - last.uptimeMs < WINDOW_SECONDS * 1_000) return;
      last = report;
      kept.push({ uptimeMs, hasChange, json: Buffer.from(JSON.stringify(report)) });
      while ((kept[0]?.uptimeMs ?? Infinity) < uptimeMs - KEPT_MS) kept.shift();
      while (bytes() > maxBytes) kept.splice(leastMissed(kept), 1);
    },
    after: (uptimeMs) =>
      `[${kept.flatMap((one) => (one.uptimeMs > uptimeMs ? one.json.toString() : [])).join()}]`,
  };
}

/** The place of the report whose loss leaves the shortest gap. The oldest and the newest go last. */
function leastMissed(kept: readonly Kept[]): number {
  const losses = kept.map(({ hasChange }, i) => {
    const gapMs = (kept[i + 1]?.uptimeMs ?? Infinity) - (kept[i - 1]?.uptimeMs ?? -Infinity);
    return hasChange ? gapMs * WEIGHT_OF_CHANGE : gapMs;
  });
  return losses.indexOf(Math.min(...losses));
}
