/** Reads the variables that a function closes over. Only the inspector shows them. Its session stays in this thread, and has no port. */

import { EventEmitter } from 'node:events';
import { Session, type Debugger, type Runtime } from 'node:inspector';

export interface Scope {
  readonly isModule: boolean;
  read(isWanted: (name: string) => boolean): ReadonlyMap<string, unknown>;
}

/** Gives the URL of a function's file, and its scopes from the innermost, without the global ones. */
export type ScopesOf = (code: object) => { readonly url: string; readonly scopes: readonly Scope[] };

const KEY = 'wavetank.scopes';
/** By the id of each script that this thread has loaded. */
const urls = new Map<string, string>();

/** The scopes can be read only during `work`. */
export function withScopes<Result>(work: (scopesOf: ScopesOf) => Result): Result {
  const session = new Session();
  /** Values pass between this code and the inspector through this object. */
  const box: { value?: unknown } = {};
  let boxId: string | undefined;

  // A session on the same thread calls back at once.
  function ask(method: string, parameters: object = {}): unknown {
    let [failure, answer]: [Error | null, unknown] = [null, undefined];
    session.post(method, parameters, (error, result) => ([failure, answer] = [error, result]));
    if (answer === undefined) throw new Error(`the inspector refuses ${method}`, { cause: failure });
    return answer;
  }
  const membersOf = ({ objectId }: Runtime.RemoteObject): Runtime.GetPropertiesReturnType =>
    ask('Runtime.getProperties', { objectId, ownProperties: true }) as Runtime.GetPropertiesReturnType;
  const onBox = (body: string, given: readonly unknown[] = []): Runtime.RemoteObject => {
    const call = {
      objectId: boxId,
      functionDeclaration: `function (...given) { ${body} }`,
      arguments: given,
    };
    return (ask('Runtime.callFunctionOn', call) as Runtime.CallFunctionOnReturnType).result;
  };

  function urlOf({ scriptId }: Debugger.Location): string {
    if (!urls.has(scriptId)) {
      urls.set(scriptId, '');
      ask('Debugger.enable');
      ask('Debugger.disable');
    }
    return urls.get(scriptId) ?? '';
  }

  const scopeOf = (scope: Runtime.RemoteObject): Scope => ({
    isModule: scope.description === 'Module',
    read(isWanted) {
      const wanted = membersOf(scope).result.filter(({ name }) => isWanted(name));
      onBox(
        'this.value = given;',
        wanted.map(({ value }) => value ?? {}),
      );
      return new Map(wanted.map(({ name }, i) => [name, (box.value as readonly unknown[])[i]]));
    },
  });

  const scopesOf: ScopesOf = (code) => {
    box.value = code;
    const { internalProperties = [] } = membersOf(onBox('return this.value;'));
    const [place, list] = ['[[FunctionLocation]]', '[[Scopes]]'].map(
      (wanted) => internalProperties.find(({ name }) => name === wanted)?.value,
    );
    if (place === undefined || list === undefined) return { url: '', scopes: [] };
    const scopes = membersOf(list).result.flatMap(({ value }) =>
      value?.objectId === undefined || value.description === 'Global' ? [] : scopeOf(value),
    );
    return { url: urlOf(place.value as Debugger.Location), scopes };
  };

  session.connect();
  session.on('Debugger.scriptParsed', ({ params }) => urls.set(params.scriptId, params.url));
  // The inspector evaluates in Node's main context. A test runner may have given this module another `Object`.
  const outerObject = (Object.getPrototypeOf(EventEmitter.prototype) as object).constructor;
  Reflect.set(outerObject, KEY, box);
  try {
    boxId = (ask('Runtime.evaluate', { expression: `Object['${KEY}']` }) as Runtime.EvaluateReturnType).result
      .objectId;
    return work(scopesOf);
  } finally {
    Reflect.deleteProperty(outerObject, KEY);
    session.disconnect();
  }
}
