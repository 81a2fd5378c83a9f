/**
 * Keys from the seed. OpenSSL's generator cannot be seeded. So Node makes a sample key, which checks the options and encodes the algorithm,
 * and its secret is replaced.
 */

import crypto, { type KeyObject } from 'node:crypto';
import { current } from '../process.js';
import {
  contentOf,
  element,
  integer,
  numberAt,
  octets,
  partOf,
  putTogether,
  sequence,
  takeApart,
} from './der.js';
import { bitsOf, inverse, lengthOf, power, randomBelow, randomPrime, toBytes, toNumber } from './numbers.js';
import { randomBytes } from './random.js';

export interface PairOptions {
  readonly modulusLength?: number | undefined;
  readonly divisorLength?: number;
  readonly primeLength?: number | undefined;
  readonly generator?: number;
  readonly publicKeyEncoding?: object | undefined;
  readonly privateKeyEncoding?: { readonly cipher?: string } | undefined;
}

/** The smallest RSA modulus that OpenSSL generates. */
export const SAMPLE_BITS = 512;
export const CLASSIC_REMEDY =
  'Its random numbers cannot come from the seed. Use a key of RSA or of an elliptic curve.';

const realPair = crypto.generateKeyPairSync as (
  type: string,
  options: object,
) => crypto.KeyPairKeyObjectResult;

/** A cache with at most one entry for each curve of OpenSSL. */
const orders = new Map<string, bigint>();

export function orderOf(namedCurve: string): bigint {
  const order =
    orders.get(namedCurve) ??
    numberAt(takeApart(realPair('ec', { namedCurve, paramEncoding: 'explicit' }).privateKey).algorithm, 1, 4);
  orders.set(namedCurve, order);
  return order;
}

/** The multiple of the base point, as the byte 4 and both coordinates. */
export function pointOf(curve: string, scalar: bigint): Buffer {
  const exchange = crypto.createECDH(curve);
  exchange.setPrivateKey(toBytes(scalar));
  return exchange.getPublicKey();
}

export function generateKeyPairSync(
  type: string,
  options: PairOptions = {},
): { publicKey: unknown; privateKey: unknown } {
  const { modulusLength, primeLength, publicKeyEncoding, privateKeyEncoding } = options;
  const sample = realPair(type, {
    ...options,
    ...(type !== 'dsa' && isAboveSample(modulusLength) && { modulusLength: SAMPLE_BITS }),
    ...(type === 'dh' &&
      primeLength !== undefined && {
        primeLength: undefined,
        prime: groupPrime(primeLength, options.generator),
      }),
    publicKeyEncoding: undefined,
    privateKeyEncoding: undefined,
  });
  const key = keyLike(sample.privateKey, modulusLength);
  const encoded = (each: KeyObject, encoding?: object): unknown =>
    encoding ? each.export(encoding as crypto.JwkKeyExportOptions) : each;
  return {
    publicKey: encoded(crypto.createPublicKey(key), publicKeyEncoding),
    privateKey: encoded(key, privateKeyEncoding),
  };
}

export const isAboveSample = (bits: unknown): boolean => Number.isInteger(bits) && Number(bits) > SAMPLE_BITS;

/** A private key with the algorithm of the sample. */
export function keyLike(sample: KeyObject, modulusLength = SAMPLE_BITS): KeyObject {
  const { algorithm, secret } = takeApart(sample);
  const { namedCurve = '', publicExponent = 0n } = sample.asymmetricKeyDetails ?? {};
  const type = String(sample.asymmetricKeyType);
  if (type.startsWith('rsa'))
    return putTogether({ algorithm, secret: rsaSecret(modulusLength, publicExponent) });
  if (type === 'ec') return putTogether({ algorithm, secret: curveSecret(namedCurve) });
  if (type === 'dh')
    return putTogether({ algorithm, secret: integer(groupSecret(numberAt(algorithm, 1, 0))) });
  if (type === 'dsa') return dsaKey(algorithm);
  if (/^(ed|x)\d+$/.test(type))
    return putTogether({ algorithm, secret: octets(randomBytes(contentOf(secret).length)) });
  return current().refuse(`crypto.generateKeyPair with ${type}`, CLASSIC_REMEDY);
}

/** Generates an RSA private key (RFC 8017, A.1.2). */
function rsaSecret(bits: number, e: bigint): Buffer {
  const factor = (size: number): bigint => {
    const prime = randomPrime(size);
    return inverse(e, prime - 1n) === 0n ? factor(size) : prime;
  };
  const [p, q] = [factor(Math.ceil(bits / 2)), factor(Math.floor(bits / 2))];
  const d = inverse(e, (p - 1n) * (q - 1n));
  return sequence(...[0n, p * q, e, d, p, q, d % (p - 1n), d % (q - 1n), inverse(q, p)].map(integer));
}

/** Generates an elliptic-curve private key (RFC 5915). */
function curveSecret(curve: string): Buffer {
  const order = orderOf(curve);
  const scalar = randomBelow(order);
  const point = element(0x03, Buffer.concat([Buffer.of(0), pointOf(curve, scalar)]));
  return sequence(integer(1n), octets(toBytes(scalar, lengthOf(order))), element(0xa1, point));
}

/** Generates a DSA key, including its group, which is random in the sample too. */
function dsaKey(sample: Buffer): KeyObject {
  const q = randomPrime(bitsOf(numberAt(sample, 1, 1)));
  const p = randomPrime(bitsOf(numberAt(sample, 1, 0)), { add: 2n * q });
  const group = sequence(...[p, q, power(2n, (p - 1n) / q, p)].map(integer));
  return putTogether({ algorithm: sequence(partOf(sample, 0), group), secret: integer(randomBelow(q)) });
}

/** A safe prime of the form that OpenSSL takes for the generator. */
function groupPrime(bits: number, generator: unknown = 2): Buffer {
  const add = generator === 2 ? 24n : generator === 5 ? 60n : 12n;
  return toBytes(randomPrime(bits, { safe: true, add, rem: add - 1n }));
}

const groupSecret = (prime: bigint): bigint => randomBelow(prime < 1n << 225n ? prime / 2n : 1n << 224n);

export function generateKeySync(type: 'hmac' | 'aes', options: { length: number }): KeyObject {
  return crypto.createSecretKey(randomBytes(crypto.generateKeySync(type, options).symmetricKeySize ?? 0));
}

const withGenerateKeys = <Exchange>(exchange: Exchange, value: unknown): Exchange =>
  Object.defineProperty(exchange, 'generateKeys', { value, writable: true, configurable: true });

export function createECDH(curve: string): crypto.ECDH {
  const exchange = crypto.createECDH(curve);
  return withGenerateKeys(exchange, (...format: []) => {
    exchange.setPrivateKey(toBytes(randomBelow(orderOf(curve))));
    return exchange.getPublicKey(...format);
  });
}

export function createDiffieHellman(prime: unknown, ...rest: unknown[]): crypto.DiffieHellman {
  const given = typeof prime === 'number' && prime >= SAMPLE_BITS ? groupPrime(prime, rest[0]) : prime;
  const exchange = crypto.createDiffieHellman(given as Buffer, ...(rest as []));
  const generate = exchange.generateKeys.bind(exchange);
  return withGenerateKeys(exchange, (...encoding: []) => {
    try {
      exchange.getPrivateKey();
    } catch {
      // Set a private key from the seed first, so that OpenSSL only computes the public key and draws no random number.
      exchange.setPrivateKey(toBytes(groupSecret(toNumber(exchange.getPrime()))));
    }
    return generate(...encoding);
  });
}

/** Node's predefined groups do not accept a private key, so a second exchange object does their work. */
export function getDiffieHellman(name: string): crypto.DiffieHellmanGroup {
  const group = crypto.getDiffieHellman(name);
  const exchange = createDiffieHellman(group.getPrime(), group.getGenerator());
  for (const key of ['generateKeys', 'computeSecret', 'getPublicKey', 'getPrivateKey'] as const)
    Object.defineProperty(group, key, {
      value: exchange[key].bind(exchange),
      writable: true,
      configurable: true,
    });
  return group;
}
