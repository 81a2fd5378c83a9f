/** The rows of a report before its selection. It imports no code, so the browser can load it. */

import type { FailureReport } from './report.js';
import type { StoryRow } from './rows.js';

/** A report need not store them if they equal its `rows`. */
export function allRowsOf({ rows, verbose }: FailureReport): readonly StoryRow[] {
  return verbose.rows ?? rows;
}
