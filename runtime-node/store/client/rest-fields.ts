/** Reads and writes the field types of the REST API. */

import { ZERO_TIMESTAMP, type Timestamp } from '../../../core/clock/hybrid-clock.js';
import type { NodeId, Revision, WallMs } from '../../../core/machine/units.js';
import type { Value } from '../../../core/operations/command.js';
import { asObject, type Fields } from '../../service/client/json-body.js';

export function asObjects(value: unknown): readonly Fields[] {
  return Array.isArray(value) ? value.map((item) => asObject(item) ?? {}) : [];
}

export function numberIn(fields: Fields, name: string): number {
  const value = fields[name];
  return typeof value === 'number' ? value : 0;
}

export function textIn(fields: Fields, name: string): string {
  const value = fields[name];
  return typeof value === 'string' ? value : '';
}

export function revisionIn(fields: Fields): Revision {
  return numberIn(fields, 'revision') as Revision;
}

export function bytesIn(fields: Fields, name: string): Value {
  const value = fields[name];
  return typeof value === 'string' ? new Uint8Array(Buffer.from(value, 'base64')) : null;
}

export function timestampIn(fields: Fields, name: string): Timestamp {
  const value = asObject(fields[name]);
  if (value === undefined) return ZERO_TIMESTAMP;
  return {
    node: numberIn(value, 'n') as NodeId,
    wall: numberIn(value, 'l') as WallMs,
    counter: numberIn(value, 'c'),
  };
}

/** Reads the field `expires`. A zero timestamp means that the key never expires. */
export function endIn(fields: Fields): { readonly expires?: Timestamp } {
  const expires = timestampIn(fields, 'expires');
  return expires.wall === 0 ? {} : { expires };
}

export function reasonIn({ reason }: Fields): { readonly reason?: string } {
  return typeof reason === 'string' ? { reason } : {};
}

/** Null encodes "no value", and `""` an empty value. */
export function base64(value: Value): string | null {
  return value === null ? null : Buffer.from(value).toString('base64');
}

export function timestampJson({ node, wall, counter }: Timestamp): Fields {
  return { n: node, l: wall, c: counter };
}
