/**
 * From a request about snapshot holds to the operation that it asks for. What makes no sense is
 * refused by the core's own rules.
 */

import { ZERO_TIMESTAMP } from '../../../../core/clock/hybrid-clock.js';
import { INT32, type RequestReader } from '../request-reader.js';
import { parsedUnless, readRequestId, type ParsedRequest } from './request.js';

/** @throws BadRequest, as all of these do. */
export function readAcquireHold(reader: RequestReader): ParsedRequest {
  return parsedUnless(undefined, {
    type: 'AcquireHold',
    holder: reader.text('holderId'),
    timestamp: reader.timestamp('timestamp') ?? ZERO_TIMESTAMP,
    leaseMs: reader.integer('leaseMs', INT32, 0),
  });
}

export function readRenewHold(reader: RequestReader): ParsedRequest {
  const hold = reader.text('holdId');
  return parsedUnless(undefined, { type: 'RenewHold', hold, leaseMs: reader.integer('leaseMs', INT32, 0) });
}

/** Only our own client names the operation, so that a repetition finds what the first attempt did. */
export function readReleaseHold(reader: RequestReader): ParsedRequest {
  const hold = reader.text('holdId');
  return parsedUnless(undefined, { type: 'ReleaseHold', hold }, readRequestId(reader));
}

/** There is nothing to read. */
export function readGetFloor(): ParsedRequest {
  return parsedUnless(undefined, { type: 'GetFloor' });
}
