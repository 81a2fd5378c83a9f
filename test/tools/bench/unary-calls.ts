/**
 * Small unary gRPC calls, written as HTTP/2 frames on a socket. With `node:http2`, each call is a stream object. Those cost the load
 * so much processor time that the server looks slower than it is.
 */

import { connect } from 'node:net';

/** A call that fails has no message. */
export type Answered = (message: Buffer | undefined) => void;

export interface UnaryCalls {
  /** The request and its answer must each fit into one frame of 16 KiB. */
  call(path: string, message: Uint8Array, answered: Answered): void;
  close(): void;
}

const [DATA, HEADERS, RESET, SETTINGS, PING, WINDOW_UPDATE] = [0, 1, 3, 4, 6, 8];
const [END_STREAM, ACK, END_HEADERS] = [1, 1, 4];
const HEAD_BYTES = 9;
const FIRST_WINDOW = 65_535;
const WINDOW_STEP = 1 << 24;
/** A flag, and the length of the message. */
const PREFIX_BYTES = 5;

export function openUnaryCalls(port: number): UnaryCalls {
  const socket = connect({ host: '127.0.0.1', port, noDelay: true });
  const open = new Map<number, { readonly answered: Answered; readonly pieces: Buffer[] }>();
  const unsent: { readonly stream: number; readonly path: string; readonly body: Buffer }[] = [];
  let [nextStream, sendWindow, receiveWindow] = [1, FIRST_WINDOW, FIRST_WINDOW];
  let unread = Buffer.alloc(0);

  function write(type: number, flags: number, stream: number, payload: Buffer = Buffer.alloc(0)): void {
    if (socket.writableCorked === 0) {
      socket.cork();
      setImmediate(() => socket.uncork());
    }
    socket.write(
      Buffer.concat([uint32(payload.length * 256 + type), Buffer.of(flags), uint32(stream), payload]),
    );
  }

  function sendCalls(): void {
    if (receiveWindow < WINDOW_STEP) {
      write(WINDOW_UPDATE, 0, 0, uint32(WINDOW_STEP));
      receiveWindow += WINDOW_STEP;
    }
    for (let next = unsent[0]; next !== undefined && next.body.length <= sendWindow; next = unsent[0]) {
      unsent.shift();
      sendWindow -= next.body.length;
      write(HEADERS, END_HEADERS, next.stream, headersOf(next.path));
      write(DATA, END_STREAM, next.stream, next.body);
    }
  }

  function take(type: number, flags: number, stream: number, payload: Buffer): void {
    const call = open.get(stream);
    if (type === DATA) {
      receiveWindow -= payload.length;
      call?.pieces.push(payload);
    } else if (type === RESET || (type === HEADERS && (flags & END_STREAM) !== 0)) {
      open.delete(stream);
      const isGood = type === HEADERS && call !== undefined && call.pieces.length > 0;
      call?.answered(isGood ? Buffer.concat(call.pieces).subarray(PREFIX_BYTES) : undefined);
    } else if (type === WINDOW_UPDATE && stream === 0) sendWindow += payload.readUInt32BE();
    else if (type === SETTINGS && flags !== ACK) write(SETTINGS, ACK, 0);
    else if (type === PING && flags !== ACK) write(PING, ACK, 0, payload);
  }

  socket.on('data', (piece: Buffer) => {
    unread = Buffer.concat([unread, piece]);
    while (unread.length >= HEAD_BYTES) {
      const end = HEAD_BYTES + unread.readUIntBE(0, 3);
      if (unread.length < end) break;
      take(
        unread.readUInt8(3),
        unread.readUInt8(4),
        unread.readUInt32BE(5),
        unread.subarray(HEAD_BYTES, end),
      );
      unread = unread.subarray(end);
    }
    sendCalls();
  });
  socket.on('end', () => socket.destroy(new Error(`the server on port ${port} closed the connection`)));
  socket.write('PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n');
  write(SETTINGS, 0, 0);

  return {
    call(path, message, answered) {
      open.set(nextStream, { answered, pieces: [] });
      unsent.push({
        stream: nextStream,
        path,
        body: Buffer.concat([Buffer.of(0), uint32(message.length), message]),
      });
      nextStream += 2;
      sendCalls();
    },
    close: () => void socket.destroy(),
  };
}

function uint32(value: number): Buffer {
  const bytes = Buffer.allocUnsafe(4);
  bytes.writeUInt32BE(value);
  return bytes;
}

/** HPACK with only its static table: POST, http, and then `:path`, `:authority`, `content-type` and `te`. */
function headersOf(path: string): Buffer {
  const text = (value: string): string => String.fromCharCode(value.length) + value;
  const pseudo = `\x83\x86\x04${text(path)}\x01${text('localhost')}`;
  return Buffer.from(
    `${pseudo}\x0f\x10${text('application/grpc')}\x00${text('te')}${text('trailers')}`,
    'latin1',
  );
}
