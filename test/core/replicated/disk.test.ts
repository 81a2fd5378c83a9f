/** A node stops if its disk breaks the contract. */

import { expect, it } from 'vitest';
import { monotonicMs, wallMs, writeNumber } from '../../../core/machine/units.js';
import { codeIn } from '../../../core/replicated/carried.js';
import { createReplicatedMachine } from '../../../core/replicated/machine.js';
import type { ReplicatedState } from '../../../core/replicated/state.js';
import { defined } from '../../support/defined.js';
import { handCluster, map } from './cluster.js';

it.each([
  ['its identity', 'self', 0, 'not the member to which it belongs'],
  ['a record within the log', 'log/', -2, 'of the log is missing'],
  ['the end of the log', 'log/', -1, 'was applied, but the stored log ends at'],
])('a node that has lost %s does not start', (_, prefix, place, reason) => {
  const cluster = handCluster();
  for (const value of [1, 2]) cluster.ask({ command: ['a', value] });
  cluster.run(3_000);
  const disk = defined(cluster.disks.get(1));

  disk.delete(defined([...disk.keys()].filter((key) => key.startsWith(prefix)).at(place)));

  expect(() => cluster.start(1)).toThrow(reason);
});

it.each([
  ['Part', { generation: -1 }, 'parts, but 0 are stored'],
  ['Part', { number: 7 }, 'part 7 of the snapshot is stored in place of part 0'],
  ['Log', { firstIndex: 99 as never }, 'the log has a gap before index 99'],
])('a node whose record %s has %o does not start', (type, change, reason) => {
  const cluster = handCluster();
  cluster.ask({ command: ['a', 1] });
  const disk = defined(cluster.disks.get(1));

  for (const [key, record] of disk) if (record.type === type) disk.set(key, { ...record, ...change });

  expect(() => cluster.start(1)).toThrow(reason);
});

function afterReport(state: ReplicatedState, write: number): ReplicatedState {
  const machine = createReplicatedMachine({
    code: defined(codeIn(map)),
    node: 1,
    founders: state.founders,
    host: state.host,
  });
  const now = { monotonic: monotonicMs(3_000), wall: wallMs(3_000) };
  return machine.step(state, {
    now,
    entropy: 0,
    events: [{ type: 'WriteCompleted', write: writeNumber(write) }],
  }).state;
}

it('a write cannot be durable before it is issued', () => {
  const state = handCluster().state(1);

  expect(() => afterReport(state, state.lastWrite + 1)).toThrow('were issued');
});

it('a late report of an earlier write changes nothing', () => {
  const state = handCluster().state(1);

  expect(afterReport(state, state.durableWrite - 1).durableWrite).toBe(state.durableWrite);
});
