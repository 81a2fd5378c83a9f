/**
 * The request types of gRPC batch streams that are passed to a worker thread undecoded, with their protobuf layout from the
 * .proto files.
 */

import type { protobuf } from '../../adapter/libraries/protobuf.js';
import { present } from '../../../core/machine/assert.js';
import { BATCH_STREAMS, type Payload } from './batch-payloads.js';
import { loadSchema } from './schema.js';
import type { Point } from '../endpoints/endpoint.js';

export interface ItemKind extends Point {
  /** The index of this request type in `itemKinds()`. */
  readonly index: number;
  /** The gRPC path of the batch stream that carries this request type. */
  readonly stream: string;
  /** The `Type` number of this request type in the batch stream's messages. */
  readonly type: number;
  readonly payload: Payload;
  readonly isLock: boolean;
  readonly request: protobuf.Type;
  readonly answer: protobuf.Type;
  /** The protobuf tag of the payload field in the stream's messages. It is the same for the request and the answer. */
  readonly tag: number;
  /** The tag of the route hint, which is the last field of the answer. */
  readonly routeTag: number;
  /** The `FieldRole` of each tag of the request. */
  readonly roles: readonly FieldRole[];
}

export type FieldRole =
  'number' | 'bytes' | 'name' | 'durability' | 'transaction' | 'coordinator' | undefined;

const VARINT = 0;
const DELIMITED = 2;

let kinds: readonly ItemKind[] | undefined;

/** All kinds, in the same order on every thread. */
export function itemKinds(): readonly ItemKind[] {
  kinds ??= Object.keys(BATCH_STREAMS)
    .flatMap(kindsOf)
    .map((kind, index) => ({ ...kind, index }));
  return kinds;
}

/** The protobuf types of a batch stream's request and answer messages (envelopes), which wrap each payload with a type and a request id. */
export function envelopesOf(stream: string): Readonly<Record<'request' | 'answer', protobuf.Type>> {
  const [, service = '', name = ''] = stream.split('/');
  const { root } = loadSchema(service === 'Locker' ? 'locks.proto' : 'keyvalues.proto');
  const method = present(root.lookupService(service).methods[name], () => `there is no method ${stream}`);
  return { request: root.lookupType(method.requestType), answer: root.lookupType(method.responseType) };
}

function kindsOf(stream: string): readonly Omit<ItemKind, 'index'>[] {
  const envelopes = envelopesOf(stream);
  return Object.entries(BATCH_STREAMS[stream] ?? {}).flatMap(([type, payload]) => {
    const { point } = payload;
    if (point === undefined) return [];
    const field = fieldOf(envelopes.request, payload.field);
    const request = field.resolvedType as protobuf.Type;
    const answer = fieldOf(envelopes.answer, payload.field).resolvedType as protobuf.Type;
    const roles: FieldRole[] = [];
    for (const one of request.fieldsArray) roles[tagOf(one)] = roleOf(one);
    const isLock = 'Resource' in request.fields;
    const tags = { tag: tagOf(field), routeTag: tagOf(fieldOf(answer, 'Route')) };
    return [{ ...point, stream, type: Number(type), payload, isLock, request, answer, ...tags, roles }];
  });
}

export function fieldOf(type: protobuf.Type, name: string): protobuf.Field {
  return present(type.fields[name], () => `${type.name} has no field ${name}`);
}

/** The protobuf tag of a field. Only varint and length-delimited fields are handled, because these messages have no fixed-width numbers. */
export function tagOf({ id, type, resolvedType }: protobuf.Field): number {
  const isDelimited =
    type === 'string' || type === 'bytes' || (resolvedType !== null && 'fields' in resolvedType);
  return (id << 3) | (isDelimited ? DELIMITED : VARINT);
}

function roleOf(field: protobuf.Field): FieldRole {
  const { name, type } = field;
  if (name === 'Key' || name === 'Resource') return 'name';
  if (name.toLowerCase() === 'durability') return 'durability';
  if (name.startsWith('TransactionId')) return 'transaction';
  if (name === 'CoordinatorKey') return 'coordinator';
  if (type === 'bytes') return 'bytes';
  return (tagOf(field) & 7) === VARINT ? 'number' : undefined;
}
