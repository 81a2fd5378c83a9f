/**
 * Shows the progress of shrinking. A terminal gets a line that changes in place. A log gets a line now and then, and none for a
 * short search.
 */

import { performance } from 'node:perf_hooks';
import type { ShrinkProgress } from '../../../sim/shrink/shrink.js';
import { describeSize } from '../../../sim/shrink/size.js';
import { many } from '../../../sim/story/rows.js';
import { nameText, rewriteLine } from '../../adapter/support/terminal.js';

const PAUSE_MS = { terminal: 100, log: 10_000 };

export interface ShrinkDisplay {
  readonly show: (progress: ShrinkProgress) => void;
  /** Clears the line. */
  finish(): void;
}

export function createShrinkProgress(
  name: string,
  quiet: boolean,
  stream: Pick<NodeJS.WriteStream, 'write' | 'isTTY'> & { readonly columns?: number } = process.stderr,
  nowMs: () => number = () => performance.now(),
): ShrinkDisplay {
  let dueAt = stream.isTTY ? 0 : nowMs() + PAUSE_MS.log;
  return {
    show({ runs, pass, size }) {
      if (quiet || nowMs() < dueAt) return;
      dueAt = nowMs() + (stream.isTTY ? PAUSE_MS.terminal : PAUSE_MS.log);
      const text = `shrinking ${nameText(name)}: ${many(runs, 'run')}, ${describeSize(size)}; trying ${pass}`;
      // A line that wraps cannot be rewritten.
      if (stream.isTTY) rewriteLine(stream, text.slice(0, (stream.columns || Infinity) - 1));
      else stream.write(`${text}\n`);
    },
    finish() {
      if (!quiet && stream.isTTY) rewriteLine(stream, '');
    },
  };
}
