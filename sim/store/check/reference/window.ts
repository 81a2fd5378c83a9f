/** The model of the retry window: how far back a partition remembers requests. It counts writes, and one log entry may have several. */

export interface Window {
  /** By log index: the total number of writes up to that entry. An entry without writes counts as one. */
  readonly writes: number[];
  /**
   * Log indexes that the partition has marked. Once a whole window of writes has followed a mark, the partition drops the retry
   * records up to it.
   */
  readonly marks: number[];
  /** All requests at or below this index are forgotten. */
  forgotten: number;
  /** By log index: `forgotten` after that entry. */
  readonly forgottenAt: number[];
}

export function createWindow(): Window {
  return { writes: [0], marks: [], forgotten: 0, forgottenAt: [0] };
}

/** Begins the next entry. Returns the number of earlier entries whose requests are still remembered. */
export function beginEntry(window: Window, size: number): number {
  const { writes, marks } = window;
  const index = writes.length;
  const now = (writes[index - 1] as number) + 1;
  writes.push(now);
  window.forgotten = Math.max(window.forgotten, index - size);
  while (
    marks[0] !== undefined &&
    (now - (writes[marks[0]] as number) >= size || marks[0] <= window.forgotten)
  )
    window.forgotten = Math.max(window.forgotten, marks.shift() as number);
  window.forgottenAt.push(window.forgotten);
  return window.forgotten === 0 ? size : index - window.forgotten;
}

/**
 * Records that the newest log entry has joined `count` writes. As in a partition, its index is marked whenever such extra writes
 * add up to a 64th of the window.
 */
export function countJoined({ writes, marks }: Window, count: number, size: number): void {
  if (count <= 1) return;
  const index = writes.length - 1;
  writes[index] = (writes[index] as number) + count - 1;
  const extraAt = (at: number): number => (writes[at] as number) - at;
  const last = marks.at(-1);
  if (last === undefined || extraAt(index) - extraAt(last) >= size / 64) marks.push(index);
}
