/** Collects the pieces of a body. A buffer takes a hundred bytes of heap however short it is, so many pieces are joined as they come. */

export interface Pieces {
  readonly add: (bytes: Buffer) => void;
  /** The pieces, in order. */
  readonly all: readonly Buffer[];
}

const JOINED_AT_ONCE = 1_024;

export function createPieces(): Pieces {
  const all: Buffer[] = [];
  let joined = 0;
  return {
    all,
    add(bytes) {
      if (bytes.length === 0 || all.push(bytes) - joined < JOINED_AT_ONCE) return;
      joined = all.push(Buffer.concat(all.splice(joined)));
    },
  };
}
