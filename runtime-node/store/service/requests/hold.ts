/** Parses a request about snapshot holds into an operation. The core's own rules refuse invalid values. */

import { ZERO_TIMESTAMP } from '../../../../core/clock/hybrid-clock.js';
import { INT32, type RequestReader } from '../request-reader.js';
import { parsedUnless, readRequestId, type ParsedRequest } from './request.js';

/** @throws BadRequest, like all readers in this file. */
export function readAcquireHold(reader: RequestReader): ParsedRequest {
  const operation = {
    type: 'AcquireHold',
    holder: reader.text('holderId'),
    timestamp: reader.timestamp('timestamp') ?? ZERO_TIMESTAMP,
    leaseMs: reader.integer('leaseMs', INT32, 0),
  } as const;
  return parsedUnless(undefined, operation, readRequestId(reader));
}

export function readRenewHold(reader: RequestReader): ParsedRequest {
  const hold = reader.text('holdId');
  const leaseMs = reader.integer('leaseMs', INT32, 0);
  return parsedUnless(undefined, { type: 'RenewHold', hold, leaseMs }, readRequestId(reader));
}

export function readReleaseHold(reader: RequestReader): ParsedRequest {
  const hold = reader.text('holdId');
  return parsedUnless(undefined, { type: 'ReleaseHold', hold }, readRequestId(reader));
}

/** This request has no fields. */
export function readGetFloor(): ParsedRequest {
  return parsedUnless(undefined, { type: 'GetFloor' });
}
