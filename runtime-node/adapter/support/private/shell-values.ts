/**
 * Tells which variables of the shell a system uses. A test has read them before it calls us, and may keep them in any closure. So a
 * variable counts once its value turns up: in a definition, or in a text that is about to be printed or written.
 */

import { existsSync } from 'node:fs';
import { delimiter, isAbsolute } from 'node:path';
import { PIECE_FORMS } from './private-pieces.js';
import { escaped, hider, passwordIn, SIGNATURE } from './private-values.js';

type Variable = readonly [name: string, value: string];

/** The operating system, npm, CI or Wavetank sets these. They differ between computers, so no trace may need them. */
const STANDARD =
  /^(?:WAVETANK_.*|npm_(?:package|lifecycle)_.*|LANG|LC_\w+|TERM|USER(?:NAME)?|LOGNAME|HOSTNAME|NODE_(?:OPTIONS|ENV)|(?:GITHUB|CI(?:_COMMIT)?)_(?:SHA|(?:BASE_|HEAD_)?REF(?:_NAME)?|BRANCH|REPOSITORY|WORKFLOW|JOB))$/;
/** A run may have such a value by chance: a short text, or a number that can be a seed. */
const BY_CHANCE = /^(?:.{0,7}|\d{1,10})$/;
/** A report shortens long texts, so the start of a value is enough. */
const START_LENGTH = 16;
/** Many URLs, JWTs and PEM files start alike. */
const COMMON_START = /^(?:[\w+]+:\/\/|eyJ|-----)/;
/** Each token costs some HMACs for each variable. A run signs its tokens with few keys. */
const MAX_TOKENS = 16;

export function isPath(value: string): boolean {
  return value
    .split(delimiter)
    .some((path) => isAbsolute(path) && !path.startsWith('//') && existsSync(path));
}

export class ShellValues {
  /** Also those that cannot be found here. They can fill a mark. */
  readonly all: Map<string, string> = new Map();
  readonly #sought = new Map<string, string>();
  /** The project's own texts, by their place. Each is read when a value first turns up. */
  readonly #code = new Map<string, string | (() => string)>();
  #search: { readonly signs: Map<string, Variable[]>; readonly pattern: RegExp } | undefined;

  constructor(readonly isOrdinary: (value: string) => boolean) {}

  note(env: Readonly<Record<string, string | undefined>>): void {
    for (const [given, value = ''] of Object.entries(env)) {
      const name = given.replace(/\W/g, '_');
      if (value === '' || this.all.get(name) === value) continue;
      this.all.set(name, value);
      if (STANDARD.test(name) || BY_CHANCE.test(value) || this.isOrdinary(value) || isPath(value)) continue;
      this.#sought.set(name, value);
      this.#search = undefined;
    }
  }

  /** A value that this text has too does not come from the shell. */
  noteCode(place: string, read: () => string): void {
    if (!this.#code.has(place)) this.#code.set(place, read);
  }

  /** The variables that the text shows, and that no earlier one has shown. */
  takeFrom(text: string): readonly Variable[] {
    if (this.#sought.size === 0) return [];
    const { signs, pattern } = (this.#search ??= this.#newSearch());
    const names = new Set<string>();
    for (const sign of new Set(withoutEscapes(text).match(pattern))) {
      const variables = signs.get(sign) ?? [];
      const whole = variables.filter(([, value]) => text.includes(value));
      for (const [name, value] of whole.length > 0 ? whole : variables)
        if (!this.#isInCode(whole.length > 0 ? value : startOf(value))) names.add(name);
    }
    const tokens = [...new Set(text.match(SIGNATURE))].slice(0, MAX_TOKENS);
    const signers = new Set<string>();
    if (tokens.length > 0) hider(this.#sought, () => true, signers)(tokens.join(' '));
    const found = [...this.#sought].filter(
      ([name, value]) => names.has(name) || (signers.has(name) && !this.#isInCode(value)),
    );
    for (const [name] of found) this.#sought.delete(name);
    if (found.length > 0) this.#search = undefined;
    return found;
  }

  #isInCode(text: string): boolean {
    return [...this.#code].some(([place, given]) => {
      const code = typeof given === 'string' ? given : given();
      this.#code.set(place, code);
      return code.includes(text);
    });
  }

  #newSearch(): { signs: Map<string, Variable[]>; pattern: RegExp } {
    const signs = new Map<string, Variable[]>();
    for (const variable of this.#sought) {
      const [, value] = variable;
      const password = passwordIn(value) ?? '';
      const starts = [
        startOf(value),
        ...(BY_CHANCE.test(password) || this.isOrdinary(password) ? [] : [password]),
      ];
      const forms = starts.flatMap((start) => [...PIECE_FORMS.values()].map((encode) => encode(start)));
      for (const sign of new Set(forms.map(withoutEscapes)))
        signs.set(sign, [...(signs.get(sign) ?? []), variable]);
    }
    const longestFirst = [...signs.keys()].sort((a, b) => b.length - a.length);
    return { signs, pattern: new RegExp(longestFirst.map(escaped).join('|'), 'g') };
  }
}

/** Each level of JSON within JSON adds backslashes. */
function withoutEscapes(text: string): string {
  return text.replaceAll('\\', '');
}

function startOf(value: string): string {
  return COMMON_START.test(value) ? value : value.slice(0, START_LENGTH);
}
