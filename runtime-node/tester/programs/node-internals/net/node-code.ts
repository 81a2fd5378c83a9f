/**
 * Evaluates Node's own network modules a second time, over simulated handles. Their pure helpers, such as streams, errors and
 * validators, are the real ones. Everything that reaches outside comes from `bindings.ts` and `surroundings.ts`.
 */

import { compileFunction } from 'node:vm';
import { share } from '../../node/patches.js';
import { current, currentIfAny, outside } from '../../node/process.js';
import type { Module } from '../../node/refusing.js';
import { ownFault } from '../../own-fault.js';
import { memberOf, PURE_INTERNALS, reachesOutside, sourceText } from '../imitation.js';
import { internals } from '../internals.js';
import { view, withOwnVariables } from '../per-process.js';
import { bindingOf } from './bindings.js';
import { globalsOfNodeCode, replacedModule } from './surroundings.js';
import { presented } from './tls-handle.js';

export const UNDICI = 'internal/deps/undici/undici';

/** The modules that a program can import. Each process gets its own object of their exports. */
const PUBLIC = /^(net|tls|https?|http2|dgram|dns|internal\/dns\/promises|_(http|tls)_\w+)$/;
const INTERNAL =
  /^internal\/(http|dgram|stream_base_commons|js_stream_socket|trace_events|(dns|tls|http2?)\/.+|deps\/undici\/undici)$/;

/** Module variables that are lazily loaded or computed, and are the same for all processes. */
const SHARED_VARIABLES =
  /^(debug|binding|_?cluster|dns|promises|undici|_?[bB]lockList|SocketAddress|_setSimultaneousAccepts|defaultResolver|maxHeaderSize|(root|bundledRoot|extraCA|systemCA)Certificates)$/;
/**
 * The variables of undici that each process needs its own copy of: its timers, its parser, and flags of warnings. They are listed
 * by name because undici is a bundle, in which constants are declared as variables too.
 */
const OF_EVERY_UNDICI =
  'fastNow fastNowTimeout fastTimers llhttpInstance currentBufferSize currentBufferPtr'.split(' ');
const OF_SOME_UNDICI =
  /^(llhttpPromise|currentBuffer|\w*([wW]arned|[wW]arningEmitted)|(patchMethod|\w+Opts)Warning)$/;

/** Steps that run after a module has been evaluated. */
const PREPARATIONS: Readonly<Record<string, (exports: Module) => unknown>> = {
  dns(dns) {
    // `dns.setServers` also affects `dns.promises`, but only once that is loaded.
    Reflect.get(dns, 'promises');
    Object.defineProperty(dns, 'promises', {
      get: () => ownExports('internal/dns/promises'),
      set(this: Module, value: unknown) {
        Object.defineProperty(this, 'promises', { value, writable: true });
      },
    });
  },
  // Node calls `initializeDns` when it starts, so this second copy of the module needs the call too.
  'internal/dns/utils': (utils) => (memberOf('internal/dns/utils', utils, 'initializeDns') as () => void)(),
  [UNDICI]: (undici) => share((undici['getGlobalDispatcher'] as (() => object) | undefined)?.()),
  tls(tls) {
    const check = memberOf('tls', tls, 'checkServerIdentity') as (
      name: string,
      certificate: object,
    ) => unknown;
    tls['checkServerIdentity'] = (name: string, certificate: object) =>
      presented.has(certificate) ? undefined : check(name, certificate);
  },
};

interface Evaluated {
  exports: Module;
  /** Makes the exports of one process. */
  readonly copy: () => Module;
}

const evaluated = new Map<string, Evaluated>();

/** The exports that all processes share. */
export function sharedExports(id: string): Module {
  return load(id).exports;
}

/** The exports of the running process. */
export function ownExports(id: string): Module {
  return current().local(load(id).copy);
}

function load(id: string): Evaluated {
  return evaluated.get(id) ?? outside(() => evaluate(id));
}

function evaluate(id: string): Evaluated {
  let copier: (() => Module) | undefined;
  const entry: Evaluated = { exports: {}, copy: () => (copier ??= copierOf(entry.exports))() };
  evaluated.set(id, entry);
  const module = {
    get exports(): Module {
      return currentIfAny() !== undefined && PUBLIC.test(id) ? ownExports(id) : entry.exports;
    },
    set exports(value) {
      entry.exports = value;
    },
  };
  const given = {
    ...globalsOfNodeCode(id === UNDICI),
    exports: entry.exports,
    module,
    require,
    internalBinding: bindingOf,
  };
  try {
    const text = sourceText(id);
    const names = variablesIn(id, text);
    const { source, scope } = withOwnVariables(id, text, names);
    const code = compileFunction(source, Object.keys(given), {
      filename: `node:${id}`,
      contextExtensions: names.length === 0 ? [] : [scope],
    });
    Reflect.apply(code, undefined, Object.values(given));
    PREPARATIONS[id]?.(entry.exports);
  } catch (cause) {
    evaluated.delete(id);
    ownFault(`It cannot load the module ${id} of Node`, cause);
  }
  share(entry.exports);
  return entry;
}

function require(name: string): unknown {
  const id = name.replace(/^node:/, '');
  if (PUBLIC.test(id))
    return view(
      () => ownExports(id),
      () => sharedExports(id),
    );
  if (INTERNAL.test(id)) return sharedExports(id);
  return outside(
    () =>
      replacedModule(id) ??
      (!PURE_INTERNALS.test(id) && reachesOutside(id) ? sharedExports(id) : internals().requireBuiltin(id)),
  );
}

/** The module variables of which each process has its own copy. Variables that a newer Node adds are included, except in undici. */
function variablesIn(id: string, source: string): readonly string[] {
  const declared = (pattern: RegExp): string[] => [...source.matchAll(pattern)].map(([, name = '']) => name);
  if (id !== UNDICI) return declared(/^let (\w+)/gm).filter((name) => !SHARED_VARIABLES.test(name));
  const present = declared(/^ {4}var (\w+)/gm).filter((name) => OF_SOME_UNDICI.test(name));
  return [...new Set([...OF_EVERY_UNDICI, ...present])];
}

/** Copies the exports, with new lists and a new global agent. */
function copierOf(exports: Module): () => Module {
  const all = Object.entries(Object.getOwnPropertyDescriptors(exports));
  const isPlain = ([, { enumerable, writable }]: [string, PropertyDescriptor]): boolean =>
    enumerable === true && writable === true;
  const plain: Module = Object.fromEntries(all.filter(isPlain).map(([key, { value }]) => [key, value]));
  const special = Object.fromEntries(all.filter((each) => !isPlain(each)));
  const { globalAgent, Agent } = plain;
  const lists = Object.keys(plain).filter((key) => Array.isArray(plain[key]));
  return () => {
    const copy: Module = Object.defineProperties({ ...plain }, special);
    for (const key of lists) copy[key] = [...(plain[key] as unknown[])];
    if (globalAgent !== undefined)
      copy['globalAgent'] = Reflect.construct(Agent as () => void, [(globalAgent as Module)['options']]);
    return copy;
  };
}
