import { expect, it } from 'vitest';

import { groupId, logIndex, nodeId, wallMs } from '../../../core/machine/units.js';
import {
  KeyValueCode,
  type Command,
  type Named,
  type Operation,
  type RequestId,
} from '../../../core/operations/command.js';
import type { JoinableOperation, TransactionId } from '../../../core/operations/transaction-command.js';
import { applyCommand, EMPTY_PARTITION, type PartitionState } from '../../../core/partition/partition.js';
import { exportRetries } from '../../../core/partition/ranges/export-retries.js';
import { findRetry, forEachRetryAfter } from '../../../core/partition/retry-table.js';
import { decodeCommand, encodeCommand } from '../../../core/wire/operations/command.js';
import { RETRY_CODEC } from '../../../core/wire/records/retry-blocks.js';
import {
  decodeChunk,
  encodeChunk,
  FIRST_CHUNK,
  NO_CHUNKS,
  wholeState,
} from '../../../core/wire/records/snapshot-chunk.js';
import { bytes, set } from './support.js';
import { atOnce, commit, decide, prepareHere, put, txn } from './transaction-support.js';
import { storedOperation } from '../../../core/operations/stored-forms.js';

const WINDOW = 640;
const group = groupId(1);
const APART = { separateFrom: 1 << 20, retryCodec: RETRY_CODEC };

function commandOf({ applied }: PartitionState, operation: Operation, basis = applied): Command {
  const stampedAt = { node: nodeId(1), wall: wallMs(1_000 + applied), counter: 0 };
  return { requestId: `n:${applied}:run` as RequestId, basis, stampedAt, operation };
}

const apply = (state: PartitionState, operation: Operation, basis = state.applied) =>
  applyCommand(state, logIndex(state.applied + 1), commandOf(state, operation, basis), WINDOW, APART);

const joinWrites = (operations: readonly Named[]) => storedOperation({ type: 'Batch', group, operations });

const joined = (...operations: readonly JoinableOperation[]) =>
  joinWrites(operations.map((operation) => ({ operation })));

/** Applies entries with ten writes each. The id of a write is its entry's index and its place. */
function afterEntries(count: number, from = EMPTY_PARTITION): PartitionState {
  let state = from;
  for (let entry = 0; entry < count; entry += 1) {
    const writes = Array.from({ length: 10 }, (_, i) => ({
      requestId: `${state.applied + 1}-${i}` as RequestId,
      operation: set(`x/${i}`, bytes(i)),
    }));
    ({ state } = apply(state, joinWrites(writes)));
  }
  return state;
}

function throughSnapshot(state: PartitionState): PartitionState {
  const read = decodeChunk(NO_CHUNKS, encodeChunk(state, FIRST_CHUNK, 1 << 24).bytes);
  if (!read.ok) throw new Error(read.reason);
  return wholeState(read.value) as PartitionState;
}

const codesOf = ({ outcome }: ReturnType<typeof apply>) =>
  outcome.family === 'transaction' ? outcome.joined?.map((answer) => answer.outcome.code) : undefined;

const indexOf = ({ retries }: PartitionState, id: string) =>
  findRetry(retries, id as RequestId, RETRY_CODEC)?.index;

it('the retry table counts joined writes towards its window', () => {
  const state = afterEntries(500);

  let records = 0;
  forEachRetryAfter(state.retries, 0, RETRY_CODEC, () => (records += 1) > 0);
  expect(records * 10).toBeGreaterThanOrEqual(WINDOW);
  expect(records * 10).toBeLessThanOrEqual(WINDOW * 1.05);
  expect(state.retries.count?.marks.length).toBeLessThanOrEqual(66);
  expect(state.retries.indexOf.size).toBeLessThan(100);
  expect(['437-9', '500-3', '430-0'].map((id) => indexOf(state, id))).toEqual([437, 500, undefined]);
});

it('a request is refused once its record may be gone, although few entries came between', () => {
  const state = afterEntries(100);

  const codes = [30, 40].map((basis) => apply(state, set('k', null), logIndex(basis)).outcome.code);

  expect(codes).toEqual([KeyValueCode.mustRetry, KeyValueCode.set]);
});

it('a replica that began with a snapshot remembers and forgets the same requests', () => {
  const state = afterEntries(100);

  const [one, other] = [state, throughSnapshot(state)].map((from) => afterEntries(30, from));

  expect(other?.retries.forgotten).toBe(one?.retries.forgotten);
  expect(other?.digest).toBe(one?.digest);
  expect(indexOf(other as PartitionState, '90-4')).toBe(90);
});

it('the ids of joined writes move with their range', () => {
  const { retries } = afterEntries(2);
  const span = { keySpace: 'x', start: 'x/3', end: 'x/5' };
  const request = { since: 0, cursor: { name: '', number: 0 }, limit: 100 };

  const exported = exportRetries(retries, span, request as never, RETRY_CODEC);

  expect(exported.retries.map(({ requestId }) => requestId)).toEqual(['1-3', '1-4', '2-3', '2-4']);
});

const transaction = (name: string) => ({ group, transaction: name as TransactionId });
const prepare = (name: string, key: string): JoinableOperation => ({
  type: 'Prepare',
  ...transaction(name),
  anchor: groupId(2),
  writes: [{ type: 'Set', key, value: null, revisions: 1 }],
  reads: [],
});
const settle = (name: string): JoinableOperation => ({
  type: 'Settle',
  ...transaction(name),
  decision: { type: 'Commit', at: { node: nodeId(1), wall: wallMs(5_000), counter: 0 } },
});

it('an entry changes a key at most once', () => {
  const { state } = apply(EMPTY_PARTITION, joined(prepare('t', 'a')));

  const applied = apply(
    state,
    joined(settle('t'), set('a', null), set('b', null), set('b', null), prepare('u', 'c'), settle('u')),
  );

  expect(codesOf(applied)).toEqual([0, 101, 0, 101, 7, 101]);
  expect(applied.executed).toHaveLength(3);
});

it('all records that an entry closes are kept, and forgotten later', () => {
  const { state } = apply(EMPTY_PARTITION, joined(settle('t'), settle('u'), settle('v')));

  const sizes = [state, throughSnapshot(state)].flatMap((from) =>
    [from, afterEntries(70, from)].map(({ transactions }) => transactions.closed.size),
  );

  expect(sizes).toEqual([3, 0, 3, 0]);
});

it('a joined command is read as it was written, its values are copies, and damaged bytes never throw', () => {
  const value = new Uint8Array(100);
  const writes = [
    { requestId: 'id' as RequestId, operation: set('a', value) },
    {},
    { operation: prepare('t', 'b') },
  ];
  const command = commandOf(EMPTY_PARTITION, joinWrites([...writes, { operation: set('c', value) }]));
  const payload = encodeCommand(command);

  const read = decodeCommand(payload);

  expect(read).toEqual({ ok: true, value: command });
  expect(read).toHaveProperty('value.operation.joined.0.operation.value.buffer.byteLength', 100);
  for (let at = 0; at < payload.length; at += 1)
    for (const flip of [1, 0x10, 0x80])
      expect(decodeCommand(payload.with(at, (payload[at] as number) ^ flip))).toHaveProperty('ok');
});

it('a partition that sends a range notes what joined writes change in it', () => {
  const span = { keySpace: 'x', start: '', end: '' };
  const { state } = apply(EMPTY_PARTITION, { type: 'BeginSending', group, move: 1, span });

  const after = apply(state, joined(set('x/a', null), set('y/b', null), set('x/c', null))).state;

  expect(after.ownership?.changed.size).toBe(2);
});

it('a joined commit that is too old does not close the record that it was to finish', () => {
  let state = EMPTY_PARTITION;
  for (const step of [
    {
      ...prepareHere('earlier', { writes: [put('a', bytes(1))] }),
      participants: [{ group }, { group: groupId(2) }],
    },
    decide('earlier', commit({ node: nodeId(1), wall: wallMs(5_000), counter: 0 })),
  ])
    ({ state } = apply(state, step));
  while (state.applied <= WINDOW) ({ state } = apply(state, set('x', bytes(0))));
  const late = { ...atOnce('late', { writes: [put('b', bytes(2))] }), finishes: txn('earlier') };
  const openAfter = (since: number): number =>
    apply(state, joined({ ...late, since: logIndex(since) })).state.transactions.open.size;

  expect([openAfter(1), openAfter(state.applied)]).toEqual([1, 0]);
});
