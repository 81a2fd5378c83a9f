/** Checks names that clients choose. */

import { RESERVED_KEY_PREFIX } from './key-value-command.js';

/** Returns the problem with a name; undefined for a valid one. */
export function problemWithName(what: string, name: string): string | undefined {
  if (name.length === 0) return `the ${what} is empty`;
  return name.isWellFormed() ? undefined : brokenText(`the ${what}`);
}

export function brokenText(what: string): string {
  return `${what} is not valid Unicode: it holds half of a surrogate pair`;
}

/** An error text if the name begins with the prefix that is reserved for the system; otherwise undefined. */
export function problemWithPlace(what: string, name: string): string | undefined {
  return name.startsWith(RESERVED_KEY_PREFIX)
    ? `${what} that begin with "${RESERVED_KEY_PREFIX}" are reserved`
    : undefined;
}
