/** What one deployment file says about one kind of process, in any format. */

import { withDefaults } from '../compose.js';
import { fieldsOf } from '../packages.js';
import type { Variables } from '../saved-variables.js';

/** An empty text means the same as a missing one. Paths begin at the folder of the file. */
export interface Declaration {
  readonly name: string;
  readonly replicas: number;
  readonly command?: string;
  readonly image?: string;
  /** The folder whose code it runs. */
  readonly context?: string;
  readonly dockerfile?: string;
  readonly ports?: readonly number[];
  readonly env?: Variables;
  /** Whether it gets HTTP requests, if the format tells. */
  readonly serves?: boolean;
  /** The variable that gives each replica its number, from 0. */
  readonly indexVariable?: string;
}

/** @param path the names of fields, separated by dots. */
export function valueAt(data: unknown, path: string): unknown {
  return path.split('.').reduce((value, field) => fieldsOf(value)[field], data);
}

/** The first text at one of these paths, or an empty one. */
export function textAt(data: unknown, ...paths: readonly string[]): string {
  return paths.map((path) => withDefaults(valueAt(data, path))).find((text) => text !== '') ?? '';
}

export function listAt(data: unknown, path: string): readonly unknown[] {
  return [valueAt(data, path) ?? []].flat();
}

/** 1 if the file has no number there. */
export function countAt(data: unknown, ...paths: readonly string[]): number {
  return Number(/^\d{1,6}$/.exec(textAt(data, ...paths))?.[0] ?? 1);
}

/** Joins a command and its arguments. Each is a line for a shell, or a list of words. */
export function commandOf(...parts: readonly unknown[]): string {
  const quoted = (word: string): string => (/\s/.test(word) ? JSON.stringify(word) : word);
  return parts
    .flatMap((part) => (Array.isArray(part) ? part.map(withDefaults).map(quoted) : withDefaults(part)))
    .join(' ')
    .trim()
    .replace(/^(?:\S*\/)?(?:ba)?sh -\w*c (["']?)(.*)\1$/s, '$2');
}
