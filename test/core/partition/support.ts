/** Commands in few words, and a partition that applies them one after the other. */

import { logIndex, nodeId, revision, wallMs } from '../../../core/machine/units.js';
import type { Timestamp } from '../../../core/clock/hybrid-clock.js';
import {
  SetFlag,
  type Command,
  type DeleteOperation,
  type ExistsOperation,
  type ExtendOperation,
  type GetOperation,
  type KeyValueOutcome,
  type Expiry,
  type Operation,
  type PageOutcome,
  type ReadOperation,
  type RequestId,
  type ScanOperation,
  type SequenceTake,
  type SetOperation,
  type Trim,
  type Value,
} from '../../../core/operations/command.js';
import type { HoldOperation, HoldOutcome, SetFloorOperation } from '../../../core/operations/hold-command.js';
import type {
  AcquireLockOperation,
  ExtendLockOperation,
  GetLockOperation,
  LockOperation,
  LockOutcome,
  ReleaseLockOperation,
} from '../../../core/operations/lock-command.js';
import type { SequenceOperation, SequenceOutcome } from '../../../core/operations/sequence-command.js';
import type {
  TransactionOperation,
  TransactionOutcome,
} from '../../../core/operations/transaction-command.js';
import { NOTHING_SEPARATED, type Separated } from '../../../core/partition/contents.js';
import { NOTHING_AT_HAND } from '../../../core/partition/mvcc/archived-revisions.js';
import { recordsOfPage } from '../../../core/partition/mvcc/block-pages.js';
import { encodeVersions } from '../../../core/wire/records/archived-revisions.js';
import { answerRead } from '../../../core/partition/execute.js';
import {
  applyCommand,
  applyNothing,
  EMPTY_PARTITION,
  type Applied,
  type PartitionState,
} from '../../../core/partition/partition.js';
import { newRecords, versionsIn } from '../../../core/wire/records/history-records.js';
import { deepFreeze, pureStep } from '../support/pure.js';

export const bytes = (...values: number[]): Uint8Array => Uint8Array.from(values);

export interface SetConditions {
  readonly flags?: number;
  readonly compareValue?: Value;
  readonly compareRevision?: number;
  readonly expiresMs?: number;
}

export function set(key: string, value: Value, conditions: SetConditions = {}): SetOperation {
  return {
    type: 'Set',
    key,
    value,
    flags: conditions.flags ?? SetFlag.set,
    compareValue: conditions.compareValue ?? null,
    compareRevision: revision(conditions.compareRevision ?? 0),
    ...(conditions.expiresMs === undefined ? {} : { expiresMs: conditions.expiresMs }),
  };
}

export function remove(key: string): DeleteOperation {
  return { type: 'Delete', key };
}

export function prolong(key: string, expiresMs: number): ExtendOperation {
  return { type: 'Extend', key, expiresMs };
}

export function get(key: string, of: { revision?: number; at?: Timestamp } = {}): GetOperation {
  const { revision: wanted, at } = of;
  return {
    type: 'Get',
    key,
    ...(wanted === undefined ? {} : { revision: revision(wanted) }),
    ...(at === undefined ? {} : { at }),
  };
}

export function exists(key: string): ExistsOperation {
  return { type: 'Exists', key };
}

export function acquire(resource: string, owner: Uint8Array, expiresMs = 1000): AcquireLockOperation {
  return { type: 'AcquireLock', resource, owner, expiresMs };
}

export function extendLock(resource: string, owner: Uint8Array, expiresMs = 1000): ExtendLockOperation {
  return { type: 'ExtendLock', resource, owner, expiresMs };
}

export function release(resource: string, owner: Uint8Array): ReleaseLockOperation {
  return { type: 'ReleaseLock', resource, owner };
}

export function getLock(resource: string): GetLockOperation {
  return { type: 'GetLock', resource };
}

export function stamp(wall: number, counter = 0, node = 1): Timestamp {
  return { node: nodeId(node), wall: wallMs(wall), counter };
}

export interface Circumstances {
  readonly versionsPerBlock?: number;
  readonly requestId?: string;
  readonly basis?: number;
  readonly stampedAt?: Timestamp;
  readonly window?: number;
  readonly lapsed?: readonly Expiry[];
  readonly take?: SequenceTake;
  readonly trim?: Trim;
  readonly reclaim?: Command['reclaim'];
  readonly leavesPlaceholder?: true;
}

/** The outcomes of an operation's family. */
export type OutcomeOf<O extends Operation> = O extends ScanOperation
  ? PageOutcome
  : O extends LockOperation
    ? LockOutcome
    : O extends SequenceOperation
      ? SequenceOutcome
      : O extends HoldOperation | SetFloorOperation
        ? HoldOutcome
        : O extends TransactionOperation
          ? TransactionOutcome
          : KeyValueOutcome;

export type AppliedTo<O extends Operation> = Omit<Applied, 'outcome'> & { readonly outcome: OutcomeOf<O> };

/** A partition that a test drives: `state` is the newest one, and every apply is checked for purity. */
export interface PartitionUnderTest {
  state: PartitionState;
  apply<O extends Operation>(operation: O, circumstances?: Circumstances): AppliedTo<O>;
  read<O extends ReadOperation>(operation: O): OutcomeOf<O>;
  applyNothing(times?: number, window?: number): void;
}

/** A partition that drops the versions that do not fit into their entries. */
export function emptyPartition(): PartitionUnderTest {
  return partitionKeeping(NOTHING_SEPARATED, new Map());
}

/** A partition that archives versions in pages. The map has the bytes of the pages, by name. */
export function pagedPartition(
  kept = new Map<number, Uint8Array>(),
  apart: Partial<Separated> = {},
): PartitionUnderTest {
  return partitionKeeping({ ...NOTHING_SEPARATED, encodeVersions, ...apart }, kept);
}

function partitionKeeping(apart: Separated, kept: Map<number, Uint8Array>): PartitionUnderTest {
  const partition: PartitionUnderTest = {
    state: deepFreeze(EMPTY_PARTITION),
    apply<O extends Operation>(operation: O, circumstances: Circumstances = {}) {
      const index = logIndex(partition.state.applied + 1);
      const command: Command = {
        requestId: (circumstances.requestId ?? `request ${index}`) as RequestId,
        basis: logIndex(circumstances.basis ?? partition.state.applied),
        stampedAt: circumstances.stampedAt ?? stamp(1000 + index),
        operation,
        ...(circumstances.lapsed === undefined ? {} : { lapsed: circumstances.lapsed }),
        ...(circumstances.take === undefined ? {} : { take: circumstances.take }),
        ...(circumstances.trim === undefined ? {} : { trim: circumstances.trim }),
        ...(circumstances.versionsPerBlock && { versionsPerBlock: circumstances.versionsPerBlock }),
        ...(circumstances.reclaim === undefined ? {} : { reclaim: circumstances.reclaim }),
        ...(circumstances.leavesPlaceholder && { leavesPlaceholder: true }),
      };
      const window = circumstances.window ?? 1000;
      const applied = pureStep(
        (state: PartitionState, given: Command) => applyCommand(state, index, given, window, apart),
        partition.state,
        command,
      );
      partition.state = applied.state;
      for (const record of applied.pages ? newRecords(applied.pages) : [])
        kept.set(record.index, record.bytes);
      for (const value of applied.pages?.values ?? []) kept.delete(value.index);
      for (const { versions } of applied.pages?.removed ?? []) kept.delete(versions.index);
      return applied as AppliedTo<O>;
    },
    read<O extends ReadOperation>(operation: O) {
      const { outcome, lacks } = answerRead(partition.state, operation, {
        valueOf: (reference) => kept.get(reference.index) ?? NOTHING_AT_HAND.valueOf(reference),
        versionsOf: (page) => {
          const { blocks } = partition.state;
          if (!recordsOfPage(blocks, page).every(({ index }) => kept.has(index))) return undefined;
          const decoded = versionsIn(blocks, page, kept);
          return decoded.ok && decoded.value.length > 0 ? decoded.value : undefined;
        },
      });
      if (lacks === true) throw new Error('a page is gone that the state refers to');
      return outcome as OutcomeOf<O>;
    },
    applyNothing(times = 1, window = 1000) {
      for (let i = 0; i < times; i += 1) {
        partition.state = deepFreeze(
          applyNothing(partition.state, logIndex(partition.state.applied + 1), window),
        );
      }
    },
  };
  return partition;
}
