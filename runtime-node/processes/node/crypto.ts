/** Random numbers from the seed, and the work of Node's thread pool done at once. */

import crypto from 'node:crypto';
import { current } from './process.js';

type Callback = (error: unknown, result?: unknown) => void;

/** The form of a synchronous function that takes a callback. */
export function withCallback(call: (...args: never[]) => unknown): (...args: unknown[]) => void {
  return (...args) => {
    const done = args.pop() as Callback;
    try {
      const result = call(...(args as never[]));
      current().soon(() => done(null, result));
    } catch (error) {
      current().soon(() => done(error));
    }
  };
}

function withOrWithoutCallback(call: (...args: never[]) => unknown): (...args: unknown[]) => unknown {
  return (...args) =>
    typeof args.at(-1) === 'function' ? withCallback(call)(...args) : call(...(args as never[]));
}

function randomFillSync<Target extends ArrayBufferView | ArrayBuffer>(
  target: Target,
  offset = 0,
  size?: number,
): Target {
  const bytes = ArrayBuffer.isView(target)
    ? new Uint8Array(target.buffer, target.byteOffset, target.byteLength)
    : new Uint8Array(target);
  const { random } = current();
  const end = size === undefined ? bytes.length : offset + size;
  for (let i = offset; i < end; i += 1) bytes[i] = random() * 256;
  return target;
}

const randomBytes = (size: number): Buffer => randomFillSync(Buffer.alloc(size));

function randomUUID(): string {
  return randomBytes(16)
    .toString('hex')
    .replace(/(.{8})(.{4}).(.{3}).(.{3})/, '$1-$2-4$3-8$4-');
}

function randomInt(first: number, second?: number): number {
  const [least, limit] = second === undefined ? [0, first] : [first, second];
  return least + Math.floor(current().random() * (limit - least));
}

function digest(
  algorithm: string | { readonly name: string },
  data: ArrayBuffer | NodeJS.ArrayBufferView,
): Promise<ArrayBuffer> {
  const hash = crypto.createHash(
    (typeof algorithm === 'string' ? algorithm : algorithm.name).replace('-', ''),
  );
  const { buffer } = new Uint8Array(
    hash.update(ArrayBuffer.isView(data) ? data : new Uint8Array(data)).digest(),
  );
  return new Promise((resolve) => current().soon(() => resolve(buffer)));
}

const subtle = Object.fromEntries(
  Object.getOwnPropertyNames(Object.getPrototypeOf(crypto.subtle)).map((name) => [
    name,
    name === 'digest'
      ? digest
      : () => current().refuse(`crypto.subtle.${name}`, 'Use the synchronous functions of node:crypto.'),
  ]),
);

export const webCrypto = {
  getRandomValues: (view: ArrayBufferView) => randomFillSync(view),
  randomUUID,
  subtle,
};

/** These give the same result for the same arguments. */
export const PURE_CRYPTO =
  /^(create(Hash|Hmac|Cipheriv|Decipheriv|SecretKey|PublicKey|PrivateKey|Verify)|Hash|Hmac|KeyObject|X509Certificate|hash|timingSafeEqual|get(Hashes|Ciphers|Curves|Fips)|(pbkdf2|scrypt|hkdf)Sync)$/;

export const simulatedCrypto = {
  ...webCrypto,
  webcrypto: webCrypto,
  randomBytes: withOrWithoutCallback(randomBytes),
  randomInt: withOrWithoutCallback(randomInt),
  randomFill: withCallback(randomFillSync),
  randomFillSync,
  pbkdf2: withCallback(crypto.pbkdf2Sync),
  scrypt: withCallback(crypto.scryptSync),
  hkdf: withCallback(crypto.hkdfSync),
};
