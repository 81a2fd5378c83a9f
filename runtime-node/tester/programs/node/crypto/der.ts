/** A minimal DER (X.690) codec: enough to read the numbers of a key that OpenSSL has written, and to replace them. */

import crypto, { type KeyObject } from 'node:crypto';
import { bitsOf, toBytes, toNumber } from './numbers.js';

export function element(tag: number, content: Buffer): Buffer {
  const length = toBytes(BigInt(content.length));
  return Buffer.concat([
    Buffer.from(content.length < 0x80 ? [tag] : [tag, 0x80 + length.length]),
    length,
    content,
  ]);
}

export const sequence = (...parts: Buffer[]): Buffer => element(0x30, Buffer.concat(parts));
export const octets = (bytes: Buffer): Buffer => element(0x04, bytes);
export const integer = (value: bigint): Buffer => element(0x02, toBytes(value, (bitsOf(value) >> 3) + 1));

function boundsOf(der: Buffer): [start: number, end: number] {
  const first = der.readUInt8(1);
  const start = first < 0x80 ? 2 : 2 + first - 0x80;
  const end = start + (first < 0x80 ? first : der.readUIntBE(2, start - 2));
  if (end > der.length) throw new RangeError('an element of DER is cut off');
  return [start, end];
}

export const contentOf = (der: Buffer): Buffer => der.subarray(...boundsOf(der));

/** Finds a nested element by a path of indexes, each counted from 0. */
export function partOf(der: Buffer, ...places: number[]): Buffer {
  return places.reduce((outer, place) => {
    let rest = contentOf(outer);
    for (let i = 0; i < place; i += 1) rest = rest.subarray(boundsOf(rest)[1]);
    return rest.subarray(0, boundsOf(rest)[1]);
  }, der);
}

export const numberAt = (der: Buffer, ...places: number[]): bigint =>
  toNumber(contentOf(partOf(der, ...places)));

/** A private key in PKCS #8 (RFC 5208). The algorithm is a sequence of its identifier and its parameters. */
export interface KeyParts {
  readonly algorithm: Buffer;
  readonly secret: Buffer;
}

export function takeApart(key: KeyObject): KeyParts {
  const der = key.export({ type: 'pkcs8', format: 'der' });
  return { algorithm: partOf(der, 1), secret: partOf(der, 2, 0) };
}

export function putTogether({ algorithm, secret }: KeyParts): KeyObject {
  return crypto.createPrivateKey({
    key: sequence(integer(0n), algorithm, octets(secret)),
    type: 'pkcs8',
    format: 'der',
  });
}
