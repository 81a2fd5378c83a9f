/**
 * `zlib` and `CompressionStream` are Node's own. Only the native call that hands a piece to the thread pool is replaced, by its
 * synchronous form.
 */

import zlib from 'node:zlib';
import { current } from '../node/process.js';
import { classified, refused } from '../node/refusing.js';
import { override, type Override } from '../node/builtins/override.js';
import { assume } from './imitation.js';

type Piece = [flush: number, input: Buffer, offset: number, length: number, ...output: unknown[]];

interface Engine {
  onerror: (...details: unknown[]) => void;
  writeSync(...piece: Piece): void;
}

const KINDS =
  '([dD]eflate(Raw)?|[iI]nflate(Raw)?|[gG]zip|[gG]unzip|[uU]nzip|([bB]rotli|[zZ]std)(Compress|Decompress))';
export const zlibModule = classified('zlib', `(create)?${KINDS}(Sync)? crc32c? codes [A-Z][A-Z_]\\w+`, () =>
  refused(
    'zlib',
    'ZipEntry ZipFile ZipBuffer createZipArchive createZipArchiveSync zipFiles getMaxZipContentSize setMaxZipContentSize',
    'It uses real files and the real clock. Use a package, such as fflate.',
  ),
);

const BYTES_PER_MS = 50_000;
/**
 * The most input that counts towards the simulated duration of one native call. A call ends when its output buffer is full, so
 * it consumes only a part of a long input.
 */
const MAX_PIECE_BYTES = 64 << 10;

/** For each engine of a process: Node's callback for a finished piece, and whether the engine is open. */
const states = new WeakMap<Engine, { readonly done: () => void; isOpen: boolean }>();

function work(engine: Engine, piece: Piece): void {
  const state = states.get(engine);
  const { onerror } = engine;
  let failure: unknown[] | undefined;
  engine.onerror = (...details) => void (failure = details);
  if (state?.isOpen === true) engine.writeSync(...piece);
  engine.onerror = onerror;
  if (failure === undefined) state?.done.call(engine);
  else engine.onerror(...failure);
}

export function zlibOverrides(): Override[] {
  const makers = zlib as unknown as Partial<Record<string, () => zlib.Gzip & { _handle: Engine }>>;
  return ['Inflate', 'BrotliCompress', 'BrotliDecompress', 'ZstdCompress', 'ZstdDecompress'].flatMap(
    (kind) => {
      const sample = makers[`create${kind}`]?.();
      if (sample === undefined) return [];
      const owner = Object.getPrototypeOf(sample._handle) as Engine;
      for (const key of ['init', 'write', 'writeSync', 'close'])
        assume(Object.hasOwn(owner, key), `the native class of ${kind} has ${key}`);
      return [
        override(owner, 'init', (real, engine, ...args) => {
          states.set(engine, {
            done: args.find((each) => typeof each === 'function') as () => void,
            isOpen: true,
          });
          return real(...args);
        }),
        override(owner, 'write', (_, engine, ...piece: Piece) =>
          current().soon(() => work(engine, piece), Math.min(piece[3], MAX_PIECE_BYTES) / BYTES_PER_MS),
        ),
        override(
          owner,
          'close',
          (real, engine) => (Object.assign(states.get(engine) ?? {}, { isOpen: false }), real()),
        ),
      ];
    },
  );
}
