/** The stored entry of a sequence. */

import type { Timestamp } from '../clock/hybrid-clock.js';
import type { SequenceAllocation, SequenceRecord } from '../operations/sequence-command.js';

export interface SequenceEntry {
  readonly record: SequenceRecord;
  /** Recent allocations with their idempotency keys, oldest first. From cluster version 9 on, new ones are rows (`allocation-rows.ts`). */
  readonly keyed: readonly KeyedAllocation[];
}

export interface KeyedAllocation {
  readonly key: string;
  readonly allocation: SequenceAllocation;
  readonly at: Timestamp;
}
