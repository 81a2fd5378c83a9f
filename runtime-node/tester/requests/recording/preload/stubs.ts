/**
 * Records what the stubs of Sinon, Jest and Vitest do during a request. It finds them among the exports of modules, and reads their
 * own lists of calls. The trial decides whether one stands for the login.
 */

import { existsSync } from 'node:fs';
import { types } from 'node:util';
import type { StubResult } from '../../format.js';
import { headerOf } from '../../mocks.js';
import type { Journal } from './journal.js';
import { watchModules, type Loaded } from './modules.js';

/** Sinon has the first two fields. */
interface Stub {
  readonly args?: readonly unknown[][];
  readonly returnValues?: readonly unknown[];
  readonly mock?: {
    readonly calls: readonly unknown[][];
    readonly results: readonly { readonly value: unknown }[];
  };
}

/** A result travels in a header. An object with more members holds data. */
export const MOST = { depth: 3, members: 500, resultChars: 4_000 };
/** The fields of a request that Node and its frameworks set. */
const USUAL_FIELDS =
  /^(?:_|raw|http|(?:body|params|query|url|\w+Url|method|complete|aborted|upgrade|status\w+|joinDuplicateHeaders)$)/;

const callsOf = (stub: Stub): readonly unknown[][] => stub.mock?.calls ?? stub.args ?? [];

export function watchStubs(journal: Journal): void {
  const modulesOf = watchModules();
  journal.followStubs = (id, globals) => {
    const found = [...stubsIn(modulesOf(globals))].map(([stub, place]) => ({
      stub,
      place,
      first: callsOf(stub).length,
    }));
    return () => {
      for (const { stub, place, first } of found) {
        const write = (type: StubResult['type'], given: unknown): void => {
          const value = asData(given);
          if (value !== undefined && headerOf({ value }).length <= MOST.resultChars)
            journal.write({ type: 'stub', id, ...place, result: { type, value } });
        };
        const args = callsOf(stub)[first];
        if (args === undefined) continue;
        const value = stub.mock?.results[first]?.value ?? stub.returnValues?.[first];
        const request = Object(args[0]) as object;
        if ('headers' in request && typeof args.at(-1) === 'function')
          write(
            'next',
            Object.fromEntries(
              Object.entries(request).filter(
                ([name, field]) => !USUAL_FIELDS.test(name) && asData(field) !== undefined,
              ),
            ),
          );
        else if (types.isPromise(value))
          value.then(
            (result) => write('resolves', result),
            () => undefined,
          );
        else write('returns', value);
      }
    };
  };
}

/** Each stub with the shortest way to it. */
function stubsIn(modules: readonly Loaded[]): ReadonlyMap<Stub, Readonly<Record<'file' | 'keys', string>>> {
  const stubs = new Map<Stub, Record<'file' | 'keys', string>>();
  const queue = modules.map(({ filename, exports }) => ({
    file: filename,
    value: exports,
    keys: [] as string[],
  }));
  const seen = new Set<unknown>();
  for (const { file, value, keys } of queue) {
    if (Object(value) !== value || seen.has(value)) continue;
    seen.add(value);
    const isStub =
      typeof value === 'function' &&
      ['isSinonProxy', '_isMockFunction'].some((mark) => Object.hasOwn(value, mark));
    if (isStub && keys.length > 0 && existsSync(file))
      stubs.set(value as Stub, { file, keys: keys.join('.') });
    if (isStub || keys.length === MOST.depth) continue;
    for (const [key, member] of membersOf(
      value as object,
      keys.length === 0 && !file.includes('node_modules'),
    ))
      queue.push({ file, value: member, keys: [...keys, key] });
  }
  return stubs;
}

/** A getter or a proxy may have effects. Only the getters of the project's exports are called, which compilers make. */
function membersOf(owner: object, callsGetters: boolean): readonly (readonly [string, unknown])[] {
  if (Array.isArray(owner) || ArrayBuffer.isView(owner) || (types.isProxy(owner) && !callsGetters)) return [];
  try {
    return Object.getOwnPropertyNames(owner)
      .slice(0, MOST.members)
      .map((key) => [
        key,
        callsGetters ? Reflect.get(owner, key) : Object.getOwnPropertyDescriptor(owner, key)?.value,
      ]);
  } catch {
    // A module that is still loading has no values yet.
    return [];
  }
}

/** Undefined for what JSON cannot hold, such as a function, an error or a cycle. */
function asData(value: unknown): unknown {
  if (types.isNativeError(value)) return undefined;
  try {
    return JSON.parse(
      JSON.stringify(value, function (this: Record<string, unknown>, key, each: unknown) {
        return types.isDate(this[key]) ? { $date: each } : each;
      }),
    );
  } catch {
    return undefined;
  }
}
