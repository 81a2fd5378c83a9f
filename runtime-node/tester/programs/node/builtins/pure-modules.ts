/** The modules that a program gets unchanged, with all their members. `shared-members.ts` has the exceptions. */

import { outside } from '../process.js';
import { real, refusing, type Module, type Modules } from '../refusing.js';

const ASSERT = `fail ok (not)?([dD]eep)?([sS]trict)?[eE]qual partialDeepStrictEqual throws rejects doesNot(Throw|Reject|Match) ifError match strict
  Assert AssertionError CallTracker`;
const STREAM_CLASS = '(Readable|Writable)State from fromWeb toWeb wrap';

export const WEB_STREAMS = `ReadableStream ReadableStreamDefaultReader ReadableStreamBYOBReader ReadableStreamBYOBRequest ReadableByteStreamController
  ReadableStreamDefaultController TransformStream TransformStreamDefaultController WritableStream WritableStreamDefaultWriter
  WritableStreamDefaultController ByteLengthQueuingStrategy CountQueuingStrategy TextEncoderStream TextDecoderStream CompressionStream DecompressionStream`;

const MEMBERS: Readonly<Record<string, string>> = {
  assert: ASSERT,
  'assert/strict': ASSERT,
  constants: 'defaultCipherList',
  events: `EventEmitter EventEmitterAsyncResource addAbortListener once on getEventListeners getMaxListeners setMaxListeners defaultMaxListeners
    captureRejections init listenerCount`,
  punycode: 'ucs2 decode encode toASCII toUnicode',
  querystring: 'unescapeBuffer unescape escape stringify encode parse decode',
  readline:
    'Interface clearLine clearScreenDown createInterface cursorTo emitKeypressEvents moveCursor promises',
  'readline/promises': 'Interface Readline createInterface',
  stream: `Stream Readable Writable Duplex Transform PassThrough is(Destroyed|Disturbed|Errored|Readable|Writable) duplexPair pipeline addAbortSignal
    finished destroy compose [gs]etDefaultHighWaterMark promises`,
  'stream/consumers': 'arrayBuffer blob buffer bytes text json',
  'stream/promises': 'finished pipeline',
  'stream/web': `${WEB_STREAMS} ReadableStreamTee`,
  string_decoder: 'StringDecoder',
  url: `Url URL URLPattern URLSearchParams parse resolve resolveObject format domainToASCII domainToUnicode pathToFileURL fileURLToPath
    fileURLToPathBuffer urlToHttpOptions`,
  'util/types': 'is\\w+',
  _http_common: 'HTTPParser methods parsers freeParser isLenient prepareError (chunk|continue)Expression',
  _http_incoming: 'IncomingMessage readStart readStop',
  _http_outgoing: 'OutgoingMessage validateHeader(Name|Value) parseUniqueHeadersOption',
  ...Object.fromEntries(
    ['readable', 'writable', 'duplex', 'transform', 'passthrough'].map((kind) => [
      `_stream_${kind}`,
      STREAM_CLASS,
    ]),
  ),
};

/** The real module. If this Node has members that `members` does not list, a proxy that refuses those members. */
function checked(name: string, members: string): Module {
  const module = real(`node:${name}`);
  const unknown = new Map<PropertyKey, unknown>(
    Object.entries(refusing(name, members)).filter(([, member]) => 'isUnclassified' in Object(member)),
  );
  return unknown.size === 0
    ? module
    : new Proxy(module, { get: (_, key): unknown => unknown.get(key) ?? Reflect.get(module, key) });
}

export const PURE_MODULES: Modules = Object.fromEntries(
  Object.entries(MEMBERS).map(([name, members]) => {
    let module: Module | undefined;
    return [name, () => (module ??= outside(() => checked(name, members)))];
  }),
);
