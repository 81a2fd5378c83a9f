/** Finds the envelopes in the bytes of a gRPC batch stream, in frames or not, and decodes almost nothing. */

import protobuf from 'protobufjs';

import { FRAME } from '../../../runtime-node/store/grpc/frames.js';

/** Told of each envelope; the reader is at the first field of its payload. */
export type Found = (type: number, requestId: number, payload: protobuf.Reader, isInFrame: boolean) => void;

/** Room for a frame and a chunk. */
const BUFFER_BYTES = 512 << 10;

/** @returns what takes the chunks of one stream. Every envelope must have a `RequestId`. */
export function findEnvelopes(found: Found): (chunk: Buffer) => void {
  const bytes = Buffer.allocUnsafeSlow(BUFFER_BYTES);
  const reader = protobuf.Reader.create(bytes);
  let filled = 0;

  function envelope(end: number, isInFrame: boolean): void {
    const type = field(reader);
    if (type === FRAME) {
      field(reader);
      while (reader.pos < end) envelope(field(reader) + reader.pos, true);
      return;
    }
    const requestId = field(reader);
    field(reader);
    found(type, requestId, reader, isInFrame);
    reader.pos = end;
  }

  return (chunk) => {
    bytes.set(chunk, filled);
    filled += chunk.length;
    reader.pos = 0;
    while (reader.pos + 5 <= filled) {
      const end = reader.pos + 5 + bytes.readUInt32BE(reader.pos + 1);
      if (end > filled) break;
      reader.pos += 5;
      envelope(end, false);
    }
    if (reader.pos > 0) bytes.copyWithin(0, reader.pos, filled);
    filled -= reader.pos;
  };
}

/** The number or the length after a tag. */
function field(reader: protobuf.Reader): number {
  reader.uint32();
  return reader.uint32();
}
