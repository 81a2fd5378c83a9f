/** Parses a request about snapshot holds into an operation. The core's own rules refuse invalid values. */

import { ZERO_TIMESTAMP } from '../../../../core/clock/hybrid-clock.js';
import { INT32, type RequestReader } from '../request-reader.js';
import { parsedUnless, identifiedUnless, type ParsedRequest } from './request.js';

/** @throws BadRequest, like all readers in this file. */
export function readAcquireHold(reader: RequestReader): ParsedRequest {
  const operation = {
    type: 'AcquireHold',
    holder: reader.text('holderId'),
    timestamp: reader.timestamp('timestamp') ?? ZERO_TIMESTAMP,
    leaseMs: reader.integer('leaseMs', INT32, 0),
  } as const;
  return identifiedUnless(undefined, operation, reader);
}

export function readRenewHold(reader: RequestReader): ParsedRequest {
  const hold = reader.text('holdId');
  const leaseMs = reader.integer('leaseMs', INT32, 0);
  return identifiedUnless(undefined, { type: 'RenewHold', hold, leaseMs }, reader);
}

export function readReleaseHold(reader: RequestReader): ParsedRequest {
  const hold = reader.text('holdId');
  return identifiedUnless(undefined, { type: 'ReleaseHold', hold }, reader);
}

/** This request has no fields. */
export function readGetFloor(): ParsedRequest {
  return parsedUnless(undefined, { type: 'GetFloor' });
}
