/** The body of a request to a user-defined service: any value, as tagged JSON. */

import type { FastifyRequest } from 'fastify';
import { readValue } from '../../../core/data/tagged-json.js';
import { WANTS_JSON } from './errors.js';
import { BadRequest } from '../../adapter/support/problem.js';
import { findRoundedNumber } from './exact-numbers.js';

/** The deepest nesting. It is far below the codec's limit, because a service wraps a request in its own messages and records. */
const DEEPEST = 100;

/** @throws BadRequest */
export function dataIn({ body }: FastifyRequest): unknown {
  if (typeof body !== 'string') throw new BadRequest(WANTS_JSON, 415);
  const value = parse(body);
  const rounded = findRoundedNumber(body);
  if (rounded === undefined) return value;
  throw new BadRequest(
    `the number ${rounded.slice(0, DIGITS_SHOWN)} would be rounded: send it as a text, or a whole number as {"$bigint": "DIGITS"}`,
  );
}

const DIGITS_SHOWN = 40;

function parse(body: string): unknown {
  try {
    return readValue(body, DEEPEST);
  } catch (error) {
    throw new BadRequest(`the body cannot be read: ${(error as Error).message}`);
  }
}
