/**
 * `child_process` and `cluster` are Node's own code over simulated handles. They keep much state in variables, so each process that asks
 * for them evaluates them anew.
 */

import { compileFunction } from 'node:vm';
import { PipeEnd } from '../../kernel/pipes.js';
import type { Child } from '../../node/children/child.js';
import { current, outside, type Process } from '../../node/process.js';
import { withLazy, type Module, type Modules } from '../../node/refusing.js';
import { assume, imitation, memberOf, PURE_INTERNALS, reachesOutside, sourceText } from '../imitation.js';
import { internals } from '../internals.js';
import { bindingOf } from '../net/bindings.js';
import { sharedExports } from '../net/node-code.js';
import { replacedModule } from '../net/surroundings.js';
import { ownModule, view } from '../per-process.js';
import { ChildPipe } from './pipe-handle.js';
import { PROCESS_FLAGS, ProcessHandle, spawnSync } from './process-handle.js';

type Call = (...args: unknown[]) => unknown;

const EVALUATED = /^(internal\/)?(child_process|cluster)(\/|$)/;
const OF_THE_PROCESS = /^(timers|path|diagnostics_channel|_http_common)$/;
/** These are loaded lazily, because most programs that use `child_process` pass no socket. */
const LAZY = /^(net|dgram)$/;
const PARAMETERS = ['exports', 'require', 'module', 'process', 'internalBinding', 'primordials'];

/** The real modules would look at the flags of the real process. */
const REPLACED: Readonly<Record<string, Module>> = {
  'internal/process/permission': { isEnabled: () => false },
  'internal/util/inspector': { isUsingInspector: () => false },
};

const BINDINGS: Readonly<Record<string, () => Module>> = {
  process_wrap: () =>
    imitation('process_wrap', internals().internalBinding('process_wrap'), {
      Process: class extends ProcessHandle {
        constructor() {
          super(connect);
        }
      },
      'constants?': PROCESS_FLAGS,
      'getEnvPairs?': envPairs,
    }),
  spawn_sync: () =>
    imitation('spawn_sync', internals().internalBinding('spawn_sync'), {
      spawn: (options: Parameters<typeof spawnSync>[0]) => spawnSync(options, connect),
    }),
  pipe_wrap: () => ({ ...bindingOf('pipe_wrap'), Pipe: ChildPipe }),
  ipc_serdes: () => internals().internalBinding('ipc_serdes'),
};

/** Node 26 passes `process.env`, and lists the variables itself if it gets nothing. Node 24 passes nothing, and needs the list. */
function envPairs(given?: object): string[] | undefined {
  if (given !== undefined) return undefined;
  return Object.entries((current().emitter as NodeJS.Process).env).map(([name, value]) => `${name}=${value}`);
}

const compiled = new Map<string, Call>();
const found = new Map<string, unknown>();

function once(key: string, find: () => unknown): unknown {
  if (!found.has(key)) outside(() => found.set(key, find()));
  return found.get(key);
}

function pureModule(id: string): Module {
  assume(
    id === 'internal/fs/utils' || PURE_INTERNALS.test(id) || !reachesOutside(id),
    `child_process and cluster do not need ${id}`,
  );
  return internals().requireBuiltin(id);
}

function compile(id: string): Call {
  const code = compileFunction(sourceText(id), PARAMETERS, { filename: `node:${id}` }) as Call;
  compiled.set(id, code);
  return code;
}

function requireOf(process: Process): (id: string) => Module {
  const loaded = new Map<string, { exports: Module }>();
  const binding = (name: string): unknown =>
    once(`binding ${name}`, () => BINDINGS[name]?.() ?? bindingOf(name));
  function require(id: string): Module {
    if (OF_THE_PROCESS.test(id)) return ownModule(id);
    if (LAZY.test(id))
      return view(
        () => ownModule(id),
        () => sharedExports(id),
      );
    if (id === 'internal/dgram') return sharedExports(id);
    if (!EVALUATED.test(id))
      return once(id, () => REPLACED[id] ?? replacedModule(id) ?? pureModule(id)) as Module;
    let module = loaded.get(id);
    if (module === undefined) {
      loaded.set(id, (module = { exports: {} }));
      const code = compiled.get(id) ?? outside(() => compile(id));
      code(module.exports, require, module, process.emitter, binding, internals().primordials);
    }
    return module.exports;
  }
  return require;
}

/** Sets up a child as Node does before it runs the entry file. */
function connect(child: Child): void {
  const require = child.local(requireOf);
  const { env } = child.emitter as NodeJS.Process;
  const [input] = child.streams;
  if (input === 'file' || input instanceof PipeEnd) withLazy(child.emitter, { stdin: () => inputOf(input) });
  if (env['NODE_CHANNEL_FD'] !== undefined && child.channel === undefined)
    child.refuse("'ipc' through a shell", 'Start Node itself, or begin the command line with "exec".');
  if (child.channel === undefined) return;
  const mode = env['NODE_CHANNEL_SERIALIZATION_MODE'] ?? 'json';
  delete env['NODE_CHANNEL_FD'];
  delete env['NODE_CHANNEL_SERIALIZATION_MODE'];
  (memberOf('child_process', require('child_process'), '_forkChild') as Call)(3, mode);
  if (env['NODE_UNIQUE_ID'] === undefined) return;
  (memberOf('cluster', require('cluster'), '_setupWorker') as Call)();
  delete env['NODE_UNIQUE_ID'];
}

function inputOf(input: 'file' | PipeEnd): object {
  if (input === 'file')
    return (ownModule('fs')['createReadStream'] as Call)(null, { fd: 0, autoClose: false }) as object;
  const handle = new ChildPipe().attach(input);
  const Socket = ownModule('net')['Socket'] as new (options: object) => NodeJS.Socket;
  const socket = new Socket({ handle, readable: true, writable: false, manualStart: true });
  // A paused standard input does not keep its process alive.
  socket.on('pause', () => {
    Object.assign(handle, { reading: false }).readStop();
    Object.assign(Reflect.get(socket, '_readableState') as object, { reading: false });
  });
  return Object.assign(socket, { fd: 0 });
}

export const CHILD_MODULES: Modules = {
  child_process: (process) => process.local(requireOf)('child_process'),
  cluster: (process) => process.local(requireOf)('cluster'),
};
