/** Places in loaded code, as the inspector knows them. A session within the process answers at once. */

import type { Debugger, Runtime, Session } from 'node:inspector';

const KEY = 'wavetank.located';

/** All places of a script at which a debugger can stop. V8 lists a limited number of them at a time. */
export function locationsFrom(session: Session, start: Debugger.Location): readonly Debugger.BreakLocation[] {
  const found: Debugger.BreakLocation[] = [];
  session.post(
    'Debugger.getPossibleBreakpoints',
    { start },
    (error, listed) => void (error ?? found.push(...listed.locations)),
  );
  const last = found.at(-1);
  return last === undefined || last.lineNumber < start.lineNumber
    ? []
    : [...found, ...locationsFrom(session, { scriptId: start.scriptId, lineNumber: last.lineNumber + 1 })];
}

/** Where a function begins. Undefined for a native or a bound one. */
export function locationOf(session: Session, code: object): Debugger.Location | undefined {
  let properties: readonly Runtime.InternalPropertyDescriptor[] = [];
  Reflect.set(globalThis, KEY, code);
  session.post('Runtime.evaluate', { expression: `globalThis['${KEY}']` }, (_, evaluated) =>
    session.post(
      'Runtime.getProperties',
      { objectId: evaluated.result.objectId ?? '', ownProperties: true },
      (error, members) => void (error ?? (properties = members.internalProperties ?? [])),
    ),
  );
  Reflect.deleteProperty(globalThis, KEY);
  return properties.find(({ name }) => name === '[[FunctionLocation]]')?.value?.value as
    Debugger.Location | undefined;
}
