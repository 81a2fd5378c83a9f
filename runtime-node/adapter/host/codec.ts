/**
 * How a host turns a machine's values into bytes and back. Bytes from a socket or a disk may be anything: for those, `decode`
 * returns a reason and never throws.
 */

import type { Decoded } from '../../../core/data/decoded.js';

export type { Decoded };

/** Encodes the messages or the records of a machine for sockets and disks. */
export interface Codec<Value> {
  encode(value: Value): Uint8Array;
  /** The same bytes as `encode`, in pieces, which avoids copying large ones. They must not change while they are in use. */
  encodePieces?(value: Value): readonly Uint8Array[];
  decode(bytes: Uint8Array): Decoded<Value>;
}

/** Decodes with a user's codec, which may throw despite the contract. */
export function decodeSafely<Value>(codec: Codec<Value>, bytes: Uint8Array): Decoded<Value> {
  try {
    return codec.decode(bytes);
  } catch (error) {
    return {
      ok: false,
      reason: `the decoder failed: ${error instanceof Error ? error.message : String(error)}`,
    };
  }
}
