/** The modules for inspecting Node. Monitoring functions do nothing, and those that reach outside are refused. */

import { EventEmitter } from 'node:events';
import { builtinModules } from 'node:module';
import v8 from 'node:v8';
import { coded } from '../arguments.js';
import { current } from '../process.js';
import { classified, GENERAL_REMEDY, refusal, refused, type Module, type Modules } from '../refusing.js';
import { wallClock } from '../timers.js';
import { promiseHooks } from './async-hooks.js';
import { answering, doingNothing, MEMORY, TOTAL_BYTES, zeros } from './machine.js';

const REAL_HEAP = 'It would look into the real process, which all hosts share.';
const NO_TESTS = 'Run the simulator from a test, and not a test in the simulator.';
const NUMBERS = 'Int8 Uint8 Int16 Uint16 Int32 Uint32 Int64 Uint64 Float32 Float64';

/** A module whose functions are all refused. */
const closed = (name: string, names: string, remedy: string, pure = ''): (() => Module) =>
  classified(name, pure, () => refused(name, names, remedy));

class GCProfiler {
  #startTime = 0;

  start(): void {
    this.#startTime = wallClock();
  }

  stop(): object {
    return { version: 1, startTime: this.#startTime, statistics: [], endTime: wallClock() };
  }
}

const v8Members = classified(
  'v8',
  '(Default)?(Serializer|Deserializer) serialize deserialize isStringOneByteRepresentation',
  () => ({
    ...refused(
      'v8',
      'getHeapSnapshot writeHeapSnapshot queryObjects startCpuProfile startHeapProfile',
      REAL_HEAP,
    ),
    ...doingNothing(
      'setFlagsFromString takeCoverage stopCoverage setHeapSnapshotNearHeapLimit setHeapProfileNearHeapLimit',
    ),
    ...answering({
      cachedDataVersionTag: 1,
      getHeapStatistics: {
        ...zeros(Object.keys(v8.getHeapStatistics()).join(' ')),
        total_heap_size: MEMORY.heapTotal,
        total_physical_size: MEMORY.heapTotal,
        total_available_size: TOTAL_BYTES - MEMORY.heapUsed,
        used_heap_size: MEMORY.heapUsed,
        heap_size_limit: TOTAL_BYTES,
        external_memory: MEMORY.external,
        number_of_native_contexts: 1,
      },
      getHeapSpaceStatistics: ['new', 'old', 'code', 'large_object'].map((name, _, { length }) => ({
        space_name: `${name}_space`,
        space_size: MEMORY.heapTotal / length,
        space_used_size: MEMORY.heapUsed / length,
        space_available_size: (MEMORY.heapTotal - MEMORY.heapUsed) / length,
        physical_space_size: MEMORY.heapTotal / length,
      })),
      getHeapCodeStatistics: zeros(
        'code_and_metadata_size bytecode_and_metadata_size external_script_source_size cpu_profiler_metadata_size',
      ),
      getCppHeapStatistics: {
        ...zeros('committed_size_bytes resident_size_bytes used_size_bytes'),
        space_statistics: [],
        type_names: [],
      },
    }),
    GCProfiler,
  }),
);

class Session extends EventEmitter {
  connect(): void {}
  connectToMainThread(): void {}
  disconnect(): void {}

  post(method: string): never {
    return current().refuse(`inspector.Session.prototype.post with ${method}`, REAL_HEAP);
  }
}

function inspectorModule(name: string): () => Module {
  const reporters = ['console', 'Network', 'NetworkResources', 'DOMStorage'];
  const members = classified(name, reporters.join(' '), () => ({
    ...refused(name, 'open waitForDebugger', 'Use `wavetank replay TRACE --inspect LINE`.'),
    ...doingNothing('close url'),
    Session,
  }));
  return () => {
    const module = members();
    for (const key of reporters)
      if (key in module) module[key] = doingNothing(Object.keys(module[key] as object).join(' '));
    return module;
  };
}

function traceEvents(): Module {
  const enabled = new Set<readonly string[]>();
  return {
    createTracing: ({ categories }: { categories: readonly string[] }) => ({
      categories: categories.join(','),
      enable: () => void enabled.add(categories),
      disable: () => void enabled.delete(categories),
      get enabled() {
        return enabled.has(categories);
      },
    }),
    getEnabledCategories: () =>
      enabled.size === 0 ? undefined : [...new Set([...enabled].flat())].sort().join(','),
  };
}

/**
 * A `tty` stream class that cannot be constructed. Its prototype has the colour queries, which packages call without an instance.
 */
function terminalClass(name: string): unknown {
  const Class = refusal(`tty.${name}`, 'A host has no terminal. Use process.stdin and process.stdout.');
  Object.assign(Class.prototype as object, answering({ hasColors: false, getColorDepth: 1 }));
  return Class;
}

function noAsset(): never {
  throw coded(
    Error,
    'ERR_NOT_IN_SINGLE_EXECUTABLE_APPLICATION',
    'The program is no single-executable application',
  );
}

const testMembers = closed(
  'test',
  'test it suite describe skip todo only expectFailure before after beforeEach afterEach run mock snapshot assert getTestContext',
  NO_TESTS,
);

export const TOOL_MODULES: Modules = {
  v8: () => ({ ...v8Members(), promiseHooks: promiseHooks(), startupSnapshot: { ...v8.startupSnapshot } }),
  inspector: inspectorModule('inspector'),
  'inspector/promises': inspectorModule('inspector/promises'),
  trace_events: traceEvents,
  tty: classified('tty', '', () => ({
    isatty: () => false,
    ReadStream: terminalClass('ReadStream'),
    WriteStream: terminalClass('WriteStream'),
  })),
  sea: classified('sea', '', () => ({
    isSea: () => false,
    getAsset: noAsset,
    getRawAsset: noAsset,
    getAssetAsBlob: noAsset,
    getAssetKeys: noAsset,
  })),
  test: () => Object.assign(refusal('test.test', NO_TESTS), testMembers()),
  'test/reporters': closed('test/reporters', 'dot junit spec tap lcov', NO_TESTS),
  // Loading the real versions of these two modules would change the real process, or print a warning.
  repl: () => ({
    ...Object.fromEntries(
      ['start', 'writer', 'REPLServer', 'Recoverable', 'isValidSyntax'].map((key) => [
        key,
        refusal(`repl.${key}`, GENERAL_REMEDY),
      ]),
    ),
    REPL_MODE_SLOPPY: Symbol('repl-sloppy'),
    REPL_MODE_STRICT: Symbol('repl-strict'),
    builtinModules: builtinModules.filter((name) => !name.startsWith('_')),
    _builtinLibs: builtinModules.filter((name) => !name.startsWith('_')),
  }),
  wasi: () => ({
    WASI: refusal('wasi.WASI', 'It uses real files and clocks. Use a WASI that is written in JavaScript.'),
  }),
  ffi: classified('ffi', 'types', () =>
    refused(
      'ffi',
      `DynamicLibrary dlopen dlclose dlsym exportArrayBuffer exportArrayBufferView exportString exportBuffer getCurrentEventLoop
      getRawPointer toString toArrayBuffer toBuffer ${NUMBERS.replace(/\w+/g, 'get$& set$&')}`,
      'Native code would use real files and clocks.',
    ),
  ),
  sqlite: closed(
    'sqlite',
    'Database DatabaseSync Statement StatementSync Session backup',
    'It uses real files, clocks and random numbers. Use the package better-sqlite3, which runs on the simulated disk.',
  ),
};
