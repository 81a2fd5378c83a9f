/**
 * Bounds what gRPC messages take while they are on their way, together with REST: those that are received and not whole
 * yet, and answers that a client leaves unread.
 *
 * HTTP/2 lets a client open many streams on one connection, and stop reading any of them while it answers pings. grpc-js has
 * a limit for a single message only.
 */

import type { ServerHttp2Stream } from 'node:http2';
import { constants } from 'node:http2';

import { ServerInterceptingCall, status, type ServerInterceptor } from '@grpc/grpc-js';

import type { PortLimits } from '../../http/client-port.js';
import type { Room } from '../../http/parsing.js';
import type { Transfer } from '../../http/transfers.js';
import { RefusedMessage, roomOf } from './message-size.js';

/** Answers that leave less than this unread need not be followed. */
const LONG_ANSWER = 64 << 10;

export function guardMessages({ receiving, sending }: PortLimits): ServerInterceptor {
  return (method, call) => {
    const stream = streamOf(call);
    if (stream === undefined) return new ServerInterceptingCall(call);
    const giveUp = (): void => stream.close(constants.NGHTTP2_ENHANCE_YOUR_CALM);
    // A call with one request is to send it soon; a stream may be silent for as long as it likes.
    const isStream = method.requestStream;
    let incoming: Transfer | undefined = isStream ? undefined : receiving.begin(giveUp);
    let outgoing: Transfer | undefined;
    let unread = 0;
    /** Of large requests. Those of a stream are released earlier, when they have begun. */
    let rooms: readonly Room[] = [];

    stream.prependListener('data', (chunk: Buffer) => {
      incoming ??= receiving.begin(giveUp, { mayPause: true });
      incoming.hold(chunk.length);
      incoming.move(chunk.length);
    });
    const received = (): void => {
      incoming?.end();
      incoming = undefined;
    };
    const wasRead = (): void => {
      outgoing?.end();
      outgoing = undefined;
      unread = 0;
    };
    stream.on('drain', wasRead);
    stream.once('close', () => {
      received();
      wasRead();
      for (const room of rooms) room.release();
    });

    return new ServerInterceptingCall(call, {
      start: (next) =>
        next({
          onReceiveMessage(message: object, pass) {
            received();
            if (message instanceof RefusedMessage)
              return call.sendStatus({ code: status.RESOURCE_EXHAUSTED, details: message.reason });
            const room = roomOf(message);
            if (stream.closed) room?.release();
            else if (room !== undefined) rooms = [...rooms.filter((one) => one.isHeld()), room];
            pass(message);
          },
        }),
      sendMessage(message, pass) {
        pass(message);
        const left = stream.writableLength;
        if (left < LONG_ANSWER) return;
        outgoing ??= sending.begin(giveUp, { mayPause: true });
        outgoing.hold(left - unread);
        unread = left;
      },
    });
  };
}

/** The stream below a call: grpc-js has it where its types do not say. */
export function streamOf(call: object): ServerHttp2Stream | undefined {
  return (call as { readonly stream?: ServerHttp2Stream }).stream;
}
