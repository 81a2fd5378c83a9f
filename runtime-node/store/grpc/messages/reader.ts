/**
 * Reading a gRPC message by the names of the REST API: `expiresMs` is `ExpiresMs` there, and a timestamp is three
 * fields. A number that is left out is 0, because proto3 cannot tell.
 */

import type { Timestamp } from '../../../../core/clock/hybrid-clock.js';
import { timestampOf, type RequestReader } from '../../service/request-reader.js';
import { copyValue } from './value-copy.js';

/** A decoded message: its fields by their names. */
export type Message = Readonly<Record<string, unknown>>;

/** 64 bits as protobufjs has them. */
interface Long {
  readonly low: number;
  readonly high: number;
  toString(): string;
}

export function readMessage(message: Message): RequestReader {
  return new MessageReader(message);
}

/** A class, because every request has one: ten closures would cost more than the reading. */
class MessageReader implements RequestReader {
  private readonly message: Message;
  /** Only what was sent is the message's own; what its prototype has for the rest differs between types. */
  private readonly sent: readonly string[];

  constructor(message: Message) {
    this.message = message;
    this.sent = Object.keys(message);
  }

  text(name: string): string {
    return textOf(this.value(name)) ?? '';
  }

  optionalText(name: string): string | null {
    return textOf(this.value(name));
  }

  choice(name: string): string | number {
    const value = this.value(name);
    return textOf(value) ?? numberOf(value);
  }

  integer(name: string): number {
    return numberOf(this.value(name));
  }

  optionalInteger(name: string): number | null {
    const value = this.value(name);
    return value === null || value === undefined ? null : numberOf(value);
  }

  uint64(name: string): string {
    return String((this.value(name) as string | number | bigint | undefined) ?? '0');
  }

  flag(name: string): boolean {
    return this.value(name) === true;
  }

  bytes(name: string): Uint8Array | null {
    const value = this.value(name);
    return value instanceof Uint8Array ? copyValue(value, 0, value.length) : null;
  }

  timestamp(name: string): Timestamp | undefined {
    const { node, physical, counter } = fieldsOf(name);
    return timestampOf({
      n: numberOf(this.field(node)),
      l: numberOf(this.field(physical)),
      c: numberOf(this.field(counter)),
    });
  }

  integers(name: string): readonly number[] {
    const value = this.value(name);
    return Array.isArray(value) ? value.map(numberOf) : [];
  }

  texts(name: string): readonly string[] {
    const value = this.value(name);
    return Array.isArray(value) ? value.map(String) : [];
  }

  list(name: string): readonly RequestReader[] | null {
    const value = this.value(name);
    return Array.isArray(value) ? value.map((one) => readMessage(one as Message)) : null;
  }

  /** One field of the contract is spelled as in REST. */
  private value(name: string): unknown {
    return this.field(fieldsOf(name).whole) ?? this.field(name);
  }

  private field(field: string): unknown {
    for (const sent of this.sent) if (sent === field) return this.message[field];
    return undefined;
  }
}

/** What a property is called in gRPC, and its three parts if it is a timestamp. */
type Fields = Readonly<Record<'whole' | 'node' | 'physical' | 'counter', string>>;

/** By the names that this program asks for, which are few. */
const FIELDS = new Map<string, Fields>();

function fieldsOf(name: string): Fields {
  let fields = FIELDS.get(name);
  if (fields === undefined) {
    // As the name of a property a text is interned, and then compared by its address.
    const named = (part: string): string =>
      Object.keys({ [name.charAt(0).toUpperCase() + name.slice(1) + part]: 0 })[0] as string;
    fields = {
      whole: named(''),
      node: named('Node'),
      physical: named('Physical'),
      counter: named('Counter'),
    };
    FIELDS.set(name, fields);
  }
  return fields;
}

function textOf(value: unknown): string | null {
  return typeof value === 'string' ? value : null;
}

function numberOf(value: unknown): number {
  if (typeof value === 'number') return value;
  if (!isLong(value)) return 0;
  return value.high * 4_294_967_296 + (value.low >>> 0);
}

function isLong(value: unknown): value is Long {
  return typeof value === 'object' && value !== null && 'low' in value && 'high' in value;
}
