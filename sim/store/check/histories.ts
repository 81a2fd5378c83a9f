/**
 * Checks holds from the clients' side. A hold is a lease that keeps the versions of keys at a timestamp readable. While it is in
 * force, its lease is not cut short, and the floor (the earliest held timestamp) is not above it. The versions at its timestamp
 * and later stay readable, and do not change.
 *
 * Only what clients know for certain counts. A hold is in force from its grant until its lease may have ended, or until somebody
 * may have released it or changed its lease. A hold cannot bring back versions that were already trimmed. So a version counts as
 * held only if it was read under the hold, or if too few writes followed it for it to be trimmed before the grant.
 */

import { isEphemeral } from '../../../core/actors/operation-kinds.js';
import {
  compareTimestamps,
  isLater,
  ZERO_TIMESTAMP,
  type Timestamp,
} from '../../../core/clock/hybrid-clock.js';
import type { ClientAnswer, Operation } from '../../../core/operations/command.js';
import { HoldCode } from '../../../core/operations/hold-command.js';
import { KeyValueCode, SetFlag } from '../../../core/operations/key-value-command.js';
import { PropertyBroken } from '../../world/state.js';

/** A request and its answer. Times are in milliseconds of true time. */
export interface HistoryReadEvent {
  readonly client: string;
  readonly operation: Operation;
  readonly invokedAt: number;
  readonly answeredAt: number | undefined;
  readonly answer: ClientAnswer | undefined;
}

/** An interval in which a hold is certainly in force. */
interface Span {
  readonly hold: string;
  readonly timestamp: Timestamp;
  readonly from: number;
  readonly until: number;
}

type Read = Extract<Operation, { readonly type: 'Get' | 'Exists' | 'Scan' }> & { readonly at: Timestamp };
type ReadEvent = HistoryReadEvent & {
  readonly operation: Read;
  readonly answeredAt: number;
  readonly answer: ClientAnswer;
};

/**
 * What the settings let the store remove of deleted or expired keys that no hold protects: nothing, their old versions, or their
 * whole entries.
 */
export type Reclaims = 'nothing' | 'histories' | 'entries';

export interface Kept {
  /** The number of superseded versions of each key that are kept even without a hold. */
  readonly keeps: number;
  readonly reclaims: Reclaims;
  /** False in a cluster that began before version 9. A write without history may then hide the version before the replaced one too. */
  readonly hasPlaceholders: boolean;
}

/**
 * @param roundingMs how much shorter than requested a lease may be, because clocks show whole milliseconds.
 * @throws PropertyBroken when a hold did not do what it promised.
 */
export function checkHistoryReads(events: readonly HistoryReadEvent[], kept: Kept, roundingMs: number): void {
  const spans = spansOf(events, roundingMs);
  if (spans.length === 0) return;
  const reads = events.filter(isAnsweredRead).sort((a, b) => a.invokedAt - b.invokedAt);
  for (const span of spans) {
    checkLease(span, events);
    checkReadable(span, reads, events, kept);
  }
}

function spansOf(events: readonly HistoryReadEvent[], roundingMs: number): readonly Span[] {
  const ids = new Map<string, string>();
  for (const { operation, answer } of events) {
    if (operation.type === 'AcquireHold' && answer?.family === 'hold' && answer.code === HoldCode.set) {
      ids.set(nameOf(operation.holder, operation.timestamp), answer.hold);
    }
  }
  const idOf = (operation: Operation): string | undefined => {
    if (operation.type === 'RenewHold' || operation.type === 'ReleaseHold') return operation.hold;
    return operation.type === 'AcquireHold'
      ? ids.get(nameOf(operation.holder, operation.timestamp))
      : undefined;
  };
  const timestamps = new Map<string, Timestamp>();
  for (const { operation } of events) {
    const id = idOf(operation);
    if (id !== undefined && operation.type === 'AcquireHold') timestamps.set(id, operation.timestamp);
  }
  const leaseOf = (operation: Operation): number => ('leaseMs' in operation ? operation.leaseMs : 0);
  return events.flatMap((event): readonly Span[] => {
    const { operation, answer, answeredAt, invokedAt } = event;
    const hold = idOf(operation);
    const timestamp = timestamps.get(hold ?? '');
    const isGrant = answer?.family === 'hold' && answer.code === HoldCode.set;
    if (hold === undefined || timestamp === undefined || answeredAt === undefined || !isGrant) return [];
    // Any other request for this hold may have taken effect later, unless its answer shows that it was earlier.
    const others = events.filter(
      (other) =>
        other !== event && idOf(other.operation) === hold && (other.answeredAt ?? Infinity) >= invokedAt,
    );
    const ends = [event, ...others].map(
      (each) => Math.max(each.invokedAt, each === event ? 0 : invokedAt) + leaseOf(each.operation),
    );
    const until = Math.min(...ends) - roundingMs;
    return until > answeredAt ? [{ hold, timestamp, from: answeredAt, until }] : [];
  });
}

function nameOf(holder: string, { wall, counter, node }: Timestamp): string {
  return `${holder}@${wall}.${counter}.${node}`;
}

function isWithin({ from, until }: Span, { invokedAt, answeredAt }: HistoryReadEvent): boolean {
  return invokedAt >= from && answeredAt !== undefined && answeredAt <= until;
}

function checkLease(span: Span, events: readonly HistoryReadEvent[]): void {
  for (const event of events) {
    const { operation, answer } = event;
    if (answer?.family !== 'hold' || !isWithin(span, event)) continue;
    if (
      operation.type === 'RenewHold' &&
      operation.hold === span.hold &&
      answer.code === HoldCode.doesNotExist
    ) {
      throw broken(span, `it was over at ${event.answeredAt} ms, when ${event.client} renewed it`);
    }
    if (operation.type !== 'GetFloor' || answer.code !== HoldCode.got) continue;
    const isNone = compareTimestamps(answer.floor, ZERO_TIMESTAMP) === 0;
    if (isNone || compareTimestamps(answer.floor, span.timestamp) > 0) {
      throw broken(span, `the floor that ${event.client} was told at ${event.answeredAt} ms is above it`);
    }
  }
}

function checkReadable(
  span: Span,
  reads: readonly ReadEvent[],
  events: readonly HistoryReadEvent[],
  kept: Kept,
): void {
  const seen = new Map<string, ReadEvent[]>();
  for (const read of reads) {
    const { operation, answer } = read;
    if (compareTimestamps(operation.at, span.timestamp) < 0 || !isWithin(span, read)) continue;
    const name = whatIsRead(operation);
    const earlier = seen.get(name)?.find(({ answeredAt }) => answeredAt <= read.invokedAt);
    if (answer.code === KeyValueCode.errored) {
      const isHeld = earlier !== undefined || isRemembered(operation, span, events, kept);
      if (!isHeld || mayBeReplaced(read, events, kept)) continue;
      throw broken(
        span,
        `${read.client} was told at ${read.answeredAt} ms that what it reads of ${name} is forgotten`,
      );
    }
    if (answer.code === KeyValueCode.mustRetry) continue;
    if (earlier !== undefined && told(earlier.answer) !== told(answer)) {
      // A scan ends its page before a key whose version is lost.
      const isCutAt = cutBetween(answer, earlier.answer);
      if (isCutAt !== undefined && mayBeReplaced(read, events, kept, isCutAt)) continue;
      throw broken(
        span,
        `${read.client} was told ${told(answer)} of ${name} at ${read.answeredAt} ms, and before ${told(earlier.answer)}`,
      );
    }
    const known = seen.get(name);
    if (known === undefined) seen.set(name, [read]);
    else known.push(read);
  }
}

/** Whether a write without history (`noRevision`) may have replaced what is read. No hold keeps such a version. */
function mayBeReplaced(
  { operation: read, answeredAt }: ReadEvent,
  events: readonly HistoryReadEvent[],
  { hasPlaceholders }: Kept,
  isSuspect: (key: string) => boolean = () => true,
): boolean {
  return events.some((event) => {
    const { operation, invokedAt } = event;
    if (operation.type !== 'Set' || (operation.flags & SetFlag.noRevision) === 0) return false;
    const isRead = read.type === 'Scan' ? operation.key.startsWith(read.prefix) : operation.key === read.key;
    if (!isRead || !isSuspect(operation.key) || invokedAt > answeredAt) return false;
    const at = stampOf(event);
    if (at === undefined) return true;
    const isBetween = (other: HistoryReadEvent): boolean => {
      const stamp = stampOf(other);
      const isOfKey =
        'key' in other.operation && other.operation.key === operation.key && !isEphemeral(other.operation);
      return isOfKey && stamp !== undefined && isLater(stamp, read.at) && isLater(at, stamp);
    };
    return isLater(at, read.at) && !(hasPlaceholders && events.some(isBetween));
  });
}

/** The time of the version that the answer to a set or a delete names. */
function stampOf({ operation, answer }: HistoryReadEvent): Timestamp | undefined {
  const isWrite = operation.type === 'Set' || operation.type === 'Delete';
  return isWrite && answer !== undefined && answer.family === undefined ? answer.lastModified : undefined;
}

/** If `page` has the first items of `whole` and says that there are more: whether a key may be the one at which it ends. */
function cutBetween(page: ClientAnswer, whole: ClientAnswer): ((key: string) => boolean) | undefined {
  if (page.family !== 'page' || whole.family !== 'page' || !page.hasMore) return undefined;
  const { length } = page.items;
  if (told(page) !== told({ ...whole, items: whole.items.slice(0, length) })) return undefined;
  return (key) => key > (page.items.at(-1)?.key ?? '') && key <= (whole.items[length]?.key ?? key);
}

/** Whether the key had so few writes between the read's time and the grant of the hold that none of its versions was trimmed. */
function isRemembered(
  operation: Read,
  span: Span,
  events: readonly HistoryReadEvent[],
  { keeps, reclaims }: Kept,
): boolean {
  // If any key was removed before the hold was granted, the history of keys without an entry is not known.
  if (operation.type === 'Scan' || reclaims === 'entries') return false;
  const mayHaveExpired = events.some(
    ({ operation: other, invokedAt }) =>
      (other.type === 'Set' || other.type === 'Extend') &&
      other.key === operation.key &&
      other.expiresMs !== undefined &&
      invokedAt <= span.from,
  );
  if (mayHaveExpired && reclaims === 'histories') return false;
  let written = 0;
  let deletes = 0;
  for (const event of events) {
    const { answer, operation: other } = event;
    if ((other.type !== 'Set' && other.type !== 'Delete') || other.key !== operation.key) continue;
    if (event.invokedAt > span.from) continue;
    const isEarlier =
      answer !== undefined &&
      'lastModified' in answer &&
      compareTimestamps(answer.lastModified, span.timestamp) <= 0;
    if (!isEarlier) written += 1;
    if (!isEarlier && other.type === 'Delete') deletes += 1;
  }
  return written < keeps && (deletes === 0 || reclaims === 'nothing');
}

function whatIsRead(operation: Read): string {
  const { wall, counter, node } = operation.at;
  const what = operation.type === 'Scan' ? `${operation.prefix}/ up to ${operation.limit}` : operation.key;
  return `${operation.type} ${what} at ${wall}.${counter}.${node}`;
}

/** Formats the code, revisions and values of an answer, so that two reads at the same timestamp can be compared. */
function told(answer: ClientAnswer): string {
  const { code } = answer;
  if (answer.family === 'page') {
    const items = answer.items.map(({ key, revision, value }) => `${key} ${version(revision, value)}`);
    return `code ${code}, ${items.join(', ') || 'no keys'}`;
  }
  return answer.family === undefined
    ? `code ${code}, ${version(answer.revision, answer.value)}`
    : `code ${code}`;
}

function version(revision: number, value: Uint8Array | null): string {
  return `revision ${revision} [${value?.join(' ') ?? ''}]`;
}

function isAnsweredRead(event: HistoryReadEvent): event is ReadEvent {
  const { operation, answer, answeredAt } = event;
  const isRead = operation.type === 'Get' || operation.type === 'Exists' || operation.type === 'Scan';
  return isRead && operation.at !== undefined && answer !== undefined && answeredAt !== undefined;
}

function broken({ hold, from, until }: Span, what: string): PropertyBroken {
  return new PropertyBroken(
    'the past is held',
    `hold ${hold} stands from ${from} to ${until} ms, but ${what}`,
  );
}
