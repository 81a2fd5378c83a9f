/** The viewer's access to the user's source. It says when a file is not the one that ran. */

import { realpathSync, statSync } from 'node:fs';
import { basename, dirname, join, relative, sep } from 'node:path';
import { fileURLToPath } from 'node:url';
import type { GivenFile } from '../../../sim/page/protocol.js';
import type { SourceFile, SourceReader } from '../../../sim/page/source.js';
import { isRecording } from '../../../sim/recording/format.js';
import type { SystemSource } from '../../../sim/trace/record.js';
import { decodeText } from '../../adapter/support/decode-text.js';
import { localFilesOf } from '../../service/modules/local-imports.js';
import { projectRootOf } from '../../service/modules/project-root.js';
import { sourceFor } from '../../service/modules/trace-source.js';
import { headerIn } from '../../service/sweep/scenario-file.js';
import { executedLines, lineOfFunction } from './executed-lines.js';
import { isOwnSource, readProjectFile, type ProjectFile } from './project-files.js';

/** The text of a file is kept, so that it still fits the loaded code after an edit. Further files are read at each use. */
export const MAX_KEPT_FILES = 64;
const MAX_NAMED_FILES = 5;

export interface Viewed {
  readonly systemFile: string;
  /** False if only the trace names that file. A trace must not choose the project, so that of the working directory counts. */
  readonly isNamedByUser: boolean;
  readonly trace?: { readonly file: string; readonly source: SystemSource | undefined } | undefined;
  /** When the system was loaded; by default just now. */
  readonly loadedMs?: number;
}

/** Undefined if the trace names a system outside the working directory's project. */
export function createSourceReader({
  systemFile,
  isNamedByUser,
  trace,
  loadedMs = Date.now(),
}: Viewed): SourceReader | undefined {
  const system = realpathSync.native(systemFile);
  const here = projectRootOf('.');
  const ofSystem = projectRootOf(dirname(system));
  if (!isNamedByUser && !system.startsWith(join(here, sep))) return undefined;
  // Take the narrower project: the working directory may be a home folder, with many projects below it.
  const isNarrower = ofSystem.startsWith(join(here, sep)) && isOwnSource(here, system);
  const root = isNamedByUser || isNarrower ? ofSystem : here;
  const isOwn = (file: string): boolean => isOwnSource(root, file);
  const imported = localFilesOf(system).map(({ path }) => realpathSync.native(path));
  const sinceTrace = trace && changesSince(trace, imported);
  const kept = new Map<string, ProjectFile>();

  function read(given: string): SourceFile {
    const file = pathOf(given);
    const now = readProjectFile(root, file);
    const first = kept.get(file) ?? now;
    if (kept.size < MAX_KEPT_FILES && first.type === 'Read') kept.set(file, first);
    const name = relative('.', file);
    if (first.type === 'Refused') return { name, lines: [], note: `${name} ${first.reason}.` };
    if (first.changedMs > loadedMs && first.changedMs <= Date.now())
      return { name, lines: [], note: `${name} has changed since it was loaded. Load the page again.` };
    const isSame = now.type === 'Read' && now.changedMs === first.changedMs;
    const change = isSame
      ? sinceTrace?.(first.path, first.changedMs)
      : `${now.type === 'Read' ? 'has changed' : now.reason}. This is its text from when it was loaded. Load the page again`;
    return { name, lines: first.lines, ...(change !== undefined && { note: `${name} ${change}.` }) };
  }

  return {
    systemFiles: imported.filter(isOwn),
    changed: trace && describeChanged(trace, imported),
    read,
    linesOf: (calls) => executedLines(calls, isOwn),
    lineOf: (code) => lineOfFunction(code, isOwn),
  };
}

/** A stack trace has URLs and paths. A damaged URL counts as a path, which names no file. */
function pathOf(name: string): string {
  try {
    return name.startsWith('file:///') ? fileURLToPath(name) : name;
  } catch {
    return name;
  }
}

/** One hash covers all imports, so their times tell which of them it is. */
function describeChanged(
  { file, source }: NonNullable<Viewed['trace']>,
  [system = '', ...imports]: readonly string[],
): string | undefined {
  if (source === undefined) return undefined;
  const now = sourceFor(file, system).source;
  const isSame = source.sha256 === now?.sha256;
  const areImportsSame = source.importsSha256 === undefined || source.importsSha256 === now?.importsSha256;
  if (isSame && areImportsSame) return undefined;
  const saved = areImportsSame ? [] : imports.filter((path) => statSync(path).mtimeMs > writtenMsOf(file));
  const names = [...(isSame ? [] : [system]), ...saved].map((path) => relative('.', path));
  const what =
    names.length === 0
      ? `A file that ${relative('.', system)} imports`
      : names.slice(0, MAX_NAMED_FILES).join(', ');
  return `${what} ${names.length > 1 ? 'have' : 'has'} changed since ${basename(file)} was written.`;
}

/** A file that the user has chosen in the browser has no path, and so no known time. */
function writtenMsOf(file: string): number {
  return statSync(file, { throwIfNoEntry: false })?.mtimeMs ?? Infinity;
}

/** The file and its header, if it is a trace. The page reports a damaged one. */
export function traceIn([first]: readonly GivenFile[]): Viewed['trace'] {
  if (first === undefined || isRecording(first.bytes)) return undefined;
  try {
    const header = headerIn(decodeText(first.bytes));
    return header && { file: first.name, source: header.source ?? undefined };
  } catch {
    return undefined;
  }
}

/** A trace has hashes of the system's file and of its imports. For the file of a program, only the times can be compared. */
function changesSince(
  { file, source }: NonNullable<Viewed['trace']>,
  [system, ...imports]: readonly string[],
): (path: string, changedMs: number) => string | undefined {
  const now = sourceFor(file, system).source;
  const writtenMs = writtenMsOf(file);
  const since = `since ${basename(file)} was written`;
  return (path, changedMs) => {
    if (source !== undefined && path === system)
      return source.sha256 === now?.sha256 ? undefined : `has changed ${since}`;
    if (source?.importsSha256 !== undefined && imports.includes(path))
      return source.importsSha256 === now?.importsSha256
        ? undefined
        : `${imports.length > 1 ? 'or another file that the system imports ' : ''}has changed ${since}`;
    return changedMs > writtenMs ? `has been saved ${since}` : undefined;
  };
}
