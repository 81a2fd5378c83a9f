/** The body of a request to a user-defined service: any value, as tagged JSON. */

import type { FastifyRequest } from 'fastify';
import { readValue } from '../../core/index.js';
import { WANTS_JSON } from './errors.js';
import { BadRequest } from './problem.js';

/** @throws BadRequest */
export function dataIn({ body }: FastifyRequest): unknown {
  if (typeof body !== 'string') throw new BadRequest(WANTS_JSON, 415);
  try {
    return readValue(body.replace(/^\uFEFF/, ''));
  } catch (error) {
    throw new BadRequest(`the body cannot be read: ${(error as Error).message}`);
  }
}
