/** Remembers calls of the user's code that were slow or have hung, so that an equal call is announced or refused. */

import { createHash } from 'node:crypto';
import type { CallIdentity } from '../../../core/machine/supervision.js';

export interface NamedCall {
  readonly kind: string;
  readonly digest: string;
}

/** As nodes send it to each other, and as a process gives it to its successor. */
export interface NotedCall extends NamedCall {
  /** The time for which it is still noted, and the whole time. */
  readonly leftMs: number;
  readonly forMs: number;
}

export interface NotedCalls {
  has(kind: string, identity: () => CallIdentity): boolean;
  /** A call that was noted before is noted for twice as long. */
  note(kind: string, identity: CallIdentity): NotedCall;
  add(call: NotedCall): void;
  all(): readonly NotedCall[];
}

export const MAX_NOTED_CALLS = 256;
export const FIRST_NOTE_MS = 60_000;
export const LONGEST_NOTE_MS = 3_600_000;

export function createNotedCalls(now: () => number = () => performance.now()): NotedCalls {
  /** By digest, oldest first. Expired calls stay, for their `forMs`. */
  const calls = new Map<string, { readonly kind: string; readonly until: number; readonly forMs: number }>();
  /** When the last call of each kind expires. Other kinds need no digest. */
  let kinds = new Map<string, number>();

  function add({ kind, digest, leftMs, forMs }: NotedCall): void {
    setNewest(calls, digest, { kind, until: now() + Math.min(leftMs, LONGEST_NOTE_MS), forMs });
    const byExpiry = [...calls.values()].sort((a, b) => a.until - b.until);
    kinds = new Map(byExpiry.map((call) => [call.kind, call.until]));
  }

  return {
    add,
    has(kind, identity) {
      const until = kinds.get(kind);
      if (until === undefined || until <= now()) return false;
      return now() < (calls.get(digestOfCall(kind, identity()))?.until ?? -Infinity);
    },
    note(kind, identity) {
      const digest = digestOfCall(kind, identity);
      const forMs = nextNoteMs(calls.get(digest)?.forMs ?? 0);
      const call = { kind, digest, leftMs: forMs, forMs };
      add(call);
      return call;
    },
    all: () =>
      [...calls].map(([digest, { kind, until, forMs }]) => ({
        kind,
        digest,
        leftMs: Math.max(0, Math.ceil(until - now())),
        forMs,
      })),
  };
}

/** @param lastMs 0 for a call that was never noted. */
export function nextNoteMs(lastMs: number): number {
  return Math.min(Math.max(FIRST_NOTE_MS, 2 * lastMs), LONGEST_NOTE_MS);
}

/** Drops the oldest call of a full table. */
export function setNewest<Value>(calls: Map<string, Value>, key: string, value: Value): void {
  calls.delete(key);
  calls.set(key, value);
  for (const oldest of calls.keys()) if (calls.size > MAX_NOTED_CALLS) calls.delete(oldest);
}

export function digestOfCall(kind: string, identity: CallIdentity): string {
  const hash = createHash('sha256');
  for (const part of [kind, ...identity]) hash.update(`${part.length} `).update(part);
  return hash.digest('base64url');
}

export function isNamedCall(value: unknown): value is NamedCall {
  const { kind, digest } = Object(value) as Record<string, unknown>;
  return typeof kind === 'string' && typeof digest === 'string';
}

export function isNotedCall(value: unknown): value is NotedCall {
  const { leftMs, forMs } = Object(value) as Record<string, unknown>;
  return isNamedCall(value) && [leftMs, forMs].every(Number.isFinite);
}
