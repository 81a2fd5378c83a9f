/** `process.emitWarning`. */

import { checkType, wrongType } from './arguments.js';
import { current, type Process } from './process.js';

interface Details {
  readonly type?: unknown;
  readonly code?: unknown;
  readonly detail?: unknown;
}

export function emitWarning(warning: unknown, second?: unknown, third?: unknown): void {
  const process = current();
  const flags = process.emitter as { noDeprecation?: boolean; throwDeprecation?: boolean };
  const error = errorOf(
    warning,
    typeof second === 'object' && second !== null ? second : { type: second, code: third },
  );
  const isDeprecation = error.name === 'DeprecationWarning';
  if (isDeprecation && flags.noDeprecation === true) return;
  process.nextTick(() => {
    if (isDeprecation && flags.throwDeprecation === true) throw error;
    process.emitter.emit('warning', error);
  });
}

function errorOf(warning: unknown, { type, code, detail }: Details): Error {
  for (const [name, value] of Object.entries({ type, code }))
    if (value !== undefined && typeof value !== 'function') checkType(name, 'string', value);
  if (warning instanceof Error) return warning;
  if (typeof warning !== 'string') throw wrongType('warning', 'string or an instance of Error', warning);
  return Object.assign(
    new Error(warning),
    { name: typeof type === 'string' && type !== '' ? type : 'Warning' },
    typeof code === 'string' && { code },
    typeof detail === 'string' && { detail },
  );
}

const given = (): Set<string> => new Set();

/** Whether this process gives the warning with this key for the first time. */
export function isFirstWarning(key: string): boolean {
  const keys = current().local(given);
  return keys.size < keys.add(key).size;
}

/** The default `warning` listener of a process. */
export function printWarning(process: Process, warning: unknown): void {
  if (!(warning instanceof Error)) return;
  const { code, detail } = warning as Details;
  process.log(
    `${typeof code === 'string' ? `[${code}] ` : ''}${String(warning)}\n${typeof detail === 'string' ? detail : ''}`,
  );
}
