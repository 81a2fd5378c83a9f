/**
 * Finds the variables that the code of a machine can reach, for `sim/system/module-variables.ts`. From each function it follows the
 * variables whose names occur in its text. It leaves out packages, and looks into Wavetank's closures only for the user's functions.
 */

import inspector from 'node:inspector';
import { isAbsolute } from 'node:path';
import { pathToFileURL } from 'node:url';
import { types } from 'node:util';
import { formOf } from '../../../../sim/system/form-of.js';
import type { ModuleVariables, SavedObject } from '../../../../sim/system/module-variables.js';
import type { AnySystem } from '../../../../sim/system/system.js';
import { isInPackage } from '../../modules/local-imports.js';
import { withScopes, type ScopesOf } from '../../../adapter/support/closure-scopes.js';
import { entriesOf, saveObject } from './saved-object.js';

/** The search takes the nearest values first. It skips an object that would exceed `MAX_VALUES`, such as a large table. */
export const MAX_VALUES = 10_000;
const MAX_FUNCTIONS = 500;
const ROOT = import.meta.url.replace(/runtime-node\/(?!.*runtime-node\/).*$/, '');
/** The exercises and the gallery are a user's code, also where Wavetank is installed. */
const EXAMPLES = new URL('../runtime-node/examples/', ROOT).href;
const NAMES = /[\p{ID_Continue}$]+/gu;
/** The targets of assignments, and some more. Only these variables are read again after a run, because the inspector is slow. */
const ASSIGNMENTS =
  /(?:[\p{ID_Continue}$]+|[[{][^=;(]*[\]}])\s*(?:(?:[-+*/%&|^?]*|<<|>>>?)=(?![=>])|\+\+|--)|(?:\+\+|--)[\p{ID_Continue}$]+/gu;
const PLAIN: readonly unknown[] = [null, Object.prototype, Array.prototype, Map.prototype, Set.prototype];

/** The first values of some variables, and a function through whose scope they can be read again. */
interface Bindings {
  readonly code: object;
  readonly depth: number;
  readonly values: Map<string, unknown>;
}

/**
 * Call it before the first run. A system that is no user's machine is returned unchanged, as is any under a debugger.
 *
 * @param ownCode the URLs of files that are the user's, although they may lie in a package.
 */
export function withModuleVariables(system: AnySystem, ownCode?: ReadonlySet<string>): AnySystem {
  const { machineCode } = formOf(system).sweeping;
  if (machineCode === undefined || inspector.url() !== undefined) return system;
  const added = { variables: variablesOf(machineCode, ownCode) };
  return { ...system, ...added };
}

export function variablesOf(
  roots: readonly object[],
  ownCode: ReadonlySet<string> = new Set(),
): ModuleVariables {
  const { objects, bindings } = withScopes((scopesOf) => search(roots, ownCode, scopesOf));
  return {
    objects,
    reassigned: () =>
      bindings.length === 0
        ? []
        : withScopes((scopesOf) =>
            bindings.flatMap(({ code, depth, values }) =>
              [...(scopesOf(code).scopes[depth]?.read((name) => values.has(name)) ?? [])]
                .filter(([name, value]) => !Object.is(value, values.get(name)))
                .map(([name]) => name),
            ),
          ),
  };
}

function search(
  roots: readonly object[],
  ownCode: ReadonlySet<string>,
  scopesOf: ScopesOf,
): { readonly objects: readonly SavedObject[]; readonly bindings: readonly Bindings[] } {
  const objects: SavedObject[] = [];
  const bindings = new Map<string, Bindings>();
  /** Each value with the name of the user's variable that leads to it, if one does. */
  const queue: (readonly [unknown, string | undefined])[] = roots.map((root) => [root, undefined]);
  const seen = new Map<object, string | undefined>();
  let functions = 0;

  /** Returns whether the function is the user's. */
  function followVariables(code: object): boolean {
    if ((functions += 1) > MAX_FUNCTIONS) return false;
    const { url, scopes } = scopesOf(code);
    const owner = ownerOf(url, ownCode);
    const text = Function.prototype.toString.call(code);
    const names = new Set(text.match(NAMES));
    const assigned = new Set(text.match(ASSIGNMENTS)?.join().match(NAMES));
    scopes.forEach((scope, depth) => {
      if (owner === 'other' || (owner === 'wavetank' && depth === scopes.length - 1)) return;
      const key = scope.isModule ? url : `${functions} ${depth}`;
      for (const [name, value] of scope.read((each) => names.delete(each))) {
        queue.push([value, owner === 'user' ? name : undefined]);
        if (owner !== 'user' || !assigned.has(name)) continue;
        if (!bindings.has(key)) bindings.set(key, { code, depth, values: new Map() });
        bindings.get(key)?.values.set(name, value);
      }
    });
    return owner === 'user';
  }

  function isData(object: object): boolean {
    const prototype = Object.getPrototypeOf(object) as object;
    if (PLAIN.includes(prototype)) return true;
    if (types.isTypedArray(object)) return object.length <= MAX_VALUES;
    const maker: unknown = prototype.constructor;
    if (typeof maker !== 'function' || ownerOf(scopesOf(maker).url, ownCode) !== 'user') return false;
    queue.push([maker, maker.name]);
    // Private fields cannot be reset together with the others.
    return !String(maker).includes('.#');
  }

  for (const [value, variable] of queue) {
    if (Object(value) !== value || types.isProxy(value)) continue;
    const object = value as object;
    if (seen.has(object) && (variable === undefined || seen.get(object) !== undefined)) continue;
    seen.set(object, variable);
    if (!(typeof value === 'function' ? followVariables(object) : isData(object))) continue;
    const entries = entriesOf(object);
    if (queue.length + entries.length > MAX_VALUES) continue;
    for (const [, part] of entries) queue.push([part, variable]);
    if (variable !== undefined && !types.isModuleNamespaceObject(object))
      objects.push(saveObject(variable, object));
  }
  return { objects, bindings: [...bindings.values()] };
}

function ownerOf(place: string, ownCode: ReadonlySet<string>): 'user' | 'wavetank' | 'other' {
  const url = isAbsolute(place) ? pathToFileURL(place).href : place;
  if (ownCode.has(url) || url.startsWith(EXAMPLES)) return 'user';
  if (url.startsWith(ROOT) && /^(?:core|sim|runtime-node)\/(?!examples\/)/.test(url.slice(ROOT.length)))
    return 'wavetank';
  return url.startsWith('file:') && !isInPackage(url) ? 'user' : 'other';
}
