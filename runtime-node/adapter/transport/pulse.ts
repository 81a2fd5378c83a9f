/**
 * The clock by which a transport decides that a connection is silent. It counts only time in which this process was running.
 * After a pause (a stopped process, a long garbage collection, no free processor), the data that arrived meanwhile is still
 * unread, and all connections would look silent at once.
 */

export interface Pulse {
  /** Calls `beat` in every interval. Returns a function that stops that. */
  follow(beat: () => void): () => void;
  /** Milliseconds in which this process was awake. */
  awakeMs(): number;
  stop(): void;
}

export function startPulse(intervalMs: number): Pulse {
  const followers = new Set<() => void>();
  let lastAt = performance.now();
  let awakeMs = 0;

  const timer = setInterval(() => {
    const now = performance.now();
    const tookMs = now - lastAt;
    lastAt = now;
    // Any time beyond two intervals was a pause, and is not counted.
    awakeMs += Math.min(tookMs, 2 * intervalMs);
    for (const beat of [...followers]) beat();
  }, intervalMs);

  return {
    follow(beat) {
      followers.add(beat);
      return () => void followers.delete(beat);
    },
    awakeMs: () => awakeMs,
    stop: () => clearInterval(timer),
  };
}
