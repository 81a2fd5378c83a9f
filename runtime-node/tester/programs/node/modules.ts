/** The built-in modules as a program sees them. Each is pure, or simulated, or refuses its calls by name. Importing one is always allowed. */

import { CHILD_MODULES } from '../node-internals/children/modules.js';
import { asyncHooksModule } from './builtins/async-hooks.js';
import { diagnosticsModule } from '../node-internals/diagnostics.js';
import { domainModule } from './builtins/domain.js';
import { osModule } from './builtins/machine.js';
import { performanceModule } from './builtins/performance.js';
import { PURE_MODULES } from './builtins/pure-modules.js';
import { objectUrls, SimulatedFile } from './builtins/shared-members.js';
import { TOOL_MODULES } from './builtins/tool-modules.js';
import { utilModule } from './builtins/util.js';
import { zlibModule } from '../node-internals/zlib.js';
import { consoleOf } from './console.js';
import { cryptoModule } from './crypto.js';
import { FILE_MODULES } from './file-modules.js';
import { LOADER_MODULES } from './loader-modules.js';
import { NETWORK_MODULES } from './network-modules.js';
import { share, shareFunctions } from './patches.js';
import { current, outside, type Process } from './process.js';
import { classified, real, refusal, refused, refusing, type Module, type Modules } from './refusing.js';
import { timerPromises, timers } from './timers.js';

const timersModule = classified('timers', '', () => ({
  ...refused('timers', 'active _unrefActive enroll unenroll', 'Node has removed it. Use setTimeout.'),
  ...timers,
}));

const bufferModule = classified(
  'buffer',
  'Buffer Blob transcode isUtf8 isAscii isLatin1 atob btoa INSPECT_MAX_BYTES',
  () => ({
    File: SimulatedFile,
    SlowBuffer: Object.assign(
      function (size: number) {
        return Buffer.alloc(size);
      },
      { prototype: Object.create(Buffer.prototype as object) as object },
    ),
    resolveObjectURL: (url: unknown) => current().local(objectUrls).get(String(url)),
  }),
);

/** A legacy module name for a part of a public module. It has only the members that the public one has too. */
function partOf(whole: string, names: string): Modules {
  const part =
    (name: string): Modules[string] =>
    (_, require) => {
      const members = require(whole) as Module;
      const member = (key: string, value: unknown): unknown =>
        members[key] ??
        (typeof value === 'function' ? refusal(`${name}.${key}`, `Use node:${whole}.`) : value);
      return Object.fromEntries(
        Object.entries(refusing(name)).map(([key, value]) => [key, member(key, value)]),
      );
    };
  return Object.fromEntries(names.split(' ').map((name) => [name, part(name)]));
}

const MODULES: Modules = {
  ...PURE_MODULES,
  ...TOOL_MODULES,
  ...partOf('http', '_http_agent _http_client _http_server'),
  ...partOf('tls', '_tls_common _tls_wrap'),
  _stream_wrap: () => {
    const StreamWrap = refusal('_stream_wrap.StreamWrap', 'Use node:stream.');
    return Object.assign(StreamWrap, { StreamWrap });
  },
  ...NETWORK_MODULES,
  ...FILE_MODULES,
  ...LOADER_MODULES,
  ...CHILD_MODULES,
  async_hooks: asyncHooksModule,
  buffer: bufferModule,
  console: (process) => process.local(consoleOf),
  crypto: cryptoModule,
  diagnostics_channel: diagnosticsModule,
  domain: domainModule,
  os: osModule,
  perf_hooks: performanceModule,
  sys: (_, require) => require('util'),
  timers: (_, require) => ({ ...timersModule(), promises: require('timers/promises') }),
  'timers/promises': () => ({
    ...refusing('timers/promises'),
    ...timerPromises,
    scheduler: { ...timerPromises.scheduler },
  }),
  util: utilModule,
  zlib: zlibModule,
};

/** @param own modules that the caller has made: `process` and `console`. */
export function createModuleLoader(process: Process, own: Readonly<Module>): (name: string) => unknown {
  const loaded = new Map<string, unknown>(Object.entries(own));
  loaded.forEach((module, name) => withSharedParts(name, module));
  function require(id: string): unknown {
    const name = id.replace(/^node:/, '');
    if (!loaded.has(name))
      loaded.set(name, withSharedParts(name, MODULES[name]?.(process, require) ?? { ...refusing(name) }));
    return loaded.get(name);
  }
  return require;
}

const examined = new Set<string>();

/** Marks the parts of a built-in module that it shares with other processes. */
function withSharedParts(name: string, module: unknown): unknown {
  if (examined.has(name)) return module;
  examined.add(name);
  // Do not load the real `domain`, `repl` or `trace_events`: that would change the real process, or fail in a worker thread.
  const original = /(domain|repl|trace_events)$/.test(name) ? {} : outside(() => real(`node:${name}`));
  if (module === original) share(module);
  for (const [key, { value }] of Object.entries(Object.getOwnPropertyDescriptors(module)))
    if (value === Object.getOwnPropertyDescriptor(original, key)?.value) share(value);
    // Skip `module` and the modules for child processes, whose functions each process has for itself. Sharing the class `Module`
    // would also share everything that the program has loaded.
    else if (name !== 'module' && !(name in CHILD_MODULES)) shareFunctions(value);
  return module;
}
