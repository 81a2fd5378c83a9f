/**
 * The bounds of a leader's tables, windows and batches that no operator sets. They are part of the node's tuning only so that storms
 * can make them tiny (`sim/replicated/tiny-limits.ts`). A node must work with each of them at 1.
 *
 * A bound that decides a command's answer, or that all replicas must share, stays a constant (`limits.ts`).
 */

const LIMITS = {
  /** Waiting watchers, and likewise the kept watches. It is half of the requests that a node takes, which leaves room for commands. */
  watches: 1_024,
  /** A watched read that uses more keys or ranges of one `Map` counts as a scan. */
  usedKeys: 1_024,
  usedSpans: 64,
  /** Reads that wait for a long turn. */
  slowReads: 4_096,
  /** The long answers to reads in one turn, unless the heap allows less. The last one may exceed it. */
  answerBytesPerTurn: 32 << 20,
  /** A shorter answer is always given. The number of open requests bounds their sum. */
  shortAnswerBytes: 1 << 10,
  /** The calls of one effect on which a leader works. By default, a higher `concurrency` raises it. */
  callWindow: 4_096,
  /** Calls that a new leader looks at in a turn, so that it goes on sending heartbeats. */
  callsReadPerTurn: 8_192,
  /** Calls that have passed their deadline behind the window, and whose results are not committed yet. */
  expiredCalls: 4_096,
  /** The batches of a large result in one entry. */
  batchesPerEntry: 4,
};

export type InternalLimits = Readonly<typeof LIMITS>;

export const DEFAULT_LIMITS: InternalLimits = LIMITS;

export function limitOf(tuning: Partial<InternalLimits>, name: keyof InternalLimits): number {
  return tuning[name] ?? LIMITS[name];
}
