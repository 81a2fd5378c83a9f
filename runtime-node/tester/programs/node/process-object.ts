/** The global `process`. */

import assert from 'node:assert';
import { posix } from 'node:path';
import realProcess from 'node:process';
import { Readable, Writable } from 'node:stream';
import { format, parseEnv } from 'node:util';
import type { Environment } from '../../../../sim/tester/processes/protocol.js';
import { loaders } from '../loader/loader.js';
import { networkError } from '../kernel/basics.js';
import { FileFailure } from '../kernel/files/inode.js';
import { checkInteger, checkType, coded } from './arguments.js';
import { createEnvironment } from './builtins/environment.js';
import { FACT_OBJECTS, processFacts } from './builtins/process-facts.js';
import { checkCatchable } from './builtins/signals.js';
import { kill } from './children/kill.js';
import { chdir, umask } from './file-modules.js';
import { share } from './patches.js';
import { current, type Process } from './process.js';
import { classified, refused, withLazy, type Module } from './refusing.js';
import { hrtime, nextTick } from './timers.js';
import { emitWarning, printWarning } from './warnings.js';

const own = (): NodeJS.Process => current().emitter as NodeJS.Process;

/** The real process has these members only because of its flags or its parent. */
const OF_THE_REAL_START =
  /^(send|disconnect|channel|connected|mainModule|permission|no[A-Z].*|(trace|throw)[A-Z].*)$/;

function output(process: Process, fd: number): Writable {
  const stream = new Writable({
    write(chunk: Buffer, _encoding, done) {
      try {
        process.write(fd, chunk);
      } catch (error) {
        if (error instanceof FileFailure) return done(networkError(error.code, 'write'));
        throw error;
      }
      done();
    },
    // As in Node, standard output and standard error cannot be closed.
    destroy(error, done) {
      done(error);
      (this as unknown as { _undestroy(): void })._undestroy();
    },
  });
  return Object.assign(stream, { fd, _isStdio: true, ref: () => stream, unref: () => stream });
}

function emptyInput(): Readable {
  const stream: Readable = new Readable({ read: () => void stream.push(null) });
  return Object.assign(stream, { fd: 0, ref: () => stream, unref: () => stream });
}

function exitCodeOf(given: unknown): number | undefined {
  if (given === undefined || given === null) return undefined;
  const code =
    typeof given === 'string' && given !== '' && !Number.isNaN(Number(given)) ? Number(given) : given;
  checkInteger('code', code);
  return code;
}

/** Ends the process without the event `exit`. */
function endAtOnce(stop: (process: Process) => void): void {
  stop(current());
  current().step();
}

function setUncaughtExceptionCaptureCallback(callback: ((error: unknown) => void) | null): void {
  const process = current();
  if (callback === null) return (process.capture = undefined);
  checkType('fn', 'function', callback);
  if (process.capture !== undefined)
    throw coded(Error, 'ERR_UNCAUGHT_EXCEPTION_CAPTURE_ALREADY_SET', 'A capture callback is already active');
  process.capture = (error) => (callback(error), true);
}

function loadEnvFile(path = '.env'): void {
  const text = own().getBuiltinModule('fs').readFileSync(path, 'utf8');
  for (const [name, value] of Object.entries(parseEnv(text))) own().env[name] ??= value as string;
}

/** `process.finalization`. Nothing is garbage-collected in a run, so every callback is called. */
function finalization(): Module {
  const dropped = new WeakSet<object>();
  const at =
    (event: 'exit' | 'beforeExit') => (target: object, callback: (target: object, event: string) => void) => {
      dropped.delete(target);
      current().emitter.once(event, () => dropped.has(target) || callback(target, event));
    };
  return {
    register: at('exit'),
    registerBeforeExit: at('beforeExit'),
    unregister: (target: object) => void dropped.add(target),
  };
}

const members = classified('process', 'ref unref', () => ({
  ...processFacts(),
  dlopen: (module: { exports: unknown }, path: string) =>
    loaders.get(current())?.addons.open(module, posix.resolve(current().cwd, path), ''),
  ...refused('process', 'execve', 'Run the other program on a host of its own.'),
  domain: null,
  _exiting: false,
  sourceMapsEnabled: false,
  setSourceMapsEnabled: (sourceMapsEnabled: boolean) => void Object.assign(own(), { sourceMapsEnabled }),
  nextTick,
  hrtime,
  emitWarning,
  kill,
  loadEnvFile,
  assert: assert.ok,
  cwd: () => current().cwd,
  chdir,
  umask,
  exit: (code: unknown = own().exitCode) => current().exit(exitCodeOf(code) ?? 0),
  reallyExit: (code = 0) => endAtOnce((running) => running.stopWithCode(code)),
  abort: () => endAtOnce((running) => running.stopBySignal('SIGABRT')),
  setUncaughtExceptionCaptureCallback,
  addUncaughtExceptionCaptureCallback(callback: (error: unknown) => unknown) {
    checkType('fn', 'function', callback);
    current().addedCaptures.unshift(callback);
  },
  hasUncaughtExceptionCaptureCallback: () => current().capture !== undefined,
  openStdin: () => own().stdin.resume(),
  _rawDebug: (...args: unknown[]) => current().log(format(...args)),
}));

let common: Module | undefined;

export function processObject(process: Process, env: Environment, argv: readonly string[]): Module {
  const { emitter } = process;
  if (common === undefined)
    share(
      (common = Object.fromEntries(
        Object.entries(members()).filter(([key]) => !OF_THE_REAL_START.test(key)),
      )),
    );
  Object.assign(emitter, common, {
    env: createEnvironment(env),
    argv: [common['execPath'], ...argv],
    execArgv: [],
    pid: process.pid,
    [Symbol.toStringTag]: 'process',
  });
  let exitCode: number | undefined;
  Object.defineProperty(emitter, 'exitCode', {
    get: () => exitCode,
    set(code) {
      exitCode = exitCodeOf(code);
    },
  });
  emitter.on('warning', (warning) => printWarning(process, warning)).on('newListener', checkCatchable);
  return withLazy(emitter as unknown as Module, {
    ...FACT_OBJECTS,
    ...('finalization' in realProcess && { finalization }),
    stdin: emptyInput,
    stdout: () => output(process, 1),
    stderr: () => output(process, 2),
  });
}
