/** The body of a request or an answer as the text that its receiver would see. This runs inside a simulated process. */

import { createRequire } from 'node:module';
import type * as Zlib from 'node:zlib';
import { notify } from '../outside/serving.js';

type Headers = Readonly<Record<string, string | string[] | undefined>>;

/**
 * Undoes `content-encoding`, and reads the `charset`. If that fails, a warning says so, and the result is the first `maxBytes` as UTF-8.
 *
 * @param what names the body in the warning.
 */
export function textOfBody(bytes: Buffer, headers: Headers, what: string, maxBytes: number): string {
  const tooLarge = `it has more than ${maxBytes} bytes`;
  // The answer to HEAD has no body, although its headers describe one.
  if (bytes.length === 0) return '';
  try {
    if (bytes.length > maxBytes) throw new Error(tooLarge);
    const encodings =
      String(headers['content-encoding'] ?? '')
        .toLowerCase()
        .match(/[^,\s]+/g) ?? [];
    return decode(
      encodings.reduceRight((packed, encoding) => unpack(packed, encoding, maxBytes), bytes),
      String(headers['content-type'] ?? ''),
    );
  } catch (error) {
    const { code, message } = error as NodeJS.ErrnoException;
    const reason = code === 'ERR_BUFFER_TOO_LARGE' ? tooLarge : message;
    notify({
      type: 'Warning',
      rule: 'a body is not parsed',
      text: `properties cannot read the body of ${what}: ${reason}`,
    });
    return bytes.toString('utf8', 0, maxBytes);
  }
}

function unpack(bytes: Buffer, encoding: string, maxBytes: number): Buffer {
  if (encoding === 'identity') return bytes;
  // zlib is loaded lazily: most runs never need it, and loading takes time.
  const zlib = createRequire(import.meta.url)('node:zlib') as typeof Zlib;
  const bound = { maxOutputLength: maxBytes };
  if (encoding === 'br') return zlib.brotliDecompressSync(bytes, bound);
  if (encoding === 'gzip' || encoding === 'x-gzip') return zlib.unzipSync(bytes, bound);
  if (encoding !== 'deflate')
    throw new Error(`its content-encoding is ${encoding}, and only gzip, deflate and br are decoded`);
  // Some servers omit the zlib header (RFC 1950, section 2.2).
  const [method = 0, flags = 0] = bytes;
  const hasHeader = (method & 0x0f) === 8 && (method * 256 + flags) % 31 === 0;
  return hasHeader ? zlib.inflateSync(bytes, bound) : zlib.inflateRawSync(bytes, bound);
}

function decode(bytes: Buffer, type: string): string {
  const charset = /;\s*charset\s*=\s*"?([^\s";]+)/i.exec(type)?.[1] ?? 'utf-8';
  const isBigEndian = /^utf-16$/i.test(charset) && bytes[0] === 0xfe && bytes[1] === 0xff;
  return new TextDecoder(isBigEndian ? 'utf-16be' : charset).decode(bytes);
}
