/** The global `crypto`. Every call goes to Node's own WebCrypto. A result that has a random part is then made again from the seed. */

import crypto, { KeyObject, type webcrypto } from 'node:crypto';
import { current, outside } from '../process.js';
import { refused, unclassified, type Module } from '../refusing.js';
import { keyPairMs, pbkdf2Ms } from './costs.js';
import { CLASSIC_REMEDY, isAboveSample, keyLike, SAMPLE_BITS } from './keys.js';
import { bytesOf, getRandomValues, randomBytes, uuid, type Binary } from './random.js';
import { remembering } from './remembered.js';
import { publicEncrypt } from './rsa-padding.js';
import { sign } from './signatures.js';
import { callSubtle } from './subtle-thread.js';

type Key = webcrypto.CryptoKey;

interface Algorithm {
  readonly name: string;
  readonly hash?: string | { readonly name: string };
  readonly saltLength?: number;
  readonly modulusLength?: number;
  readonly iterations?: number;
  readonly label?: Binary;
}

const hashOf = ({ hash = '' }: Algorithm): string =>
  (typeof hash === 'string' ? hash : hash.name).replace(/^sha-/i, 'sha');
const copyOf = (bytes: Buffer): ArrayBuffer => new Uint8Array(bytes).buffer;

function oaep({ label }: Algorithm, key: Key, data: Binary): ArrayBuffer {
  return copyOf(
    publicEncrypt({ key: KeyObject.from(key), oaepHash: hashOf(key.algorithm), oaepLabel: label }, data),
  );
}

function generateKey(...args: [Algorithm | undefined, ...unknown[]]): unknown {
  const bits = args[0]?.modulusLength;
  const cheap = isAboveSample(bits) ? args.with(0, { ...args[0], modulusLength: SAMPLE_BITS }) : args;
  const sample = callSubtle('generateKey', ...cheap) as Key | webcrypto.CryptoKeyPair;
  const like = ({ algorithm, extractable, usages }: Key, format: string, data: unknown): unknown =>
    callSubtle('importKey', format, data, algorithm, extractable, usages);
  if (!('privateKey' in sample))
    return like(sample, 'jwk', {
      kty: 'oct',
      k: randomBytes(KeyObject.from(sample).symmetricKeySize ?? 0).toString('base64url'),
    });
  const key = keyLike(KeyObject.from(sample.privateKey), bits);
  return {
    ...sample,
    publicKey: like(
      sample.publicKey,
      'spki',
      crypto.createPublicKey(key).export({ type: 'spki', format: 'der' }),
    ),
    privateKey: like(sample.privateKey, 'pkcs8', key.export({ type: 'pkcs8', format: 'der' })),
  };
}

const EXACT =
  'decrypt verify digest deriveKey importKey exportKey unwrapKey getPublicKey decapsulateBits decapsulateKey';

const CALLS: Readonly<Record<string, (...args: never[]) => unknown>> = {
  ...Object.fromEntries(
    EXACT.split(' ').map((name) => [name, (...args: unknown[]) => callSubtle(name, ...args)]),
  ),
  generateKey,
  sign(...args: [Algorithm, Key, Binary]) {
    const sample = callSubtle('sign', ...args);
    const [algorithm, key, data] = args;
    const { name } = key.algorithm;
    const again = (hash: string, options: object): ArrayBuffer =>
      copyOf(sign(hash, bytesOf(data), { key, ...options }));
    if (name === 'ECDSA') return again(hashOf(algorithm), { dsaEncoding: 'ieee-p1363' });
    if (name === 'RSA-PSS')
      return again(hashOf(key.algorithm), {
        padding: crypto.constants.RSA_PKCS1_PSS_PADDING,
        saltLength: algorithm.saltLength,
      });
    return /^([HK]MAC|RSASSA|Ed)/.test(name)
      ? sample
      : current().refuse(`crypto.subtle.sign with ${name}`, CLASSIC_REMEDY);
  },
  encrypt(...args: [Algorithm, Key, Binary]) {
    const sample = callSubtle('encrypt', ...args);
    return args[1].algorithm.name === 'RSA-OAEP' ? oaep(...args) : sample;
  },
  deriveBits: remembering((...args: unknown[]) => callSubtle('deriveBits', ...args)),
  wrapKey(...args: [string, Key, Key, Algorithm]) {
    const sample = callSubtle('wrapKey', ...args);
    const [format, key, wrapping, algorithm] = args;
    if (wrapping.algorithm.name !== 'RSA-OAEP') return sample;
    const exported = callSubtle('exportKey', format, key);
    return oaep(
      algorithm,
      wrapping,
      format === 'jwk' ? Buffer.from(JSON.stringify(exported)) : (exported as Binary),
    );
  },
};

/** The methods that Node runs at once, and not in its thread pool. */
const AT_ONCE = new Set(['importKey', 'exportKey', 'getPublicKey']);

function promised(name: string, call: (...args: never[]) => unknown): (...args: never[]) => Promise<unknown> {
  return async (...args) => {
    const result = call(...args);
    if (AT_ONCE.has(name)) return result;
    const algorithm = Object(args[0]) as Algorithm;
    const costMs =
      name === 'generateKey' ? keyPairMs(name, algorithm) : pbkdf2Ms('', '', algorithm.iterations ?? 0);
    await new Promise<void>((resolve) => current().soon(resolve, costMs));
    return result;
  };
}

/** An instance of the same class as `model`, which inherits these members instead of the real ones. */
function instanceLike(model: object, members: Module): object {
  return Object.create(
    Object.create(
      Object.getPrototypeOf(model) as object,
      Object.getOwnPropertyDescriptors(members),
    ) as object,
  ) as object;
}

export function webCryptoOf(): webcrypto.Crypto {
  const model = outside(() => crypto.webcrypto);
  const methods = Object.keys(Object.getPrototypeOf(model.subtle) as object).map(
    (name): [string, unknown] => {
      const call = CALLS[name];
      return [name, call === undefined ? unclassified(`crypto.subtle.${name}`) : promised(name, call)];
    },
  );
  const subtle = instanceLike(model.subtle, {
    ...Object.fromEntries(methods),
    ...refused('crypto.subtle', 'encapsulateBits encapsulateKey', CLASSIC_REMEDY, model.subtle),
  });
  return instanceLike(model, { subtle, getRandomValues, randomUUID: () => uuid(4) }) as webcrypto.Crypto;
}
