/**
 * The handle of an HTTP/2 session, in place of nghttp2. The native one writes from immediates of the real event loop, which does not turn
 * during a run, and its callbacks belong to the real `http2` module of the thread.
 */

import { current } from '../../../node/process.js';
import { bound } from '../handle.js';
import { bufferOf, textOf, type Input, type StreamHandle } from '../stream-handle.js';
import {
  bytesOf,
  CODES,
  decodeFrames,
  decodeHeaders,
  FLAGS,
  numberAt,
  PREFACE,
  TYPES,
  type Frame,
  type HeaderList,
} from './frames.js';
import { Link } from './link.js';
import {
  ERRORS,
  FIRST_SETTINGS,
  hasCustomSettings,
  native,
  showSettings,
  tell,
  withChanges,
} from './native.js';
import { Http2Stream } from './stream.js';

type Answered = (isAnswered: boolean, ms: number, payload: Buffer) => void;

/** A ping or settings, which the peer has to acknowledge. */
interface Question {
  readonly payload: string;
  readonly done: (isAnswered: boolean) => void;
}

const SERVER = 0;

export class Http2Session {
  declare ondone?: (() => void) | null;
  declare ongracefulclosecomplete?: () => void;
  readonly fields = new Uint8Array(native().kSessionUint8FieldCount);
  chunksSentSinceLastWrite = 0;
  readonly #link: Link<Http2Stream>;
  readonly #pings: Question[] = [];
  readonly #settings: Question[] = [];
  #input = '';
  #preface: string;
  #hasSettings = false;
  #lastId = 0;
  /** The last stream id of the GOAWAY that this end has sent. */
  #lastAllowedId = Infinity;
  #windowBytes = FIRST_SETTINGS.window;
  #unconfirmed = 0;
  #isClosing = false;
  #isDestroyed = false;

  constructor(type: number) {
    this.#link = new Link(this, type === SERVER);
    this.#preface = type === SERVER ? PREFACE : '';
    const { windowBytes } = this.#link.limits;
    if (windowBytes !== undefined) this.setLocalWindowSize(windowBytes);
  }

  consume(socket: StreamHandle): void {
    this.#link.socket = socket;
    socket.consumer = (input: Input) =>
      typeof input === 'string' ? this.#read(input) : current().post(() => socket.passToOwner(input));
  }

  receive(data: Uint8Array): void {
    this.#read(textOf(data));
  }

  request(headers: HeaderList, options: number): Http2Stream | number {
    const id = this.#link.takeId();
    if (id === undefined) return ERRORS.noStreamId;
    const stream = new Http2Stream(this.#link, id);
    stream.respond(headers, options);
    return stream;
  }

  settings(done: Answered): boolean {
    if (hasCustomSettings())
      current().refuse('the option `customSettings` of http2', 'Send the values as headers.');
    return this.#ask(
      TYPES.settings,
      this.#settings,
      this.#link.limits.openSettings,
      textOf(native().packSettings() ?? ''),
      done,
    );
  }

  ping(payload: Uint8Array | undefined, done: Answered): boolean {
    const text = payload === undefined ? bytesOf(this.#link.sentFrames, 8) : textOf(payload);
    return this.#ask(TYPES.ping, this.#pings, this.#link.limits.openPings, text, done);
  }

  goaway(code: number, lastId: number, data?: Uint8Array): void {
    this.#lastAllowedId = Math.min(this.#lastAllowedId, lastId > 0 ? lastId : this.#lastId);
    this.#link.queue(TYPES.goaway, 0, 0, bytesOf(this.#lastAllowedId) + bytesOf(code) + textOf(data ?? ''));
    if (this.#link.isServer) this.#later(() => this.#refuseRequests(this.#lastAllowedId));
  }

  altsvc(stream: number, origin: string, value: string): void {
    this.#link.queue(TYPES.altsvc, 0, stream, counted(origin) + value);
  }

  origin(list: string): void {
    this.#link.queue(TYPES.origin, 0, 0, list.split('\0').slice(0, -1).map(counted).join(''));
  }

  setNextStreamID(id: number): void {
    if (id > this.#link.nextId && id % 2 === this.#link.nextId % 2) this.#link.nextId = id;
  }

  setLocalWindowSize(bytes: number): number {
    if (bytes > this.#windowBytes) this.#link.queue(TYPES.window, 0, 0, bytesOf(bytes - this.#windowBytes));
    else this.#unconfirmed -= this.#windowBytes - bytes;
    this.#windowBytes = bytes;
    return 0;
  }

  localSettings(): void {
    showSettings(this.#link.local);
  }

  remoteSettings(): void {
    showSettings(this.#link.remote);
  }

  refreshState(): void {
    const { nextId, capacity } = this.#link;
    native()
      .sessionState.fill(0)
      .set([
        this.#windowBytes,
        Math.max(0, this.#unconfirmed),
        nextId,
        this.#windowBytes - this.#unconfirmed,
        this.#lastId,
        capacity,
      ]);
  }

  /** Node asks this to see whether a stream that seems idle is still writing. */
  updateChunksSent(): number {
    return (this.chunksSentSinceLastWrite = this.#link.sentFrames);
  }

  setGracefulClose(): void {
    this.#isClosing = true;
  }

  hasPendingData(): boolean {
    return this.#link.hasOutput || this.#link.streams.size > 0;
  }

  destroy(code: number | undefined, isSocketClosed: boolean): void {
    this.#isDestroyed = true;
    this.#link.streams.clear();
    for (const { done } of this.#pings.splice(0)) current().post(() => done(false));
    if (isSocketClosed) this.#link.socket = undefined;
    this.goaway(code ?? CODES.none, 0);
    this.#link.flush();
  }

  written(): void {
    if (this.#isDestroyed) this.ondone?.();
    else if (this.#isClosing && !this.hasPendingData()) this.ongracefulclosecomplete?.();
  }

  #ask(type: number, open: Question[], most: number, payload: string, answered: Answered): boolean {
    const { clock } = current();
    const sentUs = clock.readUs();
    const done = bound((isAnswered: boolean) =>
      answered(isAnswered, (clock.readUs() - sentUs) / 1_000, bufferOf(payload)),
    );
    if (open.length >= most) {
      done(false);
      return false;
    }
    open.push({ payload, done });
    this.#link.queue(type, 0, 0, payload);
    return true;
  }

  /** Runs `task` as a separate event loop callback, so that `nextTick` callbacks and promise jobs run before it. */
  #later(task: () => void): void {
    current().post(current().bind(() => this.#isDestroyed || task()));
  }

  #read(data: string): void {
    if (this.#isDestroyed) return;
    const start = data.slice(0, this.#preface.length);
    if (!this.#preface.startsWith(start)) return tell(this, 'error', ERRORS.badPreface);
    this.#preface = this.#preface.slice(start.length);
    this.#input += data.slice(start.length);
    if (!this.#hasSettings && this.#input.length > 3) {
      if (numberAt(this.#input, 3, 1) !== TYPES.settings) return tell(this, 'error', ERRORS.protocol);
      this.#hasSettings = true;
      this.#link.remote = FIRST_SETTINGS;
    }
    const { frames, rest } = decodeFrames(this.#input);
    const { streams } = this.#link;
    this.#input = rest;
    for (const frame of frames) {
      this.#later(() => this.#take(frame));
      if (frame.type > TYPES.headers || (frame.flags & FLAGS.endStream) === 0) continue;
      if (frame.type === TYPES.data) this.#later(() => streams.get(frame.stream)?.takeEnd());
      this.#later(() => streams.get(frame.stream)?.finishIfEnded());
    }
    this.#later(() => this.#link.flush());
  }

  #take({ type, flags, stream: id, payload }: Frame): void {
    const link = this.#link;
    const stream = link.streams.get(id);
    switch (type) {
      case TYPES.data:
        if ((this.#unconfirmed += payload.length) > this.#windowBytes >>> 1) {
          link.queue(TYPES.window, 0, 0, bytesOf(this.#unconfirmed));
          this.#unconfirmed = 0;
        }
        return stream?.takeData(payload);
      case TYPES.headers:
        return takeHeaders(stream ?? (link.isServer ? this.#accept(id) : undefined), payload, flags, false);
      case TYPES.promise:
        return takeHeaders(this.#accept(numberAt(payload, 0)), payload.slice(4), flags, true);
      case TYPES.reset:
        return stream?.finish(numberAt(payload, 0), true);
      case TYPES.settings:
        if (flags === FLAGS.ack) {
          link.local = withChanges(link.local, this.#settings[0]?.payload ?? '');
          return this.#settings.shift()?.done(true);
        }
        link.remote = withChanges(link.remote, payload);
        link.queue(type, FLAGS.ack, 0, '');
        return tell(this, 'settings');
      case TYPES.ping:
        if (flags === FLAGS.ack) return this.#pings.shift()?.done(true);
        link.queue(type, FLAGS.ack, 0, payload);
        return tell(this, 'ping', bufferOf(payload));
      case TYPES.goaway:
        tell(
          this,
          'goaway',
          numberAt(payload, 4),
          numberAt(payload, 0),
          payload.length > 8 ? bufferOf(payload.slice(8)) : undefined,
        );
        return link.isServer ? undefined : this.#refuseRequests(numberAt(payload, 0));
      case TYPES.window:
        if (id === 0) link.capacity += numberAt(payload, 0);
        else if (stream !== undefined) stream.inFlight -= numberAt(payload, 0);
        return;
      case TYPES.altsvc:
        return tell(this, 'altsvc', id, ...splitCounted(payload));
      case TYPES.origin:
        return tell(this, 'origin', allCounted(payload));
    }
  }

  /** Accepts a stream that the peer has opened. */
  #accept(id: number): Http2Stream | undefined {
    const link = this.#link;
    if (id <= this.#lastId || id > this.#lastAllowedId) return undefined;
    const most = withChanges(link.local, this.#settings.map(({ payload }) => payload).join('')).streams;
    if (link.isServer && link.streams.size >= most && link.openRequests() >= most)
      return void link.queue(TYPES.reset, 0, id, bytesOf(CODES.refused));
    this.#lastId = id;
    return Object.assign(new Http2Stream(link, id), { isOpen: true, hasSentEnd: !link.isServer });
  }

  #refuseRequests(lastId: number): void {
    for (const [id, stream] of this.#link.streams)
      if (id % 2 === 1 && (id > lastId || !stream.isOpen)) stream.finish(CODES.refused);
  }
}

function takeHeaders(
  stream: Http2Stream | undefined,
  block: string,
  flags: number,
  isPromise: boolean,
): void {
  const headers =
    decodeHeaders(block) ??
    current().refuse('http2 with compressed headers', 'Use node:http2 on both ends of the connection.');
  stream?.takeHeaders(headers, flags, isPromise);
}

/** Prefixes a text with its length in two bytes. */
function counted(text: string): string {
  return bytesOf(text.length, 2) + text;
}

function splitCounted(payload: string): [text: string, rest: string] {
  const end = 2 + numberAt(payload, 0, 2);
  return [payload.slice(2, end), payload.slice(end)];
}

function allCounted(payload: string): string[] {
  const [text, rest] = splitCounted(payload);
  return payload === '' ? [] : [text, ...allCounted(rest)];
}
