/** The requests of watchers, and the frames that they receive. */

import type { Timestamp } from '../clock/hybrid-clock.js';
import { KeyValueCode } from '../operations/key-value-command.js';
import type { KeyChange } from './change.js';
import type { WatchCursor } from './cursor.js';

/** The keys that a watch follows: one key, a prefix or a range. */
export type WatchScope =
  | { readonly key: string }
  | { readonly prefix: string }
  /** The keys of one key space, from `start` up to but not including `end`. Both are whole keys. */
  | { readonly keySpace: string; readonly start?: string | undefined; readonly end?: string | undefined };

export interface WatchRequest {
  readonly scope: WatchScope;
  /** Always refused: ephemeral keys are not in the log. */
  readonly ephemeral?: boolean | undefined;
  readonly keysOnly?: boolean | undefined;
  /** Whether the watcher gets changes of the kind `expired`, which Kahuna's clients cannot read. */
  readonly expiries?: boolean | undefined;
  /** Reports progress more often at first, for a watcher that waits for a watermark. */
  readonly earlyProgress?: boolean | undefined;
  /** How many changes may wait for the watcher; 0 or absent for the default. */
  readonly capacity?: number | undefined;
  /** Restricts the watch to these partitions. Empty or absent for all partitions that have keys of the scope. */
  readonly partitions?: readonly number[] | undefined;
  /** The time after which changes are wanted in partitions without a cursor; absent to begin at the present. */
  readonly resumeFrom?: Timestamp | undefined;
  readonly cursors?: readonly WatchCursor[] | undefined;
}

export const WatchCode = {
  invalidInput: KeyValueCode.invalidInput,
  mustRetry: KeyValueCode.mustRetry,
  unsupportedOnEphemeral: 109,
  historyHoldLimitReached: 110,
  watchLimitReached: 111,
} as const;

export const LagReason = { overflow: 1, stateReplaced: 2, rangeMapChanged: 4, shutdown: 5 } as const;

export type WatchFrame =
  | KeyChange
  /**
   * The first frame, with the cursor at which the watch begins in each of its partitions. These replace all cursors that the
   * client had.
   */
  | { readonly type: 'Opened'; readonly cursors: readonly WatchCursor[] }
  | { readonly type: 'Progress'; readonly cursor: WatchCursor }
  | { readonly type: 'TransactionEnd'; readonly partition: number; readonly transactionId: Timestamp }
  | TerminalFrame;

export type TerminalFrame =
  /** All changes up to the watermark were delivered, in every partition. */
  | { readonly type: 'Lagged'; readonly lagReason: number; readonly watermark: Timestamp }
  | { readonly type: 'HistoryUnavailable'; readonly partition: number }
  | WatchRefused;

export interface WatchRefused {
  readonly type: 'Refused';
  readonly code: number;
  readonly reason: string;
}

/** The numbers on the wire. */
export const FRAME_NUMBERS = {
  Change: 0,
  Progress: 1,
  TransactionEnd: 2,
  Lagged: 3,
  HistoryUnavailable: 4,
  Refused: 5,
  Opened: 6,
} as const;

/** In the order of their numbers on the wire. Kahuna's protocol has only the first three. */
export const CHANGE_KINDS = ['set', 'deleted', 'extended', 'expired'] as const;
export const HOLD_REQUEST_TYPES = ['Acquire', 'Renew', 'Release', 'List'] as const;

export function isTerminal(frame: WatchFrame | undefined): frame is TerminalFrame {
  return frame?.type === 'Lagged' || frame?.type === 'HistoryUnavailable' || frame?.type === 'Refused';
}

export function watchRefused(why: keyof typeof WatchCode, reason: string): WatchRefused {
  return { type: 'Refused', code: WatchCode[why], reason };
}
