/** The global object of a process. `run/real-globals.ts` shows its members on the real one while the process runs. */

import { isBuiltin } from 'node:module';
import { inspect } from 'node:util';
import type { Notice } from '../../../../sim/tester/processes/protocol.js';
import { SINK, type FactSink } from '../../facts.js';
import { NOTIFY } from '../outside/serving.js';
import { SimulatedDate, simulatedIntl } from './builtins/date.js';
import { structuredClone } from './builtins/environment.js';
import { PLAIN_REFLECT } from './builtins/language.js';
import { Navigator, navigatorOf } from './builtins/machine.js';
import { PERFORMANCE_CLASSES, performanceOf } from './builtins/performance.js';
import { WEB_STREAMS } from './builtins/pure-modules.js';
import { SimulatedFile } from './builtins/shared-members.js';
import { TEMPORAL } from './builtins/temporal.js';
import { createStorage, Storage } from './builtins/web-storage.js';
import { tableOf } from './children/table.js';
import { consoleOf } from './console.js';
import { webCryptoOf } from './crypto/web-crypto.js';
import { createModuleLoader } from './modules.js';
import { scopeOf } from '../node-internals/per-process.js';
import { NETWORK_GLOBALS } from './network-modules.js';
import { processObject } from './process-object.js';
import type { Process } from './process.js';
import { withLazy } from './refusing.js';
import { STRONG_REFERENCES } from './strong-references.js';
import { BroadcastChannel, MessageChannel, MessagePort } from './threads/ports.js';
import { queueJob, timeoutSignal, timers } from './timers.js';

type Members = Record<string | symbol, unknown>;

export interface Invocation {
  readonly env: Readonly<Record<string, string>>;
  readonly argv: readonly string[];
}

/** Globals without input, output, time or randomness. */
const PURE =
  `AbortController AggregateError Array ArrayBuffer AsyncDisposableStack Atomics BigInt BigInt64Array BigUint64Array Blob Boolean Buffer
  Crypto CryptoKey SubtleCrypto CustomEvent DataView DisposableStack DOMException Error EvalError Event EventTarget Float16Array Float32Array
  Float64Array FormData Function Headers Infinity Int16Array Int32Array Int8Array Iterator JSON Map Math MessageEvent NaN Number Object
  Promise Proxy QuotaExceededError RangeError ReferenceError RegExp Request Response Set SharedArrayBuffer String
  SuppressedError Symbol SyntaxError TextDecoder TextEncoder TypeError Uint16Array Uint32Array
  Uint8Array Uint8ClampedArray URIError URL URLSearchParams WeakMap WeakSet URLPattern atob btoa decodeURI decodeURIComponent encodeURI
  encodeURIComponent escape eval isFinite isNaN parseFloat parseInt unescape ${WEB_STREAMS}`.split(/\s+/);

interface Wasm {
  readonly Module: new (bytes: unknown) => object;
  readonly Instance: new (module: object, imports: unknown) => object;
}
const wasm = (globalThis as unknown as { readonly WebAssembly: Wasm }).WebAssembly;

const HAS_NAVIGATOR = 'Navigator' in globalThis;
const HAS_STORAGE = parseInt(process.versions.node) >= 25;

const compile = (bytes: unknown): Promise<object> => Promise.resolve().then(() => new wasm.Module(bytes));
const instantiate = (source: unknown, imports: unknown): Promise<object> =>
  Promise.resolve().then(() => {
    const module = source instanceof wasm.Module ? source : new wasm.Module(source);
    const instance = new wasm.Instance(module, imports);
    return module === source ? instance : { module, instance };
  });
const bodyOf = async (response: Promise<Response>): Promise<ArrayBuffer> => (await response).arrayBuffer();

const REPLACED: Members = {
  ...timers,
  BroadcastChannel,
  MessageChannel,
  MessagePort,
  queueMicrotask: queueJob,
  structuredClone,
  Date: SimulatedDate,
  Intl: simulatedIntl,
  File: SimulatedFile,
  Reflect: PLAIN_REFLECT,
  ...PERFORMANCE_CLASSES,
  ...(HAS_NAVIGATOR && { Navigator }),
  // Replace the asynchronous functions, because the real ones finish on another thread, outside simulated time.
  WebAssembly: Object.assign(Object.create(wasm) as object, {
    compile,
    instantiate,
    compileStreaming: (response: Promise<Response>) => bodyOf(response).then(compile),
    instantiateStreaming: async (response: Promise<Response>, imports: unknown) =>
      instantiate(await bodyOf(response), imports),
  }),
  ...STRONG_REFERENCES,
  ...TEMPORAL,
  ...(HAS_STORAGE && { Storage }),
};

const anySignal = AbortSignal.any.bind(AbortSignal);

/** The guards' replacements for the members of `AbortSignal`. */
export const SIGNALS = {
  timeout: timeoutSignal,
  /**
   * Keeps the combined signal alive as long as its sources. Node holds it weakly, so a run would depend on garbage collection.
   */
  any(signals: AbortSignal[]): AbortSignal {
    const combined = anySignal(signals);
    for (const signal of signals) kept.set(signal, [combined, kept.get(signal)]);
    return combined;
  },
};
const kept = new WeakMap<AbortSignal, unknown>();

let inherited: Members | undefined;

/** The globals that all processes inherit. Other globals of the real process are hidden. */
export function inheritedGlobals(): Members {
  const real = globalThis as Members;
  return (inherited ??= Object.defineProperties(
    {
      ...Object.fromEntries(PURE.filter((name) => name in real).map((name) => [name, real[name]])),
      ...REPLACED,
      AbortSignal,
    },
    NETWORK_GLOBALS,
  ));
}

export function createGlobals(
  process: Process,
  { env, argv }: Invocation,
): { globals: Members; require: (name: string) => unknown } {
  const own = { process: processObject(process, env, argv) };
  const require = createModuleLoader(process, own);
  process.local(scopeOf).require ??= require;
  own.process['getBuiltinModule'] = (id: string) => (isBuiltin(id) ? require(id) : undefined);
  const globals = Object.assign(Object.create(inheritedGlobals()) as Members, own, {
    [SINK]: sinkOf(process),
    [NOTIFY]: (notice: Notice) => process.notify(notice),
  });
  withLazy(globals, {
    console: () => process.local(consoleOf),
    performance: () => process.local(performanceOf),
    crypto: () => process.local(webCryptoOf),
    ...(HAS_NAVIGATOR && { navigator: navigatorOf }),
    ...(HAS_STORAGE && { sessionStorage: createStorage }),
  });
  return { globals, require };
}

const callCount = (): { value: number } => ({ value: 0 });

function sinkOf(process: Process): FactSink {
  return {
    note(fact) {
      if (typeof fact !== 'object' || fact === null)
        throw new TypeError(`note takes an object, such as { type: 'done' }, but got ${inspect(fact)}`);
      process.notify({ type: 'Fact', fact: structuredClone(fact) as Members });
    },
    reach: (goal) => process.notify({ type: 'Reached', goal }),
    probe: (value) => void (process.end === undefined && process.kernel.probe(value)),
    invoke(input, key) {
      const call = ((tableOf(process).main() ?? process).local(callCount).value += 1);
      process.notify({ type: 'Invoked', call, key, input: structuredClone(input) });
      return (output) => process.notify({ type: 'Returned', call, output: structuredClone(output) });
    },
  };
}
