/** What the notes in a backup store change about the next restore. */

import { expect, it } from 'vitest';

import {
  planRestore,
  withNote,
  type RestoreChoices,
  type RestoreNote,
} from '../../../core/backup/restore-plan.js';
import { nodeId } from '../../../core/index.js';
import { addBackup, refusalOf } from './made-up.js';

function backupStore(): (choices: Pick<RestoreChoices, 'token' | 'node' | 'skip'>) => number | undefined {
  const same = {
    chain: [addBackup(new Map(), 100, null, [])] as const,
    timeMs: 100,
    voters: [1, 2, 3].map(nodeId),
  };
  let notes: readonly RestoreNote[] = [];
  return (choices) => {
    const { plan, note } = planRestore(
      { ...same, ...choices },
      { sequences: new Map(), longestLeaseMs: 0 },
      notes,
    );
    notes = withNote(notes, note);
    return plan.skip;
  };
}

it('the computers of one restore skip alike, and the next restore skips beyond them', () => {
  const restore = backupStore();

  expect([1, 2, 3].map((node) => restore({ token: 'a', node, skip: 5 }))).toEqual([5, 5, 5]);
  expect(restore({ token: 'b', skip: 0 })).toBe(0);
  expect(restore({ token: 'c', node: 1, skip: 5 })).toBe(10);
});

it.each([undefined, 0])('a node is restored only once with one token (skip: %s)', (skip) => {
  const restore = backupStore();
  for (const node of [1, 2]) restore({ token: 'a', node, skip });

  for (const node of [1, 2])
    expect(refusalOf(() => restore({ token: 'a', node, skip }))).toMatch(/^TargetConflict: .*new token/);
});
