/** Parses a request of Wavetank's client that sends a message to an entity. The client has already encoded the message. */

import type { RequestReader } from '../request-reader.js';
import { identifiedUnless, readRequestId, type ParsedRequest } from './request.js';

/** @throws BadRequest */
export function readAskEntity(reader: RequestReader): ParsedRequest {
  const message = reader.bytes('value') ?? new Uint8Array(0);
  const keepsReply = reader.flag('keepsReply') && readRequestId(reader) !== undefined;
  return identifiedUnless(
    undefined,
    { type: 'AskEntity', key: reader.text('key'), message, ...(keepsReply && { keepsReply }) },
    reader,
  );
}
