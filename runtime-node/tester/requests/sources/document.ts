/** Parses a JSON or YAML file of another tool. Each value keeps its path in the document, so that an error message can name the line. */

import { parseExpressionAt, type Expression } from 'acorn';
import type { RequestLine } from '../format.js';
import { isWithinDepth } from '../read.js';
import { BadFile, isRecord, shown } from '../text.js';
import { reasonOf } from '../../../adapter/support/reason.js';

type Path = readonly (string | number)[];

/** The result of the reader of one format. */
export interface Converted {
  readonly requests: readonly { readonly request: RequestLine; readonly fail: (cause: string) => never }[];
}

/**
 * Collects notes for the user on what a conversion leaves out or guesses. Each note lists the requests, files or variables that
 * it applies to.
 */
export class Notes {
  readonly all = new Map<string, string[]>();

  add(note: string, subject: string): void {
    this.all
      .set(note, this.all.get(note) ?? [])
      .get(note)
      ?.push(subject);
  }
}

interface Origin {
  readonly file: string;
  readonly lineOf: (path: Path) => number | undefined;
}

const MAX_NESTING = 200;

/** A value of a document. Each method that expects a type takes a missing value or null as empty. @throws BadFile for another type. */
export class Item {
  constructor(
    readonly origin: Origin,
    readonly value: unknown,
    readonly path: Path = [],
  ) {}

  get exists(): boolean {
    return this.value !== undefined && this.value !== null;
  }

  at(field: string): Item {
    if (this.exists && !isRecord(this.value)) this.#expected('an object');
    return new Item(
      this.origin,
      isRecord(this.value) && Object.hasOwn(this.value, field) ? this.value[field] : undefined,
      [...this.path, field],
    );
  }

  fields(): readonly (readonly [string, Item])[] {
    if (this.exists && !isRecord(this.value)) this.#expected('an object');
    return Object.keys(this.value ?? {}).map((field) => [field, this.at(field)]);
  }

  list(): readonly Item[] {
    if (!Array.isArray(this.value)) return this.exists ? this.#expected('a list') : [];
    return this.value.map((each, place) => new Item(this.origin, each, [...this.path, place]));
  }

  /** Returns the value as a string. A number or a boolean is converted. */
  text(): string {
    const { value } = this;
    if (typeof value === 'string' || typeof value === 'number' || typeof value === 'boolean')
      return String(value);
    return this.exists ? this.#expected('a text') : '';
  }

  textOrJson(): string {
    return typeof this.value === 'object' && this.exists ? JSON.stringify(this.value) : this.text();
  }

  required(): this {
    return this.exists ? this : this.fail(`${this.#name} is missing`);
  }

  readonly fail = (cause: string): never => {
    throw new BadFile(this.origin.file, this.origin.lineOf(this.path), cause);
  };

  get #name(): string {
    return this.path.length === 0
      ? 'the document'
      : this.path
          .map((step) => (typeof step === 'number' ? `[${step}]` : `.${step}`))
          .join('')
          .replace(/^\./, '');
  }

  #expected(type: string): never {
    return this.fail(`${this.#name} is ${shown(this.value)}, but must be ${type}`);
  }
}

/** @throws BadFile */
export async function parseDocument(text: string, file: string): Promise<Item> {
  const isJson = /\.(?:json|har)$/i.test(file) || (/^\s*[{[]/.test(text) && !/\.ya?ml$/i.test(file));
  const item = isJson ? parseJson(text, file) : await parseYaml(text.replace(/\r\n?/g, '\n'), file);
  if (!isWithinDepth(item.value, MAX_NESTING))
    throw new BadFile(file, undefined, `it is nested more than ${MAX_NESTING} deep, or contains itself`);
  return item;
}

function lineAt(text: string, offset: number): number {
  return text.slice(0, offset).split('\n').length;
}

function parseJson(text: string, file: string): Item {
  const lineOf = (path: Path): number => {
    let node: Expression = parseExpressionAt(text, 0, { ecmaVersion: 'latest' });
    for (const step of path) {
      const children: readonly unknown[] =
        node.type === 'ArrayExpression'
          ? [node.elements[Number(step)]]
          : node.type === 'ObjectExpression'
            ? node.properties.flatMap((each) =>
                each.type === 'Property' && each.key.type === 'Literal' && each.key.value === step
                  ? [each.value]
                  : [],
              )
            : [];
      const child = children.at(-1) as Expression | undefined;
      if (child === undefined) break;
      node = child;
    }
    return lineAt(text, node.start);
  };
  try {
    return new Item({ file, lineOf }, JSON.parse(text));
  } catch (error) {
    const cause = reasonOf(error).replace(/(?: in JSON)? at position.*|, (?:\.\.\.)?".*/s, '');
    throw new BadFile(file, lineAt(text, offsetOfMistake(text)), `this is not valid JSON: ${cause}`);
  }
}

/**
 * Finds the offset of a JSON syntax error, which Node does not always report. It searches for the longest prefix whose only error
 * is that it ends early.
 */
function offsetOfMistake(text: string): number {
  const isOnlyCut = (length: number): boolean => {
    try {
      JSON.parse(text.slice(0, length));
      return true;
    } catch (error) {
      return (
        reasonOf(error).startsWith('Unexpected end') ||
        Number(/ at position (\d+)/.exec(reasonOf(error))?.[1]) >= length
      );
    }
  };
  let [good, bad] = [0, text.length + 1];
  while (bad - good > 1) {
    const middle = (good + bad) >> 1;
    if (isOnlyCut(middle)) good = middle;
    else bad = middle;
  }
  return good;
}

async function parseYaml(text: string, file: string): Promise<Item> {
  const yaml = await import('../../../adapter/libraries/yaml.js');
  const document = yaml.parseDocument(text, {
    merge: true,
    prettyErrors: false,
    uniqueKeys: false,
    logLevel: 'silent',
  });
  const [error] = document.errors;
  if (error !== undefined)
    throw new BadFile(file, lineAt(text, error.pos[0]), `this is not valid YAML: ${error.message}`);
  const lineOf = (path: Path): number => {
    const node: unknown = document.getIn(path, true);
    return yaml.isNode(node)
      ? lineAt(text, node.range?.[0] ?? 0)
      : path.length === 0
        ? 1
        : lineOf(path.slice(0, -1));
  };
  try {
    return new Item({ file, lineOf }, document.toJS({ maxAliasCount: 10_000 }));
  } catch (cause) {
    throw new BadFile(file, undefined, `this is not valid YAML: ${reasonOf(cause)}`);
  }
}
