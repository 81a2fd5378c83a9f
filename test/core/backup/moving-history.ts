/** The logs of a cluster with one hashed partition, in which the key space "s" is split twice and merged once while it is written. */

import {
  applyCommand,
  EMPTY_PARTITION,
  groupId,
  logIndex,
  type Command,
  type Operation,
  type PartitionState,
} from '../../../core/index.js';
import { utf8Bytes } from '../../../core/data/utf8.js';
import type { KeySpan } from '../../../core/keys/key-span.js';
import { answerRead } from '../../../core/partition/execute.js';
import { FIRST_CURSOR, type RangeOutcome } from '../../../core/operations/range-command.js';
import { changeOf, mapIn, mapVersion, type MapChange } from '../../../core/placement/partition-map.js';
import { routeKey } from '../../../core/placement/routing.js';
import { stamp } from './made-up.js';

export const GROUPS = [0, 1, 2, 3].map(groupId);
/** "s" itself is in the space, and "s/4/x" sorts within it but is not. */
export const KEYS = ['s', 's/1', 's/3', 's/4', 's/4/x', 's/5', 's/6', 't'];

/** The cluster after some entries. */
export interface Moment {
  /** By group. */
  readonly states: readonly PartitionState[];
  /** The newest revision of each key. */
  readonly revisions: ReadonlyMap<string, number>;
}

/** By group. */
export const LOGS: readonly Command[][] = GROUPS.map(() => []);
export const MOMENTS: Moment[] = [];

let states: readonly PartitionState[] = GROUPS.map(() => EMPTY_PARTITION);
const revisions = new Map<string, number>();
const map = () => mapIn(1, states[0]);

function append(group: number, operation: object): void {
  const state = states[group] as PartitionState;
  const { applied: basis } = state;
  const command = { requestId: `r${MOMENTS.length}`, basis, stampedAt: stamp(MOMENTS.length + 1), operation };
  const applied = applyCommand(state, logIndex(basis + 1), command as Command, 1_000);
  if (applied.outcome.code !== 0) throw new Error(`refused: ${JSON.stringify(operation)}`);
  const { type, key } = operation as Operation & { key: string };
  if (type === 'Set') revisions.set(key, (revisions.get(key) ?? -1) + 1);
  LOGS[group]?.push(command as Command);
  states = states.with(group, applied.state);
  MOMENTS.push({ states, revisions: new Map(revisions) });
}

function write(...keys: string[]): void {
  const plain = { type: 'Set', value: utf8Bytes('v'), flags: 0, compareValue: null, compareRevision: 0 };
  for (const key of keys) append(routeKey(map(), key), { ...plain, key });
}

const change = (what: object): void => append(0, changeOf(map(), what as MapChange));
const span = (start: string, end: string): KeySpan => ({ keySpace: 's', start, end });
const range = (start: string, end: string, partition: number) => ({
  ...span(start, end),
  partition,
  generation: 1,
});

function moveRange(kind: string, moved: KeySpan, source: number, target: number, cutover: object): void {
  const move = mapVersion(map()) + 1;
  const planned = { number: move, kind, span: moved, source, target, phase: 'copying', reason: '' };
  const record = {
    id: target,
    generation: 1,
    founders: [1, 2, 3],
    foundedIn: 0,
    replicas: [],
    replicationFactor: 0,
    leader: 0,
    reason: '',
  };
  const step = (group: number, type: string, rest = {}): void =>
    append(group, { type, group, move, ...rest });
  const copy = (limit: number): void => {
    const state = states[source] as PartitionState;
    const read = {
      type: 'ExportRange',
      group: groupId(source),
      move,
      part: 'keys',
      since: logIndex(0),
    } as const;
    const { batch } = answerRead(state, { ...read, cursor: FIRST_CURSOR, limit }).outcome as RangeOutcome;
    step(target, 'ImportRange', { ...batch, sourceIndex: state.applied });
  };
  const isSplit = kind === 'split';
  change({
    head: { move: planned, ...(isSplit && { nextPartition: target + 1 }) },
    partitions: isSplit ? [record] : [],
  });
  step(source, 'BeginSending', { span: moved });
  step(target, 'BeginReceiving', { span: moved, isExclusive: isSplit });
  copy(1);
  write(moved.start, 't');
  step(source, 'FreezeRange');
  copy(100);
  step(source, 'CedeRange', { other: target });
  step(target, 'ActivateRange', { other: source, at: states[source]?.lastModified });
  change({ head: { move: { ...planned, phase: 'purging' }, lastMove: move }, ...cutover });
  write(moved.start, 's/1');
  if (isSplit) step(source, 'PurgeRange', { cursor: FIRST_CURSOR, limit: 100 });
  change({ head: { move: undefined } });
}

change({ ranges: [range('', '', 1)] });
write(...KEYS);
moveRange('split', span('s/3', ''), 1, 2, { ranges: [range('', 's/3', 1), range('s/3', '', 2)] });
moveRange('split', span('s/5', ''), 2, 3, { ranges: [range('s/3', 's/5', 2), range('s/5', '', 3)] });
moveRange('merge', span('s/3', 's/5'), 2, 1, {
  ranges: [range('', 's/5', 1)],
  removedRanges: [span('s/3', 's/5')],
});
change({ removedPartitions: [2] });
write(...KEYS);

/** From here on, all keys exist. */
export const FIRST_FULL = KEYS.length;
