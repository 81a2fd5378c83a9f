/** The answers of an `httpService`. */

import { validateHeaderName, validateHeaderValue } from 'node:http';
import { inspect } from 'node:util';

/** One answer of an `httpService`. */
export interface ServiceAnswer {
  /** Default 200. */
  readonly status?: number;
  readonly headers?: Readonly<Record<string, string>>;
  /** A text is sent as it is, and other data as JSON. */
  readonly body?: unknown;
  /** How long the answer takes in every run. Default 0. */
  readonly delayMs?: number;
}

/** A file on the disk of the service's host. It exports the routes, each with a function that returns its answer. */
export const ANSWERS_FILE = '/answers.cjs';

const FIELDS = ['status', 'headers', 'body', 'delayMs'];
const MAX_DELAY_MS = 3_600_000;

const isWithin = (value: unknown, least: number, most: number): boolean =>
  Number.isInteger(value) && Number(value) >= least && Number(value) <= most;
const isPlain = (value: unknown): boolean => Object.prototype.toString.call(value) === '[object Object]';

export function problemWithAnswer(answer: unknown): string | undefined {
  if (!isPlain(answer))
    return `the answer is ${inspect(answer, { depth: 0 })}, but must be like { status: 200, body: 'text' }, or a function that is written in place`;
  const stray = Object.keys(answer as object).find((name) => !FIELDS.includes(name));
  if (stray !== undefined)
    return `an answer has no field "${stray}". It has ${FIELDS.join(', ')}. Put the data into \`body\``;
  const { status = 200, headers = {}, body, delayMs = 0 } = answer as ServiceAnswer;
  if (!isWithin(status, 200, 599))
    return `status is ${inspect(status)}, but must be a number from 200 to 599. Put the data into \`body\``;
  if (!isWithin(delayMs, 0, MAX_DELAY_MS))
    return `delayMs is ${inspect(delayMs)}, but must be a whole number from 0 to ${MAX_DELAY_MS}`;
  if (!isPlain(headers)) return "headers must be a plain object, such as { location: '/next' }";
  try {
    for (const [name, value] of Object.entries(headers)) {
      validateHeaderName(name);
      validateHeaderValue(name, value);
    }
    JSON.stringify(body, refuseLoss);
  } catch (error) {
    return (error as Error).message;
  }
  return undefined;
}

/** A JSON replacer that refuses values which JSON would drop or change. */
function refuseLoss(this: Readonly<Record<string, unknown>>, key: string, value: unknown): unknown {
  const isKept =
    typeof value === 'object'
      ? value === null || Array.isArray(value) || isPlain(value)
      : typeof value !== 'function';
  if (isKept && !ArrayBuffer.isView(this[key])) return value;
  throw new TypeError(
    `body has ${inspect(this[key], { depth: 0, maxArrayLength: 3 })}, but must be a text or plain data. To compute it, make the whole answer a function`,
  );
}
