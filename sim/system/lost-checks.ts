/** Finds checks that stand in a field with the right name, but that nothing would call. */

import { methodsOf } from '../../core/machine/definition-fields.js';
import { areChecks, CHECK_KINDS, namesIn } from './checks.js';
import type { FieldReview } from './stray-fields.js';

/**
 * Checks are the entries of their field. The methods of a class are no entries: beside entries they may be helpers, and alone they
 * are the checks. A field that is undefined is often a misspelt import.
 */
export function reviewCheckFields(owner: string, definition: object): Omit<FieldReview, 'refusal'> {
  const [uncalled, warnings]: [string[], string[]] = [[], []];
  for (const field of [...CHECK_KINDS, 'invariants'].filter((each) => Object.hasOwn(definition, each))) {
    const value: unknown = Reflect.get(definition, field);
    if (value !== undefined && !areChecks(value)) continue;
    const methods = methodsOf(value ?? {}).flatMap(([name, each]) =>
      typeof each === 'function' ? `"${name}"` : [],
    );
    const hasEntries = namesIn(value).length > 0;
    if (methods.length > 0)
      (hasEntries ? warnings : uncalled).push(
        `${owner}: the methods of the class in "${field}" are never called as checks: ${methods.join(', ')}. ` +
          'Give checks in a plain object, or as arrow functions in fields of the class.',
      );
    else if (value === undefined) warnings.push(`${owner}: "${field}" is undefined, so it checks nothing`);
  }
  return { uncalled, warnings };
}

/** Describes the checks that a program has added to a finished system, as in `{ ...entitySystem(parts), always }`. */
export function checksAddedTo(system: { readonly name: string }): readonly string[] {
  return CHECK_KINDS.filter((kind) => namesIn(Reflect.get(system, kind)).length > 0).map(
    (kind) =>
      `"${system.name}": the checks in "${kind}" are never called, because they were added to the finished system. ` +
      'Give them to the function that defines it.',
  );
}
