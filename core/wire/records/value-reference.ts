/** What stands in a state for a separated value. */

import { MAX_VERSIONS_BYTES } from '../../partition/key-entry.js';
import { MAX_VALUE_BYTES } from '../../operations/validate.js';
import type { ValueReference } from '../../partition/value-reference.js';
import { malformed, positive, type Reader, type Writer } from '../fields.js';
import { lengthTag, type Codec } from '../schema/field.js';
import { field, needed, unsigned } from '../schema/kinds.js';
import { message } from '../schema/message.js';

const DIGEST_BYTES = 32;

function referenceUpTo(most: number): Codec<ValueReference> {
  return message<ValueReference>('ValueReference', {
    index: unsigned(1, positive),
    bytes: unsigned(2, (reader, bytes, what) =>
      bytes > most ? malformed(reader, `${what} is ${bytes}, above ${most}`) : bytes,
    ),
    digest: needed(field(lengthTag(3), '', { read: readSha256, write: writeSha256 })),
  });
}

/** Of a value. */
export const VALUE_REFERENCE = referenceUpTo(MAX_VALUE_BYTES);
/** Of a page of the past. */
export const PAGE_REFERENCE = referenceUpTo(MAX_VERSIONS_BYTES);

function readSha256(reader: Reader): string {
  const digest = reader.bytes();
  if (digest.length !== DIGEST_BYTES) {
    malformed(reader, `ValueReference.digest has ${digest.length} bytes, but must have ${DIGEST_BYTES}`);
  }
  let text = '';
  for (const byte of digest) text += BYTES[byte] as string;
  return text;
}

function writeSha256(writer: Writer, tag: number, digest: string): void {
  writer.uint32(tag).bytes(fromHexadecimal(digest));
}

/** Each byte as two hexadecimal digits. */
const BYTES: readonly string[] = Array.from({ length: 256 }, (_, byte) => byte.toString(16).padStart(2, '0'));

function fromHexadecimal(text: string): Uint8Array {
  const bytes = new Uint8Array(DIGEST_BYTES);
  for (let i = 0; i < DIGEST_BYTES; i += 1) bytes[i] = Number.parseInt(text.slice(2 * i, 2 * i + 2), 16);
  return bytes;
}
