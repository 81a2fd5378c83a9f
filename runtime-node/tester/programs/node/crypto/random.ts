/** Random bytes and numbers from the seed. Where the real function is called first, it only checks the arguments. */

import crypto from 'node:crypto';
import { checkInteger, wrongType } from '../arguments.js';
import { current } from '../process.js';

export type Binary = ArrayBufferLike | ArrayBufferView;

/** A view of the same memory. */
export function bytesOf(data: Binary): Buffer {
  return ArrayBuffer.isView(data)
    ? Buffer.from(data.buffer, data.byteOffset, data.byteLength)
    : Buffer.from(data);
}

function fill(bytes: Buffer): Buffer {
  const { random } = current();
  for (let i = 0; i < bytes.length; i += 1) bytes[i] = random() * 256;
  return bytes;
}

export function randomBytes(size: number): Buffer {
  checkInteger('size', typeof size === 'number' ? Math.floor(size) : size, 0, 2 ** 31 - 1);
  return fill(Buffer.alloc(size));
}

/** `offset` and `size` count elements. */
export function randomFillSync(target: Binary, offset = 0, size?: number): Binary {
  crypto.randomFillSync(target as Uint8Array, offset, size);
  const unit = (target as Partial<Uint8Array>).BYTES_PER_ELEMENT ?? 1;
  fill(
    bytesOf(target)
      .subarray(offset * unit)
      .subarray(0, size === undefined ? undefined : size * unit),
  );
  return target;
}

export function getRandomValues(...args: [Uint8Array]): Uint8Array {
  fill(bytesOf(crypto.webcrypto.getRandomValues(...args)));
  return args[0];
}

export function randomInt(first: number, second?: number): number {
  const [min, max] = second === undefined ? [0, first] : [first, second];
  if (!Number.isSafeInteger(min)) throw wrongType('min', 'safe integer', min);
  if (!Number.isSafeInteger(max)) throw wrongType('max', 'safe integer', max);
  checkInteger('max', max, min + 1, min + 2 ** 48 - 1);
  return min + Math.floor(current().random() * (max - min));
}

/** RFC 9562. Version 7 begins with the time. */
export function uuid(version: 4 | 7): string {
  const bytes = randomBytes(16);
  if (version === 7) bytes.writeUIntBE(current().clock.readWallMs(), 0, 6);
  bytes[6] = (bytes.readUInt8(6) & 0x0f) | (version << 4);
  bytes[8] = (bytes.readUInt8(8) & 0x3f) | 0x80;
  return bytes.toString('hex').replace(/(.{8})(.{4})(.{4})(.{4})/, '$1-$2-$3-$4-');
}
