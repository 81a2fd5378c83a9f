/** Debugger support for programs: their source maps, and the points at which `replay --inspect` can stop. */

import { existsSync, readFileSync } from 'node:fs';
import { mapComment } from '../../../service/modules/compile-types.js';

let isArmed = false;

/**
 * Makes the next statement of a user's file stop in the debugger. Returns a function that cancels this, and returns whether it
 * had stopped.
 */
export function stopInProgram(): () => boolean {
  isArmed = true;
  return () => !shouldStop();
}

export function shouldStop(): boolean {
  const was = isArmed;
  isArmed = false;
  return was;
}

/** A source-map comment that shows the debugger the real file. Without a compiler's map, each line maps to itself. */
export function debuggerMap(file: string, text: string, compiled: string | undefined): string {
  const lines = {
    version: 3,
    names: [],
    sources: [file],
    mappings: `AAAA${text.replace(/[^\n]*\n?/g, ';AACA')}`,
  };
  const map = compiled === undefined ? lines : (JSON.parse(compiled) as typeof lines);
  const sourcesContent = map.sources.map((path) =>
    path === file ? text : existsSync(path) ? readFileSync(path, 'utf8') : null,
  );
  return mapComment({ ...map, sourcesContent });
}
