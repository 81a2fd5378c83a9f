/** The settings of the store's nodes and their clients in a run. */

import { MAX_HISTORY } from '../../core/partition/key-entry.js';
import type { InternalLimits } from '../../core/settings/internal-limits.js';
import type { NodeOptions } from '../../core/settings/options.js';
import type { FullTuning } from '../../core/settings/tuning.js';
import type { Scenario } from '../scenario/scenario.js';
import type { LimitName } from './limits/tiny-values.js';
import type { RangeSettings } from './ranges/settings.js';
import type { CommitStep, Strike } from './strike-settings.js';
import type { ThreadSettings } from './threads/settings.js';

/** @opaque */
export interface KeyValueSettings {
  readonly partitions: number;
  /** The settings of every node. The core documents the fields. */
  readonly node: NodeSettings;
  readonly keys: number;
  /** The percentage of operations that are reads. */
  readonly readPercent: number;
  /** The percentage of reads that are lease reads, follower reads or stale reads, in about equal parts. */
  readonly specialReadPercent: number;
  /** The percentage of operations on locks, sequences and keys with a time to live; absent for none. */
  readonly services?: number;
  /** Restricts those operations to one kind; absent for a mix. */
  readonly serviceKind?: ServiceKind;
  /** Clients run whole transactions, too; absent for none. */
  readonly transactions?: TransactionSettings;
  /** An operator takes backups, which are restored and checked at the end; absent for none. */
  readonly backups?: boolean;
  /** An operator follows the guides in the scenario's `OperatorStep`s, with other clients and checks (`operator/run-hooks.ts`). */
  readonly guides?: OperatorSettings;
  /** Whether the deletes among the `services` operations erase their keys, including the history, while an operator compacts the nodes. */
  readonly erases?: boolean;
  /** Whether deletes and extensions have conditions too. */
  readonly conditions?: boolean;
  /** An operator changes the retention policies; absent for none. */
  readonly policies?: boolean;
  /** Bits flip in old data, and the nodes must repair it; absent for none. */
  readonly bitFlips?: readonly BitFlip[];
  /** The faults that wait for a step of a shared commit; absent for none. */
  readonly commitStrikes?: readonly Strike<CommitStep>[];
  /** An operator changes ranges and replicas; absent for none. */
  readonly ranges?: RangeSettings;
  /**
   * Whether the run simulates months of creating and deleting data to find leaks, instead of the usual clients and checks
   * (`months/run-hooks.ts`).
   */
  readonly months?: boolean;
  /** The settings of the nodes' simulated threads. If absent, every node has one thread. */
  readonly threads?: ThreadSettings;
  /** Whether the nodes host entities and workflows, which have clients of their own. */
  readonly entities?: boolean;
  /** Whether the fault `LowDisk` fills the heap of its node instead. */
  readonly fillsHeaps?: boolean;
  /** The cluster begins at this earlier version, and an operator tries to finalize its upgrade from this time on. */
  readonly upgrade?: { readonly from: number; readonly finalizeAtMs: number };
  /** The clients that work beside those of the workload; absent for none. */
  readonly sideClients?: readonly SideClientName[];
  /** The internal limits of the nodes that differ from their defaults. */
  readonly internalLimits?: Partial<InternalLimits>;
  /** The limits in `node` and `internalLimits` that the storm has made tiny. The run reports which of them it reaches. */
  readonly tinyLimits?: readonly LimitName[];
}

export interface OperatorSettings {
  /** The lease of each persistent lock of the clients. */
  readonly leasesMs: readonly number[];
}

export interface TransactionSettings {
  /** The percentage of a client's operations that are transactions, or plain operations on the keys that transactions use. */
  readonly percent: number;
  /** Restricts the transactions to one kind; absent for a mix. */
  readonly kind?: TransactionKind;
  /** How many lists and registers there are. */
  readonly keys: number;
  /** Whether an aborted transaction is retried until it commits, which tests for starvation. Otherwise it is retried at most twice. */
  readonly insists: boolean;
  /**
   * The run has no faults, so stricter rules apply. A lasting deadlock, an overtaken waiter, or a lock that outlives its
   * transaction is a failure.
   */
  readonly orderly?: true;
  /**
   * Whether every second session gives up its locks to a conflicting transaction at its first attempt. A commit after a lost lock
   * is then a failure.
   */
  readonly yielding?: boolean;
}

/** The kinds of transaction that clients choose from if `kind` is not set. */
export const TRANSACTION_KINDS = ['lists', 'registers', 'bank', 'rooms', 'token'] as const;
/**
 * A `knots` transaction locks several lists in any order, and waits for as long as it takes. `scripts` lock two lists, have short
 * timeouts, and fail often. `updates` append to each list that they read, so they can commit in one round, and their clients name
 * the anchor.
 */
export const ALL_TRANSACTION_KINDS = [...TRANSACTION_KINDS, 'knots', 'scripts', 'updates'] as const;
export type TransactionKind = (typeof ALL_TRANSACTION_KINDS)[number];
/** The kinds that clients run in sessions, one operation at a time. */
export type SessionKind = Exclude<TransactionKind, 'scripts' | 'updates'>;

/** The kinds of operation that clients choose from if `serviceKind` is not set. */
export const SERVICE_KINDS = ['locks', 'sequences', 'timed keys'] as const;
/** With `held pasts`, clients acquire holds on the history of a few keys, and read it. That needs a meta partition. */
export const ALL_SERVICE_KINDS = [
  ...SERVICE_KINDS,
  'held pasts',
  'mix and held pasts',
  'lasting leases',
] as const;
export type ServiceKind = (typeof ALL_SERVICE_KINDS)[number];

export const SIDE_CLIENT_NAMES = [
  'pairs',
  'claims',
  'buckets',
  'statements',
  'names',
  'namesakes',
  'crowds',
  'erasures',
  'history holds',
  'inquiries',
  'diaries',
  'observers',
  'extensions',
  'listings',
  'bursts',
  'waiters',
  'splits',
] as const;
export type SideClientName = (typeof SIDE_CLIENT_NAMES)[number];

/** The values that turn the optional features of a node off. Every scenario names these settings. */
export const WITHOUT_FEATURES = {
  hotRevisions: MAX_HISTORY,
  scriptLockWaitMs: 0,
  maxJoinedWrites: 1,
  versionsPerBlock: 0,
  readFallbackMs: 0,
  appendFallbackMs: 0,
};

export type NodeSettings = Pick<FullTuning, keyof typeof WITHOUT_FEATURES> &
  Omit<
    NodeOptions,
    | 'node'
    | 'voters'
    | 'named'
    | 'addresses'
    | 'zone'
    | 'storages'
    | 'bootstrapWithout'
    | 'foundingWaitMs'
    | 'partitions'
    | 'entities'
    | 'clusterVersion'
  >;

/** A scenario of the store. */
export type KeyValueScenario = Scenario<KeyValueSettings>;

export const FLIPPED_RECORDS = ['value', 'block', 'page', 'snapshot', 'log'] as const;

/** One bit flips in a record of this kind, if another node has a good copy. */
export interface BitFlip {
  readonly atMs: number;
  readonly node: number;
  readonly in: (typeof FLIPPED_RECORDS)[number];
  /** Whether the node restarts right after the flip, so that it has no intact copy of the record in memory. */
  readonly restarts: boolean;
}
