/**
 * Stands in for the native engine of Prisma 5 and 6, whose sockets neither the recorder nor the simulator can see. `@prisma/client`
 * ships the same engine as WebAssembly, without a driver. This file runs in the recorded tests and in simulated processes.
 */

import { existsSync, readFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import { Adapter, TYPES_COMMENT, withParameterTypes } from './adapter.js';
import { Connections, KnownError, within } from './pool.js';
import { isForPostgres, PRISMA_REMEDY } from './versions.js';

type Method = 'connect' | 'disconnect' | 'query' | `${'start' | 'commit' | 'rollback'}Transaction`;
type Engine = Record<Method, (first: string, ...rest: unknown[]) => Promise<string>>;
type Log = (line: string) => void;
type EngineClass = new (options: Options, log: Log, adapter: object) => Engine;

interface Options {
  readonly datamodel: string;
  readonly datasourceOverrides: Readonly<Record<string, string>>;
  readonly env: NodeJS.ProcessEnv;
}

interface Glue {
  readonly QueryEngine: EngineClass;
  __wbg_set_wasm(exports: object): void;
}

declare const WebAssembly: {
  readonly Module: new (bytes: Uint8Array) => object;
  readonly Instance: new (
    module: object,
    imports: object,
  ) => { readonly exports: { __wbindgen_start?(): void } };
};

/** What the native library exports. @param client the folder of `@prisma/client`. */
export function engineLibrary(client: string): object {
  const base = `${client}/runtime/query_engine_bg.postgresql`;
  const require = createRequire(base);
  const { version } = require('../package.json') as { readonly version: string };
  const glue = require(`${base}.js`) as Glue;
  const bytes = existsSync(`${base}.wasm`)
    ? readFileSync(`${base}.wasm`)
    : Buffer.from((require(`${base}.wasm-base64.js`) as { readonly wasm: string }).wasm, 'base64');
  const { exports } = new WebAssembly.Instance(new WebAssembly.Module(bytes), {
    './query_engine_bg.js': withWeakTimers(glue),
  });
  glue.__wbg_set_wasm(exports);
  exports.__wbindgen_start?.();
  const errorKind = /^(?:5|6\.[0-3])\./.test(version) ? 'Postgres' : 'postgres';
  function QueryEngine(options: Options, log: Log, own?: object): object {
    if (!isForPostgres(options.datamodel))
      throw new Error(`Prisma's native engine cannot run. ${PRISMA_REMEDY}`);
    const make = (adapter: object): Engine =>
      new glue.QueryEngine(options, (line) => log(line.replace(TYPES_COMMENT, '')), adapter);
    return own === undefined ? withConnections(make, options, errorKind) : make(own);
  }
  return { version: () => ({ commit: version, version }), QueryEngine };
}

/** The engine never clears the timer of a transaction, which would keep the process alive. */
function withWeakTimers(glue: object): object {
  const [name = '', setTimer] =
    Object.entries(glue).find(([key]) => key.startsWith('__wbg_setTimeout')) ?? [];
  return {
    ...glue,
    [name]: (...args: unknown[]) => (setTimer as (...all: unknown[]) => NodeJS.Timeout)(...args).unref(),
  };
}

function withConnections(make: (adapter: object) => Engine, options: Options, errorKind: string): object {
  let adapter: Adapter;
  let engine: Engine;
  const call = async (method: Method, first: string, rest: unknown[]): Promise<string> =>
    adapter.withKnownErrors(await engine[method](first, ...rest));
  const methods: Engine = {
    async connect(...args) {
      const connections = new Connections(urlOf(options));
      connections.release(await connections.take());
      adapter = new Adapter(connections, errorKind);
      engine = make(adapter.forEngine());
      return engine.connect(...args);
    },
    disconnect: (...args) => engine.disconnect(...args).finally(() => adapter.connections.close()),
    query: (request, ...rest) => call('query', withParameterTypes(request), rest),
    commitTransaction: (id, ...rest) => call('commitTransaction', id, rest),
    rollbackTransaction: (id, ...rest) => call('rollbackTransaction', id, rest),
    // The engine in WebAssembly ignores `maxWait`.
    startTransaction: (input, ...rest) =>
      within(
        (JSON.parse(input) as { max_wait: number }).max_wait,
        call('startTransaction', input, rest),
        () =>
          new KnownError('P2028', 'Transaction API error: Unable to start a transaction in the given time.'),
        (late) => engine.rollbackTransaction((JSON.parse(late) as { id?: string }).id ?? '', ...rest),
      ).catch((error: unknown) => {
        if (error instanceof KnownError) return error.message;
        throw error;
      }),
  };
  return {
    ...methods,
    trace: () => Promise.resolve(null),
    metrics: (format: string) =>
      Promise.resolve(format.includes('"json"') ? '{"counters":[],"gauges":[],"histograms":[]}' : ''),
  };
}

function urlOf({ datamodel, datasourceOverrides, env }: Options): string {
  const [, name = '', literal] = /^\s*url\s*=\s*(?:env\(\s*"(\w+)"|"([^"]+)")/m.exec(datamodel) ?? [];
  const url = Object.values(datasourceOverrides)[0] ?? literal ?? env[name];
  if (url === undefined) throw new KnownError('P1012', `Environment variable not found: ${name}.`);
  return url;
}
