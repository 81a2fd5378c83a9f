/**
 * Runs inside the service, and in its children and threads. It leads all TCP connections of Node to this script, sets the date, and
 * repeats the stubs of the tests. Another program than Node could reach the real server, so it is not started.
 */

import children from 'node:child_process';
import fs from 'node:fs';
import Module from 'node:module';
import net from 'node:net';
import { join } from 'node:path';
import { resolve } from 'node:path';
import tls from 'node:tls';
import { pathToFileURL } from 'node:url';
import threads from 'node:worker_threads';
import type { RealProgram, Reproduction, Stub } from './data.js';

type Call = (...args: unknown[]) => unknown;
type Address = Readonly<{ host?: string; port?: number | string; socket?: net.Socket }>;

function wrap<Self>(
  owner: object,
  name: string,
  change: (call: Call, args: unknown[], self: Self) => unknown,
): void {
  const original = Reflect.get(owner, name) as Call;
  Reflect.set(owner, name, function (this: Self, ...args: unknown[]) {
    return change(original.bind(this), args, this);
  });
}

function addressOf(args: unknown[]): Address {
  const [first, second] = args.flat();
  return typeof first === 'object'
    ? (first as Address)
    : { port: first as number, ...(typeof second === 'string' && { host: second }) };
}

const callbackOf = (args: unknown[]): Call[] =>
  args.flat().filter((each) => typeof each === 'function') as Call[];

export function prepareService({ programs }: Reproduction): void {
  const {
    host: own,
    folder,
    shiftMs,
  } = JSON.parse(process.env['REPRODUCTION'] ?? '') as { host: string; folder: string; shiftMs: number };
  const { forward, stubs } = programs.find(({ host }) => host === own) as RealProgram;

  wrap(net.Socket.prototype, 'connect', (call, args) => {
    const given = addressOf(args);
    const isLocal = /^(localhost|127\..*|::1|)$/.test(given.host ?? '');
    const { host, port } = isLocal ? (forward[Number(given.port)] ?? { ...given, host: own }) : given;
    const file = join(folder, `${host}:${port}`);
    // An unknown host has no socket in the folder, so its connection fails.
    const target = fs.existsSync(file)
      ? { host: '127.0.0.1', port: Number(fs.readFileSync(file, 'utf8')) }
      : { path: join(folder, encodeURIComponent(host ?? '')) };
    return call(target, ...callbackOf(args));
  });
  wrap(tls, 'connect', (_, args) => {
    const { host = '', port, socket = net.connect(Number(port), host) } = addressOf(args);
    const secure = (): void => void socket.emit('secureConnect');
    for (const callback of callbackOf(args)) socket.once('secureConnect', callback);
    if (socket.connecting) socket.once('connect', secure);
    else setImmediate(secure);
    return Object.assign(socket, { authorized: true, encrypted: true });
  });
  wrap<net.Server>(net.Server.prototype, 'listen', (call, args, server) => {
    const file = join(folder, `${own}:${Number(addressOf(args).port)}`);
    async function announce(): Promise<void> {
      for (const stub of stubs.filter((each) => !applied.has(each)))
        applyStub(stub, await import(pathToFileURL(stub.file).href));
      fs.writeFileSync(`${file}.${process.pid}`, String((server.address() as net.AddressInfo).port));
      fs.renameSync(`${file}.${process.pid}`, file);
    }
    server.once('listening', () => void announce());
    return call(0, '127.0.0.1', ...callbackOf(args));
  });
  confineChildren();
  wrap(process, 'dlopen', (call, args) => {
    if (/query_engine|libpq/.test(String(args[1])))
      throw new Error('a native driver would bypass the proxy. Use one in JavaScript');
    return call(...args);
  });
  wrap<Module>(Module.prototype, 'load', (call, args, module) => {
    call(...args);
    for (const stub of stubs) if (resolve(stub.file) === args[0]) applyStub(stub, module.exports);
  });
  Module.syncBuiltinESMExports();

  wrap(Date, 'now', (call) => Number(call()) + shiftMs);
  globalThis.Date = new Proxy(Date, {
    construct: (target, args, derived) =>
      Reflect.construct(target, args.length === 0 ? [Date.now()] : args, derived) as Date,
  });
}

function confineChildren(): void {
  const { NODE_OPTIONS, REPRODUCTION } = process.env;
  const envOf = (given: object = process.env): NodeJS.ProcessEnv => ({
    ...given,
    NODE_OPTIONS,
    REPRODUCTION,
  });
  function mustBeNode(file: unknown): void {
    // tsx compiles with esbuild.
    if (file === process.execPath || /^node$|\/node_modules\/.*\/bin\/esbuild$/.test(String(file))) return;
    const text = `the script does not start ${String(file)}, because it can confine only Node`;
    console.error(text);
    throw new Error(text);
  }
  wrap(children.ChildProcess.prototype, 'spawn', (call, [options]) => {
    const { file, envPairs } = options as { file: string; envPairs: string[] };
    mustBeNode(file);
    const others = envPairs.filter((pair) => !/^(NODE_OPTIONS|REPRODUCTION)=/.test(pair));
    const own = Object.entries(envOf({})).map((pair) => pair.join('='));
    return call({ ...(options as object), envPairs: [...others, ...own] });
  });
  wrap(children, 'execSync', () => mustBeNode('a shell'));
  for (const name of ['spawnSync', 'execFileSync'])
    wrap(children, name, (call, [file, ...rest]) => {
      const options = (rest.find((each) => each && !Array.isArray(each)) ?? {}) as children.SpawnOptions;
      mustBeNode(options.shell ? 'a shell' : file);
      return call(file, rest.find(Array.isArray) ?? [], { ...options, env: envOf(options.env) });
    });
  threads.Worker = new Proxy(threads.Worker, {
    construct(target, [file, options = {}]: [string, threads.WorkerOptions?], derived) {
      const env = typeof options.env === 'symbol' ? options.env : envOf(options.env);
      return Reflect.construct(target, [file, { ...options, env }], derived) as threads.Worker;
    },
  });
}

const applied = new Set<Stub>();

function applyStub(stub: Stub, exported: unknown): void {
  const { file, keys, type } = stub;
  function stubbed(...args: unknown[]): unknown {
    const revive = (_: string, each: { $date?: string } | null): unknown =>
      each?.$date === undefined ? each : new Date(each.$date);
    const { value } = JSON.parse(JSON.stringify(stub), revive) as Stub;
    if (type !== 'next') return type === 'resolves' ? Promise.resolve(value) : value;
    for (const [field, added] of Object.entries(value ?? {}))
      (args[0] as Record<string, unknown>)[field] ??= added;
    return (args.at(-1) as Call)();
  }
  const owner = keys
    .slice(0, -1)
    .reduce((each, key) => Reflect.get(each as object, key) as unknown, exported);
  if (!Reflect.set(owner as object, keys.at(-1) ?? '', stubbed))
    throw new Error(`Node cannot stub the export ${keys.join('.')} of ${file}`);
  applied.add(stub);
}
