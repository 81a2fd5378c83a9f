/** A recorded file carries its own digest, which shows whether it was edited. */

import { createHash } from 'node:crypto';

/** In the first line of a file, `sealed` puts the file's digest in place of this. */
export const UNEDITED = 'sha256-0000000000000000';

export function sealed(text: string): string {
  const blank = text.replace(/^(.*)sha256-[\da-f]{16}/, `$1${UNEDITED}`);
  return blank.replace(UNEDITED, `sha256-${createHash('sha256').update(blank).digest('hex').slice(0, 16)}`);
}

export function isUnedited(text: string): boolean {
  return /^.*sha256-[\da-f]{16}/.test(text) && sealed(text) === text;
}
