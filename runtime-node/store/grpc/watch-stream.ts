/**
 * Serves the gRPC method `KeyValuer.Watch`, which carries many watches on one stream. The watches are served in turn, and no
 * faster than the client reads.
 */

import type { ServerDuplexStream } from '@grpc/grpc-js';

import {
  isTerminal,
  watchRefused,
  type WatchFrame,
  type WatchRefused,
} from '../../../core/watches/frames.js';
import type { ApiBackend } from '../service/backend.js';
import { callWatch } from '../service/calls/watch.js';
import { INT32, type RequestReader } from '../service/request-reader.js';
import { AccessRefused } from '../../adapter/support/refusal.js';
import type { OpenWatch } from '../watches/service.js';
import type { BatchStream } from './batch-stream.js';
import { readMessage, type Message } from './messages/reader.js';
import { reservationOf } from './message-size.js';
import { frameMessage } from './messages/watch.js';
import { codecOf, loadSchema } from './schema.js';

const OPEN = 0;
const CANCEL = 1;
/** The target size of one message. It is well below the 4 MiB that gRPC clients accept by default. */
const MESSAGE_BYTES = 256 << 10;
const FRAME_BYTES = 64;

/** @returns a function that ends the call when the node stops. */
export function serveWatchStream(
  backend: ApiBackend,
  stream: ServerDuplexStream<Message, Message | Buffer>,
): BatchStream {
  const { encode } = codecOf(loadSchema('keyvalues.proto').root.lookupType('GrpcWatchResponse'));
  const maxWatches = backend.watches?.settings.watchMaxPerCall || Infinity;
  const watches = new Map<string, { readonly id: unknown; readonly watch: OpenWatch }>();
  /** The watches that have new frames, but could not send them because too many bytes were unsent. */
  const waiting = new Set<string>();
  let frames: Message[] = [];
  let bytes = 0;
  /** The size of the messages whose writes have not completed. */
  let unsentBytes = 0;
  /** No more requests will be served. */
  let isEnding = false;

  function requested(message: Message): void {
    reservationOf(message)?.release();
    const body = readMessage(message);
    const [type, name, id] = [body.integer('type', INT32, OPEN), body.uint64('watchId'), message.WatchId];
    if (type === CANCEL) return forget(name);
    const watch = refusalOf(type, name) ?? open(body, name);
    if (watch.type === 'Refused') add(id, watch);
    else watches.set(name, { id, watch });
  }

  function open(body: RequestReader, name: string): OpenWatch | WatchRefused {
    try {
      return callWatch(backend, body, { wake: () => serve(name), connection: stream });
    } catch (error) {
      if (error instanceof AccessRefused) return watchRefused('invalidInput', error.message);
      throw error;
    }
  }

  function refusalOf(type: number, name: string): WatchRefused | undefined {
    if (type !== OPEN) return watchRefused('invalidInput', 'Type must be 0 (open) or 1 (cancel)');
    if (name === '0' || watches.has(name)) return watchRefused('invalidInput', 'WatchId is 0 or in use');
    return watches.size < maxWatches
      ? undefined
      : watchRefused('watchLimitReached', 'too many watches (watchMaxPerCall)');
  }

  function serve(name: string): void {
    const known = watches.get(name);
    if (known === undefined) return;
    if (unsentBytes + bytes >= MESSAGE_BYTES) return void waiting.add(name);
    for (const frame of known.watch.take()) {
      add(known.id, frame);
      if (isTerminal(frame)) forget(name);
    }
  }

  function forget(name: string): void {
    watches.get(name)?.watch.close();
    watches.delete(name);
    waiting.delete(name);
  }

  function add(id: unknown, frame: WatchFrame): void {
    const size = FRAME_BYTES + (frame.type === 'Change' ? frame.key.length + (frame.value?.length ?? 0) : 0);
    if (bytes + size > MESSAGE_BYTES) flush();
    if (frames.length === 0) queueMicrotask(flush);
    frames.push(frameMessage(id, frame));
    bytes += size;
  }

  function flush(): void {
    const [Frames, size] = [frames, bytes];
    frames = [];
    bytes = 0;
    if (Frames.length > 0) write({ Frames }, size);
    endWhenDone();
  }

  function write(message: Message, size: number): void {
    unsentBytes += size;
    // Stops reading requests while the client reads too slowly. Otherwise the refusals of its requests would pile up without limit.
    if (unsentBytes >= MESSAGE_BYTES) stream.pause();
    // A message may wait for the client, and its objects would fill the heap. But one large value waits unencoded, because the
    // watchers share its bytes.
    if (stream.writable) stream.write(size > MESSAGE_BYTES ? message : encode(message), () => written(size));
  }

  function written(size: number): void {
    unsentBytes -= size;
    if (unsentBytes >= MESSAGE_BYTES) return;
    if (stream.isPaused()) stream.resume();
    const names = [...waiting];
    waiting.clear();
    for (const name of names) serve(name);
  }

  function endWhenDone(): void {
    if (isEnding && watches.size + frames.length === 0 && stream.writable) stream.end();
  }

  function finish(): void {
    isEnding = true;
    flush();
  }

  stream.on('data', requested).on('end', finish);
  const gone = (): void => {
    stream.off('data', requested);
    for (const name of watches.keys()) forget(name);
  };
  stream.on('cancelled', gone).on('close', gone).on('error', gone);
  return { finish: (refused) => (refused === undefined ? finish() : void stream.emit('error', refused)) };
}
