/**
 * What a link sends in parts: frames that are too large to go in front of heartbeats and small writes.
 *
 * Frames of one series leave in order, one after the other. Series take turns, a part each, so a small frame that waits
 * for a large one of its own series waits for no other. Only so many parts may be on their way as the other side takes
 * within a moment: whatever is sent between them waits no longer than that, however slow the network is. The window
 * grows while parts are taken as quickly as the first ones, and shrinks when they queue up (as TCP Vegas does).
 */

export const PART_BYTES = 256 << 10;
const MIN_WINDOW = 1;
const MAX_WINDOW = 32;
/** Parts that wait this much longer than the quickest queue up somewhere. */
const QUEUING_MS = 60;

/** Messages as the bytes to send, in pieces that together are one frame. */
export interface Load {
  readonly pieces: readonly Uint8Array[];
  readonly bytes: number;
}

export interface Part {
  readonly id: number;
  /** The bytes of the whole, of all of its parts. */
  readonly total: number;
  readonly pieces: readonly Uint8Array[];
}

export interface BulkQueue {
  /** Whether something of this series is still to be sent, so that what follows has to wait for it. */
  holds(series: number): boolean;
  add(series: number, load: Load): void;
  /** The next part that may leave now; undefined when there is none, or too many are on their way. */
  next(nowMs: number): Part | undefined;
  /** So many parts have arrived, from the first one on; false when that cannot be. */
  taken(parts: number, nowMs: number): boolean;
  /** Bytes that were added and have not left. */
  waitingBytes(): number;
  /** When the oldest part left that has not arrived; undefined when all have. */
  oldestAt(): number | undefined;
}

interface Cargo {
  readonly id: number;
  readonly load: Load;
  piece: number;
  /** Within the piece. */
  at: number;
  left: number;
}

/**
 * @param maxOpenBytes how many bytes all frames have together of which some parts have left and others have not; a
 *     single one may have more. The other side has to keep them in memory.
 */
export function createBulkQueue(maxOpenBytes: number): BulkQueue {
  /** By series, oldest first; a series is there while it has something to send. */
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
    let room = Math.min(PART_BYTES, cargo.left);
    cargo.left -= room;
    waitingBytes -= room;
    while (room > 0) {
      const piece = cargo.load.pieces[cargo.piece] as Uint8Array;
      const some = piece.subarray(cargo.at, cargo.at + room);
      if (some.length > 0) pieces.push(some);
      room -= some.length;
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
        // To the end of the line.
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
