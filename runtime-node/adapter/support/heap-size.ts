/**
 * The size of V8's old generation, at which it ends the process. V8 reports only the sum of both generations, and the young one can
 * be most of it: on Node 24, `--max-old-space-size=100` gives 292 MiB.
 *
 * The old generation has many sources: flags, a percentage, a file of options, a worker's limits, a container. So it is found as
 * the reported sum less the young generation. A flag counts only where it explains the reported sum, because `NODE_OPTIONS` may
 * have changed since the start.
 */

import { getHeapStatistics } from 'node:v8';
import { isMainThread, resourceLimits, Worker } from 'node:worker_threads';

const MIB = 2 ** 20;
/** The young generation has two semi-spaces, and the same size again for large objects. */
const SEMI_SPACES = 3;
/** Where V8 divides a total between the generations, the young one gets at most this part. */
const YOUNG_PART = 0.2;
/** The largest young generation that V8 chooses by itself. */
const LARGEST_DEFAULT_YOUNG = 192 * MIB;
/** From this total on, the exact size of a default young generation is not worth the start of a thread. */
const LARGE_HEAP = 4_096 * MIB;
const PROBE_TIMEOUT_MS = 10_000;

let known: { readonly bytes: number | undefined } | undefined;

/** In bytes, for the calling thread. */
export function oldGenerationLimit(): number {
  return knownOldGeneration() ?? Math.floor(getHeapStatistics().heap_size_limit * (1 - YOUNG_PART));
}

/** Undefined where `oldGenerationLimit` is only a lower bound. */
export function knownOldGeneration(): number | undefined {
  known ??= { bytes: findOldGeneration(getHeapStatistics().heap_size_limit) };
  return known.bytes;
}

function findOldGeneration(total: number): number | undefined {
  const old = sizeFlag('max-old-space-size');
  if (old !== undefined && isYoungSize(total - old)) return old;
  const semiSpace = sizeFlag('max-semi-space-size');
  if (semiSpace !== undefined && youngSize(semiSpace) < total) return total - youngSize(semiSpace);
  if (sizeFlag('max-heap-size') === total) return undefined;
  if (isMainThread && total >= LARGE_HEAP) return total - LARGEST_DEFAULT_YOUNG;
  const youngMb = isMainThread ? defaultYoungMb() : resourceLimits.maxYoungGenerationSizeMb;
  const young = youngMb === undefined ? total : youngSize((youngMb * MIB) / SEMI_SPACES);
  return young < total ? total - young : undefined;
}

/** The bytes of a flag in MiB. The last one counts, and the command line comes after `NODE_OPTIONS`. 0 means V8's default. */
function sizeFlag(name: string): number | undefined {
  const flags = [process.env.NODE_OPTIONS, ...process.execArgv].join(' ').replaceAll('_', '-');
  const megabytes = Number([...flags.matchAll(new RegExp(`-${name}="?(\\d+)`, 'g'))].at(-1)?.[1]);
  return megabytes > 0 ? megabytes * MIB : undefined;
}

/** V8 rounds a semi-space up to a power of two. */
function youngSize(semiSpace: number): number {
  return SEMI_SPACES * 2 ** Math.ceil(Math.log2(Math.max(MIB, semiSpace)));
}

function isYoungSize(bytes: number): boolean {
  return bytes === youngSize(bytes / SEMI_SPACES);
}

/** Node tells only a worker thread which young generation V8 chooses on this machine. Undefined if no thread can be started. */
function defaultYoungMb(): number | undefined {
  const megabytes = new Int32Array(new SharedArrayBuffer(4));
  const code = `const { workerData, resourceLimits } = require('node:worker_threads');
    Atomics.store(workerData, 0, resourceLimits.maxYoungGenerationSizeMb);
    Atomics.notify(workerData, 0);`;
  try {
    // Without flags and variables, the thread loads none of the user's preloaded modules.
    const worker = new Worker(code, { eval: true, workerData: megabytes, execArgv: [], env: {} });
    worker.on('error', () => undefined).unref();
  } catch {
    return undefined;
  }
  Atomics.wait(megabytes, 0, 0, PROBE_TIMEOUT_MS);
  return Atomics.load(megabytes, 0) || undefined;
}
