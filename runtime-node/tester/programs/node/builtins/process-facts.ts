/** The fixed values that `process` reports about itself, its user and Node. */

import buffer from 'node:buffer';
import crypto from 'node:crypto';
import fs from 'node:fs';
import { builtinModules } from 'node:module';
import os from 'node:os';
import realProcess from 'node:process';
import util from 'node:util';
import zlib from 'node:zlib';
import { fileError } from '../../kernel/basics.js';
import { bindingOf } from '../../node-internals/net/bindings.js';
import { shareFunctions } from '../patches.js';
import { current, type Handle } from '../process.js';
import { refusal, type Module } from '../refusing.js';
import { sinceStart } from '../timers.js';
import { answering, doingNothing, EXEC_PATH, FREE_BYTES, MEMORY, USER_ID, zeros } from './machine.js';
import { PARENT_PID } from './signals.js';

/** Reports a fixed start-up cost, plus one percent of a core since the start. */
function cpuUsage(given?: NodeJS.CpuUsage | null): NodeJS.CpuUsage {
  const before = given ?? { user: 0, system: 0 };
  return { user: 30_000 + Math.floor(10 * sinceStart()) - before.user, system: 10_000 - before.system };
}

/** Makes `setuid` and similar calls. The user is not root, so it can only "change" to its own id. */
function becoming(call: string): (id: unknown) => void {
  return (id) => {
    if (call.endsWith('groups') || (id !== USER_ID && id !== 'node')) throw fileError('EPERM', call);
  };
}

/** The parser that the simulated `http` uses. */
function parserBinding(): object {
  const binding = bindingOf('http_parser');
  shareFunctions(binding);
  return Object.fromEntries(
    Object.entries(binding).map(([key, value]) => [key, Array.isArray(value) ? value.slice() : value]),
  );
}

const BINDINGS: Readonly<Record<string, () => object>> = {
  constants: () =>
    structuredClone({ os: os.constants, fs: fs.constants, crypto: crypto.constants, zlib: zlib.constants }),
  natives: () => Object.fromEntries(builtinModules.map((name) => [name, ''])),
  buffer: () => ({ kMaxLength: buffer.kMaxLength, kStringMaxLength: buffer.kStringMaxLength }),
  util: () => ({ ...util.types }),
  config: () => ({ hasIntl: true, hasOpenSSL: true, fipsMode: false }),
  http_parser: parserBinding,
  tty_wrap: () => answering({ isTTY: false, guessHandleType: 'PIPE' }),
  uv: () => ({
    errname: util.getSystemErrorName,
    getErrorMap: util.getSystemErrorMap,
    ...Object.fromEntries([...util.getSystemErrorMap()].map(([number, [name]]) => [`UV_${name}`, number])),
  }),
};

/**
 * `process.binding`. Old packages call it when they load, and seldom use the result. So the call succeeds, and only the use of a
 * member is refused.
 */
function binding(name: string): object {
  const get = (_: object, key: PropertyKey): unknown =>
    refusal(`process.binding('${name}').${String(key)}`, 'Use the public module.');
  return BINDINGS[name]?.() ?? new Proxy({}, { get });
}

const referenced = <Each extends Handle>(handles: Iterable<Each>): Each[] =>
  [...handles].filter((each) => each.hasRef());

function getActiveResourcesInfo(): string[] {
  const { handles, loop } = current();
  return [
    ...referenced(handles).map((handle) =>
      'resourceType' in handle ? String(handle.resourceType) : 'FSReqCallback',
    ),
    ...referenced(loop.lists.all()).map(() => 'Timeout'),
    ...referenced(loop.immediates).map(() => 'Immediate'),
  ];
}

/** The constants and functions of `process` that are the same for all simulated processes. */
export const processFacts = (): Module => ({
  platform: 'linux',
  arch: 'x64',
  title: 'node',

  ppid: PARENT_PID,
  argv0: 'node',
  execPath: EXEC_PATH,
  debugPort: 9_229,
  ...answering({
    getuid: USER_ID,
    geteuid: USER_ID,
    getgid: USER_ID,
    getegid: USER_ID,
    getgroups: [USER_ID],
    constrainedMemory: 0,
    availableMemory: FREE_BYTES,
    _getActiveRequests: [],
  }),
  ...Object.fromEntries(
    ['setuid', 'seteuid', 'setgid', 'setegid', 'setgroups', 'initgroups'].map((call) => [
      call,
      becoming(call),
    ]),
  ),
  uptime: () => sinceStart() / 1_000,
  memoryUsage: Object.assign(() => ({ ...MEMORY }), { rss: () => MEMORY.rss }),
  cpuUsage,
  threadCpuUsage: cpuUsage,
  resourceUsage: () => ({
    ...zeros(Object.keys(realProcess.resourceUsage()).join(' ')),
    userCPUTime: cpuUsage().user,
    systemCPUTime: cpuUsage().system,
    maxRSS: MEMORY.rss / 1_024,
  }),
  binding,
  getActiveResourcesInfo,
  _getActiveHandles: () =>
    referenced(current().handles).map((handle) => ('holder' in handle ? handle.holder : handle)),
  ...doingNothing('_debugEnd _startProfilerIdleNotifier _stopProfilerIdleNotifier'),
});

function getReport(): object {
  const { kernel, cwd } = current();
  const header = {
    processId: current().pid,
    cwd,
    host: kernel.name,
    nodejsVersion: realProcess.version,
    glibcVersionRuntime: '2.36',
    arch: 'x64',
    platform: 'linux',
    osName: 'Linux',
  };
  return {
    header,
    javascriptStack: {},
    javascriptHeap: {},
    nativeStack: [],
    resourceUsage: {},
    libuv: [],
    workers: [],
    sharedObjects: [],
  };
}

/** The members of `process` that are objects. Each process gets its own copy. */
export const FACT_OBJECTS: Readonly<Record<string, () => unknown>> = {
  versions: () => ({ ...realProcess.versions }),
  release: () => ({ ...realProcess.release }),
  // Always report TypeScript support, because our loader compiles it on every version of Node. Packages that load plugins check
  // this.
  features: () => ({
    ...realProcess.features,
    typescript: (Reflect.get(realProcess.features, 'typescript') as unknown) || 'transform',
  }),
  allowedNodeEnvironmentFlags: () => realProcess.allowedNodeEnvironmentFlags,
  config: () => ({
    target_defaults: {},
    variables: { host_arch: 'x64', target_arch: 'x64', napi_build_version: realProcess.versions['napi'] },
  }),
  moduleLoadList: () => [],
  report: () => ({
    getReport,
    writeReport: refusal('process.report.writeReport', 'Write the result of getReport to a file.'),
    directory: '',
    filename: '',
    signal: 'SIGUSR2',
    compact: false,
    excludeNetwork: false,
    reportOnFatalError: false,
    reportOnSignal: false,
    reportOnUncaughtException: false,
  }),
};
