/**
 * Signatures whose randomness comes from the seed. Node signs first, which checks the arguments. If that signature has a random
 * part, it is made again here.
 */

import crypto, { KeyObject, type webcrypto } from 'node:crypto';
import type { WritableOptions } from 'node:stream';
import { types } from 'node:util';
import { current } from '../process.js';
import { integer, numberAt, sequence, takeApart } from './der.js';
import { CLASSIC_REMEDY, orderOf, pointOf } from './keys.js';
import { bitsOf, inverse, lengthOf, power, randomBelow, toBytes, toNumber } from './numbers.js';
import { saltAgain, withOptions } from './rsa-padding.js';

export function sign(algorithm: string | null | undefined, data: Buffer, key: unknown): Buffer {
  const sample = crypto.sign(algorithm, data, key as KeyObject);
  return signAgain(sample, key, algorithm, (hash) => crypto.createHash(hash).update(data).digest());
}

export function createSign(algorithm: string, options?: WritableOptions): crypto.Sign {
  const signer = crypto.createSign(algorithm, options);
  const name = /^dss1$/i.test(algorithm) ? 'sha1' : algorithm;
  const hash = crypto.createHash(name);
  const [update, finish] = [signer.update.bind(signer), signer.sign.bind(signer)];
  return Object.assign(signer, {
    update: (...args: [string]) => (update(...args), hash.update(...args), signer),
    sign(key: KeyObject, encoding?: BufferEncoding | 'buffer') {
      const signature = signAgain(finish(key), key, name, () => hash.digest());
      return encoding && encoding !== 'buffer' ? signature.toString(encoding) : signature;
    },
  });
}

function signAgain(
  sample: Buffer,
  given: unknown,
  algorithm: string | null | undefined,
  digestWith: (hash: string) => Buffer,
): Buffer {
  const options = withOptions<crypto.SigningOptions>(given);
  const key = privateKeyOf(options);
  const type = String(key.asymmetricKeyType);
  const hash = algorithm ?? key.asymmetricKeyDetails?.hashAlgorithm ?? 'sha256';
  if (type === 'rsa-pss' || (type === 'rsa' && options.padding === crypto.constants.RSA_PKCS1_PSS_PADDING))
    return saltAgain(sample, key, hash, digestWith(hash));
  if (type === 'rsa' || type.startsWith('ed')) return sample;
  if (type !== 'ec' && type !== 'dsa') return current().refuse(`crypto.sign with ${type}`, CLASSIC_REMEDY);
  const signer = signerOf(key);
  const pair = signDigest(signer, digestWith(hash));
  return options.dsaEncoding === 'ieee-p1363'
    ? Buffer.concat(pair.map((each) => toBytes(each, lengthOf(signer.order))))
    : sequence(...pair.map(integer));
}

function privateKeyOf(options: { readonly key: unknown }): KeyObject {
  const { key } = options;
  if (key instanceof KeyObject) return key;
  return types.isCryptoKey(key)
    ? KeyObject.from(key as webcrypto.CryptoKey)
    : crypto.createPrivateKey(options as crypto.PrivateKeyInput);
}

/** DSA and ECDSA differ only in their group. */
interface Signer {
  readonly order: bigint;
  readonly secret: bigint;
  readonly commit: (nonce: bigint) => bigint;
}

function signerOf(key: KeyObject): Signer {
  const { algorithm, secret } = takeApart(key);
  if (key.asymmetricKeyType === 'dsa') {
    const commit = (nonce: bigint): bigint =>
      power(numberAt(algorithm, 1, 2), nonce, numberAt(algorithm, 1, 0));
    return { order: numberAt(algorithm, 1, 1), secret: numberAt(secret), commit };
  }
  const curve =
    key.asymmetricKeyDetails?.namedCurve ??
    current().refuse('crypto.sign on a curve without a name', 'Use a named curve.');
  function commit(nonce: bigint): bigint {
    const point = pointOf(curve, nonce);
    return toNumber(point.subarray(1, (point.length + 1) / 2));
  }
  return { order: orderOf(curve), secret: numberAt(secret, 1), commit };
}

/** FIPS 186-4, 4.6 and 6.4. */
function signDigest({ order, secret, commit }: Signer, digest: Buffer): bigint[] {
  const message = toNumber(digest) >> BigInt(Math.max(0, 8 * digest.length - bitsOf(order)));
  for (;;) {
    const nonce = randomBelow(order);
    const r = commit(nonce) % order;
    const s = (inverse(nonce, order) * (message + r * secret)) % order;
    if (r !== 0n && s !== 0n) return [r, s];
  }
}
