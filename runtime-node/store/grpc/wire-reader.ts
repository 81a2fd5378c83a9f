/**
 * Reads a gRPC request straight from its bytes, with the same result as `readMessage`, but without building a message object.
 *
 * It accepts only the fields of the .proto file, each with its declared wire type. Everything else is left to the decoder.
 */

import { protobuf } from '../../adapter/libraries/protobuf.js';
import type { Timestamp } from '../../../core/clock/hybrid-clock.js';
import { timestampOf, type RequestReader } from '../service/request-reader.js';
import { tagOf } from './item-kinds.js';
import { copyValue } from './messages/value-copy.js';
import { MAX_VARINT_BYTES } from './varint.js';

/** The fields of a protobuf message type. Each field has an index (slot) in the array that holds the parsed values. */
export interface Layout {
  readonly byTag: readonly (WireField | undefined)[];
  /** The slot of each field, by its REST name. A timestamp has three slots in a row: its node id, its physical time and its counter. */
  readonly slots: ReadonlyMap<string, number>;
  readonly size: number;
}

interface WireField {
  readonly slot: number;
  readonly type: (typeof SCALARS)[number] | Layout;
  /** Whether the field has explicit presence in protobuf. If not, a zero or an empty value counts as absent. */
  readonly hasPresence: boolean;
}

type Value = number | bigint | string | Uint8Array | RequestReader[] | undefined;

const SCALARS = ['int32', 'uint32', 'int64', 'uint64', 'string', 'bytes'] as const;

export function layoutOf({ fieldsArray: fields }: protobuf.Type): Layout {
  const byTag: (WireField | undefined)[] = [];
  const slots = new Map<string, number>();
  fields.forEach((field, slot) => {
    const type = typeOf(field);
    if (type !== undefined) byTag[tagOf(field)] = { slot, type, hasPresence: field.partOf !== null };
    const name = field.name.charAt(0).toLowerCase() + field.name.slice(1);
    const isTime =
      fields[slot + 1]?.name.endsWith('Physical') === true &&
      fields[slot + 2]?.name.endsWith('Counter') === true;
    slots.set(interned(isTime ? name.replace(/Node$/, '') : name), slot);
  });
  return { byTag, slots, size: fields.length };
}

/** The type of a field; undefined if this reader does not support it. */
function typeOf({ type, repeated, resolvedType }: protobuf.Field): WireField['type'] | undefined {
  if (resolvedType instanceof protobuf.Type) return repeated ? layoutOf(resolvedType) : undefined;
  if (repeated) return undefined;
  return resolvedType === null ? SCALARS.find((scalar) => scalar === type) : 'int32';
}

/** Interns a string, so that V8 compares it by address, like a property name. */
function interned(name: string): string {
  return Object.keys({ [name]: 0 })[0] as string;
}

/**
 * Reads the message that ends at the offset `end`. Returns undefined if the message needs the general decoder.
 *
 * @throws Error for some malformed messages.
 */
export function readWire(layout: Layout, reader: protobuf.Reader, end: number): RequestReader | undefined {
  const values = new Array<Value>(layout.size);
  while (reader.pos < end) {
    const field = layout.byTag[reader.tag()];
    if (field === undefined) return undefined;
    const { slot, type, hasPresence } = field;
    if (typeof type === 'string' && type !== 'string' && type !== 'bytes') {
      const number = readNumber(reader, type);
      values[slot] = number !== 0 || hasPresence ? number : undefined;
      continue;
    }
    const stop = reader.size() + reader.pos;
    if (stop > end) return undefined;
    if (typeof type !== 'string') {
      const row = readWire(type, reader, stop);
      if (row === undefined) return undefined;
      ((values[slot] ??= []) as RequestReader[]).push(row);
    } else if (reader.pos === stop && !hasPresence) values[slot] = undefined;
    else values[slot] = (type === 'string' ? textIn : copyValue)(reader.buf as Buffer, reader.pos, stop);
    reader.pos = stop;
  }
  return reader.pos === end ? new WireReader(layout.slots, values) : undefined;
}

const HIGH_UNIT = 2 ** 32;

/** A `uint64` of 2^53 or more is a bigint. */
function readNumber(reader: protobuf.Reader, type: 'int32' | 'uint32' | 'int64' | 'uint64'): number | bigint {
  if (type === 'int32') return reader.int32();
  if (type === 'uint32') return reader.uint32();
  // 64-bit integers are read by hand, because the decoder would allocate two objects for each.
  let low = 0;
  let high = 0;
  for (let shift = 0, byte = 0x80; byte >= 0x80; shift += 7) {
    if (shift === 7 * MAX_VARINT_BYTES) throw new RangeError('a varint has no end');
    byte = reader.buf[reader.pos++] ?? 0;
    if (shift < 32) low |= (byte & 0x7f) << shift;
    if (shift === 28) high = (byte & 0x7f) >>> 4;
    else if (shift > 28) high |= (byte & 0x7f) << (shift - 32);
  }
  if (high === low >> 31 && (type === 'int64' || high === 0)) return low;
  if (type === 'int64' || high >>> 21 === 0) return high * HIGH_UNIT + (low >>> 0);
  return (BigInt(high >>> 0) << 32n) | BigInt(low >>> 0);
}

const UTF8 = new TextDecoder('utf-8', { fatal: true, ignoreBOM: true });

function textIn(bytes: Buffer, start: number, end: number): string {
  let bits = 0;
  for (let at = start; at < end; at += 1) bits |= bytes[at] as number;
  return bits < 0x80 ? bytes.toString('latin1', start, end) : UTF8.decode(bytes.subarray(start, end));
}

class WireReader implements RequestReader {
  constructor(
    private readonly slots: Layout['slots'],
    private readonly values: readonly Value[],
  ) {}

  text(name: string): string {
    return this.optionalText(name) ?? '';
  }

  optionalText(name: string): string | null {
    const value = this.value(name);
    return typeof value === 'string' ? value : null;
  }

  choice(name: string): string | number {
    const value = this.value(name);
    return typeof value === 'string' ? value : numberOf(value);
  }

  integer(name: string): number {
    return numberOf(this.value(name));
  }

  optionalInteger(name: string): number | null {
    const value = this.value(name);
    return value === undefined ? null : numberOf(value);
  }

  uint64(name: string): string {
    const value = this.value(name);
    return typeof value === 'number' || typeof value === 'bigint' ? String(value) : '0';
  }

  bytes(name: string): Uint8Array | null {
    const value = this.value(name);
    return value instanceof Uint8Array ? value : null;
  }

  timestamp(name: string): Timestamp | undefined {
    const slot = this.slots.get(name);
    if (slot === undefined) return undefined;
    const { values } = this;
    return timestampOf({
      n: numberOf(values[slot]),
      l: numberOf(values[slot + 1]),
      c: numberOf(values[slot + 2]),
    });
  }

  list(name: string): readonly RequestReader[] | null {
    const value = this.value(name);
    return Array.isArray(value) ? value : null;
  }

  // These three methods always return the default, because a message with a boolean or a repeated scalar field goes to the
  // general decoder.
  flag(): boolean {
    return false;
  }

  integers(): readonly number[] {
    return [];
  }

  texts(): readonly string[] {
    return [];
  }

  private value(name: string): Value {
    const slot = this.slots.get(name);
    return slot === undefined ? undefined : this.values[slot];
  }
}

function numberOf(value: Value): number {
  return typeof value === 'number' ? value : 0;
}
