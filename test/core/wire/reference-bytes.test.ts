/**
 * The check of the wire format that does not depend on its tables.
 *
 * `reference-bytes.jsonl` was recorded with the codecs and the schema file that were written by hand, before the tables replaced them. It
 * has every field of every message of that time. Stored data has these bytes, so never record it again. `value` is a digest of the
 * decoded value, with the order of its properties. `fields` is a digest of what protobufjs reads by the schema file.
 */

import { createHash } from 'node:crypto';
import { readFileSync } from 'node:fs';
import { describe, expect, it } from 'vitest';
import { writeValue } from '../../../core/data/tagged-json.js';
import { FORMATS, type Format } from './formats.js';

type Sample = Readonly<Record<'format' | 'value' | 'fields' | 'bytes', string>>;

const SAMPLES = readFileSync(new URL('reference-bytes.jsonl', import.meta.url), 'utf8')
  .trimEnd()
  .split('\n')
  .map((line) => JSON.parse(line) as Sample);

function digestOf(text: string): string {
  return createHash('sha256').update(text).digest('hex').slice(0, 12);
}

describe.each(Object.entries<Format<unknown>>(FORMATS))('the reference bytes of %s', (name, format) => {
  const samples = SAMPLES.filter((sample) => sample.format === name).map((sample) => ({
    ...sample,
    bytes: new Uint8Array(Buffer.from(sample.bytes, 'base64')),
  }));

  it('are decoded to the recorded values, and encoded to the same bytes', () => {
    expect(samples).not.toHaveLength(0);
    for (const { bytes, value } of samples) {
      const read = format.decode(bytes);
      const text = writeValue(format.plain(read));

      expect(digestOf(text), text).toBe(value);
      expect(format.encode(read), text).toEqual(bytes);
    }
  });

  it('have the recorded fields by the schema file', () => {
    for (const { bytes, fields } of samples) {
      const text = JSON.stringify(
        format.type.toObject(format.type.decode(bytes), { longs: String, bytes: String }),
      );

      expect(digestOf(text), text).toBe(fields);
    }
  });
});
