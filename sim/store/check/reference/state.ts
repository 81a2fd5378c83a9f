/** The state of the reference model. */

import type { Timestamp } from '../../../../core/clock/hybrid-clock.js';
import type { Operation, Outcome, ReadOperation, Trim } from '../../../../core/operations/command.js';
import type { Value } from '../../../../core/operations/key-value-command.js';
import type { Floors } from './floors.js';
import type { Histories } from './holds.js';
import type { KeyFact, Keys } from './keys.js';
import type { Ticks } from './lease-clock.js';
import type { Locks } from './locks.js';
import type { Handover, MoveStage, Owner } from './ownership.js';
import type { Sequences } from './sequences.js';
import type { Timeline } from './timeline.js';
import type { PreparedFact, TransactionFacts } from './transactions.js';
import type { Window } from './window.js';

/** What the command at an index does. */
export interface Effect {
  readonly requestId: string | undefined;
  /** All that it may have changed. */
  readonly touched: readonly Place[];
  /** Of a write; undefined where there is no command, or it is refused as a whole, or it is a read. */
  readonly outcome: Outcome | undefined;
  /** Of a read whose answer stands in the log. */
  readonly read: ReadOperation | undefined;
  /** Where the same request took effect before, or here. */
  readonly first: number;
  /** The part of a transaction that it made into versions, or dropped. */
  readonly settled?: PreparedFact;
  /** Of joined writes: what each does, in their order. */
  readonly parts?: readonly Part[];
}

/** One of the joined writes of a command. It has an id only if a client gave one, and no operation if the leader has put it off. */
export interface Part extends Effect {
  readonly operation: Operation | undefined;
}

export interface Place {
  readonly space: 'key' | 'lock' | 'sequence' | 'transaction' | 'hold' | 'floor' | 'map' | 'move' | 'removed';
  readonly name: string;
}

/** What the references of one cluster share. */
export interface Cluster {
  /** Keys whose values a watch may lack. */
  readonly erased: Set<string>;
  /** The number of hashed partitions; 0 for a partition on its own, which has all keys. */
  readonly pool: number;
  /** By group. */
  readonly references: readonly (Reference | undefined)[];
  /** By request id: the partition and the entry in which a write of a key took effect. */
  readonly writes: Map<string, { readonly reference: Reference; readonly index: number }>;
}

/** A record of the partition map; without a value when it is removed. */
export interface MapFact {
  readonly value: Value;
  readonly revision: number;
}

export interface Reference extends Owner {
  readonly group: number;
  readonly cluster: Cluster;
  readonly moves: Handover[];
  readonly stages: MoveStage[];
  readonly receiving: Receiving;
  /** In the meta partition. */
  readonly map: Timeline<MapFact>;
  /** Whether what keys have no room for goes into pages of the past, and is not forgotten. */
  readonly paged: boolean;
  /** By index, from 1; place 0 is not used. */
  readonly effects: Effect[];
  readonly keys: Keys;
  readonly locks: Locks;
  readonly sequences: Sequences;
  readonly transactions: TransactionFacts;
  readonly pasts: Histories;
  readonly floors: Timeline<Floors>;
  /** By request id: where it took effect. */
  readonly firstOf: Map<string, { readonly index: number; readonly operation: string }>;
  /** The writes that count towards the retry window. */
  readonly window: Window;
  /** The ticks of the lease clock, in their order. */
  readonly ticks: Ticks;
  /** The time of the newest change. */
  lastModified: Timestamp;
}

/** What the target of a move has done while it receives. */
export interface Receiving {
  sourceIndex: number;
  /** By key: its imports. Each has what was left of its time to live (`expiry-rules.ts` checks that). */
  readonly imports: Map<string, { readonly index: number; readonly expiresMs: number }[]>;
  /** The times to live that came with activated ranges, and are not checked yet. */
  readonly carried: Carried[];
  /** They may have removed archived revisions that were already there. */
  readonly trims: { readonly trim: Trim; readonly floor: Timestamp | undefined }[];
}

export interface Carried {
  readonly key: string;
  readonly source: number;
  /** At the source, and at the target. */
  readonly had: Pick<KeyFact, 'armedAt' | 'expiresMs'>;
  readonly has: Pick<KeyFact, 'armedAt' | 'expiresMs'>;
}
