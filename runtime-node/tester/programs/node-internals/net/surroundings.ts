/** Replacements for the modules and globals of Node's network code that have real time, randomness, flags or state. */

import realProcess from 'node:process';
import { SimulatedDate } from '../../node/builtins/date.js';
import { SimulatedFile } from '../../node/builtins/shared-members.js';
import { current, currentIfAny } from '../../node/process.js';
import type { Module } from '../../node/refusing.js';
import { STRONG_REFERENCES } from '../../node/strong-references.js';
import { nextTick, queueJob, sinceStart, timers } from '../../node/timers.js';
import { imitation, withReplaced } from '../imitation.js';
import { internals } from '../internals.js';
import { forwarded, ownModule, Variable, view } from '../per-process.js';
import { optionsModule, transferModule } from '../stand-ins.js';
import { ParserList } from './http-parser.js';

type Call = (...args: unknown[]) => unknown;
type Replacement = (id: string, real: () => Module) => unknown;

const nothing = (): undefined => undefined;
const emitWarning = forwarded('process', 'emitWarning')['emitWarning'] as Call;

const NO_WORKER = { isPrimary: true, isWorker: false };

const performance = { now: () => sinceStart(), markResourceTiming: nothing };

/**
 * The one mask of all WebSocket frames. undici takes masks from a buffer of random bytes; with a fixed mask, its position in that
 * buffer cannot change a run.
 */
const MASK = Buffer.from([0x37, 0xfa, 0x21, 0x3d]);

/** Replaces only these members of a module, whose others have no side effects. */
const replacing =
  (members: () => Module): Replacement =>
  (id, real) =>
    withReplaced(id, real(), members());
/** Replaces a module whose functions use the real system. Only those that match `pure` stay real. */
const imitating =
  (members: Module, pure?: RegExp): Replacement =>
  (id, real) =>
    imitation(id, real(), members, pure);

const REPLACED: Readonly<Record<string, Replacement>> = {
  timers: () => timers,
  'internal/timers': imitating(
    {
      setUnrefTimeout: (callback: Call, ms: number) => timers.setTimeout(callback, ms).unref(),
      'reuseOrCreateUnrefTimeout?': (_cleared: unknown, callback: Call, ms: number, argument: unknown) =>
        timers.setTimeout(callback, ms, argument).unref(),
    },
    /^getTimerDuration$/,
  ),
  'internal/process/task_queues': imitating({ queueMicrotask: queueJob }),
  'internal/options': optionsModule,
  'internal/perf/observe': imitating({ hasObserver: () => false }),
  'internal/util': replacing(() => ({
    'isWindows?': false,
    deprecate,
    'deprecateProperty?': () => nothing,
    guessHandleType: refuseDescriptor,
  })),
  'internal/util/debuglog': replacing(() => ({ debuglog: () => nothing })),
  'internal/fs/promises': imitating({
    FileHandle: { [Symbol.hasInstance]: isFileHandle, isFileHandle },
  }),
  'internal/worker/js_transferable': transferModule,
  'internal/freelist': () => ParserList,
  util: replacing(() => ({ debuglog: () => nothing })),
  buffer: replacing(() => ({ ...forwarded('buffer', 'resolveObjectURL'), File: SimulatedFile })),
  cluster: () =>
    view(
      () => (current().isChild ? ownModule('cluster') : NO_WORKER),
      () => NO_WORKER,
    ),
  perf_hooks: () => ({ performance }),
  diagnostics_channel: imitating({
    channel: channelOf('channel'),
    tracingChannel: channelOf('tracingChannel'),
  }),
  fs: () =>
    view(
      () => ownModule('fs'),
      () => ({}),
    ),
  zlib: (id, real) =>
    view(
      () => ownModule('zlib'),
      () => withReplaced(id, real(), forwarded('zlib', 'createInflateRaw')),
    ),
  crypto: replacing(() => ({
    ...forwarded('crypto', 'randomInt randomBytes'),
    randomFillSync: (buffer: Buffer) => buffer.fill(MASK),
  })),
};

export function replacedModule(id: string): unknown {
  return REPLACED[id]?.(id, () => internals().requireBuiltin(id));
}

function isFileHandle(value?: Module): boolean {
  return typeof value?.['fd'] === 'number';
}

function refuseDescriptor(): never {
  return current().refuse(
    'the option `fd` of a socket',
    'A simulated process inherits no sockets. Use a port or a path.',
  );
}

/** Warns once in each process. */
function deprecate(call: Call, message: string, code: string): Call {
  const hasWarned = new Variable(() => false);
  return function (this: unknown, ...args) {
    if (!hasWarned.value && currentIfAny() !== undefined) emitWarning(message, 'DeprecationWarning', code);
    hasWarned.value = true;
    return call.apply(this, args);
  };
}

function channelOf(kind: string): (name: string) => object {
  return (name) => {
    const make = (): Module => (ownModule('diagnostics_channel')[kind] as Call)(name) as Module;
    return new Proxy(
      {},
      {
        get(_, key: string) {
          const channel = currentIfAny()?.local(make);
          const member = channel?.[key];
          return typeof member === 'function' ? (member as Call).bind(channel) : member;
        },
      },
    );
  };
}

export function globalsOfNodeCode(isUndici: boolean): Module {
  const { version, versions, features } = realProcess;
  const process = {
    version,
    versions,
    features,
    platform: 'linux',
    arch: 'x64',
    argv: [],
    env: view(
      () => ownModule('process')['env'] as object,
      () => ({}),
    ),
    nextTick,
    emitWarning: (...args: unknown[]) => currentIfAny() && emitWarning(...args),
  };
  if (isUndici) return { process, ...globalsOfUndici() };
  const DateNow = (): number => current().kernel.now.wall;
  return {
    process,
    primordials: withReplaced('primordials', internals().primordials, { Date: SimulatedDate, DateNow }),
  };
}

function globalsOfUndici(): Module {
  return {
    ...timers,
    queueMicrotask: queueJob,
    performance,
    globalThis: globalObject(),
    global: {},
    File: SimulatedFile,
    WebAssembly: webAssembly(),
    ...STRONG_REFERENCES,
  };
}

/** undici keeps its dispatcher under a symbol of the global object, where the package `undici` can replace it. */
function globalObject(): object {
  return new Proxy<Record<PropertyKey, unknown>>(
    {},
    {
      get(atLoad, key): unknown {
        if (typeof key === 'string') return key === 'File' ? SimulatedFile : Reflect.get(globalThis, key);
        const first = atLoad[key] as object | undefined;
        if (currentIfAny() === undefined) return first;
        if (first !== undefined && Reflect.get(globalThis, key) === undefined) giveDispatchers(atLoad, first);
        return Reflect.get(globalThis, key);
      },
      defineProperty: (atLoad, key, descriptor) =>
        currentIfAny() === undefined
          ? Reflect.defineProperty(atLoad, key, descriptor)
          : Reflect.set(globalThis, key, descriptor.value),
    },
  );
}

/**
 * Gives the process its own dispatcher under each global symbol that versions of undici use. Each holds the same dispatcher, or a
 * wrapper of it.
 */
function giveDispatchers(atLoad: Readonly<Record<PropertyKey, unknown>>, first: object): void {
  const own: unknown = Reflect.construct(first.constructor, []);
  for (const key of Object.getOwnPropertySymbols(atLoad)) {
    const other = atLoad[key] as object;
    if (Reflect.get(globalThis, key) === undefined)
      Reflect.set(globalThis, key, other === first ? own : Reflect.construct(other.constructor, [own]));
  }
}

interface Wasm {
  readonly Module: new (bytes: unknown) => object;
  readonly Instance: new (module: object, imports: unknown) => object;
}

/** undici's parser is compiled only once, and synchronously. Each process has its own instance. */
function webAssembly(): Module {
  const { Module: Compiled, Instance } = Reflect.get(globalThis, 'WebAssembly') as Wasm;
  let parser: object | undefined;
  function compile(bytes: unknown): object {
    return (parser ??= new Compiled(bytes));
  }
  return {
    Module: compile,
    Instance,
    compile,
    instantiate: (module: object, imports: unknown) => new Instance(module, imports),
  };
}
