/**
 * Shows the progress of a sweep. A terminal gets a bar that changes in place. A log gets a line now and then, and none for a
 * short sweep.
 */

import { performance } from 'node:perf_hooks';
import { nameText, rewriteLine } from '../../adapter/support/terminal.js';

const WIDTH = 30;
const REDRAW_SECONDS = 0.1;
/** The pause between two lines of a log grows from `least` to `most`. */
const LOG_SECONDS = { least: 10, most: 60 } as const;

export interface Progress {
  advance(count?: number): void;
  /** Clears the bar. */
  finish(): void;
}

/** A limit that the sweep does not have is `Infinity`. */
export interface Goal {
  readonly name: string;
  readonly seeds: number;
  readonly seconds: number;
  /** How much of a budget is spent, from 0 to 1. */
  readonly share?: () => number;
  /** The unit that is counted. Default: seeds. */
  readonly unit?: string;
}

export function createProgress(
  goal: Goal,
  quiet: boolean,
  stream: Pick<NodeJS.WriteStream, 'write' | 'isTTY'> = process.stderr,
  nowMs: () => number = () => performance.now(),
): Progress {
  const startedAt = nowMs();
  let done = 0;
  let dueAt: number = stream.isTTY ? REDRAW_SECONDS : LOG_SECONDS.least;
  return {
    advance(more = 1) {
      done += more;
      const seconds = (nowMs() - startedAt) / 1_000;
      if (quiet || seconds < dueAt) return;
      dueAt = seconds + (stream.isTTY ? REDRAW_SECONDS : Math.min(seconds, LOG_SECONDS.most));
      const part = Math.min(1, Math.max(done / goal.seeds, seconds / goal.seconds, goal.share?.() ?? 0));
      const count = goal.seeds === Infinity ? done : `${done}/${goal.seeds}`;
      const [per, span] = done / seconds < 0.1 ? [60, 'min'] : [1, 's'];
      const figures = `${count} done  ${((per * done) / seconds).toFixed(1)} ${goal.unit ?? 'seeds'}/${span}  ${Math.round(seconds / part - seconds)} s left`;
      if (stream.isTTY)
        rewriteLine(stream, `[${'#'.repeat(Math.round(part * WIDTH)).padEnd(WIDTH, '.')}] ${figures}`);
      else stream.write(`sweeping ${nameText(goal.name)}: ${figures}\n`);
    },
    finish() {
      if (!quiet && stream.isTTY) rewriteLine(stream, '');
    },
  };
}
