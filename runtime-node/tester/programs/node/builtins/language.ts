/**
 * The standard objects of the language, without the members that the test or its packages have added. A real process would not
 * have those either.
 */

import { runInNewContext } from 'node:vm';

type Members = Record<string, unknown>;

const { getOwnPropertyNames, getOwnPropertyDescriptor } = Object;
const fresh = runInNewContext('globalThis') as Members;

/** A copy, because `reflect-metadata` adds a registry to the real object that cannot be removed. */
export const PLAIN_REFLECT: object = Object.defineProperties(
  {},
  Object.fromEntries(
    Reflect.ownKeys(fresh['Reflect'] as object).map((key) => [
      key,
      getOwnPropertyDescriptor(Reflect, key) as PropertyDescriptor,
    ]),
  ),
);

/** Globals whose extra members are not hidden, because Node itself adds members to them, or each process has its own. */
const NOT_COMPARED = new Set(['globalThis', 'console', 'Error', 'Symbol', 'WebAssembly', 'Reflect']);

/** Each constructor, namespace and prototype, with the names that the language gives it. */
const STANDARD = getOwnPropertyNames(fresh).flatMap((name) => {
  const [real, plain] = [(globalThis as Members)[name], fresh[name]] as [Members?, Members?];
  const pairs = [NOT_COMPARED.has(name) ? [] : [real, plain], [real?.['prototype'], plain?.['prototype']]];
  return pairs
    .filter(([owner]) => Object(owner) === owner)
    .map(([owner, other]) => ({ owner: owner as object, names: new Set(getOwnPropertyNames(other)) }));
});

export interface Addition {
  readonly owner: object;
  readonly keys: readonly string[];
}

/** The members that the real objects have now, but that are not part of the language. */
export function additions(): readonly Addition[] {
  return STANDARD.map(({ owner, names }) => ({
    owner,
    keys: getOwnPropertyNames(owner).filter((key) => !names.has(key)),
  })).filter(({ keys }) => keys.length > 0);
}
