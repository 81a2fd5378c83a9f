/** The hash of scripts. The build bundles it into this file. */

export { blake3 } from '@noble/hashes/blake3.js';
export { bytesToHex } from '@noble/hashes/utils.js';
