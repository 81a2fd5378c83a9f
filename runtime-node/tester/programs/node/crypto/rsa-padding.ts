/** The random paddings of RSA (RFC 8017), from the seed. OpenSSL does the arithmetic. */

import crypto, { type KeyObject } from 'node:crypto';
import { takeApart } from './der.js';
import { bytesOf, randomBytes, randomInt, type Binary } from './random.js';

const { RSA_NO_PADDING, RSA_PKCS1_PADDING } = crypto.constants;

export const digestOf = (hash: string, ...parts: Buffer[]): Buffer =>
  crypto.createHash(hash).update(Buffer.concat(parts)).digest();

/** Applies the MGF1 mask (section B.2.1); applying it again removes it. */
function masked(hash: string, seed: Buffer, data: Buffer): Buffer {
  let mask = Buffer.alloc(0);
  for (let count = 0; mask.length < data.length; count += 1)
    mask = Buffer.concat([mask, digestOf(hash, seed, Buffer.of(0, 0, count >> 8, count))]);
  return bytesOf(data.map((byte, i) => byte ^ mask.readUInt8(i)));
}

/** Replaces the salt of a PSS signature (section 9.1.1) by a seeded one of the same length. */
export function saltAgain(signature: Buffer, given: KeyObject, hash: string, digest: Buffer): Buffer {
  const { modulusLength = 0, mgf1HashAlgorithm = hash } = given.asymmetricKeyDetails ?? {};
  // Convert an rsa-pss key to a plain RSA key, because it allows no operation without padding.
  const key =
    given.asymmetricKeyType === 'rsa'
      ? given
      : crypto.createPrivateKey({ key: takeApart(given).secret, type: 'pkcs1', format: 'der' });
  const raw = { key, padding: RSA_NO_PADDING };
  const whole = crypto.publicDecrypt(raw, signature);
  const length = Math.ceil((modulusLength - 1) / 8);
  const block = whole.subarray(-length, -1 - digest.length);
  const seed = whole.subarray(-1 - digest.length, -1);
  const toggleMask = (): void => {
    block.set(masked(mgf1HashAlgorithm, seed, block));
    block[0] = block.readUInt8(0) & (0xff >> (8 * length - modulusLength + 1));
  };
  toggleMask();
  const salt = block.subarray(block.indexOf(1) + 1);
  salt.set(randomBytes(salt.length));
  seed.set(digestOf(hash, Buffer.alloc(8), digest, salt));
  toggleMask();
  return crypto.privateEncrypt(raw, whole);
}

/** A key may be given alone, or with options. */
export function withOptions<Options extends object>(
  key: unknown,
): Partial<Options> & { readonly key: KeyObject } {
  return (typeof key === 'object' && key !== null && 'key' in key ? key : { key }) as Options & {
    key: KeyObject;
  };
}

interface EncryptOptions {
  readonly padding: number;
  readonly oaepHash: string;
  readonly oaepLabel: string | Binary;
  readonly encoding: BufferEncoding;
}

export function publicEncrypt(key: unknown, data: string | Binary): Buffer {
  const sample = crypto.publicEncrypt(key as KeyObject, data as Buffer);
  const options = withOptions<EncryptOptions>(key);
  const { padding, oaepHash = 'sha1', oaepLabel = '', encoding } = options;
  if (padding === RSA_NO_PADDING) return sample;
  const bytes = (each: string | Binary): Buffer =>
    typeof each === 'string' ? Buffer.from(each, encoding) : bytesOf(each);
  const padded =
    padding === RSA_PKCS1_PADDING
      ? padPkcs1(bytes(data), sample.length)
      : padOaep(bytes(data), sample.length, oaepHash, bytes(oaepLabel));
  const raw = { ...options, padding: RSA_NO_PADDING, oaepHash: undefined, oaepLabel: undefined };
  return crypto.publicEncrypt(raw, padded);
}

/** RSAES-PKCS1-v1_5 padding (section 7.2.1). */
function padPkcs1(message: Buffer, length: number): Buffer {
  const filler = Array.from({ length: length - message.length - 3 }, () => randomInt(1, 256));
  return Buffer.concat([Buffer.of(0, 2, ...filler, 0), message]);
}

/** OAEP padding (section 7.1.1). */
function padOaep(message: Buffer, length: number, hash: string, label: Buffer): Buffer {
  const head = digestOf(hash, label);
  const seed = randomBytes(head.length);
  const zeros = Buffer.alloc(length - message.length - 2 * head.length - 2);
  const block = masked(hash, seed, Buffer.concat([head, zeros, Buffer.of(1), message]));
  return Buffer.concat([Buffer.of(0), masked(hash, block, seed), block]);
}
