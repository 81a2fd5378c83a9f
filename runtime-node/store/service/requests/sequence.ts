/**
 * Parses a request about a sequence into an operation. The name is trimmed here, before it is hashed to choose the partition. The
 * idempotency key is trimmed too, and a blank key counts as none.
 */

import type { Operation } from '../../../../core/operations/command.js';
import type { HandledFields } from '../../../../core/operations/handled-fields.js';
import type { SequenceOperation } from '../../../../core/operations/sequence-command.js';
import { INT32, INT64, type RequestReader } from '../request-reader.js';
import { PERSISTENT, readDurability, identifiedUnless, type ParsedRequest } from './request.js';

/** @throws BadRequest, like all readers in this file. */
export function readCreate(reader: RequestReader): ParsedRequest {
  const maxValue = reader.optionalInteger('maxValue', INT64);
  const blockSize = reader.optionalInteger('blockSize', INT32);
  return finish(reader, {
    type: 'CreateSequence',
    name: readName(reader),
    initialValue: reader.integer('initialValue', INT64, 0),
    increment: reader.integer('increment', INT64, 1),
    ...(maxValue === null ? {} : { maxValue }),
    ...(blockSize === null ? {} : { blockSize }),
  });
}

export function readUpdate(reader: RequestReader): ParsedRequest {
  const currentValue = reader.optionalInteger('currentValue', INT64);
  const increment = reader.optionalInteger('increment', INT64);
  const initialValue = reader.optionalInteger('initialValue', INT64);
  const maxValue = reader.optionalInteger('maxValue', INT64);
  const blockSize = reader.optionalInteger('blockSize', INT32);
  const removesMax = reader.flag('removeMaxValue');
  const removesBlock = reader.flag('removeBlockSize');
  const operation: Operation = {
    type: 'UpdateSequence',
    name: readName(reader),
    ...(currentValue === null ? {} : { currentValue }),
    ...(increment === null ? {} : { increment }),
    ...(initialValue === null ? {} : { initialValue }),
    ...(maxValue === null && !removesMax ? {} : { maxValue }),
    ...(blockSize === null && !removesBlock ? {} : { blockSize }),
  };
  let problem: string | undefined;
  if (maxValue !== null && removesMax) problem = 'either maxValue or removeMaxValue, not both';
  if (blockSize !== null && removesBlock) problem = 'either blockSize or removeBlockSize, not both';
  return finish(reader, operation, problem);
}

export function readGetSequence(reader: RequestReader): ParsedRequest {
  return finish(reader, { type: 'GetSequence', name: readName(reader) });
}

export function readNext(reader: RequestReader): ParsedRequest {
  return finish(reader, { type: 'ReserveSequence', name: readName(reader), count: 1, ...readKey(reader) });
}

export function readReserve(reader: RequestReader): ParsedRequest {
  const count = reader.integer('count', INT32, 0);
  return finish(reader, { type: 'ReserveSequence', name: readName(reader), count, ...readKey(reader) });
}

export function readDeleteSequence(reader: RequestReader): ParsedRequest {
  return finish(reader, { type: 'DeleteSequence', name: readName(reader) });
}

function readName(reader: RequestReader): string {
  return reader.text('name').trim();
}

function readKey(reader: RequestReader): { readonly idempotencyKey?: string } {
  const idempotencyKey = reader.text('idempotencyKey').trim();
  return idempotencyKey === '' ? {} : { idempotencyKey };
}

/** The common last step of all readers. Names, increments and limits are validated later, by the core. */
function finish(reader: RequestReader, operation: Operation, problem?: string): ParsedRequest {
  const durability = readDurability(reader);
  const reason =
    durability === PERSISTENT
      ? problem
      : `sequences are persistent: durability must be ${PERSISTENT}, but is ${durability}`;
  return identifiedUnless(reason, operation, reader);
}

/** A new field is read here, unless only nodes set it. For gRPC, it also needs a number in `grpc/protos`. */
export type Handled = HandledFields<
  SequenceOperation,
  {
    CreateSequence: 'name' | 'initialValue' | 'increment' | 'maxValue' | 'blockSize';
    UpdateSequence: 'name' | 'currentValue' | 'increment' | 'initialValue' | 'maxValue' | 'blockSize';
    ReserveSequence: 'name' | 'count' | 'idempotencyKey';
    DeleteSequence: 'name';
    GetSequence: 'name';
  }
>;
