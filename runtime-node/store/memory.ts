/** The settings of the state machine that follow from the budget of a node's memory (`support/memory-budget.ts`). */

import { SMALL_HOLDING_BYTES } from '../../core/actors/holdings.js';
import { PLAN_BYTES_PER_CHARACTER } from '../../core/actors/scripts/running-plans.js';
import {
  DEFAULT_LIMITS,
  type InternalLimitName,
  type InternalLimits,
} from '../../core/settings/internal-limits.js';
import { DEFAULT_TUNING, type FullTuning, type TunableName } from '../../core/settings/tuning.js';
import type { Log } from '../adapter/support/log.js';
import { shareOf, type Owner } from '../adapter/support/memory-budget.js';
import { heapLimit, physicalMemory } from '../adapter/support/memory-limit.js';

/** The heap of a small record, such as a log entry without its payload. */
const RECORD_BYTES = 400;
/** The heap of a session that has written one key, and of a running script without variables. */
const SESSION_BYTES = 4 << 10;
const SCRIPT_BYTES = 5 << 10;
/** A large message between entities, with the copies that its repetitions make. */
const DELIVERY_BYTES = 128 << 10;
/** If each partition has its own limit, the share is divided among this number of busy ones. */
const BUSY_PARTITIONS = 8;

/** Default settings that fit into the given memory. */
export function tuningWithin(limitBytes: number): Partial<FullTuning> {
  const within = (name: TunableName, owner: Owner, bytesOfEach?: number): Partial<FullTuning> => ({
    [name]: Math.min(DEFAULT_TUNING[name], shareOf(owner, limitBytes, bytesOfEach)),
  });
  return {
    ...within('maxKeyBytesInMemory', 'keyCache'),
    ...within('maxValueBytesInMemory', 'valueCache'),
    ...within('snapshotEveryEntries', 'logEntries', BUSY_PARTITIONS * RECORD_BYTES),
    ...within('maxKeepEntries', 'logEntries', BUSY_PARTITIONS * RECORD_BYTES),
    ...within('snapshotEveryValueBytes', 'logPayloads', BUSY_PARTITIONS),
    ...within('maxKeepBytes', 'logPayloads', BUSY_PARTITIONS),
    // A larger write than this waits until no other is uncommitted, so it is not divided as finely.
    ...within('maxUncommittedBytes', 'logPayloads', 2),
    ...within('maxInflightBytes', 'logPayloads', 2 * BUSY_PARTITIONS),
    ...within('maxOpenReads', 'waitingOperations', 2 * RECORD_BYTES),
    ...within('maxSessions', 'openSessions', SESSION_BYTES),
    ...within('maxScripts', 'openScripts', SCRIPT_BYTES + SMALL_HOLDING_BYTES),
  };
}

/** The shares that are no settings. @param isGuarded false if the operator has turned the guard of the heap off. */
export function sharesWithin(
  limitBytes: number,
  isGuarded: boolean,
): {
  readonly limits: Partial<InternalLimits>;
  readonly ephemeralBytes?: number;
  readonly sessionValueBytes?: number;
} {
  const within = (name: InternalLimitName, owner: Owner, bytesOfEach?: number): Partial<InternalLimits> => ({
    [name]: Math.min(DEFAULT_LIMITS[name], shareOf(owner, limitBytes, bytesOfEach)),
  });
  const guarded = (owner: Owner): number =>
    isGuarded ? shareOf(owner, limitBytes) : Number.MAX_SAFE_INTEGER;
  const limits = {
    ...within('restingBytes', 'idleEntities'),
    ...within('cachedScriptBytes', 'cachedPlans', PLAN_BYTES_PER_CHARACTER),
    ...within('sequenceBlocks', 'sequenceBlocks', BUSY_PARTITIONS * RECORD_BYTES),
    ...within('deliveries', 'waitingMessages', BUSY_PARTITIONS * DELIVERY_BYTES),
    leaseBytes: shareOf('leases', limitBytes),
    timerBytes: shareOf('timers', limitBytes),
    outboxBytes: guarded('outboxes'),
    waitingMessageBytes: guarded('waitingMessages'),
    pinnedPageBytes: guarded('pinnedPages'),
    unappliedEntries: shareOf('logEntries', limitBytes, BUSY_PARTITIONS * RECORD_BYTES),
    readValueBytes: shareOf('valuesForReads', limitBytes),
    sessionBytes: guarded('sessions'),
    scriptBytes: guarded('scripts'),
    rememberedWriteBytes: shareOf('rememberedWrites', limitBytes),
    planBytes: guarded('runningPlans'),
    transactionLockBytes: guarded('transactionLocks'),
  };
  if (!isGuarded) return { limits };
  return {
    limits,
    ephemeralBytes: shareOf('ephemeralEntries', physicalMemory()),
    sessionValueBytes: shareOf('sessionValues', physicalMemory()),
  };
}

/** About half of a key cache can be in the heap. A larger cache could fill it, and the node would refuse writes. */
function largestKeyCache(): number {
  return Math.floor(heapLimit() / 2);
}

/** Lowers a key cache that is too large for the heap. */
export function withCacheInHeap<Options extends Partial<FullTuning>>(options: Options): Options {
  const { maxKeyBytesInMemory = DEFAULT_TUNING.maxKeyBytesInMemory } = options;
  return { ...options, maxKeyBytesInMemory: Math.min(maxKeyBytesInMemory, largestKeyCache()) };
}

export function warnOfLargeCache(asked: Partial<FullTuning> | undefined, log: Log): void {
  if ((asked?.maxKeyBytesInMemory ?? 0) <= largestKeyCache()) return;
  log.warn(
    { event: 'cache-lowered' },
    `maxKeyBytesInMemory is lowered to ${largestKeyCache()}, half of the heap. Start Node with a larger --max-old-space-size for more`,
  );
}
