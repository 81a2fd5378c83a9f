/**
 * Caches translations on disk, because parsing is most of a first start. An entry is named by the hash of the text and of our
 * translator.
 *
 * Several processes may use the cache at once: an entry appears by a rename, and has a checksum. Errors of the cache are ignored:
 * an unreadable entry is translated again, and an unwritable one is not kept.
 */

import { createHash, randomUUID } from 'node:crypto';
import { mkdirSync, readdirSync, readFileSync, renameSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { extname, join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { deserialize, serialize } from 'node:v8';
import { version as parserVersion } from 'acorn';
import type { Format } from '../../../service/modules/compile-types.js';
import { cacheFolder } from '../../databases/real/cache.js';
import { translate, type Translation } from './translate.js';

/** The source files of the translator, whose hash is part of every entry's name. */
export const TRANSLATOR_FILES: readonly string[] = ['edits', 'module-syntax', 'scopes', 'translate'];

/**
 * Entries are spread over folders by the first hex digit of their name. Each folder has its share of the size limit, so that a
 * write need not list all entries.
 */
const FOLDERS = 16;
const MAX_BYTES = 256 << 20;
const BLOCK_BYTES = 4_096;
/** Shorter texts are not cached, because translating them is faster than writing an entry. */
const MIN_CHARACTERS = 200;
const CHECKSUM_BYTES = 20;

export class TranslationCache {
  /** For each folder that this thread has written to, a lower bound of its size in bytes. */
  readonly #bytes = new Map<string, number>();

  /** @param translator a text that changes whenever `translate` does. */
  constructor(
    readonly folder: string,
    readonly translator: string,
    readonly maxBytes: number = MAX_BYTES,
  ) {}

  /** @throws SyntaxError as `translate` does. */
  translate(text: string, format: Format, mayStop: boolean): Translation {
    if (text.length < MIN_CHARACTERS) return translate(text, format, mayStop);
    // Hash the text as UTF-16, because UTF-8 cannot represent a lone surrogate.
    const name = createHash('sha256')
      .update(`${this.translator} ${format} ${mayStop} `)
      .update(text, 'utf16le')
      .digest('hex');
    const folder = join(this.folder, name.charAt(0));
    let translation = attempt(() => read(folder, name));
    if (translation === undefined) {
      translation = translate(text, format, mayStop);
      attempt(() => this.#write(folder, name, serialize(translation)));
    }
    return translation;
  }

  #write(folder: string, name: string, body: Buffer): void {
    const capacity = this.maxBytes / FOLDERS;
    const bytes = onDisk(CHECKSUM_BYTES + body.length);
    if (bytes > capacity) return;
    let used = this.#bytes.get(folder);
    // Trim below the limit, so that the next write need not list the folder again.
    if (used === undefined || used + bytes > capacity)
      used = trim(folder, Math.min(capacity - bytes, 0.9 * capacity));
    this.#bytes.set(folder, used + bytes);
    const draft = join(folder, randomUUID());
    try {
      writeFileSync(draft, Buffer.concat([checksumOf(name, body), body]));
      renameSync(draft, join(folder, name));
    } catch {
      rmSync(draft, { force: true });
    }
  }
}

function read(folder: string, name: string): Translation | undefined {
  const path = join(folder, name);
  if (statSync(path, { throwIfNoEntry: false })?.isFile() !== true) return undefined;
  const entry = readFileSync(path);
  const body = entry.subarray(CHECKSUM_BYTES);
  if (!checksumOf(name, body).equals(entry.subarray(0, CHECKSUM_BYTES))) return undefined;
  const translation = deserialize(body) as Translation;
  // Copy `insertions`, because the view would keep the whole entry in memory.
  return { ...translation, insertions: translation.insertions.slice() };
}

/** Removes the oldest files until the rest fits, and returns the size of the rest. */
function trim(folder: string, maxBytes: number): number {
  mkdirSync(folder, { recursive: true, mode: 0o700 });
  const files = readdirSync(folder).flatMap((name) => {
    const stats = statSync(join(folder, name), { throwIfNoEntry: false });
    return stats === undefined ? [] : [{ name, bytes: onDisk(stats.size), writtenMs: stats.mtimeMs }];
  });
  let used = files.reduce((sum, { bytes }) => sum + bytes, 0);
  for (const { name, bytes } of files.sort((a, b) => a.writtenMs - b.writtenMs)) {
    if (used <= maxBytes) break;
    rmSync(join(folder, name), { force: true, recursive: true });
    used -= bytes;
  }
  return used;
}

function onDisk(bytes: number): number {
  return Math.max(1, Math.ceil(bytes / BLOCK_BYTES)) * BLOCK_BYTES;
}

function checksumOf(name: string, body: Uint8Array): Buffer {
  return createHash('sha1').update(name).update(body).digest();
}

function attempt<Result>(call: () => Result): Result | undefined {
  try {
    return call();
  } catch {
    return undefined;
  }
}

function translatorHash(): string {
  const own = fileURLToPath(import.meta.url);
  // The version of V8 is included, because the format of `serialize` depends on it.
  const hash = createHash('sha256').update(`${parserVersion} ${process.versions.v8}`);
  for (const name of TRANSLATOR_FILES) hash.update(readFileSync(join(own, '..', name + extname(own))));
  return hash.update(readFileSync(own)).digest('hex');
}

let usual: Pick<TranslationCache, 'translate'> | undefined;

/** Like `translate`, but through the user's cache if there is a folder for one. */
export function cachedTranslation(text: string, format: Format, mayStop: boolean): Translation {
  usual ??= attempt(() => new TranslationCache(join(cacheFolder(), 'translations'), translatorHash())) ?? {
    translate,
  };
  return usual.translate(text, format, mayStop);
}
