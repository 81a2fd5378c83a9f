/**
 * Hides private values in whatever may leave the computer, and fills them in again. `terminal.ts` does so for printed text, and
 * `output-file.ts` for files. Only the simulator knows such values. Until it has added a filter, no text changes.
 */

export interface Filter {
  /** Sees a whole text before `hide` gets its parts, and may learn values from it. False if it knows no private value. */
  readonly notice: (text: string) => boolean;
  /** Puts marks in place of private values. */
  readonly hide: (text: string) => string;
  /** Replaces the marks whose values it knows. */
  readonly reveal: (text: string) => string;
}

/** A test runner may load two copies of this module, so the filters are global. */
const FILTERS = Symbol.for('wavetank.filters');
const JSON_STRING = /"[^"\\]*(?:\\.[^"\\]*)*"/g;
const MARK_NAME = /<private:(\w+)/g;

function filters(): readonly Filter[] {
  return (Reflect.get(globalThis, FILTERS) as Filter[] | undefined) ?? [];
}

export function addFilter(filter: Filter): void {
  // Only an unchangeable global stays visible during the turn of a simulated program.
  if (!Object.hasOwn(globalThis, FILTERS)) Object.defineProperty(globalThis, FILTERS, { value: [] });
  (filters() as Filter[]).push(filter);
}

/** JSON, and lines of JSON, stay valid: only their strings change. */
export function hidden(text: string): string {
  return filters().reduce(
    (before, { notice, hide }) => (notice(before) ? changeTexts(before, hide) : before),
    text,
  );
}

/** The opposite of `hidden`. The mark of an unknown value stays. */
export function filledIn(text: string): string {
  return text.includes('<private')
    ? filters().reduce((before, { reveal }) => changeTexts(before, reveal), text)
    : text;
}

/**
 * The text of a trace or a scenario, for a run of its system, which must be loaded. The marks of a scenario may stay, because the
 * system fills in those of its request file.
 *
 * @throws Error that names the variables, if the steps or the failure of a trace need one that has no value.
 */
export function filledInRun(text: string): string {
  const filled = filledIn(text);
  if (!/^\s*\{"wavetank":"trace"/.test(filled)) return filled;
  const end = filled.indexOf('\n', filled.indexOf('{'));
  const header = filled.slice(0, end);
  const { failure } = (isJson(header) ? JSON.parse(header) : {}) as { readonly failure?: unknown };
  const run = JSON.stringify(failure ?? null) + filled.slice(end);
  const names = new Set(Array.from(run.matchAll(MARK_NAME), ([, name]) => name));
  if (names.size === 0) return filled;
  throw new Error(
    `it has marks in place of private values, and lacks ${[...names].join(', ')}. Set each such variable as in the recorded run, in the shell or in its .env file`,
  );
}

/** For the error with which a test fails, which the test runner prints and writes into its reports. */
export function hideInError(error: unknown): void {
  const seen = new Set<unknown>();
  for (let each = error; typeof each === 'object' && each !== null && !seen.has(each);) {
    seen.add(each);
    for (const field of new Set(['stack', 'message', ...Object.keys(each)])) {
      const text: unknown = Reflect.get(each, field);
      if (typeof text === 'string') Reflect.set(each, field, hidden(text));
    }
    each = Reflect.get(each, 'cause');
  }
}

function changeTexts(text: string, change: (text: string) => string): string {
  if (isJson(text)) return changeStrings(text, change);
  const lines = text.split('\n');
  return lines.length > 1 && isJson(lines[0] ?? '')
    ? lines.map((line) => changeTexts(line, change)).join('\n')
    : change(text);
}

function changeStrings(json: string, change: (text: string) => string): string {
  return json.replace(JSON_STRING, (literal) => {
    const before = JSON.parse(literal) as string;
    const after = change(before);
    return after === before ? literal : JSON.stringify(after);
  });
}

function isJson(text: string): boolean {
  if (!/^\s*[[{]/.test(text)) return false;
  try {
    JSON.parse(text);
    return true;
  } catch {
    return false;
  }
}
