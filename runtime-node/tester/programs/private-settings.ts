/** Finds the private values that a program can get: those of its `.env` files, and those of the shell that its options have. */

import { readdirSync, readFileSync, statSync } from 'node:fs';
import { dirname, join, resolve } from 'node:path';
import { decodeLeniently } from '../../adapter/support/decode-text.js';
import { parseEnvFile } from '../../adapter/support/env-file.js';
import { KNOWN_VALUES } from '../../adapter/support/private/known-values.js';
import { isPath } from '../../adapter/support/private/shell-values.js';
import type { LoadingSettings } from './loading-options.js';
import type { ProjectPlace } from './project.js';

const ENV_FILE = /^\.env(?:\..*)?$/;
/** A shorter value of the shell may be a part of another value by chance. */
const MIN_PART_LENGTH = 12;

export function notePrivateFiles({ place, envFiles = [] }: LoadingSettings): void {
  const nearby = foldersOf(place).flatMap((folder) =>
    namesIn(folder).flatMap((name) => (ENV_FILE.test(name) ? join(folder, name) : [])),
  );
  for (const file of new Set([...envFiles.map((name) => resolve(place.folder, name)), ...nearby.sort()])) {
    const text = textOf(file);
    if (/\.(?:example|sample|template)$/.test(file)) KNOWN_VALUES.publish(file, text);
    else KNOWN_VALUES.add(Object.entries(parseEnvFile(text)), 'private');
  }
  KNOWN_VALUES.publish(place.folder, `${place.folder}\n${textOf(join(place.folder, 'package.json'))}`);
}

export function notePrivateVariables(env: Readonly<Record<string, unknown>> = {}): void {
  const ofShell = Object.values(process.env).flatMap((value) =>
    value === undefined || isPath(value) ? [] : value,
  );
  for (const [name, given] of Object.entries(env)) {
    const value = String(given);
    const isOfShell = ofShell.some(
      (each) => each === value || (each.length >= MIN_PART_LENGTH && value.includes(each)),
    );
    KNOWN_VALUES.add([[name, value]], isOfShell ? 'private' : 'public');
  }
}

/** The network may cut a value so that no output has it whole. So the shell's values are looked for in the definition too. */
export function notePrivateOptions(options: object): void {
  KNOWN_VALUES.noteShell(process.env);
  const reached = new Set<unknown>([options]);
  for (const each of reached)
    if (typeof each === 'object' && each !== null && !ArrayBuffer.isView(each))
      for (const { value } of Object.values(Object.getOwnPropertyDescriptors(each))) reached.add(value);
  KNOWN_VALUES.notice([...reached].filter((each) => typeof each === 'string').join('\n'));
}

/** The working directory, and the folders above it up to the root of the project. */
function foldersOf({ root, folder }: Pick<ProjectPlace, 'root' | 'folder'>): readonly string[] {
  return folder === root || folder === dirname(folder)
    ? [folder]
    : [folder, ...foldersOf({ root, folder: dirname(folder) })];
}

// What cannot be read here cannot be read by the program either.

function namesIn(folder: string): readonly string[] {
  try {
    return readdirSync(folder);
  } catch {
    return [];
  }
}

function textOf(file: string): string {
  try {
    return statSync(file).isFile() ? decodeLeniently(readFileSync(file)) : '';
  } catch {
    return '';
  }
}
