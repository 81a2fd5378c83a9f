/** From a request of our own client to the message to an entity. The client has encoded the message. */

import type { RequestReader } from '../request-reader.js';
import { askedUnless, readRequestId, type Asked } from './request.js';

/** @throws BadRequest */
export function readAskEntity(reader: RequestReader): Asked {
  const message = reader.bytes('value') ?? new Uint8Array(0);
  return askedUnless(
    undefined,
    { type: 'AskEntity', key: reader.text('key'), message },
    readRequestId(reader),
  );
}
