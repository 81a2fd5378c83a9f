/**
 * Watches how full the heap of any kind of node is: for the machine, which then refuses writes, for `status`, for metrics and for the log.
 *
 * Each thread has a heap of its own. But their sum must fit into one, because a start and a compaction bring all partitions to the
 * main thread. Garbage causes no refusal: the heap counts as full only after a forced collection.
 */

import { DEFAULT_MAX_HEAP_PERCENT } from '../../../core/machine/tunable.js';
import { gauge, type MetricFamily } from '../support/exposition.js';
import { observeLiveHeap, type LiveHeap } from '../support/live-heap.js';
import type { Log } from '../support/log.js';
import { heapLimit } from '../support/memory-limit.js';
import { onTick } from '../support/tick.js';
import type { Overflow } from './heap-overflow.js';

export interface HeapStatus {
  /** The live objects of all threads. */
  readonly liveBytes: number;
  readonly limitBytes: number;
  /** `filling` is a warning. With `full`, writes that add data are refused. */
  readonly level: 'well' | 'filling' | 'full';
}

/** What a kind of node does about its heap. */
export interface HeapGuard {
  /** Called each second while the heap is full, and once when it has room again. */
  report(isFull: boolean): void;
  readonly advice: HeapAdvice;
}

export interface HeapAdvice {
  /** What the node refuses while its heap is full. */
  readonly refusal: string;
  readonly remedy: string;
}

export interface WatchedHeap {
  readonly heaps: readonly LiveHeap[];
  readonly limitBytes: number;
  /** 0 for no limit. */
  readonly maxPercent: number;
  /** If given, a heap that is about to overflow is full too. */
  readonly overflow?: Overflow | undefined;
}

export interface HeapWatch {
  readonly status: () => HeapStatus;
  /** Notices an overflow that would come before the next regular look. It is cheap. */
  readonly afterTurn: () => void;
  readonly stop: () => void;
}

const LOOK_EVERY_MS = 1_000;
const OVERFLOW_LOOK_EVERY_MS = 5;
/** The warning begins at this part of a full heap: by default at half of V8's limit. */
const WARNING_PART = 5 / 7;
/** A level ends below this part of the size at which it begins. */
const PART_TO_LEAVE = 0.9;
/** The time between forced collections is this many times their duration. It is shorter if the heap may be about to overflow. */
const [REST_FACTOR, URGENT_REST_FACTOR] = [50, 5];
/** That is so from this part of a full heap on, while writes are still taken. */
const URGENT_PART = 1.05;

/** Watches the heap of this thread, together with those of the node's worker threads. */
export function watchOwnHeap(
  {
    workers = [],
    ...limits
  }: Pick<WatchedHeap, 'maxPercent' | 'overflow'> & { readonly workers?: readonly LiveHeap[] },
  guard: HeapGuard,
  log: Log,
): HeapWatch {
  const own = observeLiveHeap();
  const watch = watchHeap({ heaps: [own, ...workers], limitBytes: heapLimit(), ...limits }, guard, log);
  return {
    ...watch,
    stop() {
      watch.stop();
      own.stop();
    },
  };
}

export function watchHeap(
  { heaps, limitBytes, maxPercent, overflow }: WatchedHeap,
  guard: HeapGuard,
  log: Log,
): HeapWatch {
  const fullBytes = (limitBytes * (maxPercent || DEFAULT_MAX_HEAP_PERCENT)) / 100;
  const estimate = (): number => heaps.reduce((sum, heap) => sum + heap.estimate(), 0);
  let status: HeapStatus = { liveBytes: estimate(), limitBytes, level: 'well' };
  let collected = { at: 0, tookMs: 0 };
  let nextOverflowLook = 0;

  function measure(): HeapStatus {
    const liveBytes = estimate();
    const reaches = (bytes: number, hasBefore: boolean): boolean =>
      liveBytes >= bytes * (hasBefore ? PART_TO_LEAVE : 1);
    // This ends at the size at which it begins. Otherwise one peak would stop a program that runs just below it for ever.
    const isNearOverflow = overflow !== undefined && liveBytes >= overflow.nearBytes;
    if (isNearOverflow || (maxPercent > 0 && reaches(fullBytes, status.level === 'full')))
      return { liveBytes, limitBytes, level: 'full' };
    return {
      liveBytes,
      limitBytes,
      level: reaches(fullBytes * WARNING_PART, status.level !== 'well') ? 'filling' : 'well',
    };
  }

  function look(): void {
    const seen = measure();
    const isUrgent = status.level !== 'full' && seen.liveBytes >= URGENT_PART * fullBytes;
    const collectAt = collected.at + (isUrgent ? URGENT_REST_FACTOR : REST_FACTOR) * collected.tookMs;
    // A full heap is collected too. A node that refuses writes makes little garbage, so V8 would find free room late.
    if (seen.level === 'full' && performance.now() >= collectAt) void confirm();
    else note(seen.level === 'full' && status.level !== 'full' ? { ...seen, level: 'filling' } : seen);
  }

  function afterTurn(): void {
    if (overflow === undefined || status.level === 'full') return;
    const now = performance.now();
    if (now < Math.max(nextOverflowLook, collected.at + URGENT_REST_FACTOR * collected.tookMs)) return;
    nextOverflowLook = now + OVERFLOW_LOOK_EVERY_MS;
    // The collection waits until the turn has let go of the state before it.
    if (overflow.usedBytes() >= overflow.nearBytes) queueMicrotask(() => void confirm());
  }

  async function confirm(): Promise<void> {
    const began = performance.now();
    collected = { at: began, tookMs: Infinity };
    for (const heap of heaps) await heap.collect();
    collected = { at: began, tookMs: performance.now() - began };
    note(measure());
  }

  function note(next: HeapStatus): void {
    const { level, liveBytes } = next;
    const before = status.level;
    status = next;
    if (level === 'full' || before === 'full') guard.report(level === 'full');
    if (level !== before)
      log[LOG_LEVELS[level]](
        { event: `heap-${level}`, liveBytes, limitBytes },
        describeHeap(next, guard.advice),
      );
  }

  return { status: () => status, afterTurn, stop: onTick(look, LOOK_EVERY_MS) };
}

/** The free bytes of a heap that fills up. Any other heap counts as endless. */
export function restOfHeap(status: HeapStatus | undefined): number {
  return status === undefined || status.level === 'well' ? Infinity : status.limitBytes - status.liveBytes;
}

const LOG_LEVELS = { well: 'info', filling: 'warn', full: 'error' } as const;

export function describeHeap(
  { liveBytes, limitBytes, level }: HeapStatus,
  { refusal, remedy }: HeapAdvice,
): string {
  const used = `${Math.round(liveBytes / 2 ** 20)} of ${Math.round(limitBytes / 2 ** 20)} MiB`;
  if (level === 'well') return `the heap has room again (${used})`;
  return level === 'full'
    ? `the heap is full (${used}): ${refusal}. ${remedy}`
    : `the heap is filling up (${used}); writes are still taken. ${remedy}`;
}

export function heapFamilies({ liveBytes, limitBytes, level }: HeapStatus): readonly MetricFamily[] {
  return [
    gauge(
      'wavetank_heap_live_bytes',
      'Heap that the last full garbage collection has left, in all threads.',
      liveBytes,
    ),
    gauge('wavetank_heap_limit_bytes', 'Live heap at which Node would end the process.', limitBytes),
    gauge(
      'wavetank_heap_full',
      'Whether new writes are refused because the live heap has reached maxHeapPercent.',
      level === 'full' ? 1 : 0,
    ),
  ];
}
