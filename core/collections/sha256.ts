/**
 * SHA-256 (FIPS 180-4) as text: identifies bytes where nobody must be able to make two values with the same digest.
 * For everything else use the faster digests of `digest.ts`.
 */

import { sha256 as digest } from '@noble/hashes/sha2.js';
import { bytesToHex } from '@noble/hashes/utils.js';

/** From this size on, the platform's implementation is faster despite the cost of the call. */
const LONG_BYTES = 128;

let digestOfPlatform: ((bytes: Uint8Array) => string) | undefined;

/** The digest of these bytes, as 64 lower-case hexadecimal digits. */
export function sha256(bytes: Uint8Array): string {
  if (digestOfPlatform !== undefined && bytes.length >= LONG_BYTES) return digestOfPlatform(bytes);
  return bytesToHex(digest(bytes));
}

/**
 * Uses the platform's implementation for long byte arrays, which is many times faster: a value of 64 MB would
 * otherwise block a process for a third of a second.
 *
 * @param compute must return the same text as `sha256`; a function that does not is refused.
 */
export function useSha256OfPlatform(compute: (bytes: Uint8Array) => string): void {
  const sample = Uint8Array.of(97, 98, 99);
  if (compute(sample) !== sha256(sample)) throw new Error('this is not SHA-256 in lower-case hexadecimal');
  digestOfPlatform = compute;
}
