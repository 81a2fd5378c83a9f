/**
 * Stack traces. A program may send or store one, so it has only the frames of the program, with simulated paths and the positions
 * in the source files. Log lines and failures get the real paths.
 */

import { SourceMap, type SourceMapPayload } from 'node:module';
import { relative } from 'node:path';
import { isErrorOfNode } from '../node-internals/errors.js';
import { outside } from '../node/process.js';
import type { Project } from '../project.js';
import { originalColumn } from './edits.js';
import type { Loader } from './loader.js';
import { pathOf } from './names.js';
import type { Source } from './sources.js';

const maps = new WeakMap<Source, SourceMap | undefined>();

export function formatStack(loader: Loader, error: Error, sites: readonly NodeJS.CallSite[]): string {
  return plainStack(
    error,
    sites.flatMap((site) => frameOf(loader, site) ?? []),
  );
}

export function plainStack(error: Error, frames: readonly unknown[]): string {
  // Node puts the code of its own errors into the first line.
  const head = isErrorOfNode(error) ? String(error) : Error.prototype.toString.call(error);
  return [head, ...frames].join('\n    at ');
}

/**
 * The distinct source lines of these frames, such as `src/app.ts:12`, relative to the real working directory. It must be called
 * outside the process.
 */
export function ownFramesOf(loader: Loader, sites: readonly NodeJS.CallSite[]): readonly string[] {
  const lines = sites.flatMap((site) => {
    const place = placeOf(loader, site);
    const real = place && loader.sources.project.realPath(pathOf(place.name));
    return real === undefined ? [] : `${relative('.', real)}:${place?.line}`;
  });
  return [...new Set(lines)];
}

function frameOf(loader: Loader, site: NodeJS.CallSite): string | undefined {
  const name = site.getFileName() ?? '';
  const frame = (site as { toString(): string }).toString();
  const place = placeOf(loader, site);
  if (place === undefined)
    return loader.sources.code.shared.some((start) => pathOf(name).startsWith(start)) ? frame : undefined;
  return frame
    .replace(
      `${name}:${site.getLineNumber() ?? 1}:${site.getColumnNumber()}`,
      () => `${place.name}:${place.line}:${place.column}`,
    )
    .replace(/__wavetank\w*\./g, '');
}

/** The position in the source. Undefined for a file that the program has not loaded. */
function placeOf(
  { loaded, sources }: Loader,
  site: NodeJS.CallSite,
): { readonly name: string; readonly line: number; readonly column: number } | undefined {
  const name = site.getFileName() ?? '';
  const source = loaded.get(pathOf(name));
  if (source === undefined) return undefined;
  const line = site.getLineNumber() ?? 1;
  const column = originalColumn(source.unit.insertions, line, (site.getColumnNumber() ?? 1) - 1);
  if (!maps.has(source)) {
    const map = outside(source.map);
    maps.set(source, map === undefined ? undefined : new SourceMap(JSON.parse(map) as SourceMapPayload));
  }
  const entry = maps.get(source)?.findEntry(line - 1, column);
  if (entry === undefined || !('originalSource' in entry)) return { name, line, column: column + 1 };
  const original = sources.project.simulatedPath(entry.originalSource);
  return { name: original, line: entry.originalLine + 1, column: entry.originalColumn + 1 };
}

/** Replaces the paths of the frames in a text by real ones, relative to the real working directory. */
export function withRealPaths(project: Project, text: string): string {
  if (!text.includes('    at ')) return text;
  return text.replace(
    /^(\s+at (?:async |.*? \()?)((?:file:\/\/)?\/[^:\n]+)/gm,
    (whole, start: string, name: string) => {
      const real = project.realPath(pathOf(name));
      return real === undefined ? whole : start + outside(() => relative('.', real));
    },
  );
}
