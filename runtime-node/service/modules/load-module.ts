/** Imports a file that a user names, and explains any problem with it. */

import { spawnSync } from 'node:child_process';
import { existsSync } from 'node:fs';
import * as nodeModule from 'node:module';
import { resolve } from 'node:path';
import { pathToFileURL } from 'node:url';
import { isMainThread } from 'node:worker_threads';
import { encodingOf } from '../../adapter/support/decode-text.js';
import { reasonOf } from '../../adapter/support/reason.js';
import { userFrameOf } from '../../adapter/support/user-frame.js';
import * as entryHooks from './entry-hooks.js';
import { isOurs, localFilesOf, newerSourceOf, TYPESCRIPT, type LocalFile } from './local-imports.js';
import * as typeHooks from './type-hooks.js';

/** An API of newer Node versions, which our version of the types lacks. */
interface NewerModule {
  readonly registerHooks?: (hooks: Hooks) => void;
}

interface Hooks {
  readonly resolve: unknown;
  readonly load?: unknown;
  initialize?(data: unknown): void;
}

const registered = new Set<Hooks>();

/**
 * @param options.isNarrow the file gets only what it imports of our entries. That needs hooks, so it is for our own processes.
 * @throws Error with the cause, where it is, and what can be done.
 */
export async function importFile(
  file: string,
  options: { readonly isNarrow?: boolean } = {},
): Promise<Readonly<Record<string, unknown>>> {
  const path = resolve(file);
  if (!existsSync(path)) throw new Error(`cannot load ${file}: there is no such file at ${path}`);
  if (!/\.([cm]?[jt]s|tsx)$/.test(path))
    throw new Error(`cannot load ${file}: it must be a .ts, .js or .mjs file`);
  const source = newerSourceOf(path);
  if (source !== undefined && isMainThread)
    process.stderr.write(`warning: ${file} is older than ${source}. Compile it again, or name that file.\n`);
  try {
    if (!localFilesOf(path).every(isPlain)) takeTypes();
    // These come last, so that they see compiled code. From the sources, there are no entries to narrow.
    if (options.isNarrow === true && isOurs(import.meta.url)) register(entryHooks, './entry-hooks.js');
    return (await import(pathToFileURL(path).href)) as Readonly<Record<string, unknown>>;
  } catch (error) {
    throw new Error(`cannot load ${file}: ${explain(error, path)}`, { cause: error });
  }
}

/** Whether Node can load the file without our hooks for TypeScript. */
function isPlain({ path, bytes, isNamedExactly }: LocalFile): boolean {
  return isNamedExactly && /\.[cm]?js$/.test(path) && encodingOf(bytes) === 'utf-8';
}

function takeTypes(): void {
  // Source maps make stack traces show the lines of the TypeScript source.
  process.setSourceMapsEnabled(true);
  register(typeHooks, './type-hooks.js');
}

/** Registers a module of hooks, once for each thread. Its `initialize` gets `data`. */
export function register(hooks: Hooks, specifier: string, data?: unknown): void {
  if (registered.has(hooks)) return;
  registered.add(hooks);
  const { registerHooks } = nodeModule as NewerModule;
  if (registerHooks === undefined) return nodeModule.register(specifier, import.meta.url, { data });
  hooks.initialize?.(data);
  registerHooks({ resolve: hooks.resolve, load: hooks.load });
}

function explain(error: unknown, path: string): string {
  const reason = reasonOf(error);
  const code = (error as { readonly code?: unknown } | null)?.code;
  if (code === 'ERR_MODULE_NOT_FOUND' && reason.includes("'wavetank'")) {
    return `${reason}. Save it in a project that has wavetank, or install a tarball of wavetank in its folder (runtime-node/docs/install.md)`;
  }
  if (/does not provide an export named/.test(reason) && TYPESCRIPT.test(path)) {
    return `${reason}${placeOf(error, path)}\nIf it is a type, import it with \`type\`: import { type Machine } from 'wavetank/core'`;
  }
  return `${reason}${placeOf(error, path)}`;
}

/** The position of the error, if it is known and not already in the message. */
function placeOf(error: unknown, path: string): string {
  const lines = error instanceof Error ? (error.stack ?? '').split('\n') : [];
  if (lines[0]?.startsWith('file:') === true) {
    const mark = lines.findIndex((line) => /^\s*\^+\s*$/.test(line));
    return `\n${lines.slice(0, Math.max(1, mark + 1)).join('\n')}`;
  }
  const frame = error instanceof Error ? userFrameOf(error) : '';
  if (frame !== '') return frame;
  if (!(error instanceof SyntaxError) || TYPESCRIPT.test(path)) return '';
  // Node reports the line of a syntax error only with `--check`.
  const { stderr } = spawnSync(process.execPath, ['--check', path], { encoding: 'utf8' });
  return stderr === '' ? '' : `\n${stderr.split('\n').slice(0, 3).join('\n')}`;
}
