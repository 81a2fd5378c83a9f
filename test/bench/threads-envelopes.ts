/** Finds the envelopes in the bytes of a gRPC batch stream, in frames or not, and decodes almost nothing. */

import protobuf from 'protobufjs';

import { FRAME } from '../../runtime-node/grpc/frames.js';

/** Told of each envelope; the reader is at the first field of its payload. */
export type Found = (type: number, requestId: number, payload: protobuf.Reader, isInFrame: boolean) => void;

/** @returns what takes the chunks of one stream. Every envelope must have a `RequestId`. */
export function findEnvelopes(found: Found): (chunk: Buffer) => void {
  let rest: Buffer | undefined;

  function envelope(reader: protobuf.Reader, end: number, isInFrame: boolean): void {
    const type = field(reader);
    if (type === FRAME) {
      field(reader);
      while (reader.pos < end) envelope(reader, field(reader) + reader.pos, true);
      return;
    }
    const requestId = field(reader);
    field(reader);
    found(type, requestId, reader, isInFrame);
    reader.pos = end;
  }

  return (chunk) => {
    const bytes = rest === undefined ? chunk : Buffer.concat([rest, chunk]);
    const reader = protobuf.Reader.create(bytes);
    while (reader.pos + 5 <= bytes.length) {
      const end = reader.pos + 5 + bytes.readUInt32BE(reader.pos + 1);
      if (end > bytes.length) break;
      reader.pos += 5;
      envelope(reader, end, false);
    }
    rest = reader.pos === bytes.length ? undefined : bytes.subarray(reader.pos);
  };
}

/** The number or the length after a tag. */
function field(reader: protobuf.Reader): number {
  reader.uint32();
  return reader.uint32();
}
