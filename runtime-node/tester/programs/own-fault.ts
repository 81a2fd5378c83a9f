/**
 * An internal error of Wavetank ends the run with an exception, and so without a verdict. The simulated program may catch that
 * exception on its way. So the first internal error is recorded, and thrown again when the program's turn is over.
 */

import { dirname, sep } from 'node:path';
import realProcess from 'node:process';
import { fileURLToPath } from 'node:url';
import { asOwnFault, OWN_FAULT, ownFaultIn } from '../../adapter/support/own-fault.js';
import { IS_TESTED_NODE, TESTED_NODES } from './node-internals/tested-versions.js';

/** Captured now, because a program may replace these functions. */
const { defineProperty, deleteProperty, getOwnPropertyDescriptor } = Reflect;

const OWN_FOLDER = dirname(dirname(fileURLToPath(import.meta.url))) + sep;
/**
 * V8's messages for programming errors. Conversion errors are excluded: they come from the program's values, and real Node throws
 * them too.
 */
const MISTAKE =
  /^Cannot (read prop|set prop|destructure|access|use 'in')| is not (a function|a constructor|iterable|defined)/;

let first: Error | undefined;

/**
 * Ends the run without a verdict. Call it where an assumption of Wavetank fails. For a call that is deliberately not simulated,
 * use `Process.refuse` instead.
 *
 * @param what a sentence without its full stop.
 */
export function ownFault(what: string, cause?: unknown): never {
  throw keep(what, cause);
}

/** States an invariant of the simulator. Nothing that a program or a peer sends may be able to break it. */
export function invariant(holds: boolean, explain: () => string): asserts holds {
  if (!holds) ownFault(explain());
}

/**
 * Call it for an error that our code catches and passes on to the program. If the error is a programming mistake in our code,
 * such as reading a property of undefined, it is recorded as an internal error.
 */
export function noticeOwnError(error: unknown): void {
  if (!isMistake(error)) return;
  const before = getOwnPropertyDescriptor(Error, 'prepareStackTrace');
  const format: unknown = Reflect.get(Error, 'prepareStackTrace');
  function value(_: Error, sites: NodeJS.CallSite[]): unknown {
    noticeOwnFrames(error as Error, sites);
    return typeof format === 'function'
      ? Reflect.apply(format, Error, [error, sites])
      : stackOf(error, sites);
  }
  defineProperty(Error, 'prepareStackTrace', { value, writable: true, configurable: true });
  try {
    // V8 calls `prepareStackTrace` at the first read of `stack`.
    Reflect.get(error, 'stack');
  } finally {
    if (before === undefined) deleteProperty(Error, 'prepareStackTrace');
    else defineProperty(Error, 'prepareStackTrace', before);
  }
}

/** @param realPath finds the files of our built-in programs, which have simulated paths. */
export function noticeOwnFrames(
  error: Error,
  sites: readonly NodeJS.CallSite[],
  realPath: (path: string) => string | undefined = () => undefined,
): void {
  if (!isMistake(error)) return;
  const name = sites[0]?.getFileName() ?? '';
  const path = name.startsWith('file:') ? fileURLToPath(name) : name;
  if (path.startsWith(OWN_FOLDER) || realPath(path)?.startsWith(OWN_FOLDER) === true)
    keep(`Its own code has thrown a ${error.name}`, stackOf(error, sites));
}

/** Returns the recorded internal error, and clears it. */
export function takeOwnFault(): Error | undefined {
  const fault = first;
  first = undefined;
  return fault;
}

function stackOf(error: unknown, sites: readonly unknown[]): string {
  return [error, ...sites].map(String).join('\n    at ');
}

function isMistake(error: unknown): error is Error {
  return (error instanceof TypeError || error instanceof ReferenceError) && MISTAKE.test(error.message);
}

function keep(what: string, cause: unknown): Error {
  const earlier = ownFaultIn(cause);
  if (earlier !== undefined) return (first ??= earlier);
  const remedy = IS_TESTED_NODE
    ? `Please report it, with this message and the version of Node, ${realProcess.version}.`
    : `Wavetank is not tested on Node ${realProcess.version}. Use one of ${TESTED_NODES.join(', ')}, or a newer Wavetank.`;
  const detail = cause instanceof Error ? cause.stack : (cause as string | undefined);
  const fault = asOwnFault([OWN_FAULT, `${what}.`, remedy, detail ?? []].flat().join('\n'));
  first ??= fault;
  return fault;
}
