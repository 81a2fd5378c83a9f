/** The stored entry of a sequence. */

import type { Timestamp } from '../clock/hybrid-clock.js';
import type { SequenceAllocation, SequenceRecord } from '../operations/sequence-command.js';

export interface SequenceEntry {
  readonly record: SequenceRecord;
  /** Recent allocations with their idempotency keys, oldest first. From cluster version 9 on, new ones are rows (`allocation-rows.ts`). */
  readonly keyed: readonly KeyedAllocation[];
  /** The wall time up to which restores have skipped values (`sequence-skip.ts`); absent for the time of the creation. */
  readonly skippedUntilMs?: number;
}

export interface KeyedAllocation {
  readonly key: string;
  readonly allocation: SequenceAllocation;
  readonly at: Timestamp;
}
