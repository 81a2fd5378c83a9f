/**
 * Tracks the transfers between a node and its clients: request bodies that arrive, and answers that are being read. Their total
 * memory is bounded. A transfer that barely progresses is aborted, so that no client can hold memory by being slow.
 */

export interface Transfers {
  /** @param abort is called once at most, when the transfer has to end. */
  begin(abort: (reason: AbortReason) => void, options?: TransferKind): Transfer;
  /** Bytes that are held now. */
  held(): number;
  /** The total number of aborted transfers. */
  aborted(): number;
  close(): void;
}

export interface TransferKind {
  /** The transfer may stall for as long as the memory budget is not exceeded. */
  readonly mayPause?: boolean;
}

/** `slow`: too few bytes moved within the timeout. `full`: the memory budget was exceeded, and this transfer was the slowest. */
export type AbortReason = 'slow' | 'full';

export interface Transfer {
  /** Adds to the bytes that the transfer holds in memory; a negative number subtracts. */
  hold(bytes: number): void;
  /** Records bytes that have gone over the network. */
  move(bytes: number): void;
  /** Marks the network part as done. The memory stays counted until the transfer ends. */
  complete(): void;
  end(): void;
}

export interface TransferOptions {
  readonly maxBytes: number;
  readonly timeoutMs: number;
  readonly now?: () => number;
  readonly onAbort?: (reason: AbortReason) => void;
}

interface Entry {
  readonly abort: (reason: AbortReason) => void;
  readonly since: number;
  readonly mayPause: boolean;
  held: number;
  moved: number;
  /** The bytes moved as of the last check. */
  seenMoved: number;
  seenAt: number;
  isMoving: boolean;
}

/** The minimum number of bytes that an unfinished transfer must move within the timeout. */
export const MIN_MOVED_BYTES = 64 << 10;
/** A new transfer is assumed to have this speed, until its own can be measured. */
const ASSUMED_BYTES = 1 << 20;
const ASSUMED_MS = 100;
const LOOKS_PER_TIMEOUT = 4;

export function createTransfers({
  maxBytes,
  timeoutMs,
  now = () => performance.now(),
  onAbort,
}: TransferOptions): Transfers {
  const entries = new Set<Entry>();
  let held = 0;
  let aborted = 0;
  const timer = setInterval(look, timeoutMs / LOOKS_PER_TIMEOUT);
  timer.unref();

  function look(): void {
    const at = now();
    for (const entry of entries) {
      if (!entry.isMoving || entry.mayPause || at - entry.seenAt < timeoutMs) continue;
      if (entry.moved - entry.seenMoved < MIN_MOVED_BYTES) giveUp(entry, 'slow');
      entry.seenMoved = entry.moved;
      entry.seenAt = at;
    }
  }

  function giveUp(entry: Entry, reason: AbortReason): void {
    release(entry);
    aborted += 1;
    entry.abort(reason);
    onAbort?.(reason);
  }

  function release(entry: Entry): void {
    if (!entries.delete(entry)) return;
    held -= entry.held;
  }

  function speedOf({ moved, since }: Entry, at: number): number {
    return (moved + ASSUMED_BYTES) / (at - since + ASSUMED_MS);
  }

  /** Aborts the slowest transfers until the rest fit into the budget. */
  function freeCapacity(): void {
    while (held > maxBytes) {
      const at = now();
      let slowest: Entry | undefined;
      for (const entry of entries) {
        if (!entry.isMoving || entry.held === 0) continue;
        if (slowest === undefined || speedOf(entry, at) < speedOf(slowest, at)) slowest = entry;
      }
      // All held memory belongs to complete requests, which will be answered.
      if (slowest === undefined) return;
      giveUp(slowest, 'full');
    }
  }

  return {
    begin(abort, { mayPause = false } = {}) {
      const at = now();
      const entry: Entry = {
        abort,
        since: at,
        mayPause,
        held: 0,
        moved: 0,
        seenMoved: 0,
        seenAt: at,
        isMoving: true,
      };
      entries.add(entry);
      return {
        hold(bytes) {
          if (!entries.has(entry)) return;
          entry.held += bytes;
          held += bytes;
          if (held > maxBytes) freeCapacity();
        },
        move: (bytes) => void (entry.moved += bytes),
        complete: () => void (entry.isMoving = false),
        end: () => release(entry),
      };
    },
    held: () => held,
    aborted: () => aborted,
    close: () => clearInterval(timer),
  };
}
