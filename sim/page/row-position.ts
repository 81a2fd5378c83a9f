/** The step to which a row of a story leads, and the rows that a selected step marks. Both go by ids. */

import type { PageRow, RowChoice, Selection } from './protocol.js';

/** A fault or a remark is no step. */
export function isStep({ step, taken }: PageRow): boolean {
  return (step ?? taken) !== undefined;
}

export function positionOf({ step = 0, line = step, atUs, taken = 0, request = '' }: PageRow): Selection {
  return { n: line, ...(atUs !== undefined && { atUs }), taken, request };
}

/** The rows of line `n`, or those among them that are chosen. */
export function selectedRows(
  rows: readonly PageRow[],
  n: number,
  { taken = 0, request }: RowChoice = {},
): readonly PageRow[] {
  if (taken > 0) return rows.filter((row) => row.taken === taken);
  const own = rows.filter(
    (row) =>
      row.taken === undefined && (row.step === n || row.syncStep === n || row.folded?.includes(n) === true),
  );
  const chosen = own.filter((row) => (row.request ?? '') === request);
  return chosen.length > 0 ? chosen : own;
}
