import { describe, expect, it } from 'vitest';
import type { Action, ProgramRun, Request } from '../../../../sim/tester/processes/story/actions.js';
import {
  compareTables,
  MAX_CHANGED_ROWS,
  MAX_TABLE_ROWS,
  type Table,
} from '../../../../sim/tester/processes/story/changed-rows.js';
import {
  linesAt,
  MAX_COMMITS,
  MAX_WRITES,
  requestAt,
} from '../../../../sim/tester/processes/story/selected.js';
import { entryAt } from '../../../../sim/story/rows.js';

const numbered = (count: number) => Array.from({ length: count }, (_, i) => [String(i), '0']);

describe('the rows that a commit changes', () => {
  const compare = (before: Table['rows'], after: Table['rows'], key = ['id']) => {
    const tablesOf = (rows: Table['rows']) => new Map([['seats', { columns: ['id', 'free'], key, rows }]]);
    return compareTables(tablesOf(before), tablesOf(after));
  };

  it('are paired by the primary key', () => {
    const { tables } = compare(numbered(3), [
      ['0', '0'],
      ['1', null],
      ['3', '0'],
    ]);

    expect(tables[0]?.rows).toEqual([
      { before: ['2', '0'] },
      { before: ['1', '0'], after: ['1', 'null'] },
      { after: ['3', '0'] },
    ]);
  });

  it('count a second equal row, and leave out a table without a change', () => {
    expect(compare(numbered(1), [...numbered(1), ...numbered(1)], []).tables[0]?.rows).toEqual([
      { after: ['0', '0'] },
    ]);
    expect(compare(numbered(2), numbered(2).reverse())).toEqual({ tables: [], notes: [] });
  });

  it('show a change far inside a long value', () => {
    const long = (state: string) => [['0', `${'a'.repeat(500)}${state}${'z'.repeat(500)}`]];

    const [row] = compare(long('draft'), long('published')).tables[0]?.rows ?? [];

    expect(row?.before?.[1]).toMatch(/^…a+draftz+…$/);
    expect(row?.after?.[1]).toMatch(/^…a+publishedz+…$/);
  });

  it('are bounded, and a table that is too large is named', () => {
    expect(compare([], numbered(MAX_CHANGED_ROWS + 3)).tables).toMatchObject([{ more: 3 }]);
    expect(compare([], numbered(MAX_TABLE_ROWS + 1))).toEqual({
      tables: [],
      notes: [`seats is not compared, because it has more than ${MAX_TABLE_ROWS} rows.`],
    });
  });
});

describe('the request of a step', () => {
  const [a, b] = ['A', 'B'].map((label) => ({ label, client: 'client 1' }) as Request);
  function write(step: number, cause: Request | undefined, isCommitted: boolean): Action {
    const action: Action = {
      kind: 'statement',
      entry: { ...entryAt(step, step, 'server#1', ['update']), step },
      title: 'update',
      values: [],
      host: 'server',
      cause,
      lines: [`${cause?.label}.ts:${step}`],
      accesses: [{ store: 'table', name: 'seats', reads: false, writes: true, where: {} }],
      sql: {
        shape: 'update',
        isInTransaction: false,
        state: { type: 'Done', tag: 'UPDATE', rows: 1, firstRows: [], mayHaveCommitted: isCommitted },
      },
    };
    return isCommitted ? Object.assign(action, { committedBy: action }) : action;
  }
  const runOf = (actions: readonly Action[]) => ({ actions }) as ProgramRun;
  const commitOf = (_host: string, step: number) => ({ step, tables: [], notes: [] });

  it('is the chosen one, if the step has rows of two', () => {
    const run = runOf([write(1, a, true), write(1, b, true)]);

    expect(requestAt(run, 1, 'B', commitOf)?.label).toBe('B');
    expect(linesAt(run, 1, 'B')).toEqual([{ file: 'B.ts', line: 1 }]);
    expect(requestAt(run, 1, 'C', commitOf)?.label).toBe('A');
  });

  it('has a bounded number of commits, from the step on, and of writes that were not committed', () => {
    const run = runOf(Array.from({ length: 40 }, (_, i) => write(i + 1, a, i < 20)));

    const { commits = [], writes = [], more } = requestAt(run, 7, undefined, commitOf) ?? {};

    expect(commits.map(({ step }) => step)).toEqual([7, 8, 9, 10]);
    expect(writes.filter(({ isCommitted }) => !isCommitted)).toHaveLength(MAX_WRITES);
    expect(more).toBe(40 - MAX_COMMITS - MAX_WRITES);
  });
});
