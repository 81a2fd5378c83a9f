/** Converts between a program's values and the stored ones: bytes, or null for "no value", which differs from empty bytes. */

import type { Timestamp } from '../../../core/clock/hybrid-clock.js';
import type { NodeId, WallMs } from '../../../core/machine/units.js';
import type { Value } from '../../../core/operations/command.js';

/** A value to write. Text is written as UTF-8. */
export type ValueInput = Uint8Array | string | null;

/** A moment: a `Date`, milliseconds since 1970 (including all of that millisecond), or a `lastModified` from an answer. */
export type Moment = number | Date | Timestamp;

/** The highest logical counter within one millisecond. */
const LAST_COUNTER = 0xffff_ffff;

const ENCODER = new TextEncoder();
const DECODER = new TextDecoder('utf-8', { fatal: true, ignoreBOM: true });

export function bytesOf(value: ValueInput): Value {
  return typeof value === 'string' ? ENCODER.encode(value) : value;
}

/** @throws TypeError for bytes that are not UTF-8, because replacing them would lose data silently. */
export function textOf(value: Value): string | null {
  return value === null ? null : DECODER.decode(value);
}

/** @throws SyntaxError, TypeError */
export function jsonOf(value: Value): unknown {
  const text = textOf(value);
  return text === null ? null : (JSON.parse(text) as unknown);
}

export function timestampOf(moment: Moment): Timestamp {
  if (typeof moment !== 'number' && !(moment instanceof Date)) return moment;
  return { node: 0 as NodeId, wall: Number(moment) as WallMs, counter: LAST_COUNTER };
}

/** The field `at`, where a moment is given. */
export function atOf(moment: Moment | undefined): { readonly at?: Timestamp } {
  return moment === undefined ? {} : { at: timestampOf(moment) };
}
