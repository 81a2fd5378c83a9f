/** The global object of a process. A bundle takes its replaced members as parameters, so the real global object stays as it is. */

import { Readable, Writable } from 'node:stream';
import { format, inspect } from 'node:util';
import { SINK, type FactSink } from '../../facts/facts.js';
import { fileError } from '../kernel/basics.js';
import { webCrypto } from './crypto.js';
import { fetch } from './fetch.js';
import { createModuleLoader, GENERAL_REMEDY, performanceOf, refusing } from './modules.js';
import { current, type Process } from './process.js';
import { hrtime, nextTick, queueJob, SimulatedDate, sinceStart, timeoutSignal, timers } from './timers.js';

type Members = Record<string | symbol, unknown>;

export interface Invocation {
  readonly env: Readonly<Record<string, string>>;
  readonly argv: readonly string[];
  /** Modules that all processes share, by path. */
  readonly shared: Readonly<Record<string, unknown>>;
}

/** Globals without input, output, time or chance. */
const PURE =
  `AbortController AggregateError Array ArrayBuffer AsyncDisposableStack Atomics BigInt BigInt64Array BigUint64Array Blob Boolean Buffer
  ByteLengthQueuingStrategy CountQueuingStrategy CustomEvent DataView DisposableStack DOMException Error EvalError Event EventTarget File Float32Array
  Float64Array FormData Function Headers Infinity Int16Array Int32Array Int8Array Intl Iterator JSON Map Math MessageEvent MessagePort NaN Number Object
  Promise Proxy RangeError ReadableStream ReadableStreamDefaultReader ReferenceError Reflect RegExp Request Response Set SharedArrayBuffer String
  SuppressedError Symbol SyntaxError TextDecoder TextDecoderStream TextEncoder TextEncoderStream TransformStream TypeError Uint16Array Uint32Array
  Uint8Array Uint8ClampedArray URIError URL URLSearchParams WeakMap WeakSet WritableStream atob btoa decodeURI decodeURIComponent encodeURI
  encodeURIComponent escape eval isFinite isNaN parseFloat parseInt structuredClone unescape`.split(/\s+/);

/** These work through other threads. */
const REFUSED = [
  'MessageChannel',
  'BroadcastChannel',
  'CompressionStream',
  'DecompressionStream',
  'EventSource',
  'PerformanceObserver',
];

interface Wasm {
  readonly Module: new (bytes: unknown) => object;
  readonly Instance: new (module: object, imports: unknown) => object;
}
const wasm = (globalThis as unknown as { readonly WebAssembly: Wasm }).WebAssembly;

const REPLACED: Members = {
  ...timers,
  ...Object.fromEntries(
    REFUSED.map((name) => [
      name,
      function () {
        current().refuse(name, GENERAL_REMEDY);
      },
    ]),
  ),
  queueMicrotask: queueJob,
  Date: SimulatedDate,
  crypto: webCrypto,
  navigator: undefined,
  // The real functions finish on another thread.
  WebAssembly: Object.assign(Object.create(wasm) as object, {
    compile: (bytes: unknown) => Promise.resolve().then(() => new wasm.Module(bytes)),
    instantiate: (source: unknown, imports: unknown) =>
      Promise.resolve().then(() => {
        const module = source instanceof wasm.Module ? source : new wasm.Module(source);
        const instance = new wasm.Instance(module, imports);
        return module === source ? instance : { module, instance };
      }),
  }),
  // The garbage collector must decide nothing.
  WeakRef: class {
    readonly #target: unknown;
    constructor(target: unknown) {
      this.#target = target;
    }
    deref(): unknown {
      return this.#target;
    }
  },
  FinalizationRegistry: class {
    register(): void {}
    unregister(): void {}
  },
};

export const GLOBAL_NAMES: readonly string[] = [
  ...Object.keys(REPLACED),
  'performance',
  'process',
  'console',
  'globalThis',
  'global',
];

const anySignal = AbortSignal.any.bind(AbortSignal);

/** What the guards put in place of the members of `AbortSignal`. */
export const SIGNALS = {
  timeout: timeoutSignal,
  /** Node holds the combined signal weakly. */
  any(signals: AbortSignal[]): AbortSignal {
    const combined = anySignal(signals);
    for (const signal of signals) kept.set(signal, [combined, kept.get(signal)]);
    return combined;
  },
};
const kept = new WeakMap<AbortSignal, unknown>();

let inherited: Members | undefined;

/** Symbols of the real global object stay hidden: under one of them Node keeps the dispatcher of its `fetch`, which has real sockets. */
export function inheritedGlobals(): Members {
  const real = globalThis as Members;
  return (inherited ??= {
    ...Object.fromEntries(PURE.filter((name) => name in real).map((name) => [name, real[name]])),
    ...REPLACED,
    AbortSignal,
    fetch,
  });
}

export function createGlobals(
  process: Process,
  { env, argv, shared }: Invocation,
): { globals: Members; require: (name: string) => unknown } {
  const own = { process: processObject(process, env, argv), console: consoleOf(process) };
  const require = createModuleLoader(process, { ...shared, ...own });
  own.process['getBuiltinModule'] = require;
  const globals = Object.assign(Object.create(inheritedGlobals()) as Members, own, {
    performance: process.local(performanceOf),
    [SINK]: sinkOf(process),
  });
  globals['globalThis'] = globals['global'] = globals;
  return { globals, require };
}

function sinkOf(process: Process): FactSink {
  let calls = 0;
  return {
    note(fact) {
      if (typeof fact !== 'object' || fact === null)
        throw new TypeError(`note takes an object, such as { type: 'done' }, but got ${inspect(fact)}`);
      process.notify({ type: 'Fact', fact: structuredClone(fact) as Members });
    },
    reach: (goal) => process.notify({ type: 'Reached', goal }),
    probe: (value) => void (process.end === undefined && process.kernel.probes.push(value)),
    invoke(input, key) {
      const call = (calls += 1);
      process.notify({ type: 'Invoked', call, key, input: structuredClone(input) });
      return (output) => process.notify({ type: 'Returned', call, output: structuredClone(output) });
    },
  };
}

function consoleOf(process: Process): Members {
  const print = (...args: unknown[]): void => process.log(format(...args));
  const ignore = (): void => undefined;
  return {
    ...Object.fromEntries(
      ['log', 'info', 'warn', 'error', 'debug', 'trace', 'dir', 'table', 'group'].map((name) => [
        name,
        print,
      ]),
    ),
    ...Object.fromEntries(
      ['groupEnd', 'time', 'timeEnd', 'timeLog', 'count', 'countReset', 'clear'].map((name) => [
        name,
        ignore,
      ]),
    ),
    assert: (holds: unknown, ...args: unknown[]) => void (holds || print('Assertion failed', ...args)),
    Console: console.Console,
  };
}

const PID = 100;
const emptyInput = (): Readable => Object.assign(Readable.from([]), { fd: 0, isTTY: false });

/** Signals that end a process which does not listen for them. */
export function deliverSignal(process: Process, signal: string): void {
  if (signal === 'SIGKILL' || process.emitter.listenerCount(signal) === 0) process.stop(signal, false);
  else process.post(() => process.emitter.emit(signal, signal));
}

function processObject(process: Process, env: Invocation['env'], argv: readonly string[]): Members {
  const output = (fd: number) => (): Writable =>
    Object.assign(
      new Writable({
        write(chunk: Buffer, _encoding, done) {
          process.log(chunk.toString());
          done();
        },
      }),
      { fd, isTTY: false },
    );
  const [stdout, stderr] = [output(1), output(2)];
  const memory = { rss: 0, heapTotal: 0, heapUsed: 0, external: 0, arrayBuffers: 0 };
  const members = Object.assign(
    process.emitter,
    refusing('process', /^(versions?|release|features)$/, () => globalThis.process),
    {
      platform: 'linux',
      arch: 'x64',
      title: 'node',
      pid: PID,
      ppid: 1,
      env: { ...env },
      argv: ['node', ...argv],
      argv0: 'node',
      execPath: 'node',
      execArgv: [],
      exitCode: undefined,
      send: undefined,
      channel: undefined,
      connected: undefined,
      domain: undefined,
      nextTick,
      hrtime,
      cwd: () => '/',
      umask: () => 0o22,
      getuid: () => 1_000,
      getgid: () => 1_000,
      uptime: () => sinceStart() / 1_000,
      memoryUsage: Object.assign(() => memory, { rss: () => 0 }),
      cpuUsage: () => ({ user: 0, system: 0 }),
      constrainedMemory: () => 0,
      emitWarning: (warning: unknown) => process.log(`Warning: ${String(warning)}`),
      exit: (code = process.emitter.exitCode) => process.exit(Number(code ?? 0)),
      kill(pid: number, signal: string | number = 'SIGTERM') {
        if (pid !== PID) throw fileError('ESRCH', 'kill');
        if (signal !== 0)
          deliverSignal(process, signal === 9 ? 'SIGKILL' : signal === 15 ? 'SIGTERM' : String(signal));
        return true;
      },
      [Symbol.toStringTag]: 'process',
    },
  );
  return Object.defineProperties(members as unknown as Members, {
    stdin: { get: () => process.local(emptyInput) },
    stdout: { get: () => process.local(stdout) },
    stderr: { get: () => process.local(stderr) },
  });
}
