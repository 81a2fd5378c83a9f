/**
 * Tracks which separated values (`partition/value-reference.ts`) are in memory, and which are on the disk.
 *
 * Invariant: every value to which a state in memory or on the disk refers is in memory, or its record is durable.
 * `value-writer.ts` maintains this, and `value-reading.ts` relies on it. All of this is local to a node: no replicated decision
 * depends on where a value is.
 */

import { emptyFifo, type Fifo } from '../../collections/fifo.js';
import { emptyRadixArray, radixGet, radixSet, type RadixArray } from '../../collections/radix-array.js';
import type { Leaf, Page } from '../../collections/tree-node.js';
import { present } from '../../machine/assert.js';
import {
  writeNumber,
  type GroupId,
  type LogIndex,
  type MonotonicMs,
  type NodeId,
  type WriteNumber,
} from '../../machine/units.js';
import type { ReplyAddress } from '../../messages/execution.js';
import type { RecordAsk } from '../../messages/repair.js';
import type { ReadOperation } from '../../operations/command.js';
import type { ValueReference } from '../../operations/entries.js';
import { CHECKPOINT_NOW } from '../../partition/dead/erase.js';
import type { Slots } from '../../partition/mvcc/version-blocks.js';
import type { PartitionState } from '../../partition/partition.js';

export interface ValueStore {
  /** By group id; the groups that ever had a separated value. */
  readonly groups: RadixArray<GroupValues>;
  /** The bytes of all values in memory, and of the values whose write has not been requested yet. */
  readonly heldBytes: number;
  readonly unwrittenBytes: number;
  /** The values in memory whose records are durable, by their last use: the first one is dropped first. */
  readonly byUse: RadixArray<ValuePlace>;
  readonly nextUse: number;
  /** The values that are being written, in the order of the writes. */
  readonly writing: Fifo<ValuesWriting>;
  /** Reads of the disk that are under way, by their number. */
  readonly loads: RadixArray<ValueLoad>;
  readonly nextLoad: number;
  /** The waits for these reads, by wait number. */
  readonly waits: RadixArray<ValueWait>;
  readonly nextWait: number;
  /** The number of waits that are reads of clients. */
  readonly waitingReads: number;
  /** The sum of their `reservedBytes`. */
  readonly reservedBytes?: number;
  /** Reads for repairs; their numbers come from `nextLoad` too. */
  readonly probes?: readonly Probe[];
}

export interface GroupValues {
  readonly generation: number;
  /** The write that must be durable before this generation's values can be read from the disk. */
  readonly readableFrom: WriteNumber;
  /** The values in memory, by the entry that wrote them. */
  readonly held: RadixArray<HeldValue>;
  /** The held values whose write has not been requested yet. */
  readonly unwritten: RadixArray<true>;
  /** The number of the read that is under way for a value. */
  readonly loading: RadixArray<number>;
  /** The values to which the group's state refers no more, in the order in which that happened. */
  readonly superseded: Fifo<Superseded>;
  /** The bytes of the values that were applied since the last checkpoint was begun. */
  readonly appliedBytes: number;
  /** The bytes that retention has freed since the last checkpoint was begun (`../garbage.ts`); absent if it never freed any. */
  readonly freedBytes?: number;
  /** The blocks of old versions that are to be rewritten without their dead versions; absent if there are none. */
  readonly cleaning?: Cleaning;
  /**
   * The damaged records; absent if there are none. A restart or a move to another thread loses the list, and the damage is
   * detected again.
   */
  readonly damaged?: readonly Damage[];
}

/** A record that is damaged, or may be; see `repair.ts`. */
export interface Damage {
  readonly index: LogIndex;
  /**
   * The reference against which the record is checked. Absent if only the host has reported the damage, and no request has needed
   * the record.
   */
  readonly reference?: ValueReference;
  /** How far the log was applied when the damage was found. */
  readonly applied: LogIndex;
  readonly failures: number;
  readonly step: 'waiting' | 'reading' | 'asking';
  /** The record is read again at this time, if this write is durable. */
  readonly dueAt: MonotonicMs;
  readonly write: WriteNumber;
  /** The last replica that answered the request for this record without a valid copy. */
  readonly lackedBy?: NodeId;
}

/** A disk read for a repair: it checks a damaged record again, or fetches a record that a peer has asked for (`repair-source.ts`). */
export interface Probe extends ValuePlace {
  readonly read: number;
  readonly supply?: Supply;
  /** True if the group's state was replaced or is gone. The read still counts towards the limit. */
  readonly isCancelled?: true;
}

/** A peer's request for a copy of a record that is damaged on the peer's disk. */
export interface Supply {
  readonly peer: NodeId;
  readonly ask: RecordAsk;
  /** This replica has applied less than the peer. */
  readonly isBehind: boolean;
  /** If the peer asks for a page of keys: the leaves of this replica that hold the page's keys. */
  readonly leaves: readonly (Leaf<unknown> | Page)[];
}

/** The progress of rewriting a group's blocks without their dead versions (`block-cleaning.ts`). */
export interface Cleaning {
  /** The blocks to rewrite, by block number. The values of this map are not used. */
  readonly due: RadixArray<Slots>;
  /**
   * The cleaning waits until the group has a snapshot at index `from` or later, and until `write`, the write of the newest
   * snapshot, is durable.
   */
  readonly from: LogIndex;
  readonly write: WriteNumber;
  /** The number of the `ValueWait` for the batch of blocks that is being read from the disk. */
  readonly wait?: number;
}

export type HeldValue =
  | { readonly type: 'Unwritten'; readonly bytes: Uint8Array }
  /**
   * The value is being written. If `superseded`, the state no longer refers to it, and memory drops it as soon as the record is
   * durable.
   */
  | { readonly type: 'Writing'; readonly bytes: Uint8Array; readonly superseded: boolean }
  | { readonly type: 'Durable'; readonly bytes: Uint8Array; readonly use: number };

export interface ValuePlace {
  readonly group: GroupId;
  readonly index: LogIndex;
}

export interface ValuesWriting {
  readonly write: WriteNumber;
  readonly places: readonly (ValuePlace & { readonly generation: number })[];
}

/** The value `index` was superseded by the log entry `at`. Only states from before that entry may still refer to the value. */
export interface Superseded {
  readonly at: LogIndex;
  readonly index: LogIndex;
}

export interface ValueLoad {
  readonly group: GroupId;
  readonly reference: ValueReference;
  readonly waits: readonly number[];
}

/** Work that continues when all its missing values have been read. */
export type ValueWait = ReadWait | SendingWait | PageLoad;

interface Wait {
  readonly group: GroupId;
  /** How many values are still to come. */
  readonly missing: number;
  /** The values loaded so far, by the index of the entry that wrote them. */
  readonly loaded: RadixArray<Uint8Array>;
}

/**
 * A client read that waits for values. It is answered from `image`, the state at the time when it was executed, whatever is
 * written later.
 */
export interface ReadWait extends Wait {
  readonly type: 'Read';
  readonly operation: ReadOperation;
  readonly replyTo: ReplyAddress;
  readonly image: PartitionState;
  /** The size of the values that were asked for. */
  readonly reservedBytes?: number;
}

/** A snapshot transfer that waits until the values of its next chunk are read from the disk. */
export interface SendingWait extends Wait {
  readonly type: 'Sending';
  readonly peer: NodeId;
}

/** A page of keys for which consensus waits. */
export interface PageLoad extends Wait {
  readonly type: 'Page';
  readonly page: Page;
}

/**
 * The wait for blocks that are read from the disk to be cleaned. It poses as a `SendingWait` without a peer, because the released
 * union `ValueWait` cannot get a new member.
 */
export interface CleaningWait extends SendingWait {
  /** The index of the snapshot in which these blocks were live. */
  readonly liveAt: LogIndex;
}

export function isCleaning(wait: ValueWait): wait is CleaningWait {
  return 'liveAt' in wait;
}

export const EMPTY_VALUE_STORE: ValueStore = {
  groups: emptyRadixArray(),
  heldBytes: 0,
  unwrittenBytes: 0,
  byUse: emptyRadixArray(),
  nextUse: 0,
  writing: emptyFifo(),
  loads: emptyRadixArray(),
  nextLoad: 0,
  waits: emptyRadixArray(),
  nextWait: 0,
  waitingReads: 0,
};

export function emptyGroupValues(generation: number, readableFrom = writeNumber(0)): GroupValues {
  return {
    generation,
    readableFrom,
    held: emptyRadixArray(),
    unwritten: emptyRadixArray(),
    loading: emptyRadixArray(),
    superseded: emptyFifo(),
    appliedBytes: 0,
  };
}

type Mutable<T> = { -readonly [Field in keyof T]: T[Field] };

/** The value store of a node during one turn. It is copied on the first change. */
export interface OpenValues {
  /** Undefined on a node that never had a separated value. */
  values: Mutable<ValueStore> | undefined;
  /** Whether `values` is this turn's own copy. */
  ownsValues: boolean;
}

/** This turn's mutable copy of the value store. The first call in a turn makes the copy. */
export function openStore(own: OpenValues): Mutable<ValueStore> {
  if (!own.ownsValues || own.values === undefined) {
    own.values = { ...(own.values ?? EMPTY_VALUE_STORE) };
    own.ownsValues = true;
  }
  return own.values;
}

export function knownValues({ values }: OpenValues, group: GroupId): GroupValues | undefined {
  return values === undefined ? undefined : radixGet(values.groups, group);
}

export function presentValues(own: OpenValues, group: GroupId): GroupValues {
  return present(knownValues(own, group), () => `group ${group} has no separated values, but refers to some`);
}

/** Lets `how` change a copy of a group's `GroupValues`, and stores the copy. Creates an empty `GroupValues` if the group has none. */
export function changeValues(
  own: OpenValues,
  group: GroupId,
  how: (values: Mutable<GroupValues>) => void,
): void {
  const store = openStore(own);
  const values = { ...(radixGet(store.groups, group) ?? emptyGroupValues(0)) };
  how(values);
  store.groups = radixSet(store.groups, group, values);
}

export function noteFreed(own: OpenValues, group: GroupId, bytes: number): void {
  changeValues(own, group, (values) => {
    values.freedBytes = Math.min((values.freedBytes ?? 0) + bytes, CHECKPOINT_NOW);
  });
}

export function forgetDamage(own: OpenValues, group: GroupId, index: LogIndex): void {
  const rest = knownValues(own, group)?.damaged?.filter((damage) => damage.index !== index);
  if (rest === undefined) return;
  changeValues(own, group, (values) => {
    if (rest.length > 0) values.damaged = rest;
    else delete values.damaged;
  });
}
