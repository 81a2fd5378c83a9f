/**
 * Records in a trace which file its system comes from, so that a replay needs no `--system`. Loading a file runs it, and a trace may
 * come from somebody else. So a trace can choose only among the files of the user's project and of Wavetank.
 */

import { createHash } from 'node:crypto';
import { existsSync, readFileSync, realpathSync, statSync } from 'node:fs';
import { dirname, isAbsolute, relative, resolve, sep } from 'node:path';
import type { Scenario } from '../../../sim/scenario/scenario.js';
import { STORE_SYSTEM } from '../../../sim/system/forms.js';
import type { SystemSource } from '../../../sim/trace/record.js';
import { localFilesOf } from './local-imports.js';
import { projectRootOf } from './project-root.js';
import { FAILURE_FOLDER } from '../../adapter/support/ignored-folder.js';
import { packageFolder } from '../../adapter/support/package-folder.js';

/** The name of the system that runs our own client and nodes as programs. `--system` takes it in place of a file. */
export const RUNTIME_SYSTEM = 'wavetank:runtime';

/** The name of the store for `--system`. */
export const STORE_NAME = 'wavetank:store';

/** The fields of a trace's header that identify its system. */
export interface Origin {
  readonly scenario: Pick<Scenario, 'system'>;
  readonly source?: SystemSource;
}

/** The header field that identifies the system's file; nothing for the store. */
export function sourceFor(
  traceFile: string,
  systemFile: string | undefined,
): { readonly source?: SystemSource } {
  if (systemFile === undefined || systemFile === RUNTIME_SYSTEM) return {};
  const file = relative(dirname(resolve(traceFile)), resolve(systemFile))
    .split(sep)
    .join('/');
  return { source: { file, sha256: hashOf(systemFile), ...importsOf(systemFile) } };
}

/**
 * The path from here to the file that exports the system of a trace; undefined for the store.
 *
 * @throws Error that says how to name the file, if the trace does not, or if the file is missing or outside the project.
 */
export function systemFileOf(traceFile: string, { scenario, source }: Origin): string | undefined {
  if (source === undefined) {
    if (scenario.system === STORE_SYSTEM) return undefined;
    if (scenario.system === RUNTIME_SYSTEM) return RUNTIME_SYSTEM;
    throw new Error(
      `${traceFile} is of the system "${scenario.system}", and does not say which file exports that; name it with --system FILE`,
    );
  }
  const file = fromHere(traceFile, source);
  // A trace may have been copied out of the folder of failures, or downloaded from a CI job.
  const found = [file, fromHere(`${FAILURE_FOLDER}/trace`, source), fromHere('trace', source)].filter(isFile);
  const allowed = found.find(mayTraceChoose);
  if (allowed !== undefined) return allowed;
  const named = `${traceFile} is of the system "${scenario.system}" in ${found[0] ?? file}`;
  throw new Error(
    found.length === 0
      ? `${named}, and there is no such file. If it is elsewhere now, name it with --system FILE`
      : `${named}, which is not in the project of this folder. Loading a file runs it. If you trust that one, name it with --system FILE`,
  );
}

/** Whether the file is in the working directory's project or in Wavetank, by its real path. Their dependencies do not count. */
export function mayTraceChoose(file: string): boolean {
  if (!isFile(file)) return false;
  const real = realpathSync.native(file);
  const isIn = (root: string): boolean => {
    const inside = relative(root, real);
    return !isAbsolute(inside) && !inside.split(sep).some((name) => ['..', 'node_modules'].includes(name));
  };
  return isIn(projectRootOf('.')) || isIn(realpathSync.native(packageFolder()));
}

/** Whether the file, or one of the user's files that it imports, has another text than when the trace was recorded. */
export function hasChanged(systemFile: string, { source }: Origin): boolean {
  if (source === undefined) return false;
  if (hashOf(systemFile) !== source.sha256) return true;
  return source.importsSha256 !== undefined && importsOf(systemFile).importsSha256 !== source.importsSha256;
}

function fromHere(traceFile: string, source: SystemSource): string {
  const path = resolve(dirname(traceFile), source.file);
  const near = relative('.', path);
  return near.startsWith('..') ? path : near;
}

function isFile(path: string): boolean {
  return existsSync(path) && statSync(path).isFile();
}

function hashOf(file: string): string {
  return createHash('sha256').update(readFileSync(file)).digest('hex');
}

function importsOf(systemFile: string): Pick<SystemSource, 'importsSha256'> {
  const imported = localFilesOf(resolve(systemFile)).slice(1);
  if (imported.length === 0) return {};
  const hash = createHash('sha256');
  for (const { bytes } of imported) hash.update(`${bytes.length}:`).update(bytes);
  return { importsSha256: hash.digest('hex') };
}
