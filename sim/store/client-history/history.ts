/**
 * The history of a store's clients: what they asked for, what they were told, and when. It has nothing that only a node knows, so
 * simulated and real clients can both record it.
 *
 * A key holds a list, and each write appends an element that no other write has. So a read shows the order of all writes before it.
 * A key with a time to live is written only once.
 */

import type { Timestamp } from '../../../core/clock/hybrid-clock.js';

/**
 * What the store promises of the reads of one operation:
 *
 * - `atomic`: they take effect with its writes, at one moment between the call and the answer.
 * - `each key`: each key is read at a moment of its own between the call and the answer.
 * - `listing`: like `each key`, and together they show the state at one timestamp.
 * - `past`: they show the state at one timestamp, which may lack writes that were acknowledged before the call.
 * - `stale`: each shows some committed state of its key.
 */
export type Guarantee = 'atomic' | 'each key' | 'listing' | 'past' | 'stale';

/** A plain operation, a listing with all its pages, a script or a session. Times are in milliseconds of one true clock. */
export interface ClientOperation {
  readonly client: string;
  /** Names the operation in a report. */
  readonly kind: string;
  readonly guarantee: Guarantee;
  readonly invokedAt: number;
  answeredAt: number | undefined;
  /** An aborted operation has no effect, and its reads promise nothing. */
  outcome: 'committed' | 'aborted' | 'unknown';
  /** A listing reads every key in its range, also the absent ones. Reads come before writes. */
  readonly reads: KeyRead[];
  readonly writes: readonly KeyWrite[];
  /** The timestamp of its commit or of its snapshot, if the client knows it. */
  at?: Timestamp;
  /** For a session that has begun: its id, and the label that it gave for watches. */
  session?: { readonly id: Timestamp; readonly origin: string | undefined };
  /** A follower may have answered, which learns of an expiry later than the leader. */
  readonly isFromFollower?: true;
}

export interface KeyRead {
  readonly key: string;
  /** Empty for an absent key. `exists` for a present key whose value was not read. */
  readonly found: readonly string[] | 'exists';
  readonly lastModified?: Timestamp;
  readonly expires?: Timestamp;
}

export interface KeyWrite {
  readonly key: string;
  readonly element: string;
  readonly timeToLiveMs?: number;
  /** The write only gives a time to live to a key that has had none. */
  readonly isExtension?: true;
}

export interface Violation {
  readonly property: string;
  readonly detail: string;
}

export function describeOperation({ kind, client, invokedAt, answeredAt }: ClientOperation): string {
  return `the ${kind} of ${client} (${invokedAt} ms to ${answeredAt === undefined ? 'no answer' : `${answeredAt} ms`})`;
}

/** Whether `first` was answered before `second` was called. */
export function precedes(first: ClientOperation, second: ClientOperation): boolean {
  return first.outcome === 'committed' && (first.answeredAt ?? Infinity) < second.invokedAt;
}

/** Whether the reads must show every write that was acknowledged before the call. */
export function isCurrent({ guarantee }: ClientOperation): boolean {
  return guarantee !== 'past' && guarantee !== 'stale';
}

export function isPresent({ found }: KeyRead): boolean {
  return found === 'exists' || found.length > 0;
}

/** The elements of a stored list. */
export function elementsOf(text: string | null): readonly string[] {
  return text === null || text === '' ? [] : text.split(' ');
}
