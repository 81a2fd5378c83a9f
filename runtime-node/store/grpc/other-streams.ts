/** Diverts the HTTP/2 streams that are not gRPC calls away from grpc-js, which would refuse them. It also refuses calls under a foreign host name. */

import type { Http2Server, IncomingHttpHeaders, ServerHttp2Stream } from 'node:http2';

import type { Server } from '@grpc/grpc-js';

import type { HostGate } from '../../service/http/foreign-pages.js';
import type { TakeStream } from '../../service/http/rest-on-http2.js';
import { status } from '../../adapter/libraries/grpc.js';
import { AccessRefused } from '../../adapter/support/refusal.js';

export interface OtherStreams {
  readonly takeOther: TakeStream;
  readonly hostGate: HostGate;
}

/** The private part of grpc-js that creates its HTTP/2 server. Its types do not declare it. */
interface Inner {
  createHttp2Server(...args: unknown[]): Http2Server;
}

/** Must be called before the server takes connections. */
export function divertOtherStreams(server: Server, { takeOther, hostGate }: OtherStreams): void {
  const inner = server as unknown as Inner;
  const create = inner.createHttp2Server.bind(inner);
  inner.createHttp2Server = (...args) => {
    const http2 = create(...args);
    const own = http2.listeners('stream');
    return http2
      .removeAllListeners('stream')
      .on(
        'stream',
        (stream: ServerHttp2Stream, headers: IncomingHttpHeaders, flags: number, raw?: string[]) => {
          if (headers['content-type']?.startsWith('application/grpc') !== true)
            return takeOther(stream, headers, raw ?? []);
          const foreign = hostGate(headers[':authority'] ?? headers.host, headers);
          if (foreign !== undefined) return refuse(stream, new AccessRefused('permissionDenied', foreign));
          for (const listener of own) listener.call(http2, stream, headers, flags, raw);
        },
      );
  };
}

function refuse(stream: ServerHttp2Stream, { message }: AccessRefused): void {
  // The client may have cancelled the call.
  stream.on('error', () => undefined);
  if (stream.destroyed || stream.closed) return;
  const result = { 'grpc-status': status.PERMISSION_DENIED, 'grpc-message': encodeURI(message) };
  stream.respond({ ':status': 200, 'content-type': 'application/grpc', ...result }, { endStream: true });
  stream.resume();
}
