/** The variables in the text of `.env` files. */

import { parseEnvFile } from '../../adapter/support/env-file.js';

export type Variables = Readonly<Record<string, string>>;

/** A later text takes precedence. */
export function envVariables(texts: readonly string[]): Variables {
  return Object.fromEntries(
    texts
      .flatMap((text) => Object.entries(parseEnvFile(text)))
      .filter(([name]) => /^[A-Za-z_]\w*$/.test(name)),
  );
}
