/** Remembers calls of the user's code that were slow or have hung, so that an equal call is announced or refused. */

import { createHash } from 'node:crypto';
import type { CallIdentity } from '../../core/machine/supervision.js';

/** As nodes send it to each other, and as a process gives it to its successor. */
export interface NotedCall {
  readonly kind: string;
  readonly digest: string;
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
    calls.delete(digest);
    calls.set(digest, { kind, until: now() + Math.min(leftMs, LONGEST_NOTE_MS), forMs });
    for (const oldest of calls.keys()) if (calls.size > MAX_NOTED_CALLS) calls.delete(oldest);
    const byExpiry = [...calls.values()].sort((a, b) => a.until - b.until);
    kinds = new Map(byExpiry.map((call) => [call.kind, call.until]));
  }

  return {
    add,
    has(kind, identity) {
      const until = kinds.get(kind);
      if (until === undefined || until <= now()) return false;
      return now() < (calls.get(digestOf(kind, identity()))?.until ?? -Infinity);
    },
    note(kind, identity) {
      const digest = digestOf(kind, identity);
      const forMs = Math.min(Math.max(FIRST_NOTE_MS, 2 * (calls.get(digest)?.forMs ?? 0)), LONGEST_NOTE_MS);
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

function digestOf(kind: string, identity: CallIdentity): string {
  const hash = createHash('sha256');
  for (const part of [kind, ...identity]) hash.update(`${part.length} `).update(part);
  return hash.digest('base64url');
}

export function isNotedCall(value: unknown): value is NotedCall {
  const { kind, digest, leftMs, forMs } = Object(value) as Record<string, unknown>;
  return typeof kind === 'string' && typeof digest === 'string' && [leftMs, forMs].every(Number.isFinite);
}
