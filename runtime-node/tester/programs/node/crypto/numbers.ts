/** Large integers, and primes from the seed. Nothing here runs in constant time: a simulated key is no secret. */

import crypto from 'node:crypto';
import { checkInteger, coded } from '../arguments.js';
import { current } from '../process.js';
import { bytesOf, randomBytes, type Binary } from './random.js';

export const toNumber = (bytes: Binary): bigint => BigInt(`0x0${bytesOf(bytes).toString('hex')}`);
export const bitsOf = (value: bigint): number => value.toString(2).length;
export const lengthOf = (value: bigint): number => Math.ceil(bitsOf(value) / 8);

export function toBytes(value: bigint, length = lengthOf(value)): Buffer {
  return Buffer.from(value.toString(16).padStart(2 * length, '0'), 'hex');
}

/** A random number from 1 to `limit - 1`. */
export function randomBelow(limit: bigint): bigint {
  return 1n + (toNumber(randomBytes(lengthOf(limit) + 8)) % (limit - 1n));
}

export function power(base: bigint, exponent: bigint, modulus: bigint): bigint {
  let result = 1n;
  for (const bit of exponent.toString(2)) result = (result * result * (bit === '1' ? base : 1n)) % modulus;
  return result;
}

/** The modular inverse; 0 if there is none. */
export function inverse(value: bigint, modulus: bigint): bigint {
  let [a, b, x, y] = [value % modulus, modulus, 1n, 0n];
  while (b !== 0n) [a, b, x, y] = [b, a % b, y, x - (a / b) * y];
  return a === 1n ? (x + modulus) % modulus : 0n;
}

const SIEVE_LIMIT = 4_000n;
const smallPrimes: bigint[] = [];

function hasSmallFactor(value: bigint): boolean {
  if (smallPrimes.length === 0)
    for (let n = 2n; n < SIEVE_LIMIT; n += 1n)
      if (smallPrimes.every((prime) => n % prime !== 0n)) smallPrimes.push(n);
  return value > SIEVE_LIMIT && smallPrimes.some((prime) => value % prime === 0n);
}

interface PrimeForm {
  /** `(prime - 1) / 2` is prime too. */
  readonly safe?: boolean | undefined;
  /** `prime % add` is `rem`. */
  readonly add?: bigint | undefined;
  readonly rem?: bigint | undefined;
}

/** A prime from the seed. Without `add`, its two highest bits are set, so that a product of two such primes has the full length. */
export function randomPrime(
  bits: number,
  { safe = false, add, rem = safe ? 3n : 1n }: PrimeForm = {},
): bigint {
  const limit = 1n << BigInt(bits);
  const span = add === undefined && bits > 5 ? limit / 4n : limit / 2n;
  const stride = add ?? 2n;
  for (let candidate = limit; ; candidate += stride) {
    // Count a step, because some forms have no prime and the search would never end.
    current().step();
    if (candidate >= limit)
      candidate = ((limit - randomBelow(span + 1n)) / stride) * stride + (add === undefined ? 1n : rem);
    const all = safe ? [candidate, candidate / 2n] : [candidate];
    if (all.some(hasSmallFactor) || bitsOf(candidate) !== bits) continue;
    if (all.every((each) => crypto.checkPrimeSync(each))) return candidate;
  }
}

export function generatePrimeSync(
  bits: number,
  options: crypto.GeneratePrimeOptions = {},
): bigint | ArrayBuffer {
  checkInteger('size', bits, 1, 2 ** 31 - 1);
  // Call the real function only to validate the other options, and to throw its error for a prime of one bit.
  crypto.generatePrimeSync(bits === 1 ? 1 : 16, { ...options, add: undefined });
  const [add, rem] = [options.add, options.rem].map((each) =>
    typeof each === 'object' ? toNumber(each) : each,
  );
  if (add !== undefined && (add <= (rem ?? 0n) || bitsOf(add) > bits))
    throw coded(RangeError, 'ERR_OUT_OF_RANGE', 'invalid options.add or options.rem');
  const prime = randomPrime(bits, { safe: options.safe, add, rem });
  return options.bigint === true ? prime : new Uint8Array(toBytes(prime)).buffer;
}
