/**
 * Limits the bytes that a node encodes for its watchers and subscribers in one turn of the event loop. Each reader gets its own copy of
 * a change, so one write could otherwise fill the heap, or keep the node from answering for seconds.
 */

export interface FanOut {
  /** Whether this turn may encode more. One batch always fits, whatever its size. */
  hasRoom(): boolean;
  spend(bytes: number): void;
  /** Calls `work` in a later turn that has room, in the order of arrival. Call it only while there is no room. */
  later(work: () => void): void;
  /** Spends the bytes in the first turn that has room, and resolves in that turn. */
  admit(bytes: number): Promise<void>;
}

export function createFanOut(bytesOfTurn: number): FanOut {
  const waiting = new Set<() => void>();
  let spent = 0;
  const hasRoom = (): boolean => spent < bytesOfTurn;

  function spend(bytes: number): void {
    if (spent === 0 && bytes > 0) setImmediate(beginTurn);
    spent += bytes;
  }

  function beginTurn(): void {
    spent = 0;
    for (const work of waiting) {
      if (!hasRoom()) return;
      waiting.delete(work);
      work();
    }
  }

  return {
    hasRoom,
    spend,
    later: (work) => void waiting.add(work),
    admit: (bytes) =>
      new Promise((resolve) => {
        const begin = (): void => resolve(spend(bytes));
        if (hasRoom()) begin();
        else waiting.add(begin);
      }),
  };
}
