/**
 * Shortens the kernel's queue of new connections while its clients leave before they are accepted. A long queue then holds only
 * connections that are dead by their turn. Their clients connect again, so the queue never ends. A short one keeps the rest out at
 * no cost, and those that get in are served and stay open.
 */

import type { Server } from 'node:net';

/** Node's default, which takes a burst of connections without loss. */
const USUAL = 511;
const SHORT = 32;
/** This many dead connections in a row are no accident. */
const DEAD_IN_A_ROW = 32;
const SHORT_FOR_MS = 2_000;

export interface Backlog {
  /** Tells whether the client of a new connection had already left. */
  note(hasLeft: boolean): void;
  isShort(): boolean;
  close(): void;
}

/** @param resize sets the length of the queue. */
export function adaptBacklog(resize: (length: number) => void): Backlog {
  let dead = 0;
  let restoring: NodeJS.Timeout | undefined;

  function restore(): void {
    restoring = undefined;
    resize(USUAL);
  }

  return {
    note(hasLeft) {
      dead = hasLeft ? dead + 1 : 0;
      if (dead < DEAD_IN_A_ROW) return;
      dead = 0;
      if (restoring === undefined) resize(SHORT);
      clearTimeout(restoring);
      restoring = setTimeout(restore, SHORT_FOR_MS).unref();
    },
    isShort: () => restoring !== undefined,
    close: () => clearTimeout(restoring),
  };
}

/** A second `listen(2)` changes the length. Node has no public call for that; without its handle, the length stays and this returns false. */
export function resizeBacklog(server: Server | undefined, length: number): boolean {
  const { _handle: handle } = (server ?? {}) as {
    readonly _handle?: { listen?(length: number): number } | null;
  };
  return handle?.listen?.(length) === 0;
}
