/** Copies, measures and digests the input of a workflow step, all without encoding it as text. */

import { equalBytes } from '../data/equal-bytes.js';
import { budgetFor, COUNTED_EXCESS, spend, type Budget } from '../data/budget.js';
import { decodeOrThrow, isDefaultCodec, type DataCodec } from '../data/codec.js';
import { dateAt, isDate } from '../data/date.js';
import { MAX_ENTITY_BYTES, type EntityAtId } from '../machine/entity.js';

/** The maximum depth of the default codec. */
const DEEPEST = 500;

/** The codec of the target, unless that is the default one. */
export function ownCodecOf(to: unknown): DataCodec | undefined {
  const codec = (to as Partial<EntityAtId> | undefined)?.entity?.codec;
  return codec === undefined || isDefaultCodec(codec) ? undefined : codec;
}

/**
 * A copy of a step's input, so that later changes by the code do not affect the step. Never throws. An input that cannot be
 * copied stays as it is; if it cannot be stored either, its step fails when it begins.
 */
export function keptInput(input: unknown, to?: unknown): { readonly input: unknown; readonly isCopy?: true } {
  try {
    const codec = ownCodecOf(to);
    if (codec === undefined)
      return { input: copyOfData(input, 0, budgetFor(MAX_ENTITY_BYTES)), isCopy: true };
    const bytes = codec.encode(input).slice();
    const copy = decodeOrThrow(codec, bytes, 'it');
    return equalBytes(codec.encode(copy), bytes) ? { input: copy, isCopy: true } : { input };
  } catch {
    return { input };
  }
}

/** It spends less than the size in the default codec. Texts are not copied, and so are free. */
function copyOfData(value: unknown, depth: number, budget: Budget): unknown {
  if (typeof value !== 'object' || value === null) return value;
  if (depth > DEEPEST) throw new Error('it is nested too deeply');
  spend(budget, Array.isArray(value) || value instanceof Uint8Array ? 1 + value.length : 1);
  if (Array.isArray(value)) return value.map((item) => copyOfData(item, depth + 1, budget));
  if (isRecord(value)) {
    const copy: Record<string, unknown> = { ...value };
    for (const name of Object.keys(copy)) {
      budget.left -= name.length;
      if (typeof copy[name] === 'object') copy[name] = copyOfData(copy[name], depth + 1, budget);
    }
    return copy;
  }
  if (value instanceof Uint8Array) return new Uint8Array(value);
  if (value instanceof Map) return new Map(copyOfData([...value], depth, budget) as [unknown, unknown][]);
  if (value instanceof Set) return new Set(copyOfData([...value], depth, budget) as unknown[]);
  return isDate(value) ? dateAt(value.getTime()) : value;
}

/** Whether plain data differs from its earlier copy. An instance of another class counts as unchanged. */
export function hasChanged(value: unknown, copy: unknown): boolean {
  if (Object.is(value, copy)) return false;
  if (typeof value !== 'object' || value === null) return true;
  if (value instanceof Uint8Array) return !(copy instanceof Uint8Array && equalBytes(value, copy));
  if (value instanceof Map || value instanceof Set)
    return !(copy instanceof Map || copy instanceof Set) || hasChanged([...value], [...copy]);
  if (Array.isArray(value))
    return (
      !Array.isArray(copy) ||
      value.length !== copy.length ||
      value.some((item, i) => hasChanged(item, copy[i]))
    );
  if (!isRecord(value)) return isDate(value) && isDate(copy) && value.getTime() !== copy.getTime();
  if (typeof copy !== 'object' || copy === null) return true;
  return Object.keys({ ...value, ...copy }).some((name) =>
    hasChanged(Reflect.get(value, name), Reflect.get(copy, name)),
  );
}

function isRecord(value: object): boolean {
  const prototype: unknown = Object.getPrototypeOf(value);
  return prototype === Object.prototype || prototype === null || Object.getPrototypeOf(prototype) === null;
}

/** A lower bound of the size in the default codec. The count stops when it is above `enough`. 0 for a value that contains itself. */
export function leastBytes(data: unknown, enough: number): number {
  let bytes = 0;
  function count(value: unknown, depth: number): void {
    if (depth > DEEPEST) throw new Error('it is nested too deeply');
    if (typeof value === 'string') bytes += value.length + 2;
    else if (typeof value !== 'object' || value === null) bytes += 1;
    else if (value instanceof Uint8Array) bytes += Math.floor((value.length * 4) / 3);
    else if (Array.isArray(value) || value instanceof Map || value instanceof Set)
      for (const item of value as Iterable<unknown>) {
        if (bytes > enough) return;
        bytes += 1;
        count(item, depth + 1);
      }
    else if (isRecord(value))
      for (const name of Object.keys(value)) {
        if (bytes > enough) return;
        bytes += name.length + 4;
        count((value as Record<string, unknown>)[name], depth + 1);
      }
  }
  try {
    count(data, 0);
    return bytes;
  } catch {
    return 0;
  }
}

/**
 * Throws for a value that is far above its size limit, without encoding it: that could exceed the time limit of a handler.
 * @throws Error that begins with `what`.
 */
export function refuseHuge(value: unknown, maxBytes: number, what: string): void {
  const bytes = leastBytes(value, maxBytes + COUNTED_EXCESS);
  if (bytes > maxBytes + COUNTED_EXCESS)
    throw new Error(
      `${what} has at least ${bytes} bytes, and the limit is ${maxBytes}: pass less, such as a key of the data, or raise maxBytes`,
    );
}

/**
 * A 64-bit digest of a value, independent of the order of its fields. It detects that changed code gives another input, but is
 * not cryptographic.
 *
 * @param rewrite gets each text, name, number and date as a text, and gives the part of it that counts.
 */
export function quickDigest(data: unknown, rewrite?: (text: string) => string): string {
  let [high, low] = [0, 0];
  function mix(number: number): void {
    high = Math.imul(high ^ number, 0x9e3779b1);
    high ^= high >>> 15;
    low = Math.imul(low + high, 0x85ebca6b);
    low ^= low >>> 13;
  }
  function mixText(kind: number, given: string): void {
    const text = rewrite?.(given) ?? given;
    mix(kind);
    mix(text.length);
    for (let i = 0; i < text.length; i += 2) mix(text.charCodeAt(i) | (text.charCodeAt(i + 1) << 16));
  }
  function mixFields(record: Readonly<Record<string, unknown>>): void {
    let [highs, lows] = [high, low];
    for (const name of Object.keys(record)) {
      high = low = 0;
      mixText(1, name);
      mixValue(record[name]);
      highs = (highs + high) | 0;
      lows = (lows + low) | 0;
    }
    high = highs;
    low = lows;
    mix(2);
  }
  function mixValue(value: unknown): void {
    if (typeof value === 'string') mixText(3, value);
    else if (typeof value === 'bigint') mixText(4, String(value));
    else if (typeof value !== 'object' || value === null) mixText(5, String(value));
    else if (value instanceof Uint8Array) {
      mixText(6, String(value.length));
      for (let i = 0; i < value.length; i += 1) mix(value[i] as number);
    } else if (Array.isArray(value) || value instanceof Map || value instanceof Set) {
      mix(Array.isArray(value) ? 7 : value instanceof Map ? 8 : 9);
      for (const item of value as Iterable<unknown>) mixValue(item);
      mix(10);
    } else if (isDate(value)) mixText(11, String(value.getTime()));
    else mixFields(value as Record<string, unknown>);
  }
  mixValue(data);
  return [high, low].map((half) => (half >>> 0).toString(16).padStart(8, '0')).join('');
}
