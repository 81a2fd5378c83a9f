/** The built-in modules as a program sees them. Each is pure, or simulated, or refuses its calls by name. Importing one is always allowed. */

import { AsyncLocalStorage } from 'node:async_hooks';
import { EventEmitter } from 'node:events';
import { createRequire, isBuiltin } from 'node:module';
import { isIP } from 'node:net';
import path from 'node:path';
import { Transform } from 'node:stream';
import util, { promisify } from 'node:util';
import zlib from 'node:zlib';
import { networkError } from '../kernel/basics.js';
import { addressOf, LOOPBACK_NAMES } from '../kernel/network.js';
import { PURE_CRYPTO, simulatedCrypto, withCallback } from './crypto.js';
import { DatagramSocket } from './dgram.js';
import { fileFunctions, filePromises } from './fs.js';
import { clientModule, HttpAgent, HttpsAgent } from './http-client.js';
import { current, type Process } from './process.js';
import { connectSecurely, HttpServer, HttpsServer, Server, TlsServer } from './servers.js';
import { connect, Socket } from './socket.js';
import { sinceStart, timerPromises, timers, wallClock } from './timers.js';

type Module = Record<string, unknown>;

const real = createRequire(import.meta.url) as (name: string) => Module;

const PURE = new Set(
  `assert assert/strict buffer constants diagnostics_channel events punycode querystring readline readline/promises stream stream/consumers stream/promises stream/web
  string_decoder url util/types`.split(/\s+/),
);

const REMEDIES: Readonly<Record<string, string>> = {
  child_process: 'Run the other program on a host of its own.',
  cluster: 'Run each worker on a host of its own.',
  worker_threads: 'Do the work on the main thread.',
  http2: 'Use HTTP/1.1.',
  zlib: 'Use a function that takes the whole data, such as zlib.gzip.',
};
export const GENERAL_REMEDY = 'Leave the call out when `process.env.WAVETANK` is set.';

const refusals = new Map<string, Module>();

/** A module with the constants of the real one, and those of its functions that are pure. All others fail the run. */
export function refusing(name: string, pure = /^$/, source = (): object => real(`node:${name}`)): Module {
  let module = refusals.get(name);
  if (module !== undefined) return module;
  module = {};
  const members = source() as Module;
  for (const [key, { value, enumerable }] of Object.entries(Object.getOwnPropertyDescriptors(members))) {
    if (enumerable !== true || key.startsWith('_') || (name === 'process' && key in EventEmitter.prototype))
      continue;
    if (key === 'constants' || pure.test(key)) module[key] = members[key];
    else if (value !== undefined && typeof value !== 'function' && typeof value !== 'object')
      module[key] = value;
    else {
      // Not an arrow function, because packages extend classes that they never use.
      module[key] = function () {
        current().refuse(`${name}.${key}`, REMEDIES[name] ?? GENERAL_REMEDY);
      };
    }
  }
  refusals.set(name, module);
  return module;
}

function lookUp(name: string, options?: { readonly all?: boolean }): unknown {
  const node = current().kernel.network.resolve(name);
  if (node === undefined && isIP(name) === 0)
    throw Object.assign(networkError('ENOTFOUND', 'getaddrinfo', name), { hostname: name });
  const address = isIP(name) > 0 ? name : LOOPBACK_NAMES.test(name) ? '127.0.0.1' : addressOf(node ?? 0);
  const found = { address, family: isIP(address) };
  return options?.all === true ? [found] : found;
}

const resolveName = withCallback((name: string, type: unknown = 'A') => {
  if (type !== 'A') current().refuse(`dns.resolve with ${util.inspect(type)}`, 'Use dns.lookup.');
  return [(lookUp(name) as { address: string }).address];
});
const dnsPromises = {
  lookup: promisify(withCallback(lookUp)),
  resolve: promisify(resolveName),
  resolve4: promisify(resolveName),
};

function lookup(...args: unknown[]): void {
  const done = args.pop() as (...results: unknown[]) => void;
  withCallback(lookUp)(...args, (error: unknown, found?: object) =>
    found === undefined || Array.isArray(found)
      ? done(error, found)
      : done(null, ...(Object.values(found) as unknown[])),
  );
}

Object.assign(lookup, { [promisify.custom]: dnsPromises.lookup });

/** Node keeps every storage in a list until it is disabled. */
class ProcessLocalStorage extends AsyncLocalStorage<unknown> {
  constructor(...args: []) {
    super(...args);
    current().usesAsyncContext = true;
    current().cleanups.add(() => this.disable());
  }
}

export const performanceOf = (): Module => ({
  now: sinceStart,
  timeOrigin: wallClock() - sinceStart(),
  eventLoopUtilization: () => ({ idle: 0, active: 0, utilization: 0 }),
  ...Object.fromEntries(
    ['mark', 'measure', 'clearMarks', 'clearMeasures', 'markResourceTiming'].map((name) => [
      name,
      () => undefined,
    ]),
  ),
  ...Object.fromEntries(
    ['getEntries', 'getEntriesByName', 'getEntriesByType', 'timerify'].map((name) => [
      name,
      () => current().refuse(`performance.${name}`, 'Use performance.now.'),
    ]),
  ),
});

const MEMORY_BYTES = 2 ** 32;
const COMPRESSIONS = [
  'gzip',
  'gunzip',
  'deflate',
  'inflate',
  'deflateRaw',
  'inflateRaw',
  'unzip',
  'brotliCompress',
  'brotliDecompress',
] as const;

/** Node's streams work on other threads. This one gives all its output at the end of its input. */
function compressingStream(name: (typeof COMPRESSIONS)[number], options?: object): Transform {
  const chunks: Buffer[] = [];
  const stream = new Transform({
    transform: (chunk: Buffer, _encoding, done) => (chunks.push(chunk), done()),
    flush: (done) => withCallback(zlib[`${name}Sync`])(Buffer.concat(chunks), options, done),
  });
  return Object.assign(stream, {
    flush: () => current().refuse('flush of a zlib stream', 'Switch compression off for streamed data.'),
    close: () => stream.destroy(),
  });
}

function server(Class: new (...args: never[]) => unknown): Module {
  return { Server: Class, createServer: (...args: never[]) => new Class(...args) };
}

function operatingSystem({ kernel }: Process): Module {
  const card = (address: string, internal: boolean): object[] => [
    { address, family: 'IPv4', internal, mac: '00:00:00:00:00:00' },
  ];
  const answers = {
    hostname: kernel.name,
    platform: 'linux',
    type: 'Linux',
    release: '6.0.0',
    arch: 'x64',
    endianness: 'LE',
    tmpdir: '/tmp',
    homedir: '/',
    availableParallelism: 1,
    cpus: [{ model: 'simulated', speed: 0, times: { user: 0, nice: 0, sys: 0, idle: 0, irq: 0 } }],
    loadavg: [0, 0, 0],
    totalmem: MEMORY_BYTES,
    freemem: MEMORY_BYTES,
    networkInterfaces: { lo: card('127.0.0.1', true), eth0: card(addressOf(kernel.network.node), false) },
  };
  return {
    ...refusing('os'),
    EOL: '\n',
    uptime: () => kernel.now.monotonic / 1_000,
    ...Object.fromEntries(Object.entries(answers).map(([name, answer]) => [name, () => answer])),
  };
}

/** The working directory of every program is the root. */
const paths: Module = {
  ...path.posix,
  resolve: (...parts: string[]) => path.posix.resolve('/', ...parts),
  relative: (from: string, to: string) =>
    path.posix.relative(path.posix.resolve('/', from), path.posix.resolve('/', to)),
};

/** Each process gets its own object, because packages patch modules. */
const SIMULATED: Readonly<Record<string, (process: Process, require: (name: string) => unknown) => unknown>> =
  {
    net: () => ({
      ...refusing('net', /^(isIP.*|BlockList|SocketAddress|getDefault.*)$/),
      ...server(Server),
      Socket,
      connect,
      createConnection: connect,
    }),
    dgram: () => ({
      Socket: DatagramSocket,
      createSocket: (...args: ConstructorParameters<typeof DatagramSocket>) => new DatagramSocket(...args),
    }),
    tls: () => ({
      ...refusing('tls'),
      ...server(TlsServer),
      TLSSocket: Socket,
      connect: connectSecurely,
      createSecureContext: () => ({}),
      checkServerIdentity: () => undefined,
      rootCertificates: [],
    }),
    http: () =>
      Object.assign(clientModule(HttpAgent), {
        ...Object.fromEntries(
          Object.entries(refusing('http', PURE_HTTP)).filter(([key]) => !CLIENT_NAMES.includes(key)),
        ),
        ...server(HttpServer),
      }),
    https: () => Object.assign(clientModule(HttpsAgent), server(HttpsServer)),
    dns: (_, require) => ({
      ...refusing('dns'),
      lookup,
      resolve: resolveName,
      resolve4: resolveName,
      setDefaultResultOrder: () => undefined,
      promises: require('dns/promises'),
    }),
    'dns/promises': () => ({ ...refusing('dns/promises'), ...dnsPromises }),
    timers: (_, require) => ({ ...timers, promises: require('timers/promises') }),
    'timers/promises': () => ({ ...timerPromises }),
    crypto: () => ({ ...refusing('crypto', PURE_CRYPTO), ...simulatedCrypto }),
    zlib: () => ({
      ...refusing('zlib', /Sync$|^crc32$|^codes$/),
      ...Object.fromEntries(COMPRESSIONS.map((name) => [name, withCallback(zlib[`${name}Sync`])])),
      ...Object.fromEntries(
        COMPRESSIONS.map((name) => [
          `create${name.replace(/^./, (first) => first.toUpperCase())}`,
          (options?: object) => compressingStream(name, options),
        ]),
      ),
    }),
    async_hooks: () => ({
      ...refusing('async_hooks', /^(AsyncResource|executionAsync.*|triggerAsyncId)$/),
      AsyncLocalStorage: ProcessLocalStorage,
    }),
    perf_hooks: (process) => ({
      ...refusing('perf_hooks', /^createHistogram$/),
      performance: process.local(performanceOf),
    }),
    fs: (_, require) => ({ ...refusing('fs'), ...fileFunctions, promises: require('fs/promises') }),
    'fs/promises': () => ({ ...refusing('fs/promises'), ...filePromises }),
    util: (_, require) => ({
      ...util,
      parseArgs: (config?: object) =>
        util.parseArgs({ args: (require('process') as NodeJS.Process).argv.slice(2), ...config }),
    }),
    os: operatingSystem,
    path: () => ({ ...paths, posix: paths }),
    'path/posix': () => paths,
    v8: () => ({
      ...refusing('v8', /^(de)?serialize$/),
      getHeapStatistics: () => ({ heap_size_limit: MEMORY_BYTES, used_heap_size: 0, total_heap_size: 0 }),
    }),
    worker_threads: () => ({
      ...refusing('worker_threads', /^markAs/),
      isMainThread: true,
      threadId: 0,
      parentPort: null,
      workerData: null,
    }),
    cluster: () => ({ ...refusing('cluster'), isPrimary: true, isMaster: true, isWorker: false }),
    tty: () => ({ ...refusing('tty'), isatty: () => false }),
    module: (_, require) => ({
      ...refusing('module', /^(builtinModules|isBuiltin)$/),
      createRequire: () => require,
    }),
  };

const PURE_HTTP =
  /^(METHODS|STATUS_CODES|IncomingMessage|OutgoingMessage|ServerResponse|maxHeaderSize|validate.*)$/;
const CLIENT_NAMES = ['Agent', 'globalAgent', 'request', 'get'];

/** @param own modules that the caller has made: `process`, `console`, and those that all processes share. */
export function createModuleLoader(process: Process, own: Readonly<Module>): (name: string) => unknown {
  const loaded = new Map<string, unknown>(Object.entries(own));
  function require(id: string): unknown {
    const name = id.replace(/^node:/, '');
    if (!loaded.has(name)) loaded.set(name, load(id, name));
    return loaded.get(name);
  }
  function load(id: string, name: string): unknown {
    if (id.endsWith('.node'))
      process.refuse(`the native addon ${path.basename(id)}`, 'Use a package that is written in JavaScript.');
    if (!isBuiltin(id) && !isBuiltin(`node:${name}`)) {
      const message = `Cannot find module '${id}'. A simulated program has only installed modules that it imports by a literal name.`;
      throw Object.assign(new Error(message), {
        code: id === name ? 'MODULE_NOT_FOUND' : 'ERR_UNKNOWN_BUILTIN_MODULE',
      });
    }
    return PURE.has(name)
      ? real(`node:${name}`)
      : (SIMULATED[name]?.(process, require) ?? { ...refusing(name) });
  }
  return require;
}
