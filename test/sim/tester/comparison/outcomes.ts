/** Outcomes of trials, written by hand. */

import type {
  Changes,
  Outcome,
  Row,
  Statement,
  TableChange,
} from '../../../../sim/tester/comparison/outcome.js';

export const NOW_MS = Date.parse('2030-01-01T00:00:00Z');

export function outcome(
  statuses: readonly number[],
  changes: Changes = {},
  more: Partial<Outcome> = {},
): Outcome {
  return {
    answers: statuses.map((status) => ({ status, isSuccess: status > 0 && status < 400, body: {} })),
    changes,
    statements: [],
    requests: [{ method: 'POST', path: '/', body: '', login: '' }],
    fromMs: NOW_MS,
    untilMs: NOW_MS + 1_000,
    newIds: [[900_000_001, 900_020_000]],
    isReached: true,
    ...more,
  };
}

/** New rows, with ids from the marked range. */
export function inserted(rows: readonly Row[], kind: TableChange['kind'] = 'table'): TableChange {
  return {
    kind,
    key: ['id'],
    removed: [],
    added: rows.map((row, place) => ({ id: 900_000_001 + place, ...row })),
  };
}

export function updated(before: Row, after: Row, kind: TableChange['kind'] = 'table'): TableChange {
  return { kind, key: ['id'], removed: [{ id: 1, ...before }], added: [{ id: 1, ...before, ...after }] };
}

export function statement(shape: string, more: Partial<Statement> = {}): Statement {
  const writes = !shape.startsWith('select');
  return {
    kind: 'sql',
    shape,
    tables: shape.split(' ').slice(1, 2),
    writes,
    commits: writes,
    when: 'in time',
    ...more,
  };
}
