/** `node:crypto`. All its random numbers come from the seed, and all its results are valid for a real verifier. */

import crypto from 'node:crypto';
import { promisify } from 'node:util';
import { checkType } from './arguments.js';
import { argon2Ms, keyPairMs, pbkdf2Ms, primeMs, scryptMs } from './crypto/costs.js';
import {
  CLASSIC_REMEDY,
  createDiffieHellman,
  createECDH,
  generateKeyPairSync,
  generateKeySync,
  getDiffieHellman,
} from './crypto/keys.js';
import { generatePrimeSync } from './crypto/numbers.js';
import { getRandomValues, randomBytes, randomFillSync, randomInt, uuid } from './crypto/random.js';
import { remembering } from './crypto/remembered.js';
import { publicEncrypt } from './crypto/rsa-padding.js';
import { createSign, sign } from './crypto/signatures.js';
import { webCryptoOf } from './crypto/web-crypto.js';
import { blocking, withCallback, withOrWithoutCallback } from './pool.js';
import { current, type Process } from './process.js';
import { classified, refused, withLazy, type Module } from './refusing.js';

type Call = (...args: never[]) => unknown;

/** The deterministic functions, which are used unchanged. */
const PURE = `createHash createHmac createCipher createDecipher createCipheriv createDecipheriv createSecretKey createPublicKey createPrivateKey
  createVerify Hash Hmac Cipher Decipher Cipheriv Decipheriv Verify KeyObject Certificate X509Certificate hash timingSafeEqual getHashes getCiphers
  createMac getMacs parsePKCS12 getCipherInfo getCurves hkdfSync checkPrimeSync privateDecrypt privateEncrypt publicDecrypt`;

/** Not every version of Node has these. */
const { argon2Sync, decapsulate } = crypto as unknown as Record<'argon2Sync' | 'decapsulate', Call>;

function slow(name: string, call: Call, costMs: (...args: never[]) => number): Module {
  return { [name]: withCallback(call, costMs), [`${name}Sync`]: blocking(call, costMs) };
}

/** A class of Node whose instances come from `create`. */
function classOf(Real: object, create: Call): unknown {
  return new Proxy(Real, {
    apply: (_real, _self, args: never[]) => create(...args),
    construct: (_real, args: never[], Class) =>
      Object.setPrototypeOf(create(...args), Class.prototype as object) as object,
  });
}

const generatePair = withCallback(generateKeyPairSync, keyPairMs);

function generateKeyPair(...args: unknown[]): void {
  const done = args.pop() as (...results: unknown[]) => void;
  checkType('callback', 'function', done);
  generatePair(...args, (error: unknown, pair: Module = {}) => done(error, ...Object.values(pair)));
}

const bytes = withOrWithoutCallback(randomBytes);

const members = classified('crypto', PURE, () => ({
  ...refused('crypto', 'encapsulate', CLASSIC_REMEDY),
  ...refused('crypto', 'setEngine', 'It loads native code into the real process.'),
  ...slow('pbkdf2', remembering(crypto.pbkdf2Sync), pbkdf2Ms),
  ...slow('scrypt', remembering(crypto.scryptSync), scryptMs),
  ...slow('argon2', remembering(argon2Sync), argon2Ms),
  ...slow('generatePrime', generatePrimeSync, primeMs),
  generateKeyPair: Object.assign(generateKeyPair, { [promisify.custom]: promisify(generatePair) }),
  generateKeyPairSync: blocking(generateKeyPairSync, keyPairMs),
  generateKey: withCallback(generateKeySync),
  generateKeySync,
  randomBytes: bytes,
  pseudoRandomBytes: bytes,
  prng: bytes,
  rng: bytes,
  randomInt: withOrWithoutCallback(randomInt),
  randomFill: withCallback(randomFillSync),
  randomFillSync,
  randomUUID: () => uuid(4),
  randomUUIDv7: () => uuid(7),
  getRandomValues,
  hkdf: withCallback(crypto.hkdfSync),
  checkPrime: withCallback(crypto.checkPrimeSync),
  sign: withOrWithoutCallback(sign),
  verify: withOrWithoutCallback(crypto.verify),
  diffieHellman: withOrWithoutCallback(crypto.diffieHellman),
  decapsulate: withOrWithoutCallback(decapsulate),
  publicEncrypt,
  createSign,
  createECDH,
  createDiffieHellman,
  createDiffieHellmanGroup: getDiffieHellman,
  getDiffieHellman,
  Sign: classOf(crypto.Sign, createSign),
  ECDH: classOf(crypto.ECDH, createECDH),
  DiffieHellman: classOf(crypto.DiffieHellman, createDiffieHellman),
  DiffieHellmanGroup: classOf(crypto.DiffieHellmanGroup, getDiffieHellman),
  fips: 0,
  getFips: () => 0,
  setFips: (isOn: unknown) =>
    void (isOn && current().refuse('crypto.setFips', 'It would change the real process.')),
  secureHeapUsed: () => ({ total: 0, used: 0, utilization: NaN, min: 2 }),
}));

export function cryptoModule(process: Process): Module {
  return withLazy(members(), {
    webcrypto: () => process.local(webCryptoOf),
    subtle: () => process.local(webCryptoOf).subtle,
  });
}
