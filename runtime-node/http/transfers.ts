/**
 * What is on its way between a node and its clients: request bodies that arrive, answers that are being read. Their
 * memory is bounded together, and a client that hardly moves is given up, so that nobody can hold memory by being slow.
 */

export interface Transfers {
  /** @param abort is called once at most, when the transfer has to end. */
  begin(abort: (reason: AbortReason) => void, options?: TransferKind): Transfer;
  /** Bytes that are held now. */
  held(): number;
  /** Transfers given up so far. */
  aborted(): number;
  close(): void;
}

export interface TransferKind {
  /** It may stand still for as long as there is room for it. */
  readonly mayPause?: boolean;
}

/** `slow`: nothing like enough moved in time. `full`: there was no room, and all others were faster. */
export type AbortReason = 'slow' | 'full';

export interface Transfer {
  /** So many bytes more, or fewer, are held in memory. */
  hold(bytes: number): void;
  /** So many bytes have gone over the network. */
  move(bytes: number): void;
  /** Nothing more has to move; what is held stays so until the end. */
  complete(): void;
  end(): void;
}

export interface TransferOptions {
  readonly maxBytes: number;
  readonly timeoutMs: number;
  readonly now?: () => number;
}

interface Entry {
  readonly abort: (reason: AbortReason) => void;
  readonly since: number;
  readonly mayPause: boolean;
  held: number;
  moved: number;
  /** At the last look. */
  seenMoved: number;
  seenAt: number;
  isMoving: boolean;
}

/** What has to move within the timeout, unless the transfer completes. */
export const MIN_MOVED_BYTES = 64 << 10;
/** A transfer that has just begun counts as one of this speed, until it shows its own. */
const ASSUMED_BYTES = 1 << 20;
const ASSUMED_MS = 100;
const LOOKS_PER_TIMEOUT = 4;

export function createTransfers({
  maxBytes,
  timeoutMs,
  now = () => performance.now(),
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
  }

  function release(entry: Entry): void {
    if (!entries.delete(entry)) return;
    held -= entry.held;
  }

  function speedOf({ moved, since }: Entry, at: number): number {
    return (moved + ASSUMED_BYTES) / (at - since + ASSUMED_MS);
  }

  /** Gives up the slowest until the rest has room. */
  function makeRoom(): void {
    while (held > maxBytes) {
      const at = now();
      let slowest: Entry | undefined;
      for (const entry of entries) {
        if (!entry.isMoving || entry.held === 0) continue;
        if (slowest === undefined || speedOf(entry, at) < speedOf(slowest, at)) slowest = entry;
      }
      // All that is held belongs to requests that are complete and will be answered.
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
          if (held > maxBytes) makeRoom();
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
