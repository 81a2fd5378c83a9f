/**
 * The values of a history file, parsed from EDN or JSON, each with its position in the text.
 *
 * A number is kept as text in one canonical spelling. Histories contain integers beyond 2^53, and the checker only compares
 * values.
 */

interface Placed {
  /** Offset in the text, for errors. */
  readonly at: number;
}

/** A value in a history file. */
export type Form = Placed &
  (
    | { readonly type: 'nil' }
    | { readonly type: 'boolean'; readonly value: boolean }
    | { readonly type: 'number'; readonly text: string }
    | { readonly type: 'text'; readonly value: string }
    /** `name` has no leading colon. */
    | { readonly type: 'keyword'; readonly name: string }
    | { readonly type: 'symbol'; readonly name: string }
    | { readonly type: 'character'; readonly value: string }
    | { readonly type: 'list' | 'vector' | 'set'; readonly items: readonly Form[] }
    | { readonly type: 'map'; readonly entries: readonly (readonly [Form, Form])[] }
    | { readonly type: 'tagged'; readonly tag: string; readonly value: Form }
  );

/** The value of a map under the keyword or string `name`, ignoring case. Undefined if there is none, or if `form` is not a map. */
export function fieldOf(form: Form, name: string): Form | undefined {
  const map = untagged(form);
  if (map.type !== 'map') return undefined;
  let inOtherCase: Form | undefined;
  for (const entry of map.entries) {
    const written = nameOf(entry[0]);
    if (written === name) return entry[1];
    if (written?.length === name.length && written.toLowerCase() === name) inOtherCase ??= entry[1];
  }
  return inOtherCase;
}

/** The text of a keyword, a symbol or a string in lower case, for matching standard names such as `:ok` or `:read`. */
export function wordOf(form: Form): string | undefined {
  return nameOf(form)?.toLowerCase();
}

/** The text of a keyword, a symbol or a string: the three ways in which files spell a name. */
export function nameOf(form: Form): string | undefined {
  switch (form.type) {
    case 'keyword':
    case 'symbol':
      return form.name;
    case 'text':
      return form.value;
    default:
      return undefined;
  }
}

/** The items of a list or vector. */
export function itemsOf(form: Form): readonly Form[] | undefined {
  return form.type === 'vector' || form.type === 'list' ? form.items : undefined;
}

export function untagged(form: Form): Form {
  let inner = form;
  while (inner.type === 'tagged') inner = inner.value;
  return inner;
}

/** A safe integer, or undefined. */
export function integerOf(form: Form): number | undefined {
  if (form.type !== 'number') return undefined;
  const value = form.text.length < 16 ? (digitsOf(form.text) ?? Number(form.text)) : Number(form.text);
  return Number.isSafeInteger(value) ? value : undefined;
}

/** The number, if the text has only digits. This is several times as fast as `Number`. */
function digitsOf(text: string): number | undefined {
  let value = 0;
  for (let at = 0; at < text.length; at++) {
    const digit = text.charCodeAt(at) - 0x30;
    if (digit < 0 || digit > 9) return undefined;
    value = 10 * value + digit;
  }
  return value;
}

/**
 * Formats a value as canonical text: two values have the same text exactly when they are equal. The members of sets and maps are
 * sorted. Lists and vectors with the same items are equal, as in EDN.
 */
export function showForm(form: Form): string {
  switch (form.type) {
    case 'nil':
      return 'nil';
    case 'boolean':
      return String(form.value);
    case 'number':
      return form.text;
    case 'text':
      return JSON.stringify(form.value);
    case 'keyword':
      return `:${form.name}`;
    case 'symbol':
      return form.name;
    case 'character':
      return `\\${form.value}`;
    case 'list':
    case 'vector':
      return `[${form.items.map(showForm).join(' ')}]`;
    case 'set':
      return `#{${inOrder(form.items.map(showForm)).join(' ')}}`;
    case 'map':
      return `{${inOrder(form.entries.map(([key, value]) => `${showForm(key)} ${showForm(value)}`)).join(', ')}}`;
    case 'tagged':
      return `#${form.tag} ${showForm(form.value)}`;
  }
}

function inOrder(texts: readonly string[]): readonly string[] {
  return texts.toSorted((a, b) => (a < b ? -1 : a > b ? 1 : 0));
}
