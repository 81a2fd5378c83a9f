/** The members of `util` that depend on the process. */

import util from 'node:util';
import { TIMED_HELPERS } from '../../node-internals/timed-helpers.js';
import { checkType } from '../arguments.js';
import { current } from '../process.js';
import { classified } from '../refusing.js';
import { wallClock } from '../timers.js';
import { emitWarning, isFirstWarning } from '../warnings.js';
import { doingNothing, environment } from './machine.js';

const PURE = `_errnoException _exceptionWithHostPort _extend aborted callbackify convertProcessSignalToExitCode diff format formatWithOptions
  getSystemError(Map|Name|Message) inherits inspect markPromiseAsHandled is[A-Z]\\w+ parseEnv promisify stripVTControlCharacters toUSVString
  transferableAbort(Signal|Controller) types TextDecoder TextEncoder MIMEType MIMEParams`;

const own = (): NodeJS.Process => current().emitter as NodeJS.Process;

function debuglog(section: string, onFirstUse?: (log: unknown) => void): unknown {
  const pattern = (environment()['NODE_DEBUG'] ?? '')
    .replace(/[^\w*,]/g, '\\$&')
    .replaceAll('*', '.*')
    .replaceAll(',', '|');
  const enabled = new RegExp(`^(${pattern})$`, 'i').test(section);
  function log(...args: unknown[]): void {
    const tell = onFirstUse;
    onFirstUse = undefined;
    tell?.(log);
    if (enabled) own().stderr.write(`${section.toUpperCase()} ${own().pid}: ${util.format(...args)}\n`);
  }
  return Object.assign(log, { enabled });
}

function deprecate(call: (...args: unknown[]) => unknown, message: string, code?: string): unknown {
  checkType('fn', 'function', call);
  if (code !== undefined) checkType('code', 'string', code);
  let hasWarned = false;
  function deprecated(this: unknown, ...args: unknown[]): unknown {
    if (!hasWarned && (code === undefined || isFirstWarning(code)))
      emitWarning(message, 'DeprecationWarning', code);
    hasWarned = true;
    return (new.target as unknown) === undefined
      ? call.apply(this, args)
      : Reflect.construct(call, args, new.target);
  }
  if (call.prototype !== undefined) deprecated.prototype = call.prototype as unknown;
  return Object.setPrototypeOf(Object.defineProperty(deprecated, 'length', { value: call.length }), call);
}

/** The real function would show the frames of the simulator, with their real paths. */
function getCallSites(count: unknown): object[] {
  const frames = current()
    .kernel.mapStack(new Error().stack ?? '')
    .matchAll(/^ +at (?:(.*) \()?(.*):(\d+):(\d+)/gm);
  return [...frames]
    .slice(0, typeof count === 'number' ? count : undefined)
    .map(([, functionName = '', scriptName, line, column]) => ({
      functionName,
      scriptId: '0',
      scriptName,
      lineNumber: Number(line),
      column: Number(column),
      columnNumber: Number(column),
    }));
}

function styleText(
  format: string,
  text: string,
  options: { validateStream?: boolean; stream?: NodeJS.WriteStream } | null = {},
): string {
  const { validateStream = true, stream = own().stdout } = options ?? {};
  const styled = Reflect.apply(util.styleText, util, [format, text, { validateStream: false }]) as string;
  const forced = environment()['FORCE_COLOR'];
  return !validateStream || (forced === undefined ? stream.isTTY : /^([123]|true)?$/.test(forced))
    ? styled
    : text;
}

export const utilModule = classified('util', PURE, () => ({
  ...doingNothing('setTraceSigInt'),
  ...TIMED_HELPERS,
  debuglog,
  debug: debuglog,
  deprecate,
  getCallSite: getCallSites,
  getCallSites,
  styleText,
  log: (...args: unknown[]) =>
    void own().stdout.write(
      `${new Date(wallClock()).toUTCString().replace(/.*, 0?(\d+ \w+) \d+ (\S+).*/, '$1 $2')} - ${util.format(...args)}\n`,
    ),
  parseArgs: (config?: util.ParseArgsConfig) =>
    util.parseArgs({ ...config, args: config?.args ?? own().argv.slice(2) }),
}));
