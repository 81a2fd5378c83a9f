/**
 * Sends large frames in parts, so that they do not delay heartbeats and small writes.
 *
 * The frames of one series are sent in order. Series take turns, one part each, so a small frame waits only for a large one of
 * its own series. A window limits the parts in flight to what the peer receives within a moment, so other frames wait no longer
 * than that, however slow the network is. The window grows while parts are acknowledged as quickly as the first ones, and shrinks
 * when they queue up (as in TCP Vegas).
 */

export const PART_BYTES = 256 << 10;
const MIN_WINDOW = 1;
const MAX_WINDOW = 32;
/** A part that takes this much longer than the quickest one is assumed to be queueing somewhere. */
const QUEUING_MS = 60;

/** Messages as the bytes to send, in pieces that together are one frame. */
export interface Load {
  readonly pieces: readonly Uint8Array[];
  readonly bytes: number;
  /** Names the request that it is, or answers, so that no copy is queued. */
  readonly request?: string;
}

export interface Part {
  readonly id: number;
  /** The size of the whole frame. */
  readonly total: number;
  readonly pieces: readonly Uint8Array[];
}

export interface BulkQueue {
  /** Whether part of this series is still unsent, so that later messages of the series must wait. */
  holds(series: number): boolean;
  /** The frames of this series that are not completely sent. */
  queued(series: number): readonly { readonly load: Load }[];
  add(series: number, load: Load): void;
  /** The next part that may be sent now; undefined if there is none, or the window is full. */
  next(nowMs: number): Part | undefined;
  /** Records the peer's cumulative acknowledgement of `parts` parts. Returns false if that number is impossible. */
  taken(parts: number, nowMs: number): boolean;
  /** The number of queued bytes that have not been sent. */
  waitingBytes(): number;
  /** When the oldest unacknowledged part was sent; undefined if all are acknowledged. */
  oldestAt(): number | undefined;
}

interface Cargo {
  readonly id: number;
  readonly load: Load;
  piece: number;
  /** The offset within the current piece. */
  at: number;
  left: number;
}

/**
 * @param maxOpenBytes the maximum total size of the partly sent frames, which the peer has to keep in memory. A single frame may
 * be larger.
 */
export function createBulkQueue(maxOpenBytes: number): BulkQueue {
  /**
   * The queued frames of each series (frames that must keep their order), oldest first. A series is present while it has
   * something to send.
   */
  const series = new Map<number, Cargo[]>();
  const sentAt: number[] = [];
  let lastId = 0;
  let taken = 0;
  let waitingBytes = 0;
  let openBytes = 0;
  let window = 4;
  let quickestMs = Infinity;

  function cut(cargo: Cargo): readonly Uint8Array[] {
    const pieces: Uint8Array[] = [];
    let capacity = Math.min(PART_BYTES, cargo.left);
    cargo.left -= capacity;
    waitingBytes -= capacity;
    while (capacity > 0) {
      const piece = cargo.load.pieces[cargo.piece] as Uint8Array;
      const some = piece.subarray(cargo.at, cargo.at + capacity);
      if (some.length > 0) pieces.push(some);
      capacity -= some.length;
      cargo.at += some.length;
      if (cargo.at < piece.length) continue;
      cargo.piece += 1;
      cargo.at = 0;
    }
    return pieces;
  }

  function mayGo({ load, left }: Cargo): boolean {
    return left < load.bytes || openBytes === 0 || openBytes + load.bytes <= maxOpenBytes;
  }

  return {
    holds: (which) => series.has(which),
    queued: (which) => series.get(which) ?? [],
    add(which, load) {
      lastId = (lastId + 1) >>> 0;
      const cargo = { id: lastId, load, piece: 0, at: 0, left: load.bytes };
      waitingBytes += load.bytes;
      const before = series.get(which);
      if (before === undefined) series.set(which, [cargo]);
      else before.push(cargo);
    },
    next(nowMs) {
      if (sentAt.length >= window) return undefined;
      for (const [which, cargos] of series) {
        const cargo = cargos[0] as Cargo;
        if (!mayGo(cargo)) continue;
        if (cargo.left === cargo.load.bytes) openBytes += cargo.load.bytes;
        const part = { id: cargo.id, total: cargo.load.bytes, pieces: cut(cargo) };
        sentAt.push(nowMs);
        // Move the series to the back of the queue.
        series.delete(which);
        if (cargo.left === 0) {
          openBytes -= cargo.load.bytes;
          cargos.shift();
        }
        if (cargos.length > 0) series.set(which, cargos);
        return part;
      }
      return undefined;
    },
    taken(parts, nowMs) {
      const count = (parts - taken) >>> 0;
      if (count > sentAt.length) return false;
      taken = parts;
      const tookMs = nowMs - (sentAt[count - 1] ?? nowMs);
      sentAt.splice(0, count);
      if (count === 0) return true;
      quickestMs = Math.min(quickestMs, tookMs);
      if (tookMs - quickestMs > QUEUING_MS) window = Math.max(MIN_WINDOW, window >> 1);
      else window = Math.min(MAX_WINDOW, window + 1);
      return true;
    },
    waitingBytes: () => waitingBytes,
    oldestAt: () => sentAt[0],
  };
}
