/** The state that the streams of a session share: its settings, its window, and the frames that wait for the socket. */

import { current } from '../../../node/process.js';
import { LATER, type Done, type StreamHandle } from '../stream-handle.js';
import { encodeFrame, PREFACE } from './frames.js';
import { FIRST_SETTINGS, takeLimits, type Settings } from './native.js';

/** The part of a stream that a link uses. */
interface Producer {
  readonly isOpen: boolean;
  produce(): Done[];
}

const MAX_STREAM_ID = 2 ** 31 - 1;

export class Link<Stream extends Producer = Producer> {
  readonly limits = takeLimits();
  readonly streams = new Map<number, Stream>();
  local: Settings = FIRST_SETTINGS;
  remote: Settings = { ...FIRST_SETTINGS, streams: this.limits.streams };
  /** How many bytes of data all streams together may still send. */
  capacity = FIRST_SETTINGS.window;
  nextId: number;
  sentFrames = 0;
  socket: StreamHandle | undefined;
  #output: string;
  #isScheduled = false;
  #isWriting = false;

  /** @param session is notified whenever all queued frames are written. */
  constructor(
    readonly session: { written(): void },
    readonly isServer: boolean,
  ) {
    this.nextId = isServer ? 2 : 1;
    this.#output = isServer ? '' : PREFACE;
  }

  get hasOutput(): boolean {
    return this.#output !== '' || this.#isWriting;
  }

  takeId(): number | undefined {
    return this.nextId > MAX_STREAM_ID ? undefined : (this.nextId += 2) - 2;
  }

  /** The open streams that the client has begun. */
  openRequests(): number {
    return [...this.streams].filter(([id, { isOpen }]) => isOpen && id % 2 === 1).length;
  }

  mayOpen(): boolean {
    return this.streams.size <= this.remote.streams || this.openRequests() < this.remote.streams;
  }

  queue(type: number, flags: number, stream: number, payload: string): void {
    this.#output += encodeFrame({ type, flags, stream, payload });
    this.sentFrames += 1;
    this.flushLater();
  }

  /** Schedules a flush ahead of the program's `setImmediate` callbacks, which is when real Node writes. */
  flushLater(): void {
    if (this.#isScheduled) return;
    this.#isScheduled = true;
    const fire = (): void => {
      this.#isScheduled = false;
      this.flush();
    };
    current().loop.immediates.unshift({ fire, hasRef: () => true });
  }

  flush(): void {
    if (this.#isWriting) return;
    this.#isWriting = true;
    const finished = [...this.streams.values()].flatMap((stream) => stream.produce());
    const output = this.#output;
    this.#output = '';
    // As in Node, a write error is not reported to the streams. Reading the socket finds it.
    const afterWrite = (): void => {
      this.#isWriting = false;
      for (const done of finished) done(0);
      if (output !== '') this.flushLater();
      if (!this.hasOutput) this.session.written();
    };
    if (output === '' || this.socket?.send(output, afterWrite) !== LATER) afterWrite();
  }
}
