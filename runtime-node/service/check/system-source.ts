/**
 * Finds the file that exports the system of a failing test, so that its trace opens without `--system`.
 *
 * `check` gets the system as a value, without its file. So a worker loads the likely imports of the test, as `wavetank sim`
 * would. A file counts only if its system gives the same run.
 */

import { once } from 'node:events';
import { existsSync } from 'node:fs';
import { relative } from 'node:path';
import { fileURLToPath } from 'node:url';
import { Worker } from 'node:worker_threads';
import { ALL_PROFILES } from '../../../sim/system/choose-profile.js';
import { isInPackage, localFilesOf } from '../modules/local-imports.js';
import { decodeLeniently } from '../../adapter/support/decode-text.js';
import type { Finding } from '../sweep/failure-files.js';
import type { Task } from '../sweep/task.js';
import type { WorkerSettings, WorkerWord } from '../sweep/worker.js';

const FRAME = /^\s+at (?:async )?(?:.*? \()?(.+):\d+:\d+\)?$/gm;
const DEFINITION = /\b(?:define(?:Entity|Workflow|System|Processes|Replicated)|entitySystem)\b/;
/** Files with these imports are skipped, because loading one would run its tests. */
const TEST_IMPORT = /["'](?:wavetank\/test|node:test|vitest|@jest\/globals)["']/;
const MAX_CANDIDATES = 8;
/** The timeout for a module that never finishes loading. */
const TIMEOUT_MS = 60_000;

/** Where the file of a system is looked for. */
export interface Source {
  /** The user's files from which `check` was called. */
  readonly callers: readonly string[];
  /** A module that calls `serveSweep`. */
  readonly worker: URL;
}

/** The user's files on the stack. `check` itself must call this, before its first `await`. */
export function callingFiles(): readonly string[] {
  const files = [...(new Error().stack ?? '').matchAll(FRAME)]
    .slice(2)
    .map(([, place = '']) => (place.startsWith('file:') ? fileURLToPath(place) : place));
  return [...new Set(files)].filter((file) => !isInPackage(file) && existsSync(file));
}

/** A path from the working directory; undefined if no import of the callers exports the system. */
export async function findSystemFile(
  { callers, worker }: Source,
  finding: Finding,
): Promise<string | undefined> {
  for (const file of candidatesOf(callers, finding.scenario.system))
    if (await repeats(worker, file, finding)) return relative('.', file);
  return undefined;
}

/** The imports that may export the system. Files that have the system's name come first. */
function candidatesOf(callers: readonly string[], name: string): readonly string[] {
  const files = callers
    .flatMap(importsOf)
    .filter(
      ({ path, text }) =>
        !callers.includes(path) &&
        /["']wavetank(?:-client)?["'/]/.test(text) &&
        DEFINITION.test(text) &&
        !TEST_IMPORT.test(text),
    );
  const ordered = [...files.filter(({ text }) => text.includes(name)), ...files];
  return [...new Set(ordered.map(({ path }) => path))].slice(0, MAX_CANDIDATES);
}

function importsOf(file: string): readonly { readonly path: string; readonly text: string }[] {
  try {
    return localFilesOf(file).map(({ path, bytes }) => ({ path, text: decodeLeniently(bytes) }));
  } catch {
    // Ignore a file whose imports cannot be read. The test runner may load files that the `wavetank` command cannot.
    return [];
  }
}

async function repeats(entry: URL, systemFile: string, { scenario, report }: Finding): Promise<boolean> {
  const workerData: WorkerSettings = {
    systemFile,
    profile: ALL_PROFILES,
    recheckPercent: 0,
    from: scenario.seed,
  };
  const worker = new Worker(entry, {
    workerData,
    execArgv: [],
    stdout: true,
    stderr: true,
  });
  try {
    worker.postMessage({ scenario, place: 0 } satisfies Task);
    const signal = AbortSignal.timeout(TIMEOUT_MS);
    const [word] = (await Promise.race([once(worker, 'message', { signal }), once(worker, 'exit')])) as [
      WorkerWord | number,
    ];
    const again = typeof word === 'object' ? word.result.report : undefined;
    return again?.hash === report.hash && again.failure?.property === report.failure?.property;
  } catch {
    // The file exports no system, or one that cannot run this scenario.
    return false;
  } finally {
    await worker.terminate();
  }
}
