/**
 * Bounds the memory of gRPC messages in transit, with the same budget as REST: partly received requests, and answers that a
 * client has not read.
 *
 * HTTP/2 lets a client open many streams on one connection, and stop reading any of them while it answers pings. grpc-js limits
 * only the size of a single message.
 */

import type { ServerHttp2Stream } from 'node:http2';
import { constants } from 'node:http2';

import { ServerInterceptingCall, status, type ServerInterceptor } from '../../adapter/libraries/grpc.js';
import type { PortLimits } from '../../service/http/client-port.js';
import type { Reservation } from '../../service/http/parsing.js';
import type { Transfer } from '../../service/http/transfers.js';
import { RefusedMessage, reservationOf } from './message-size.js';

/** Unread answers below this size are not tracked. */
const LONG_ANSWER = 64 << 10;

export function guardMessages({ receiving, sending }: PortLimits): ServerInterceptor {
  return (method, call) => {
    const stream = streamOf(call);
    if (stream === undefined) return new ServerInterceptingCall(call);
    const giveUp = (): void => stream.close(constants.NGHTTP2_ENHANCE_YOUR_CALM);
    // A unary call must send its request soon; a stream may stay silent indefinitely.
    const isStream = method.requestStream;
    let incoming: Transfer | undefined = isStream ? undefined : receiving.begin(giveUp);
    let outgoing: Transfer | undefined;
    let unread = 0;
    /**
     * The memory reservations of this call's large requests, which are released when the call closes. A batch stream releases
     * each one earlier, when the message's requests have begun.
     */
    let reservations: readonly Reservation[] = [];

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
      for (const reservation of reservations) reservation.release();
    });

    return new ServerInterceptingCall(call, {
      start: (next) =>
        next({
          onReceiveMessage(message: object, pass) {
            received();
            if (message instanceof RefusedMessage)
              return call.sendStatus({ code: status.RESOURCE_EXHAUSTED, details: message.reason });
            const reservation = reservationOf(message);
            if (stream.closed) reservation?.release();
            else if (reservation !== undefined)
              reservations = [...reservations.filter((one) => one.isHeld()), reservation];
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

/** The HTTP/2 stream of a call, read from a field that the types of grpc-js do not declare. */
export function streamOf(call: object): ServerHttp2Stream | undefined {
  return (call as { readonly stream?: ServerHttp2Stream }).stream;
}
