/** The interface between Node's streams and their handles. Inside the handles, data is text with one character for each byte. */

import { Buffer } from 'node:buffer';
import { bound, NetworkHandle, status, type Request } from './handle.js';

/** Node's code reads the results of a call from this array, right after the call. */
const state = [0, 0, 0, 0, 0];
const PLACES = { readBytesOrError: 0, offset: 1, bytesWritten: 2, wasAsync: 3, writeError: 4 };
export const STREAM_STATE = {
  streamBaseState: state,
  kReadBytesOrError: PLACES.readBytesOrError,
  kArrayBufferOffset: PLACES.offset,
  kBytesWritten: PLACES.bytesWritten,
  kLastWriteWasAsync: PLACES.wasAsync,
  'kLastWriteErr?': PLACES.writeError,
};

/** Older versions of Node pass a request with each write. Newer ones pass null, and get a request if the write is not over at once. */
type Write = Request | null;
type Written = Request | number;

/** The result of `send` if it will call back later. */
export const LATER = 1;

export type Done = (result: number) => void;

/** Data, or the status with which the input ends. */
export type Input = string | number;

export function textOf(data: string | ArrayBufferView, encoding?: BufferEncoding): string {
  const bytes =
    typeof data === 'string'
      ? Buffer.from(data, encoding)
      : Buffer.from(data.buffer, data.byteOffset, data.byteLength);
  return bytes.toString('latin1');
}

/** Converts Latin-1 text to a buffer. It avoids Node's shared buffer pool, because the pool's state depends on earlier runs. */
export function bufferOf(text: string): Buffer {
  const buffer = Buffer.allocUnsafeSlow(text.length);
  buffer.write(text, 'latin1');
  return buffer;
}

export abstract class StreamHandle extends NetworkHandle {
  readonly isStreamBase = true;
  /** Keeps the HTTP server from giving the handle to its native parser. */
  readonly _consumed = true;
  bytesRead = 0;
  bytesWritten = 0;
  onread: ((data?: ArrayBufferLike) => Uint8Array | undefined) | undefined;
  /** A layer above, TLS or HTTP/2, that gets the input in place of `onread`. */
  consumer: ((input: Input) => void) | undefined;
  protected userBuffer: Uint8Array | undefined;

  /** Returns 0 if everything is written, `LATER`, or the status of an error. */
  abstract send(data: string, done: Done): number;
  abstract shutdown(request: Request): number;
  abstract readStart(): number;
  abstract readStop(): number;

  writeBuffer(request: Write, data: Uint8Array): Written {
    return this.#write(request, textOf(data));
  }

  writeUtf8String(request: Write, data: string): Written {
    return this.#write(request, textOf(data));
  }

  writeLatin1String(request: Write, data: string): Written {
    return this.#write(request, textOf(data, 'latin1'));
  }

  writeAsciiString(request: Write, data: string): Written {
    return this.writeLatin1String(request, data);
  }

  writeUcs2String(request: Write, data: string): Written {
    return this.#write(request, textOf(data, 'ucs2'));
  }

  /** Writes several chunks. Unless `areBuffers` is set, each chunk in the array is followed by its encoding. */
  writev(request: Write, chunks: readonly (string | Uint8Array)[], areBuffers: boolean): Written {
    let data = '';
    for (let i = 0; i < chunks.length; i += areBuffers ? 1 : 2)
      data += textOf(chunks[i] ?? '', chunks[i + 1] as BufferEncoding);
    return this.#write(request, data);
  }

  useUserBuffer(buffer: Uint8Array): void {
    this.userBuffer = buffer;
  }

  /** Passes input to the layer above. */
  protected emit(input: Input): void {
    if (typeof input === 'string') this.bytesRead += input.length;
    if (this.consumer === undefined) this.passToOwner(input);
    else this.consumer(input);
  }

  passToOwner(input: Input): void {
    if (typeof input === 'number') return void this.#read(input);
    if (this.userBuffer === undefined) return void this.#read(input.length, bufferOf(input).buffer);
    for (let at = 0; at < input.length && this.userBuffer.length > 0;) {
      const bytes = bufferOf(input.slice(at, at + this.userBuffer.length)).copy(this.userBuffer);
      at += bytes;
      this.userBuffer = this.#read(bytes) ?? this.userBuffer;
    }
  }

  #read(bytesOrStatus: number, data?: ArrayBufferLike): Uint8Array | undefined {
    state[PLACES.readBytesOrError] = bytesOrStatus;
    return this.onread?.(data);
  }

  #write(given: Write, data: string): Written {
    const request = given ?? new LazyRequest();
    this.bytesWritten += data.length;
    const result = this.send(
      data,
      bound((outcome) => request.oncomplete(outcome)),
    );
    state[PLACES.bytesWritten] = data.length;
    state[PLACES.wasAsync] = Number(result === LATER);
    return given === null && result === LATER ? request : Math.min(0, result);
  }
}

/**
 * The request that is returned for a write that has not ended. Node sets its own `oncomplete` on it, and then checks
 * `writeStatus` in case the write has ended meanwhile.
 */
class LazyRequest implements Request {
  writeStatus: number | null = null;

  oncomplete(result: number): void {
    this.writeStatus = result;
  }
}

/** Lets TLS and HTTP/2 run over any duplex stream. Node's `JSStreamSocket` sets the callbacks. */
export class JsStreamHandle extends StreamHandle {
  declare onreadstart: () => number;
  declare onreadstop: () => number;
  declare onshutdown: (request: Request) => number;
  declare onwrite: (request: Request, buffers: Buffer[]) => number;

  send(data: string, done: Done): number {
    return this.onwrite({ oncomplete: done }, [bufferOf(data)]) || LATER;
  }

  shutdown(request: Request): number {
    return this.onshutdown(request);
  }

  readStart(): number {
    return this.onreadstart();
  }

  readStop(): number {
    return this.onreadstop();
  }

  readBuffer(data: Uint8Array): void {
    this.emit(textOf(data));
  }

  emitEOF(): void {
    this.emit(status('EOF'));
  }

  finishWrite(request: Request, result: number): void {
    request.oncomplete(result);
  }

  finishShutdown(request: Request, result: number): void {
    request.oncomplete(result);
  }
}
