/** Which file the system of a trace comes from: traces say it, so that whoever has one need not. */

import { createHash } from 'node:crypto';
import { existsSync, readFileSync } from 'node:fs';
import { dirname, relative, resolve, sep } from 'node:path';
import type { Scenario } from '../../sim/scenario/scenario.js';
import type { SystemSource } from '../../sim/trace/record.js';
import { localFilesOf } from './local-imports.js';

/** The name of the system that runs our own client and nodes as programs. `--system` takes it in place of a file. */
export const RUNTIME_SYSTEM = 'wavetank:runtime';

/** What the header of a trace says of its system. */
export interface Origin {
  readonly scenario: Pick<Scenario, 'system'>;
  readonly source?: SystemSource;
}

/** What the header of a trace says of the file; nothing for our own system. */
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
 * The file that exports the system of a trace, as seen from here; undefined for our own system.
 *
 * @throws Error that says how to name it, when the trace does not or when it is not there.
 */
export function systemFileOf(traceFile: string, { scenario, source }: Origin): string | undefined {
  if (source === undefined) {
    if (scenario.system === 'key-value') return undefined;
    if (scenario.system === RUNTIME_SYSTEM) return RUNTIME_SYSTEM;
    throw new Error(
      `${traceFile} is of the system "${scenario.system}", and does not say which file exports that; name it with --system FILE`,
    );
  }
  const file = fromHere(traceFile, source);
  if (existsSync(file)) return file;
  throw new Error(
    `${traceFile} is of the system "${scenario.system}" in ${file}, and there is no such file. If it is elsewhere now, ` +
      'name it with --system FILE',
  );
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
