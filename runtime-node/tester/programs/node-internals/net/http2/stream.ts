/** One stream of HTTP/2: its queue of writes, its flow control, and its end. */

import { current } from '../../../node/process.js';
import { status } from '../handle.js';
import { LATER, StreamHandle, type Done } from '../stream-handle.js';
import {
  bytesOf,
  CODES,
  encodeHeaders,
  FLAGS,
  headersIn,
  TYPES,
  type Header,
  type HeaderList,
} from './frames.js';
import type { Link } from './link.js';
import { ERRORS, native, STREAM_OPTIONS, tell } from './native.js';

/** nghttp2's numbers for the categories of headers, and for the states of a stream. */
const CATEGORIES = { request: 0, response: 1, pushedResponse: 2, further: 3 };
const STATES = { idle: 1, open: 2, halfClosedLocal: 5, halfClosedRemote: 6 };
const USUAL_WEIGHT = 16;
const HEADER_OVERHEAD_BYTES = 32;

export class Http2Stream extends StreamHandle {
  /** Whether the peer knows of the stream. */
  isOpen = false;
  hasSentEnd = false;
  hasGotEnd = false;
  /** The bytes sent, minus those that the peer has returned by window updates. */
  inFlight = 0;
  readonly #link: Link;
  readonly #id: number;
  readonly #headers: { readonly headers: readonly Header[]; readonly isEnd: boolean }[] = [];
  readonly #writes: { data: string; readonly done: Done }[] = [];
  #sendsBody = false;
  #hasTrailers = false;
  #isWritable = true;
  #isReading = false;
  #isDestroyed = false;
  #isHead = false;
  #hasGotHeaders = false;
  #resetCode: number | undefined;
  #unconfirmed = 0;
  /** Received bytes that the program has not read yet. Only newer versions of Node withhold the window update for them. */
  #unread = 0;
  readonly #countsUnread = 'consumeInbound' in native().Http2Stream.prototype;
  /** The remaining bytes of the body, by its `content-length`. */
  #expectedBytes = NaN;

  constructor(link: Link, id: number) {
    super();
    this.#link = link;
    this.#id = id;
    link.streams.set(id, this);
  }

  id(): number {
    return this.#id;
  }

  /** Sends the headers of a response, or of a request. */
  respond(list: HeaderList, options: number): number {
    this.#isWritable &&= (options & STREAM_OPTIONS.empty) === 0;
    this.#sendsBody = this.#isWritable;
    this.#hasTrailers = (options & STREAM_OPTIONS.trailers) > 0;
    this.#isHead = list[0].includes(':method\0HEAD\0');
    return this.info(list, !this.#sendsBody);
  }

  info(list: HeaderList, isEnd = false): number {
    this.#headers.push({ headers: headersIn(list), isEnd });
    this.#link.flushLater();
    return 0;
  }

  trailers(list: HeaderList): number {
    return this.info(list, true);
  }

  pushPromise(list: HeaderList): Http2Stream | number {
    const id = this.#link.takeId();
    if (id === undefined) return ERRORS.noStreamId;
    this.#link.queue(TYPES.promise, FLAGS.endHeaders, this.#id, bytesOf(id) + encodeHeaders(headersIn(list)));
    return Object.assign(new Http2Stream(this.#link, id), { isOpen: true, hasGotEnd: true });
  }

  /** RFC 9113 has deprecated priorities. */
  priority(): void {}

  send(data: string, done: Done): number {
    if (!this.#isWritable || this.#isDestroyed) return status('EOF');
    this.#writes.push({ data, done });
    this.#link.flushLater();
    return LATER;
  }

  /** Returns 1, which tells Node that the shutdown is already complete. */
  shutdown(): number {
    this.#isWritable = false;
    this.#link.flushLater();
    return 1;
  }

  readStart(): number {
    this.#isReading = true;
    this.#confirm();
    return 0;
  }

  readStop(): number {
    this.#isReading = false;
    return 0;
  }

  consumeInbound(unread: number): void {
    this.#unread = Math.min(this.#unread, unread);
    this.#confirm();
  }

  /** Flushes the frames that can be sent, and then resets the stream. */
  rstStream(code: number): void {
    this.#link.flush();
    this.#reset(code);
  }

  destroy(): void {
    this.#isDestroyed = true;
    for (const { done } of this.#writes.splice(0)) current().post(() => done(status('ECANCELED')));
  }

  refreshState(): void {
    const { hasSentEnd, hasGotEnd } = this;
    const state = !this.isOpen
      ? 'idle'
      : hasSentEnd
        ? 'halfClosedLocal'
        : hasGotEnd
          ? 'halfClosedRemote'
          : 'open';
    native().streamState.set([
      STATES[state],
      USUAL_WEIGHT,
      0,
      Number(hasSentEnd),
      Number(hasGotEnd),
      this.#link.local.window - this.#unconfirmed,
    ]);
  }

  /** Queues the stream's frames, and returns the writes that they complete. */
  produce(): Done[] {
    const link = this.#link;
    if (this.#resetCode !== undefined) {
      if (this.isOpen) link.queue(TYPES.reset, 0, this.#id, bytesOf(this.#resetCode));
      this.finish(this.#resetCode);
      return [];
    }
    if (!this.isOpen && !link.mayOpen()) return [];
    for (const { headers, isEnd } of this.#headers.splice(0)) this.#produceHeaders(headers, isEnd);
    const finished = this.#sendsBody ? this.#produceData() : [];
    this.finishIfEnded();
    return finished;
  }

  takeHeaders(all: readonly Header[], flags: number, isPromise: boolean): void {
    const link = this.#link;
    // nghttp2 drops a header with a bad value.
    const headers = all.filter(({ value }) => !/[\r\n]|^[ \t]|[ \t]$/.test(value));
    const bytes = headers.reduce(
      (sum, { name, value }) => sum + name.length + value.length + HEADER_OVERHEAD_BYTES,
      0,
    );
    if (headers.length > link.limits.headerPairs || bytes > link.local.headers)
      return this.#reset(CODES.calm);
    const valueOf = (wanted: string): number => Number(headers.find(({ name }) => name === wanted)?.value);
    if (Number.isNaN(this.#expectedBytes) && !isPromise && !this.#isHead && valueOf(':status') !== 304)
      this.#expectedBytes = valueOf('content-length');
    if (!this.#accepts(0, flags)) return;
    const first = link.isServer || isPromise ? 'request' : this.#id % 2 === 0 ? 'pushedResponse' : 'response';
    const category = CATEGORIES[this.#hasGotHeaders ? 'further' : first];
    this.#hasGotHeaders = !isPromise;
    const sensitive = headers.filter(({ isSensitive }) => isSensitive).map(({ name }) => name);
    tell(
      link.session,
      'headers',
      this,
      this.#id,
      category,
      flags,
      headers.flatMap(({ name, value }) => [name, value]),
      sensitive,
    );
  }

  takeData(data: string): void {
    if (data === '' || !this.#accepts(data.length, 0)) return;
    this.#unconfirmed += data.length;
    if (this.#countsUnread) this.#unread += data.length;
    this.emit(data);
    this.#confirm();
  }

  takeEnd(): void {
    if (this.#accepts(0, FLAGS.endStream)) this.emit(status('EOF'));
  }

  finishIfEnded(): void {
    if (this.hasGotEnd && this.hasSentEnd) this.finish(CODES.none);
  }

  finish(code: number, isResetByPeer = false): void {
    if (this.#link.streams.delete(this.#id) && !this.#isDestroyed) tell(this, 'close', code, isResetByPeer);
    this.#link.flushLater();
  }

  #reset(code: number): void {
    this.#resetCode ??= code;
    this.#link.flushLater();
  }

  /** A body whose length differs from the announced one resets the stream. */
  #accepts(bytes: number, flags: number): boolean {
    const isEnd = (flags & FLAGS.endStream) > 0;
    this.#expectedBytes -= bytes;
    if (this.#expectedBytes < 0 || (isEnd && this.#expectedBytes > 0)) this.#reset(CODES.protocol);
    if (this.#resetCode !== undefined || this.#isDestroyed) return false;
    this.hasGotEnd ||= isEnd;
    return true;
  }

  #confirm(): void {
    const read = this.#isReading || this.#countsUnread ? this.#unconfirmed - this.#unread : 0;
    if (this.hasGotEnd || read < Math.max(1, this.#link.local.window >>> 1)) return;
    this.#link.queue(TYPES.window, 0, this.#id, bytesOf(read));
    this.#unconfirmed -= read;
  }

  #produceHeaders(headers: readonly Header[], isEnd: boolean): void {
    const link = this.#link;
    const block = encodeHeaders(headers);
    if (block.length > link.limits.sentHeaderBytes) {
      this.#sendsBody = false;
      tell(link.session, 'frameError', this.#id, TYPES.headers, CODES.frameSize);
      return this.isOpen ? undefined : this.finish(CODES.refused);
    }
    if (block === '' && isEnd) link.queue(TYPES.data, FLAGS.endStream, this.#id, '');
    else link.queue(TYPES.headers, FLAGS.endHeaders | Number(isEnd), this.#id, block);
    this.isOpen = true;
    this.hasSentEnd ||= isEnd;
  }

  #produceData(): Done[] {
    const link = this.#link;
    const finished: Done[] = [];
    for (let write; (write = this.#writes[0]) !== undefined;) {
      const capacity = Math.min(link.capacity, link.remote.window - this.inFlight, link.remote.frame);
      const data = write.data.slice(0, Math.max(0, capacity));
      write.data = write.data.slice(data.length);
      if (write.data === '') finished.push(...this.#writes.splice(0, 1).map(({ done }) => done));
      else if (data === '') return finished;
      link.capacity -= data.length;
      this.inFlight += data.length;
      if (data !== '') link.queue(TYPES.data, 0, this.#id, data);
    }
    if (this.#isWritable) return finished;
    this.#sendsBody = false;
    if (this.#hasTrailers) tell(this, 'trailers');
    else this.#produceHeaders([], true);
    return finished;
  }
}
