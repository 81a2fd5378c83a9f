/** The memory limit of a node, and the settings that follow from it. */

import { getHeapStatistics } from 'node:v8';

import { DEFAULT_TUNING, type FullTuning } from '../../core/settings/tuning.js';
import { DEFAULT_CLIENT_LIMITS, type ClientLimits } from '../http/limits.js';

/** What a node takes before it has any data: code, the young generation, and the buffers of LevelDB. */
const BASE_BYTES = 256 << 20;

/** Keys may be there three times: in the state, in the last checkpoint, and as garbage. Logs and retry tables need room too. */
const SHARE = 1 / 10;
const MIN_BYTES = 8 << 20;

/** The lowest of the given limit, that of the container, and that of Node's heap. */
export function memoryLimit(givenBytes: number = Infinity): number {
  // Without a container it is 0 or undefined.
  return Math.min(givenBytes, process.constrainedMemory() || Infinity, getHeapStatistics().heap_size_limit);
}

/** With less than a gigabyte a node saves memory wherever it can, at the cost of speed. */
export function isLittleMemory(limitBytes: number): boolean {
  return limitBytes < 1e9;
}

/** Defaults that fit into so much memory. */
export function tuningWithin(limitBytes: number): Partial<FullTuning> {
  const share = Math.max(MIN_BYTES, Math.floor((limitBytes - BASE_BYTES) * SHARE));
  return {
    maxKeyBytesInMemory: Math.min(DEFAULT_TUNING.maxKeyBytesInMemory, share),
    maxValueBytesInMemory: Math.min(DEFAULT_TUNING.maxValueBytesInMemory, share),
  };
}

/** The largest value in base64, with the rest of its answer. */
const LARGEST_ANSWER_BYTES = 96 << 20;

/** The limits of the client port with so much memory. */
export function limitsWithin(limitBytes: number, asked: Partial<ClientLimits>): ClientLimits {
  const { maxSendingBytes, maxParsedBytes } = DEFAULT_CLIENT_LIMITS;
  return {
    ...DEFAULT_CLIENT_LIMITS,
    maxSendingBytes: Math.min(maxSendingBytes, Math.max(LARGEST_ANSWER_BYTES, Math.floor(limitBytes / 5))),
    ...asked,
    maxParsedBytes: Math.min(asked.maxParsedBytes ?? maxParsedBytes, Math.floor(limitBytes / 5)),
  };
}
