import { expect, it } from 'vitest';

import { mapGet } from '../../../core/collections/ordered-map.js';
import {
  applyCommand,
  EMPTY_PARTITION,
  KeyValueCode,
  logIndex,
  type Command,
  type Operation,
} from '../../../core/index.js';
import { stamp } from '../backup/made-up.js';
import { ask, pass } from '../node/kept-apart.js';
import { call } from '../node/operations.js';
import { groupOf, startNode, startReadyNode, type TestNode } from '../node/support.js';

const SET = {
  type: 'Set',
  key: 'a',
  value: Uint8Array.of(1),
  flags: 0,
  compareValue: null,
  compareRevision: 0,
} as Operation;

function write(node: TestNode, requestId: string): void {
  ask(node, { ...call(SET), requestId } as ReturnType<typeof call>);
  pass(node, 0);
}

it('a restart with other settings applies the log as before, and the next command changes them', () => {
  const node = startReadyNode({ retryWindow: 4, hotRevisions: 3 });
  // The last write repeats the first one after its record is gone, so it takes effect again.
  for (const id of ['first', 'b', 'c', 'd', 'e', 'f', 'first']) write(node, id);
  const before = groupOf(node.state, 1).partition;

  const options = { retryWindow: 1_000, hotRevisions: 1, separateValuesFrom: 1 };
  const restarted = startNode({ options, stored: node.stored, incarnation: 'second' });
  pass(restarted, 3_000);
  const replayed = mapGet(groupOf(restarted.state, 1).partition.keys, 'a');
  write(restarted, 'g');

  expect(mapGet(before.keys, 'a')?.revision).toBe(6);
  expect(replayed?.revision).toBe(6);
  expect(replayed?.history).toHaveLength(3);
  expect(groupOf(restarted.state, 1).partition.parameters).toEqual({ retryWindow: 1_000, hotRevisions: 1 });
});

it('a window that has grown refuses a late copy of a command whose record the smaller one has removed', () => {
  let state = EMPTY_PARTITION;
  const apply = (requestId: string, basis: number, retryWindow?: number) => {
    const parameters = retryWindow === undefined ? undefined : { retryWindow };
    const command = { requestId, basis, stampedAt: stamp(1), operation: SET, parameters } as Command;
    const applied = applyCommand(state, logIndex(state.applied + 1), command, 1_000);
    ({ state } = applied);
    return applied.outcome.code;
  };
  apply('first', 0, 2);
  for (const id of ['b', 'c', 'd']) apply(id, state.applied);
  apply('e', state.applied, 1_000);

  expect(apply('first', 0)).toBe(KeyValueCode.mustRetry);
});
