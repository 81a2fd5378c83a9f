/** The progress of a long command. */

import { rewriteLine } from './terminal.js';

const REDRAW_MS = 100;

/** A line of figures that changes in place, on a terminal; nothing at all in a pipe. */
export interface Meter {
  /** @param text makes the line, from the seconds since the start; called only when it is drawn. */
  show(text: (seconds: number) => string): void;
  /** Clears the line. */
  finish(): void;
}

/** A progress display for work of unknown size. */
export function createMeter(quiet: boolean): Meter {
  const stream = process.stderr;
  const silent = quiet || !stream.isTTY;
  const startedAt = performance.now();
  let drawnAt = 0;
  return {
    show(text) {
      if (silent) return;
      const now = performance.now();
      if (now - drawnAt < REDRAW_MS) return;
      drawnAt = now;
      rewriteLine(stream, text(Math.max((now - startedAt) / 1_000, 0.001)));
    },
    finish() {
      if (!silent) rewriteLine(stream, '');
    },
  };
}
