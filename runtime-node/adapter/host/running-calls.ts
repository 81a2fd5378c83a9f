/**
 * The long calls of the user's code that other nodes have announced. Such a call may be endless, or may fill the heap. Its client
 * soon asks the next node, and the next leader fires its timer again. So an equal call does not begin here until that node has said
 * that it has ended. If the node falls silent instead, the call may have ended its process, and is refused for a while.
 */

import type { CallIdentity, Declined } from '../../../core/machine/supervision.js';
import { digestOfCall, nextNoteMs, setNewest, type NamedCall } from './noted-calls.js';

export interface RunningCalls {
  /** @param busyMs the peer repeats this, or tells the end, within this time. */
  runs(peer: number, call: NamedCall, busyMs: number): void;
  /** @param hasReturned false if the peer had to stop it. */
  ended(peer: number, call: NamedCall, hasReturned: boolean): void;
  whyNotHere(
    kind: string,
    identity: () => CallIdentity,
  ): Extract<Declined, 'elsewhere' | 'fatal'> | undefined;
}

interface Run extends NamedCall {
  readonly since: number;
  /** A call that has just returned there may run here too, until it takes twice as long. So all nodes can serve a slow read. */
  readonly heldFrom: number;
  readonly silentAt: number;
  readonly refusedForMs: number;
}

/** A call is announced only after some time, so it has taken longer than this node has seen. */
const SPARE_MS = 100;

export function createRunningCalls(now: () => number): RunningCalls {
  /** By peer and digest. */
  const open = new Map<string, Run>();
  /** By digest: how the last run has ended. */
  const past = new Map<string, { readonly tookMs?: number; readonly refusedForMs?: number }>();

  return {
    runs(peer, { kind, digest }, busyMs) {
      const key = `${peer} ${digest}`;
      const { tookMs, refusedForMs = 0 } = past.get(digest) ?? {};
      const heldFrom = tookMs === undefined ? now() : now() + 2 * tookMs + SPARE_MS;
      const run = open.get(key) ?? { since: now(), heldFrom, refusedForMs: nextNoteMs(refusedForMs) };
      setNewest(open, key, { ...run, kind, digest, silentAt: now() + busyMs });
    },
    ended(peer, { digest }, hasReturned) {
      const key = `${peer} ${digest}`;
      const run = open.get(key);
      open.delete(key);
      if (run !== undefined) setNewest(past, digest, hasReturned ? { tookMs: now() - run.since } : {});
    },
    whyNotHere(kind, identity) {
      if (open.size === 0) return undefined;
      const at = now();
      let digest: string | undefined;
      for (const [key, run] of open) {
        if (at >= run.silentAt + run.refusedForMs) {
          open.delete(key);
          setNewest(past, run.digest, { refusedForMs: run.refusedForMs });
        } else if (run.kind === kind && run.digest === (digest ??= digestOfCall(kind, identity()))) {
          if (at >= run.silentAt) return 'fatal';
          if (at >= run.heldFrom) return 'elsewhere';
        }
      }
      return undefined;
    },
  };
}
