/**
 * The source texts of Node's built-in modules, and the arguments that Node passes to them: `require` for its internal modules,
 * `internalBinding` and `primordials`. No public API has these. They are variables in the scope of `process.binding`, which a
 * session of the inspector can read within this thread, without a port.
 */

import { Session, type Runtime } from 'node:inspector';
import realProcess from 'node:process';
import { outside } from '../node/process.js';
import type { Module } from '../node/refusing.js';
import { ownFault } from '../own-fault.js';

interface Internals {
  readonly requireBuiltin: (id: string) => Module;
  readonly internalBinding: (name: string) => Module;
  readonly primordials: Module;
}

const NAMES = ['requireBuiltin', 'internalBinding', 'primordials'];
/** The function whose scope the inspector reads. `process.binding` has the same scope, but Node wraps it under --pending-deprecation. */
const ANCHOR: unknown = Reflect.get(realProcess, '_linkedBinding');
const KEY = 'wavetank.internals';

let known: Internals | undefined;
let sources: Readonly<Record<string, string>> | undefined;

export function internals(): Internals {
  return (known ??= outside(findInternals));
}

export function sourceOf(id: string): string | undefined {
  return (sources ??= internals().internalBinding('builtins')['natives'] as Record<string, string>)[id];
}

function findInternals(): Internals {
  const session = new Session();
  const found: Module = { anchor: ANCHOR };
  // An inspector session on the same thread calls back synchronously, so the answer can be returned.
  function ask(method: string, parameters: object): unknown {
    let answer: unknown;
    session.post(`Runtime.${method}`, parameters, (_, result) => (answer = result));
    return answer ?? { result: [] };
  }
  const membersOf = (object?: Runtime.RemoteObject): Runtime.GetPropertiesReturnType =>
    ask('getProperties', {
      objectId: object?.objectId,
      ownProperties: true,
    }) as Runtime.GetPropertiesReturnType;
  session.connect();
  Reflect.set(Object, KEY, found);
  try {
    const { result: box } = ask('evaluate', { expression: `Object['${KEY}']` }) as Runtime.EvaluateReturnType;
    const { internalProperties = [] } = membersOf(membersOf(box).result[0]?.value);
    const scopes = membersOf(internalProperties.find(({ name }) => name === '[[Scopes]]')?.value).result;
    const closures = scopes.filter(({ value }) => value?.description?.startsWith('Closure') === true);
    for (const { name, value } of closures.flatMap((scope) => membersOf(scope.value).result)) {
      if (!NAMES.includes(name)) continue;
      ask('callFunctionOn', {
        objectId: box.objectId,
        functionDeclaration: `function (value) { this.${name} = value; }`,
        arguments: [{ objectId: value?.objectId }],
      });
    }
  } finally {
    Reflect.deleteProperty(Object, KEY);
    session.disconnect();
  }
  if (NAMES.every((name) => name in found)) return found as unknown as Internals;
  return ownFault('The inspector does not show the internal modules of Node');
}
