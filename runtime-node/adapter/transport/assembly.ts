/**
 * Reassembles large frames from their parts. The memory that a peer can take is bounded: each first part declares the size of its
 * frame, and the total is checked before any memory is reserved.
 */

import type { Packet } from './packet.js';

export type AssemblyResult =
  | { readonly type: 'Whole'; readonly body: Uint8Array }
  | { readonly type: 'Incomplete' }
  /** The connection is unusable from here on. */
  | { readonly type: 'Wrong'; readonly reason: string };

export interface Assembly {
  take(part: Extract<Packet, { type: 'Part' }>): AssemblyResult;
}

interface Whole {
  readonly bytes: Uint8Array;
  filled: number;
}

/** @param maxBytes the limit for one frame, and for all incomplete frames together. */
export function createAssembly(maxBytes: number): Assembly {
  const open = new Map<number, Whole>();
  let openBytes = 0;

  return {
    take({ id, total, bytes }) {
      let whole = open.get(id);
      if (whole === undefined) {
        if (total > maxBytes)
          return {
            type: 'Wrong',
            reason: `it announced a frame of ${total} bytes; at most ${maxBytes} are allowed`,
          };
        if (openBytes + total > maxBytes)
          return {
            type: 'Wrong',
            reason: `it began more frames at a time than fit into ${maxBytes} bytes`,
          };
        // Not `allocUnsafe`, which may share memory; and not zeroed, so that pages are committed only as they fill. A plain view,
        // because a Buffer's `slice` shares memory where a Uint8Array's copies.
        whole = { bytes: new Uint8Array(Buffer.allocUnsafeSlow(total).buffer), filled: 0 };
        open.set(id, whole);
        openBytes += total;
      }
      if (whole.bytes.length !== total || whole.filled + bytes.length > total)
        return { type: 'Wrong', reason: `the parts of frame ${id} do not fit together` };
      whole.bytes.set(bytes, whole.filled);
      whole.filled += bytes.length;
      if (whole.filled < total) return { type: 'Incomplete' };
      open.delete(id);
      openBytes -= total;
      return { type: 'Whole', body: whole.bytes };
    },
  };
}
