/**
 * Small unary gRPC calls, written as HTTP/2 frames on a socket. With `node:http2`, each call is a stream object. Those cost the load
 * so much processor time that the server looks slower than it is.
 */

import { connect } from 'node:net';

import {
  bytesOf,
  decodeFrames,
  encodeFrame,
  encodeHeaders,
  FLAGS,
  numberAt,
  PREFACE,
  TYPES,
  type Frame,
} from '../../../runtime-node/tester/programs/node-internals/net/http2/frames.js';

/** A call that fails has no message. */
export type Answered = (message: Buffer | undefined) => void;

export interface UnaryCalls {
  /** The request and its answer must each fit into one frame of 16 KiB. */
  call(path: string, message: Uint8Array, answered: Answered): void;
  close(): void;
}

const FIRST_WINDOW = 65_535;
const WINDOW_STEP = 1 << 24;
/** A flag, and the length of the message. */
const PREFIX_BYTES = 5;

export function openUnaryCalls(port: number): UnaryCalls {
  const socket = connect({ host: '127.0.0.1', port, noDelay: true }).setEncoding('latin1');
  const open = new Map<number, { readonly answered: Answered; data: string }>();
  const unsent: { readonly stream: number; readonly path: string; readonly body: string }[] = [];
  let [nextStream, sendWindow, receiveWindow] = [1, FIRST_WINDOW, FIRST_WINDOW];
  let unread = '';

  function write(type: number, flags: number, stream: number, payload: string = ''): void {
    if (socket.writableCorked === 0) {
      socket.cork();
      setImmediate(() => socket.uncork());
    }
    socket.write(encodeFrame({ type, flags, stream, payload }), 'latin1');
  }

  function sendCalls(): void {
    if (receiveWindow < WINDOW_STEP) {
      write(TYPES.window, 0, 0, bytesOf(WINDOW_STEP));
      receiveWindow += WINDOW_STEP;
    }
    for (let next = unsent[0]; next !== undefined && next.body.length <= sendWindow; next = unsent[0]) {
      unsent.shift();
      sendWindow -= next.body.length;
      write(TYPES.headers, FLAGS.endHeaders, next.stream, headersOf(next.path));
      write(TYPES.data, FLAGS.endStream, next.stream, next.body);
    }
  }

  function take({ type, flags, stream, payload }: Frame): void {
    const call = open.get(stream);
    if (type === TYPES.data) {
      receiveWindow -= payload.length;
      if (call !== undefined) call.data += payload;
    } else if (type === TYPES.reset || (type === TYPES.headers && (flags & FLAGS.endStream) !== 0)) {
      open.delete(stream);
      const hasFailed = type === TYPES.reset || call?.data === '';
      call?.answered(hasFailed ? undefined : Buffer.from(call.data.slice(PREFIX_BYTES), 'latin1'));
    } else if (type === TYPES.window && stream === 0) sendWindow += numberAt(payload, 0);
    else if (type === TYPES.settings && flags !== FLAGS.ack) write(type, FLAGS.ack, 0);
    else if (type === TYPES.ping && flags !== FLAGS.ack) write(type, FLAGS.ack, 0, payload);
  }

  socket.on('data', (piece: string) => {
    const { frames, rest } = decodeFrames(unread + piece);
    unread = rest;
    frames.forEach(take);
    sendCalls();
  });
  socket.on('end', () => socket.destroy(new Error(`the server on port ${port} closed the connection`)));
  socket.write(PREFACE);
  write(TYPES.settings, 0, 0);

  return {
    call(path, message, answered) {
      const body = `\0${bytesOf(message.length)}${Buffer.from(message).toString('latin1')}`;
      open.set(nextStream, { answered, data: '' });
      unsent.push({ stream: nextStream, path, body });
      nextStream += 2;
      sendCalls();
    },
    close: () => void socket.destroy(),
  };
}

function headersOf(path: string): string {
  const headers = {
    ':method': 'POST',
    ':scheme': 'http',
    ':authority': 'localhost',
    ':path': path,
    'content-type': 'application/grpc',
    te: 'trailers',
  };
  return encodeHeaders(Object.entries(headers).map(([name, value]) => ({ name, value, isSensitive: false })));
}
