/** The start of a process: its globals, its loader, the user's stubs, and the entry file. */

import type * as Fs from 'node:fs';
import { decodeLeniently } from '../../../adapter/support/decode-text.js';
import { parseEnvFile } from '../../../adapter/support/env-file.js';
import { showRealArchitecture } from '../loader/architecture.js';
import type { Code } from '../loader/code.js';
import { Context } from '../loader/context.js';
import { HOOKS } from '../loader/hooks.js';
import { Loader, loaders, type ThreadStart } from '../loader/loader.js';
import { mocksOf } from '../loader/mocks.js';
import { sourcesOf } from '../loader/sources.js';
import { applyStubs } from '../loader/stubs.js';
import { createGlobals, type Invocation } from '../node/globals.js';
import { outside, type Process } from '../node/process.js';
import { giveGlobals } from './real-globals.js';

/** The settings for starting a process, as plain data. */
export interface StartSettings extends Invocation {
  /** The source texts of the stubs, by the names of the calls that they replace. */
  readonly stubs: Readonly<Record<string, string>>;
  /** The replacements for modules, by name. Here and in `preload`, files are given by their real paths. */
  readonly replace: Readonly<Record<string, string>>;
  readonly preload: readonly string[];
  /** The file of each stub that recorded requests replay, by its name. */
  readonly recordedStubs?: Readonly<Record<string, string>>;
  /** The hosts that have answers for single recorded requests. */
  readonly mockedHosts?: readonly string[];
  readonly envFiles?: readonly string[];
}

/** The first task of a process, a child or a worker thread. */
export function startProgram(
  process: Process,
  code: Code,
  settings: StartSettings & Partial<ThreadStart>,
): void {
  const sources = outside(() => sourcesOf(code, process.kernel.project));
  const { path = sources.entry, text } = settings;
  const { globals, require } = createGlobals(process, {
    ...settings,
    argv: [path, ...settings.argv],
  });
  const loader = new Loader(process, sources, require, settings.replace, (thread, start) =>
    startProgram(thread, code, { ...settings, envFiles: [], prepare: undefined, ...start }),
  );
  loaders.set(process, loader);
  giveGlobals(process, Object.assign(globals, HOOKS, { __wavetank: new Context(loader, loader.top) }));
  Object.defineProperties(require('process'), Object.getOwnPropertyDescriptors(settings.process ?? {}));
  for (const file of settings.envFiles?.toReversed() ?? []) {
    const { env } = require('process') as NodeJS.Process;
    const text = decodeLeniently((require('fs') as typeof Fs).readFileSync(file));
    for (const [name, value] of Object.entries(parseEnvFile(text))) env[name] ??= value;
  }
  showRealArchitecture(loader);
  settings.prepare?.(require);
  applyStubs(loader, settings.stubs);
  loader.mocks = mocksOf(loader, settings.recordedStubs, settings.mockedHosts);
  let pending: Promise<unknown> | undefined;
  const next = (step: () => typeof pending): unknown =>
    (pending = pending === undefined ? step() : pending.then(step));
  try {
    for (const name of settings.preload) next(() => loader.preload(name));
    next(() => loader.runMain(path, text));
  } finally {
    process.isLoaded = pending === undefined;
  }
  void pending
    ?.catch((error: unknown) => process.uncaught(error, 'uncaughtException', 'unhandledRejection'))
    .then(() => (process.isLoaded = true));
}
