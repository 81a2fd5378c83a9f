/** REST on HTTP/2. A proxy that has agreed on HTTP/2 for gRPC sends all its requests over that connection. */

import type { IncomingMessage, RequestListener, ServerResponse } from 'node:http';
import {
  Http2ServerRequest,
  Http2ServerResponse,
  type IncomingHttpHeaders,
  type OutgoingHttpHeaders,
  type ServerHttp2Stream,
} from 'node:http2';

export type TakeStream = (
  stream: ServerHttp2Stream,
  headers: IncomingHttpHeaders,
  rawHeaders: string[],
) => void;

/** Hands a stream to a handler that was written for HTTP/1.1. */
export function restOnHttp2(handler: RequestListener): TakeStream {
  return (stream, headers, rawHeaders) => {
    headers.host ??= headers[':authority'];
    const request = new Http2ServerRequest(stream, headers, {}, rawHeaders);
    const response = new Response(stream);
    if (headers.expect === '100-continue') response.writeContinue();
    handler(request as unknown as IncomingMessage, response as unknown as ServerResponse);
  };
}

class Response extends Http2ServerResponse {
  constructor(stream: ServerHttp2Stream) {
    super(stream);
    Object.defineProperty(this, 'destroyed', { get: () => stream.destroyed || stream.closed });
  }

  /** Drops the `Connection` header, which HTTP/2 forbids. */
  override writeHead(status: number, headers?: unknown): this {
    const { connection: _connection, ...rest } = (headers ?? {}) as OutgoingHttpHeaders;
    return super.writeHead(status, rest);
  }

  override setHeader(name: string, value: number | string | readonly string[]): void {
    if (name.toLowerCase() !== 'connection') super.setHeader(name, value);
  }
}
