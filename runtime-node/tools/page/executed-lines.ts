/**
 * Asks V8 which lines of the user's code a call runs, and where a function is. Each statement of the user's files gets a
 * breakpoint whose condition notes the statement and never stops. The session stays in this thread, has no port, and is closed
 * before any other code runs.
 */

import { Session, type Debugger } from 'node:inspector';
import { SourceMap, type SourceMapPayload } from 'node:module';
import { fileURLToPath } from 'node:url';
import { restoringOutside } from '../../../sim/system/impurity.js';
import type { SourceLine } from '../../../sim/world/place.js';
import { timeLimitOf } from '../../adapter/host/time-limit.js';
import { isOurs } from '../../service/modules/local-imports.js';
import { locationOf, locationsFrom } from '../../adapter/support/code-locations.js';

const NOTE = 'wavetank.ran';
/** A call is much slower with the breakpoints. After this time, the lines that it has run so far count. */
const CALL_MS = 1_000;
/** After this time no further call begins, because the page waits. */
const ALL_CALLS_MS = 1_000;

type LineOf = (location: Debugger.Location) => SourceLine | undefined;

/** For the first call, and for as many others as there is time for: their lines, in the order in which they first ran. */
export function executedLines(
  calls: readonly (() => unknown)[],
  isOwn: (file: string) => boolean,
): readonly (readonly SourceLine[])[] {
  return withScripts(isOwn, (session, scripts) => {
    const lines = [...scripts].flatMap(([scriptId, lineOf]) =>
      locationsFrom(session, { scriptId, lineNumber: 0 }).flatMap((location) => {
        // The return from a function stands at its closing brace.
        const line = location.type === 'return' ? undefined : lineOf(location);
        return line === undefined ? [] : { location, line };
      }),
    );
    lines.forEach(({ location }, place) =>
      session.post('Debugger.setBreakpoint', { location, condition: `globalThis['${NOTE}'](${place})` }),
    );
    const limit = timeLimitOf(CALL_MS);
    const endsAt = performance.now() + ALL_CALLS_MS;
    const results: (readonly SourceLine[])[] = [];
    for (const call of calls) {
      const ran = new Set<number>();
      Reflect.set(globalThis, NOTE, (place: number) => void ran.add(place));
      try {
        restoringOutside(() => limit(call));
      } catch {
        // The run has reported what the step throws. Its lines up to there still count.
      }
      results.push([...ran].flatMap((place) => lines[place]?.line ?? []));
      if (performance.now() > endsAt) break;
    }
    Reflect.deleteProperty(globalThis, NOTE);
    return results;
  });
}

/** The first line of a function. Undefined if that is not in a file of the user. */
export function lineOfFunction(code: object, isOwn: (file: string) => boolean): SourceLine | undefined {
  return withScripts(isOwn, (session, scripts) => {
    const location = locationOf(session, code);
    return location && scripts.get(location.scriptId)?.(location);
  });
}

/** The files of the scripts that this process has compiled, without those of Wavetank. */
export function compiledFiles(): readonly string[] {
  const files = new Set<string>();
  const note = (file: string): boolean => {
    files.add(file);
    return false;
  };
  withScripts(note, () => undefined);
  return [...files];
}

function withScripts<Result>(
  isOwn: (file: string) => boolean,
  work: (session: Session, scripts: ReadonlyMap<string, LineOf>) => Result,
): Result {
  const session = new Session();
  const scripts = new Map<string, LineOf>();
  session.connect();
  session.on('Debugger.scriptParsed', ({ params: { url, scriptId, sourceMapURL = '' } }) => {
    const file = url.startsWith('file:///') && !isOurs(url) ? fileURLToPath(url) : undefined;
    if (file !== undefined && isOwn(file)) scripts.set(scriptId, linesIn(file, sourceMapURL));
  });
  try {
    session.post('Debugger.enable');
    return work(session, new Map(scripts));
  } finally {
    session.disconnect();
  }
}

/** A TypeScript file is compiled when it is loaded, and then has its source map inside. Any other file is shown as it runs. */
function linesIn(file: string, mapUrl: string): LineOf {
  if (!/\.[cm]?tsx?$/.test(file) || !mapUrl.startsWith('data:'))
    return ({ lineNumber }) => ({ file, line: lineNumber + 1 });
  const json = Buffer.from(mapUrl.slice(mapUrl.indexOf(',')), 'base64').toString();
  const map = new SourceMap(JSON.parse(json) as SourceMapPayload);
  return ({ lineNumber, columnNumber = 0 }) => {
    const entry = map.findEntry(lineNumber, columnNumber);
    // A line that the compiler has added finds the entry of an earlier one.
    const isMapped = 'originalLine' in entry && entry.generatedLine === lineNumber;
    return isMapped ? { file, line: entry.originalLine + 1 } : undefined;
  };
}
