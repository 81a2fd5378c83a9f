/** The settings of migration tools: Java's properties, Git's format, and TOML. */

import { parse, TomlError } from '../../../../adapter/libraries/toml.js';
import { decodeLeniently } from '../../../../adapter/support/decode-text.js';
import { readTextFile } from '../../../../adapter/support/text-file.js';
import { inFile, shownPath } from '../psql.js';

export type Settings = ReadonlyMap<string, string>;

/**
 * The syntax of a settings file. In Java properties, a value is the rest of its line, without quoting. In Git's format, only
 * double quotes quote.
 */
export type Format = 'properties' | 'git' | 'toml';

/** @throws Error that names the file. */
export function readSettings(path: string | undefined, format: Format): Settings {
  if (path === undefined) return new Map();
  return inFile(shownPath(path), () =>
    settingsOf(readTextFile(path, decodeLeniently).replace(/\r\n?/g, '\n'), format),
  );
}

/** A key begins with its section, such as `engine.pg.top_dir`. The items of a list are joined by commas. */
export function settingsOf(text: string, format: Format): Settings {
  if (format === 'toml') return new Map(flattened(readToml(text), []));
  const settings = new Map<string, string>();
  const lines = text.replace(/\\\n[ \t]*/g, '');
  let section = '';
  for (const line of lines.split('\n').map((each) => each.trim())) {
    const heading = /^\[([^\]]*)\]/.exec(line)?.[1];
    const [, key, value = ''] = /^([^#;![=][^=]*)=(.*)$/s.exec(line) ?? [];
    if (heading !== undefined) section = `${heading.replaceAll('"', '').trim().replace(/\s+/, '.')}.`;
    else if (key !== undefined)
      settings.set(section + key.trim().replaceAll('"', ''), valueOf(value.trim(), format));
  }
  return settings;
}

function valueOf(text: string, format: Format): string {
  if (format === 'properties') return text;
  return (text.match(/"(?:\\.|[^"\\])*"|\s*[#;].*|\s+|./gs) ?? [])
    .filter((each) => !/^\s*[#;]/.test(each))
    .map((each) => (/^".*"$/s.test(each) ? each.slice(1, -1).replace(/\\(["\\])/g, '$1') : each))
    .join('');
}

/** Each scalar becomes a text, as in the other formats. @throws Error that begins with the line. */
export function readToml(text: string): unknown {
  const asText = (_: string, value: unknown): unknown =>
    typeof value === 'object' ? value : String(value as number);
  try {
    return JSON.parse(JSON.stringify(parse(text, { integersAsBigInt: 'asNeeded' }), asText));
  } catch (error) {
    if (!(error instanceof TomlError)) throw error;
    // The rest of the message quotes the file, which may have a password.
    error.message = `${error.line}: ${error.message.split('\n')[0]}`;
    throw error;
  }
}

function flattened(value: unknown, path: readonly string[]): readonly (readonly [string, string])[] {
  if (typeof value === 'string' || Array.isArray(value)) return [[path.join('.'), String(value)]];
  return Object.entries(value as object).flatMap(([key, each]) => flattened(each, [...path, key]));
}

/** The keys below a section, without its name. */
export const sectionOf = (settings: Settings, name: string): readonly (readonly [string, string])[] =>
  [...settings].flatMap(([key, value]) =>
    key.startsWith(`${name}.`) ? [[key.slice(name.length + 1), value] as const] : [],
  );
