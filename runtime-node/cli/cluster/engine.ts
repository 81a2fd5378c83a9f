/** The V8 settings of a node's process. A flag on Node's own command line takes precedence. */

import { availableParallelism } from 'node:os';
import { setFlagsFromString } from 'node:v8';
import { isMainThread } from 'node:worker_threads';

import { isLittleMemory, memoryLimit } from '../../adapter/support/memory-limit.js';
import { continueInThread } from '../shared/command-thread.js';
import { lowerHelperThreads } from './helper-threads.js';

/** The young generation takes twice this of resident memory. */
const SEMI_SPACE_MB = 16;
/** From this version on, which Node 24 has, V8 lets a semi-space grow larger by default. */
const V8_WITH_LARGE_SEMI_SPACE = 13;
const FEW_CORES = 2;

export function tuneV8ForServer(memoryBytes: number | undefined): void {
  const hasFewCores = availableParallelism() <= FEW_CORES;
  const hasLittleMemory = isLittleMemory(memoryLimit(memoryBytes));
  // A full collection would take the cores from requests. A slower one lets the heap grow more meanwhile.
  const marksSlowly = hasFewCores && !hasLittleMemory;
  const flags = [
    // By default the heap may grow to four times its live objects before it is collected.
    `heap-growing-percent=${hasLittleMemory ? 25 : 70}`,
    // A few functions allocate the nodes of all trees. With pretenuring, V8 would treat all objects from those functions as
    // long-lived, because some are.
    'no-allocation-site-pretenuring',
    // A step reaches most of the core. With the default, each new kind of request makes V8 compile very large functions again.
    'max-inlined-bytecode-size-cumulative=200',
    // Helper threads that find no free core only wait for each other.
    ...(hasFewCores ? ['no-parallel-scavenge'] : []),
    // By default the main thread marks the heap in every free moment.
    ...(marksSlowly ? ['no-incremental-marking-task'] : []),
  ];
  const given = process.execArgv.join(' ').replaceAll('_', '-');
  for (const flag of flags)
    if (!given.includes(flag.replace(/^no-|=.*/g, ''))) setFlagsFromString(`--${flag}`);
  if (marksSlowly && !/v8[-_]pool/.test(given + (process.env.NODE_OPTIONS ?? ''))) lowerHelperThreads();
}

/** Limits the young generation. V8 takes its size only when a process or a thread starts. */
export function startFlags(
  limitBytes: number = memoryLimit(),
  nodeOptions: string = process.env.NODE_OPTIONS ?? '',
): string[] {
  return isLittleMemory(limitBytes) || /semi[-_]space/.test(nodeOptions)
    ? []
    : [`--max-semi-space-size=${SEMI_SPACE_MB}`];
}

/**
 * Restarts the command in a worker thread with a limited young generation, if the process was started without `startFlags`. It
 * returns only if the node is to run in this thread.
 */
export async function limitYoungGeneration(memoryBytes: number | undefined): Promise<void> {
  if (Number.parseInt(process.versions.v8, 10) < V8_WITH_LARGE_SEMI_SPACE) return;
  const given = [...process.execArgv, process.env.NODE_OPTIONS].join(' ');
  // The channel to a parent and the debugger belong to the main thread.
  if (!isMainThread || process.send !== undefined || given.includes('--inspect')) return;
  // V8's limit covers two semi-spaces, plus the same size again for large objects.
  if (startFlags(memoryLimit(memoryBytes), given).length > 0) await continueInThread(3 * SEMI_SPACE_MB);
}
