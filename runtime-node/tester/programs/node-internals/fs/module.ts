/** Makes `fs` for one process: Node's own code over the simulated binding, with stand-ins for the other internals that it imports. */

import { EventEmitter } from 'node:events';
import { openAsBlob } from 'node:fs';
import { posix } from 'node:path';
import { ReadableStream } from 'node:stream/web';
import { ERRORS } from '../../kernel/basics.js';
import { coded } from '../../node/arguments.js';
import { current, outside, type Process } from '../../node/process.js';
import type { Module } from '../../node/refusing.js';
import { assume, imitation, PURE_INTERNALS, reachesOutside, withReplaced } from '../imitation.js';
import { internals } from '../internals.js';
import { optionsModule, transferModule } from '../stand-ins.js';
import { fileBinding, folderBinding, readWhole } from './binding.js';
import { JOBS } from './jobs.js';
import { evaluate, once, realModule, type Registry } from '../evaluate.js';
import { kUsePromises } from './requests.js';
import type { Path } from './values.js';
import { FSEvent } from './watchers.js';

const OF_FS = /^(fs$|fs\/|internal\/fs\/|internal\/streams\/fast-utf8-stream$)/;
const STATELESS = [
  'internal/fs/utils',
  'internal/fs/watchers',
  'internal/fs/dir',
  'internal/fs/read/context',
];
const CHUNK_BYTES = 2 ** 16;

/** A web stream that reads from a file handle. It replaces the one that Node 20 creates in native code. */
function streamOfHandle(
  { fd }: { fd: number },
  _strategy: unknown,
  { ondone }: { ondone: () => void },
): ReadableStream {
  return new ReadableStream({
    cancel: ondone,
    async pull(controller) {
      const bytes = new Uint8Array(CHUNK_BYTES);
      const count = (await fileBinding.read(fd, bytes, 0, bytes.length, -1, kUsePromises)) as number;
      if (count > 0) return controller.enqueue(bytes.buffer.slice(0, count));
      controller.close();
      ondone();
    },
  });
}

/**
 * Whether this Node's `openAsBlob` hides the error of `stat` behind a TypeError; newer versions do not. The probed path never
 * exists, because it is below a file.
 */
function hidesCauseOfBlob(): boolean {
  try {
    void openAsBlob(`${process.execPath}/none`);
    return false;
  } catch (error) {
    return error instanceof TypeError;
  }
}

function blobOf(path: Path, options: { type: string }): Blob {
  if (!fileBinding.existsSync(path) && outside(hidesCauseOfBlob))
    throw coded(TypeError, 'ERR_INVALID_ARG_VALUE', 'Unable to open file as blob');
  fileBinding.stat(path, false, undefined);
  return new Blob([new Uint8Array(readWhole(path))], options);
}

const replacing = (members: Module) => (id: string) => withReplaced(id, realModule(id), members);
const imitating = (members: Module) => (id: string) => imitation(id, realModule(id), members);

const STAND_INS: Readonly<Record<string, (id: string) => unknown>> = {
  path: () => posix,
  fs: () => new Proxy({}, { get: (_, key: string) => current().local(ownModule).fs?.[key] }),
  'internal/blob': imitating({ createBlobFromFilePath: blobOf }),
  'internal/options': optionsModule,
  'internal/process/permission': imitating({ isEnabled: () => false }),
  'internal/event_target': replacing({ 'EventEmitterMixin?': () => EventEmitter }),
  'internal/worker/js_transferable': transferModule,
  'internal/async_hooks': replacing({
    defaultTriggerAsyncIdScope: (_id: number, call: (...args: unknown[]) => void, ...args: unknown[]) =>
      call(...args),
  }),
  'internal/webstreams/adapters': imitating({ newReadableStreamFromStreamBase: streamOfHandle }),
  // Turn off the warnings that Node gives only once per process: they would make the first run differ from later ones.
  'internal/util': replacing({
    defineLazyProperties(target: Module, id: string, keys: readonly string[]) {
      for (const key of keys) target[key] = (common.require(id) as Module)[key];
    },
    'isWindows?': false,
    'isMacOS?': false,
    deprecate: (call: unknown) => call,
    emitExperimentalWarning: () => undefined,
    'sleep?': () => undefined,
  }),
};

const IMITATED: Readonly<Record<string, Module>> = {
  fs: { ...fileBinding, ...JOBS },
  fs_dir: folderBinding,
  fs_event_wrap: { FSEvent },
  uv: { UV_ENOENT: -ERRORS.ENOENT[0], UV_ENOSPC: -ERRORS.ENOSPC[0] },
};

const isEvaluated = once(
  (id) => OF_FS.test(id) || (!(id in STAND_INS) && !PURE_INTERNALS.test(id) && reachesOutside(id)),
);
const sharedModule = once((id) => STAND_INS[id]?.(id) ?? realModule(id));

const ownModule = (): { fs?: Module } => ({});

/** The registry of the stateless modules. They are evaluated only once, which makes a start cheaper. */
const common: Registry = {
  loaded: new Map(),
  binding: once((name) => imitation(name, internals().internalBinding(name), IMITATED[name] ?? {})),
  emitWarning: () => undefined,
  require(id) {
    if (STATELESS.includes(id)) return common.loaded.get(id)?.exports ?? outside(() => evaluate(id, common));
    assume(id === 'fs' || !isEvaluated(id), `the parts of fs that keep no state do not import ${id}`);
    return sharedModule(id);
  },
};

/** @param builtIn returns the other modules of the process. */
export function createFileModule(process: Process, builtIn: (name: string) => unknown): unknown {
  const own: Registry = {
    loaded: new Map(),
    require,
    binding: common.binding,
    emitWarning: (...args) => (builtIn('process') as Pick<Registry, 'emitWarning'>).emitWarning(...args),
  };
  function require(id: string): unknown {
    if (isEvaluated(id) && !STATELESS.includes(id)) return evaluate(id, own);
    if (id === 'timers') return builtIn(id);
    return common.require(id);
  }
  const module = require('fs') as Module;
  process.local(ownModule).fs ??= module;
  return module;
}
