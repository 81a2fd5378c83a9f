/** Reads the frames of one direction of a WebSocket (RFC 6455, section 5.2) from pieces of any size. Texts have one character for each byte. */

export interface Frame {
  readonly kind: string;
  readonly isLast: boolean;
  readonly isCompressed: boolean;
  readonly length: number;
  /** The first bytes of its payload, without the mask. */
  readonly start: string;
}

const KINDS: Readonly<Record<number, string>> = {
  0: 'continuation',
  1: 'text',
  2: 'binary',
  8: 'close',
  9: 'ping',
  10: 'pong',
};
const MAX_HEAD_BYTES = 14;
export const KEPT_BYTES = 128;

export class FrameReader {
  /** The first bytes of the incomplete frame. `#count` is the number of its bytes so far. */
  #kept = '';
  #count = 0;
  #isBroken = false;

  get isInsideFrame(): boolean {
    return this.#count > 0;
  }

  /** The frames that end in this piece. Undefined once the stream is not valid WebSocket data. */
  read(piece: string): readonly Frame[] | undefined {
    const frames: Frame[] = [];
    for (let at = 0; at < piece.length && !this.#isBroken;) {
      const kept = this.#kept + piece.slice(at, at + MAX_HEAD_BYTES + KEPT_BYTES - this.#kept.length);
      const first = kept.charCodeAt(0);
      const kind = KINDS[first & 0x0f] ?? '';
      this.#isBroken = kind === '' || (first & 0x30) !== 0;
      const { bytes = 0, length = Infinity, mask = '' } = headOf(kept) ?? {};
      const taken = Math.min(piece.length - at, bytes + length - this.#count);
      at += taken;
      [this.#kept, this.#count] = [kept, this.#count + taken];
      if (this.#count < bytes + length) break;
      const start = unmask(kept.slice(bytes, bytes + Math.min(length, KEPT_BYTES)), mask);
      frames.push({ kind, isLast: first >= 0x80, isCompressed: (first & 0x40) !== 0, length, start });
      [this.#kept, this.#count] = ['', 0];
    }
    return this.#isBroken ? undefined : frames;
  }
}

/** Parses the header of a frame. Undefined while it is incomplete. */
function headOf(
  data: string,
): { readonly bytes: number; readonly length: number; readonly mask: string } | undefined {
  const short = data.charCodeAt(1) & 0x7f;
  const maskAt = short === 127 ? 10 : short === 126 ? 4 : 2;
  const bytes = maskAt + (data.charCodeAt(1) >= 0x80 ? 4 : 0);
  if (data.length < bytes) return undefined;
  return {
    bytes,
    length: short < 126 ? short : bigEndian(data.slice(2, maskAt)),
    mask: data.slice(maskAt, bytes),
  };
}

export function bigEndian(bytes: string): number {
  return bytes.split('').reduce((value, byte) => value * 256 + byte.charCodeAt(0), 0);
}

function unmask(data: string, mask: string): string {
  return mask === ''
    ? data
    : data.replace(/./gs, (byte, at: number) =>
        String.fromCharCode(byte.charCodeAt(0) ^ mask.charCodeAt(at % 4)),
      );
}
