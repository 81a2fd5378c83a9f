/** Small projects on disk, and what their programs print in the simulator. */

import { mkdirSync, mkdtempSync, realpathSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { onTestFinished } from 'vitest';
import { program, type ProgramOptions } from '../../../../runtime-node/processes/index.js';
import { runWith, valuesOf } from './support.js';

/** A text that begins with "-> " makes a link. */
export type Files = Readonly<Record<string, string | Uint8Array>>;

const SAY = `const sink = globalThis[Symbol.for('wavetank.facts')];
  globalThis.say = (...values) => (sink ? (value) => sink.note({ value }) : console.log)(values.map(String).join(' '));`;

/** Returns the folder, which is removed after the test. Its `say.cjs` defines the global `say`. */
export function writeProject(files: Files): string {
  const folder = realpathSync(mkdtempSync(join(tmpdir(), 'wavetank project-')));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  for (const [name, content] of Object.entries<Files[string]>({
    'package.json': '{}',
    'package-lock.json': '{}',
    'say.cjs': SAY,
    ...files,
  })) {
    mkdirSync(dirname(join(folder, name)), { recursive: true });
    if (typeof content === 'string' && content.startsWith('-> '))
      symlinkSync(content.slice(3), join(folder, name));
    else writeFileSync(join(folder, name), content);
  }
  return folder;
}

type Options = (folder: string) => ProgramOptions;

/** The first file is the entry. */
export function programIn(files: Files, options: Options = () => ({})) {
  const folder = writeProject(files);
  return program(join(folder, Object.keys(files)[0] ?? ''), {
    preload: [join(folder, 'say.cjs')],
    ...options(folder),
  });
}

export async function said(files: Files, options?: Options) {
  return valuesOf({ a: await programIn(files, options) });
}

export async function failureOf(files: Files, options?: Options) {
  return (await runWith({ a: await programIn(files, options) })).failure?.detail;
}
