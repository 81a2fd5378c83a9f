/**
 * Copies a value that is sent or stored, as its receiver or the next start would get it: as plain data only.
 *
 * JSON and most other encodings silently lose a class, a `Map` or a function. Here such a value is an error that gives its path.
 * Bytes (`Uint8Array`) pass, because every binary encoding has them.
 */

/** A value that no plain encoding can carry. */
export class NotPlainData extends Error {
  override readonly name = 'NotPlainData';
}

const DEEPEST = 500;
const SHALLOW = 32;

/**
 * A frozen copy of plain data. As in JSON, a field that is undefined is left out.
 *
 * @param name the value's name in errors.
 * @throws NotPlainData for anything else.
 */
export function copyPlainData(value: unknown, name: string): unknown {
  const copy = copyOf(value, 0);
  if (copy !== NONE) return copy;
  const { path, problem } = findProblem(value, name, 0) ?? { path: name, problem: 'not plain data' };
  throw new NotPlainData(`${path} is ${problem}`);
}

/** Whether a copy would differ from the value only in being a frozen copy. Bytes do not count, because nothing can freeze them. */
export function isAsItsCopy(value: unknown, depth: number = 0): boolean {
  if (typeof value === 'string' || typeof value === 'boolean' || value === null) return true;
  if (typeof value === 'number') return Number.isFinite(value);
  if (typeof value !== 'object' || depth > SHALLOW) return false;
  if (Array.isArray(value)) {
    for (let i = 0; i < value.length; i += 1) if (!isAsItsCopy(value[i], depth + 1)) return false;
    return Object.getPrototypeOf(value) === Array.prototype;
  }
  if (Object.getPrototypeOf(value) !== Object.prototype) return false;
  for (const name of Object.keys(value))
    if (name === '__proto__' || !isAsItsCopy((value as Record<string, unknown>)[name], depth + 1))
      return false;
  return true;
}

/**
 * Returned for a value that cannot be copied. The path to the offending part is searched for only afterwards, to keep the common
 * case fast.
 */
const NONE = Symbol('no plain data');

function copyOf(value: unknown, depth: number): unknown {
  if (typeof value === 'string' || typeof value === 'boolean' || value === null) return value;
  if (typeof value === 'number') return Number.isFinite(value) ? value : NONE;
  if (typeof value !== 'object' || depth > DEEPEST) return NONE;
  if (Array.isArray(value)) {
    const list: unknown[] = [];
    for (let i = 0; i < value.length; i += 1) {
      const item = copyOf(value[i], depth + 1);
      if (item === NONE) return NONE;
      list.push(item);
    }
    return Object.freeze(list);
  }
  if (value instanceof Uint8Array) return Uint8Array.from(value);
  if (!isPlainRecord(value)) return NONE;
  const record: Record<string, unknown> = {};
  for (const name of Object.keys(value)) {
    const field = (value as Record<string, unknown>)[name];
    if (field === undefined) continue;
    const item = copyOf(field, depth + 1);
    if (item === NONE) return NONE;
    if (name === '__proto__') Object.defineProperty(record, name, { value: item, enumerable: true });
    else record[name] = item;
  }
  return Object.freeze(record);
}

interface Found {
  readonly path: string;
  readonly problem: string;
}

/** The first part that is no plain data, and what it is. */
function findProblem(value: unknown, path: string, depth: number): Found | undefined {
  if (copyOf(value, depth) !== NONE) return undefined;
  if (depth > DEEPEST) return { path, problem: 'nested too deeply, or contains itself' };
  if (typeof value === 'number') return { path, problem: `${value}, which JSON turns into null` };
  if (typeof value !== 'object' || value === null) {
    return { path, problem: value === undefined ? 'undefined' : `a ${typeof value}` };
  }
  if (!Array.isArray(value) && !isPlainRecord(value))
    return { path, problem: `an instance of ${classOf(value)}` };
  const parts = Array.isArray(value)
    ? Array.from(value, (item: unknown, i): readonly [string, unknown] => [`${path}[${i}]`, item])
    : Object.entries(value).flatMap(([name, item]) =>
        item === undefined ? [] : ([[`${path}.${name}`, item]] as const),
      );
  for (const [name, item] of parts) {
    const found = findProblem(item, name, depth + 1);
    if (found !== undefined) return found;
  }
  return undefined;
}

/**
 * Whether a value is a plain object, also one from another realm such as a `vm` context. Its prototype is null, or has no
 * prototype itself.
 */
function isPlainRecord(value: object): boolean {
  const prototype: unknown = Object.getPrototypeOf(value);
  return prototype === null || prototype === Object.prototype || Object.getPrototypeOf(prototype) === null;
}

function classOf(value: object): string {
  const { constructor } = value as { readonly constructor?: unknown };
  const name = typeof constructor === 'function' ? constructor.name : '';
  return name === '' ? 'a class' : name;
}
