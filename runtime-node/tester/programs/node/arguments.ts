/** Errors for bad arguments, with the classes and codes of Node's. */

import { inspect } from 'node:util';

export function coded(Class: new (message: string) => Error, code: string, message: string): Error {
  return Object.assign(new Class(message), { code });
}

export function wrongType(name: string, type: string, value: unknown): Error {
  const received =
    value === undefined || value === null
      ? String(value)
      : `type ${typeof value} (${inspect(value, { depth: -1 })})`;
  return coded(
    TypeError,
    'ERR_INVALID_ARG_TYPE',
    `The "${name}" argument must be of type ${type}. Received ${received}`,
  );
}

export function checkType(
  name: string,
  type: 'function' | 'string' | 'number' | 'boolean' | 'object',
  value: unknown,
): void {
  if (typeof value !== type || value === null) throw wrongType(name, type, value);
}

export function checkInteger(
  name: string,
  value: unknown,
  least = Number.MIN_SAFE_INTEGER,
  most = Number.MAX_SAFE_INTEGER,
): asserts value is number {
  if (typeof value !== 'number') throw wrongType(name, 'number', value);
  if (Number.isInteger(value) && value >= least && value <= most) return;
  const range = Number.isInteger(value) ? `>= ${least} && <= ${most}` : 'an integer';
  throw coded(
    RangeError,
    'ERR_OUT_OF_RANGE',
    `The value of "${name}" is out of range. It must be ${range}. Received ${value}`,
  );
}
