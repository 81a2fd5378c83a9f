/**
 * Detects delayed packets without synchronized clocks, by how much longer a packet took than the quickest on the same connection.
 * After a pause of a process or of the network, a whole backlog may arrive that nobody waits for any more.
 *
 * The clocks of two computers drift apart, so the quickest time is slowly forgotten. A clock may also jump against the other
 * (after a suspension), so a delay that persists becomes the new normal.
 */

export interface Lateness {
  /** By how many milliseconds this packet was held up. */
  of(sentAt: number, nowMs: number): number;
}

/** The tolerated drift between two clocks: a millisecond for each second, far above that of a quartz clock. */
const DRIFT = 0.001;

/** @param settleMs when all packets have been late for this long, their delay becomes the baseline. */
export function createLateness(settleMs: number): Lateness {
  let quickest: number | undefined;
  let lastAt = 0;
  let lateSince: number | undefined;

  return {
    of(sentAt, nowMs) {
      // The difference of two unrelated 32-bit clocks. It may be negative; only its changes have a meaning.
      const took = ((Math.floor(nowMs) >>> 0) - sentAt) | 0;
      if (quickest === undefined) quickest = took;
      quickest = Math.min(took, quickest + (nowMs - lastAt) * (lastAt === 0 ? 0 : DRIFT));
      lastAt = nowMs;
      const late = took - quickest;
      if (late < settleMs) {
        lateSince = undefined;
        return late;
      }
      lateSince ??= nowMs;
      if (nowMs - lateSince < settleMs) return late;
      quickest = took;
      lateSince = undefined;
      return 0;
    },
  };
}
