/** Parses a lock request into an operation. An omitted owner counts as an empty one, which is refused. */

import type { HandledFields } from '../../../../core/operations/handled-fields.js';
import type { LockOperation } from '../../../../core/operations/lock-command.js';
import { INT32, INT64, LIFETIME, type RequestReader } from '../request-reader.js';
import {
  problemWithDurability,
  readDurability,
  identifiedUnless,
  withStorage,
  type ParsedRequest,
} from './request.js';

/** @throws BadRequest, like all readers in this file. */
export function readAcquire(reader: RequestReader): ParsedRequest {
  const waitMs = reader.optionalInteger('waitMs', INT32);
  return finish(reader, {
    type: 'AcquireLock',
    resource: reader.text('resource'),
    owner: readOwner(reader),
    expiresMs: reader.integer('expiresMs', LIFETIME, 0),
    ...readClaim(reader),
    ...(waitMs !== null && { waitMs }),
  });
}

export function readExtendLock(reader: RequestReader): ParsedRequest {
  const serial = reader.optionalInteger('serial', INT64);
  return finish(reader, {
    type: 'ExtendLock',
    resource: reader.text('resource'),
    owner: readOwner(reader),
    expiresMs: reader.integer('expiresMs', LIFETIME, 0),
    ...readClaim(reader),
    ...(serial !== null && { serial }),
  });
}

export function readRelease(reader: RequestReader): ParsedRequest {
  return finish(reader, {
    type: 'ReleaseLock',
    resource: reader.text('resource'),
    owner: readOwner(reader),
    ...readClaim(reader),
  });
}

export function readGetLock(reader: RequestReader): ParsedRequest {
  return finish(reader, { type: 'GetLock', resource: reader.text('resource') });
}

function readOwner(reader: RequestReader): Uint8Array {
  return reader.bytes('owner') ?? new Uint8Array(0);
}

/** Only REST has claims. */
function readClaim(reader: RequestReader): { readonly claim?: number } {
  const claim = reader.optionalInteger('claim', INT64);
  return claim === null ? {} : { claim };
}

function finish(reader: RequestReader, bare: LockOperation): ParsedRequest {
  const durability = readDurability(reader);
  const operation: LockOperation = withStorage(bare, durability);
  const problem = problemWithDurability(durability) ?? problemWithLock(operation);
  return identifiedUnless(problem, operation, reader);
}

/** The core checks this too. Checking here avoids forwarding an invalid request. */
function problemWithLock(operation: LockOperation): string | undefined {
  if (operation.resource === '') return 'the resource is empty';
  if ('owner' in operation && operation.owner.length === 0) return 'the owner is missing or empty';
  if ('expiresMs' in operation && operation.expiresMs <= 0)
    return `expiresMs must be 1 or more, but is ${operation.expiresMs}`;
  return undefined;
}

/** A new field is read here, unless only nodes set it. For gRPC, it also needs a number in `grpc/protos`. */
export type Handled = HandledFields<
  LockOperation,
  {
    AcquireLock:
      'resource' | 'owner' | 'expiresMs' | 'claim' | 'waitMs' | 'waitedMs' | 'givesUp' | 'ephemeral';
    ExtendLock: 'resource' | 'owner' | 'expiresMs' | 'claim' | 'serial' | 'ephemeral';
    ReleaseLock: 'resource' | 'owner' | 'claim' | 'ephemeral';
    GetLock: 'resource' | 'ephemeral';
  }
>;
