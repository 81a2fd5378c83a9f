import { describe, expect, it } from 'vitest';
import { decodeLeniently, decodeText } from '../../../runtime-node/adapter/support/decode-text.js';

const text = '{"name":"Zoë"}\r\n';
const little = Buffer.from(text, 'utf16le');
const big = Buffer.from(little).swap16();
const mark = (bytes: readonly number[], rest: Buffer): Buffer => Buffer.concat([Buffer.from(bytes), rest]);

describe('a text file', () => {
  it.each([
    ['UTF-8', Buffer.from(text)],
    ['UTF-8 with a mark', mark([0xef, 0xbb, 0xbf], Buffer.from(text))],
    ['UTF-16, little endian, with a mark', mark([0xff, 0xfe], little)],
    ['UTF-16, big endian, with a mark', mark([0xfe, 0xff], big)],
  ])('is read in %s', (_name, bytes) => {
    expect(decodeText(bytes)).toBe(text);
    expect(decodeLeniently(bytes)).toBe(text);
  });

  it('without a mark is UTF-8, also if it has zeros', () => {
    expect(decodeText(Buffer.from('a\0b\0'))).toBe('a\0b\0');
  });

  it('may be empty', () => {
    expect(decodeText(new Uint8Array(0))).toBe('');
  });

  it('in another encoding is refused, with the way out', () => {
    expect(() => decodeText(Buffer.from(text, 'latin1'))).toThrow('Save it as UTF-8');
  });
});
