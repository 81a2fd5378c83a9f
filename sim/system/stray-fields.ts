/**
 * Handles unknown fields in a definition. A field that is nearly a known name, or that belongs elsewhere, is an error, because
 * the check or limit that the user meant would silently be left out. Any other unknown field only gets a warning.
 */

import type { UnknownField } from '../../core/machine/definition-fields.js';
import { distance } from '../scenario/shape.js';
import { areChecks } from './checks.js';
import { formOf } from './form-of.js';
import type { AnySystem } from './system.js';

/** Maps the text of each remedy to the names of the misplaced fields for which it is printed. */
export type Places = Readonly<Record<string, readonly string[]>>;

/**
 * Describes the first field that is a mistake. Undefined if all fields are the user's own.
 *
 * @param added the kinds of check that release 0.5.0 lacked here. Names like them were free, so they only warn (`misspeltKinds`).
 */
export function mistakeAmong(
  fields: readonly UnknownField[],
  places: Places = {},
  added: readonly string[] = [],
): string | undefined {
  for (const { owner, field, unused } of fields.filter(({ isRead }) => !isRead)) {
    const meant = unused.find((name) => !added.includes(name) && isNearly(field, name));
    const remedy =
      Object.keys(places).find((each) => places[each]?.includes(field) === true) ??
      (meant && `Did you mean "${meant}"? If the field is your own, rename it`);
    if (remedy !== undefined) return `${owner}: the field "${field}" would be ignored. ${remedy}.`;
  }
  return undefined;
}

/** A warning for each field that has checks, under a name that is nearly one of the `added` kinds. */
export function misspeltKinds(fields: readonly UnknownField[], added: readonly string[]): readonly string[] {
  return fields.flatMap(({ owner, field, value, isRead }) => {
    const meant = added.find(
      (name) => isNearly(field, name) || isNearly(field.toLowerCase(), name.toLowerCase()),
    );
    return meant === undefined || isRead || !areChecks(value) || Object.keys(value).length === 0
      ? []
      : `${owner}: the checks in "${field}" are never called. Did you mean "${meant}"?`;
  });
}

/** Whether a name is a likely misspelling, such as `onExchange` for `exchanged` and `wacth` for `watch`, but not `patch` for `watch`. */
function isNearly(written: string, name: string): boolean {
  const plain = (text: string): string =>
    text
      .replace(/^(on|at)(?=[A-Z_])/, '')
      .replace(/[_-]/g, '')
      .toLowerCase();
  const sorted = (text: string): string =>
    text
      .split('')
      .sort((x, y) => (x < y ? -1 : 1))
      .join('');
  const [a, b] = [plain(written), plain(name)];
  if (a.length < 3 || a[0] !== b[0]) return false;
  const steps = distance(a, b);
  if (a.startsWith(b) || b.startsWith(a)) return steps <= 3;
  if (b.length >= 7 || sorted(a) === sorted(b)) return steps <= 2;
  return steps <= 1 && b.length > 3;
}

/**
 * Makes a system throw when it is run or explored. `wavetank serve` and the replay of a trace load the same definition, and still
 * work.
 *
 * @param mistake the error message. Undefined leaves the system as it is.
 */
export function refusing<Any extends Pick<AnySystem, 'abstraction'>>(
  system: Any,
  mistake: string | undefined,
): Any {
  if (mistake === undefined) return system;
  const refuse = (): never => {
    throw new TypeError(mistake);
  };
  const { abstraction } = formOf(system).exploring;
  return {
    ...system,
    begin: refuse,
    machineOf: refuse,
    ...(abstraction && { abstraction: refusing(abstraction, mistake) }),
  };
}
