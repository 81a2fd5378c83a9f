/** A bundle as a function of this thread, and its stack traces with the places of the source files. */

import inspector from 'node:inspector';
import { createRequire, SourceMap, type SourceMapPayload } from 'node:module';
import { dirname, relative, resolve } from 'node:path';
import { compileFunction } from 'node:vm';
import type { Bundle } from '../bundle.js';
import { createGlobals, GLOBAL_NAMES, type Invocation } from '../node/globals.js';
import type { Process } from '../node/process.js';
import { inspectable, shouldStop } from './inspection.js';

export interface Script {
  /** Evaluates all modules of the program in a process. */
  start(process: Process, invocation: Omit<Invocation, 'shared'>): void;
  mapStack(text: string): string;
}

const SUFFIX = '.simulated';
const FRAME = /^\s+at /;
const scripts = new WeakMap<Bundle, Script>();

/** Must be called outside a turn, because it loads the shared modules. */
export function scriptOf(bundle: Bundle): Script {
  let script = scripts.get(bundle);
  if (script === undefined) scripts.set(bundle, (script = compile(bundle)));
  return script;
}

function compile(bundle: Bundle): Script {
  const { file, sourceMap, shared: paths } = bundle;
  const { code, comment } =
    inspector.url() === undefined ? { code: bundle.code, comment: '' } : inspectable(bundle);
  const filename = file + SUFFIX;
  const evaluate = compileFunction(
    `'use strict'; return (async () => {${code}\n})();\n${comment}`,
    ['require', '__load', '__step', '__stop', ...GLOBAL_NAMES],
    {
      filename,
    },
  ) as (...args: unknown[]) => Promise<void>;
  const load = createRequire(import.meta.url);
  const shared = Object.fromEntries(paths.map((path) => [path, load(path) as unknown]));
  let map: SourceMap | undefined;

  /** Frames of Node, of the simulator and of the bundler's helpers are left out. */
  function mapLine(line: string): string[] {
    if (!FRAME.test(line)) return [line];
    const [, before = '', row = '', column = '', after = ''] = /^(.*):(\d+):(\d+)(.*)$/.exec(line) ?? [];
    const rest = line.endsWith(' {') ? ['    {'] : [];
    if (!before.endsWith(filename)) return paths.some((path) => line.includes(path)) ? [line] : rest;
    map ??= new SourceMap(JSON.parse(sourceMap) as SourceMapPayload);
    const entry = map.findEntry(Number(row) - 1, Number(column) - 1);
    if (
      !('originalSource' in entry) ||
      entry.generatedLine !== Number(row) - 1 ||
      entry.originalSource.includes(':')
    )
      return rest;
    const source = relative('.', resolve(dirname(file), entry.originalSource));
    return [
      `${before.slice(0, -filename.length)}${source}:${entry.originalLine + 1}:${entry.originalColumn + 1}${after}`,
    ];
  }

  return {
    start(process, invocation) {
      const { globals, require } = createGlobals(process, { ...invocation, shared });
      // Node evaluates an ES module in a promise job.
      void Promise.resolve()
        .then(() =>
          evaluate(require, require, process.step, shouldStop, ...GLOBAL_NAMES.map((name) => globals[name])),
        )
        .catch((error: unknown) => process.uncaught(error, 'uncaughtException'))
        .then(() => (process.isLoaded = true));
    },
    mapStack: (text) => (text.includes('    at ') ? text.split('\n').flatMap(mapLine).join('\n') : text),
  };
}
