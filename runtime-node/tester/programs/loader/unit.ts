/** A source file, compiled once per thread into a function. Each call of the function is a new instance of the module. */

import { compileFunction } from 'node:vm';
import type { Format } from '../../../service/modules/compile-types.js';
import type { Translation } from './translate.js';
import { cachedTranslation } from './translation-cache.js';
import { HOOKS } from './hooks.js';

export interface Unit extends Omit<Translation, 'code'> {
  /** Takes the module's `__wavetank`, and returns the function that takes `COMMONJS_NAMES`. */
  readonly bind: (context: object) => (...args: unknown[]) => unknown;
}

export interface UnitSource {
  /** The file name in stack traces. */
  readonly name: string;
  /** The JavaScript source. */
  readonly text: string;
  readonly format: Format;
  /** Only for the debugger: a comment with the source map. */
  readonly comment?: string | undefined;
}

/** The size limit of the cache of compiled files, which the programs of one project share. Above it, the cache is emptied. */
const MAX_CHARACTERS = 50_000_000;

export class Units {
  readonly #known = new Map<string, UnitSource & { readonly unit: Unit }>();
  #characters = 0;

  constructor(readonly maxCharacters: number = MAX_CHARACTERS) {}

  /** @throws SyntaxError that names the file. */
  of(source: UnitSource): Unit {
    const { name, text, format, comment } = source;
    const known = this.#known.get(name);
    if (known?.text === text && known.format === format && known.comment === comment) return known.unit;
    const unit = compile(source);
    if ((this.#characters += text.length + name.length) > this.maxCharacters) {
      this.#known.clear();
      this.#characters = text.length;
    }
    this.#known.set(name, { ...source, unit });
    return unit;
  }
}

function compile({ name, text, format, comment }: UnitSource): Unit {
  try {
    const { code, ...translation } = cachedTranslation(text, format, comment !== undefined);
    const make = compileFunction(`${code}\n${comment ?? ''}`, Object.keys(HOOKS), { filename: name });
    return { ...translation, bind: (make as (...hooks: unknown[]) => Unit['bind'])(...Object.values(HOOKS)) };
  } catch (error) {
    const { message, loc } = error as Error & { readonly loc?: { line: number; column: number } };
    const place = loc === undefined ? '' : `:${loc.line}:${loc.column + 1}`;
    throw new SyntaxError(`${message.replace(/ \(\d+:\d+\)$/, '')}\n    at ${name}${place}`);
  }
}
