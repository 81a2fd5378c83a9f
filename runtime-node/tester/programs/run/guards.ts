/**
 * Keeps a simulated program from using the real system. A program gets simulated modules, but it can still reach real ones
 * through an object of Node or a shared module. So while a process runs, the real functions are replaced too. Ticks and clocks go
 * to their simulated forms. Sockets, name lookups, file writes, child processes and threads fail the run. This guards against
 * accidents; it is no security boundary.
 */

import childProcess from 'node:child_process';
import dgram from 'node:dgram';
import dns from 'node:dns';
import { EventEmitter } from 'node:events';
import fs from 'node:fs';
import net from 'node:net';
import process from 'node:process';
import workerThreads from 'node:worker_threads';
import { beforeWrite } from '../loader/hooks.js';
import { loaders } from '../loader/loader.js';
import { formatStack, plainStack } from '../loader/stacks.js';
import { PLAIN_REFLECT } from '../node/builtins/language.js';
import { overrideSharedMembers } from '../node/builtins/shared-members.js';
import { isShared, share } from '../node/patches.js';
import { SIGNALS } from '../node/globals.js';
import { streamOfBlob } from '../node-internals/blob.js';
import { current, currentIfAny } from '../node/process.js';
import { ATOMICS } from '../node/threads/atomics.js';
import { hrtime, nextTick, sinceStart, wallClock } from '../node/timers.js';
import { noticeOwnFrames } from '../own-fault.js';
import { forwardGlobals } from './real-globals.js';

type Call = (...args: never[]) => unknown;

interface Guard {
  readonly owner: Record<string, unknown>;
  readonly key: string;
  /** The replacement that a process gets for the real function. */
  readonly instead: (real: Call, self: unknown, args: never[]) => unknown;
}

const FILE_WRITES =
  /^(appendFile|[fl]?ch(mod|own)|copyFile|cp|f?truncate|[fl]?utimes|link|mkdir|mkdtemp|rename|rm|rmdir|symlink|unlink|write|writev|writeFile|createWriteStream)(Sync)?$/;
const LOOKUPS = /^(lookup|resolve|reverse)/;

function refuseReal(name: string): never {
  return current().refuse(
    `the real ${name}`,
    'The program reached it through an object of Node. Import the module by its name.',
  );
}

function closed(name: string, owner: object, keys: RegExp): Guard[] {
  return Object.getOwnPropertyNames(owner)
    .filter((key) => keys.test(key) && typeof (owner as Guard['owner'])[key] === 'function')
    .map((key) => ({ owner: owner as Guard['owner'], key, instead: () => refuseReal(`${name}.${key}`) }));
}

function redirected(owner: object, calls: Readonly<Record<string, Call>>): Guard[] {
  return Object.entries(calls).map(([key, call]) => ({
    owner: owner as Guard['owner'],
    key,
    instead: (_real, _self, args) => call(...args),
  }));
}

/** Guards a real `fs` function so that it opens files only for reading, which Node itself needs for modules and source maps. */
function readOnly(owner: object, key: string): Guard {
  return {
    owner: owner as Guard['owner'],
    key,
    instead(real, self, args) {
      const flags: unknown = args[1];
      return flags === undefined || flags === 'r' || flags === 0
        ? real.apply(self, args)
        : refuseReal(`fs.${key}`);
    },
  };
}

function wrapped(owner: object, keys: string, instead: Guard['instead']): Guard[] {
  return keys.split(' ').map((key) => ({ owner: owner as Guard['owner'], key, instead }));
}

/** Adjusts a descriptor so that the patch can be undone: the property stays configurable, or else keeps its `writable` flag. */
function removable(owner: object, key: PropertyKey, property: PropertyDescriptor): PropertyDescriptor {
  return Reflect.getOwnPropertyDescriptor(owner, key)?.configurable === false
    ? { ...property, writable: Reflect.getOwnPropertyDescriptor(owner, key)?.writable === true }
    : { ...property, configurable: true };
}

const write: Guard['instead'] = (real, self, args) => (beforeWrite(args[0]), real.apply(self, args));
const define: Guard['instead'] = (real, self, args) => {
  const [owner, key, property] = args as unknown as [unknown, PropertyKey, PropertyDescriptor];
  return isShared(owner)
    ? write(real, self, [owner, key, removable(owner, key, property)] as never[])
    : real.apply(self, args);
};

/** The functions that can patch a shared object. */
const WRITES: readonly Guard[] = [
  ...wrapped(Object, 'assign setPrototypeOf', write),
  ...wrapped(PLAIN_REFLECT, 'set deleteProperty setPrototypeOf', write),
  ...[Object, PLAIN_REFLECT].flatMap((owner) => wrapped(owner, 'defineProperty', define)),
  ...wrapped(Object, 'defineProperties', (real, self, args) => {
    const [owner, properties] = args as unknown as [unknown, PropertyDescriptorMap];
    if (!isShared(owner)) return real.apply(self, args);
    for (const key of Reflect.ownKeys({ ...properties }))
      Object.defineProperty(owner, key, properties[key] as PropertyDescriptor);
    return owner;
  }),
  ...wrapped(Object.prototype, '__defineGetter__ __defineSetter__', (real, self, args) =>
    real.apply(beforeWrite(self), args),
  ),
  ...wrapped(
    EventEmitter,
    'setMaxListeners',
    (real, self, args) => (args.length < 2 && beforeWrite(EventEmitter), real.apply(self, args)),
  ),
  // Freezing a shared object is ignored, because it could not be undone.
  ...wrapped(Object, 'freeze seal preventExtensions', (real, self, args) =>
    isShared(args[0]) ? args[0] : real.apply(self, args),
  ),
  ...wrapped(
    PLAIN_REFLECT,
    'preventExtensions',
    (real, self, args) => isShared(args[0]) || real.apply(self, args),
  ),
];

const GUARDS: readonly Guard[] = [
  ...closed('net.Socket', net.Socket.prototype, /^connect$/),
  ...closed('net.Server', net.Server.prototype, /^listen$/),
  ...closed('dgram', dgram, /^createSocket$/),
  ...closed('dgram.Socket', dgram.Socket.prototype, /^(bind|connect|send)$/),
  ...closed('dns', dns, LOOKUPS),
  ...closed('dns.promises', dns.promises, LOOKUPS),
  ...closed('dns.Resolver', dns.Resolver.prototype, LOOKUPS),
  ...closed('dns.promises.Resolver', dns.promises.Resolver.prototype, LOOKUPS),
  ...closed('fs', fs, FILE_WRITES),
  ...closed('fs.promises', fs.promises, FILE_WRITES),
  ...closed('fs', fs, /^open$/),
  ...closed('fs.promises', fs.promises, /^open$/),
  readOnly(fs, 'openSync'),
  ...closed('child_process', childProcess, /^(spawn|exec|fork)/),
  ...closed('ChildProcess', childProcess.ChildProcess.prototype, /^spawn$/),
  ...closed('worker_threads', workerThreads, /^Worker$/),
  ...closed('process', process, /^(exit|kill|abort|chdir|dlopen)$/),
  ...redirected(Atomics, ATOMICS),
  ...redirected(process, { nextTick, hrtime }),
  ...redirected(process.hrtime, { bigint: hrtime.bigint }),
  ...redirected(process, { cwd: () => current().cwd }),
  ...redirected(Math, { random: () => current().random() }),
  ...redirected(Date, { now: wallClock }),
  ...redirected(performance, { now: sinceStart }),
  ...redirected(AbortSignal, SIGNALS),
  ...wrapped(Blob.prototype, 'stream', streamOfBlob),
  ...WRITES,
  ...wrapped(Error, 'prepareStackTrace', (real, self, args) => {
    const loader = loaders.get(current());
    noticeOwnFrames(...(args as [never, never]), (path) => current().kernel.project.realPath(path));
    return loader === undefined ? real.apply(self, args) : formatStack(loader, ...(args as [never, never]));
  }),
];

/** For each guard: the real function, and its replacement. They are kept, so that compiled code sees the same function in every run. */
const wrappers = new WeakMap<Guard, { readonly real: Call; readonly wrapper: Call }>();

function wrapperOf(guard: Guard, real: Call): Call {
  const known = wrappers.get(guard);
  if (known?.real === real) return known.wrapper;
  function wrapper(this: unknown, ...args: never[]): unknown {
    if (currentIfAny() !== undefined) return guard.instead(real, this, args);
    return (new.target as unknown) === undefined ? real.apply(this, args) : Reflect.construct(real, args);
  }
  Object.setPrototypeOf(wrapper, real);
  // The wrapper inherits `name` and `length` from the real function, because polyfills check them.
  for (const key of ['name', 'length']) Reflect.deleteProperty(wrapper, key);
  share(wrapper);
  wrappers.set(guard, { real, wrapper });
  return wrapper;
}

/** Installs the guards, and returns a function that removes them. */
export function installGuards(): () => void {
  // Supply a default `Error.prepareStackTrace`, because some packages remove Node's own.
  (Error as { prepareStackTrace?: unknown }).prepareStackTrace ??= plainStack;
  const restoreMembers = overrideSharedMembers();
  const restoreGlobals = forwardGlobals();
  const originals = GUARDS.map(({ owner, key }) => owner[key] as Call);
  GUARDS.forEach((guard, i) => (guard.owner[guard.key] = wrapperOf(guard, originals[i] as Call)));
  // A rejection belongs to the simulated process. The test runner must not see it.
  const events: NodeJS.EventEmitter = process;
  const listeners = Object.entries({
    unhandledRejection: (reason: unknown, promise: Promise<unknown>) => {
      if (currentIfAny() === undefined) strays.push(reason);
      else current().rejected(reason, promise);
    },
    rejectionHandled: (promise: Promise<unknown>) => currentIfAny()?.handled(promise),
  }).map(([event, listener]) => {
    const before = events.rawListeners(event) as (() => void)[];
    events.removeAllListeners(event).on(event, listener);
    return { event, before };
  });
  const strays: unknown[] = [];
  return () => {
    restoreGlobals();
    GUARDS.forEach(({ owner, key }, i) => (owner[key] = originals[i]));
    restoreMembers();
    for (const { event, before } of listeners) {
      events.removeAllListeners(event);
      for (const listener of before) events.on(event, listener);
    }
    for (const reason of strays) void Promise.reject(reason as Error);
  };
}

/** Lists the real asynchronous work in progress, except immediates, which Node sets itself. */
export function realWork(): readonly string[] {
  return process
    .getActiveResourcesInfo()
    .filter((type) => /Req|TCPConnect|Timeout|ProcessWrap|UDP|TCPServer|TCPSocket/.test(type));
}
