/** Reads the values that a request file only refers to, from `.env` files or from the environment. */

import { existsSync } from 'node:fs';
import { dirname, resolve } from 'node:path';
import { parseEnvFile } from '../../adapter/support/env-file.js';
import { FROM_SHELL, MAX_FILE_BYTES } from './format.js';
import { BadFile, readText } from './text.js';

/**
 * @param origins for each variable its file, from the folder of the request file. `NAME~2` is the variable `NAME` of another file.
 * @param remedy what else the user can do about a missing value.
 * @throws BadFile that names all variables without a value.
 */
export function readOrigins(
  origins: Readonly<Record<string, string>>,
  file: string,
  remedy: string,
): ReadonlyMap<string, string> {
  const values = new Map<string, string>();
  const problems = [...new Set(Object.values(origins))].flatMap((from) => {
    const path = resolve(dirname(file), from);
    const saved = from !== FROM_SHELL && existsSync(path) ? parseEnvFile(readText(path, MAX_FILE_BYTES)) : {};
    const given = new Map(Object.entries({ ...process.env, ...saved }));
    const lacked: string[] = [];
    for (const key of Object.keys(origins).filter((each) => origins[each] === from)) {
      const name = key.replace(/~\d+$/, '');
      const value = given.get(name);
      if (value === undefined) lacked.push(name);
      else values.set(key, value);
    }
    const place = from === FROM_SHELL ? 'the shell' : from;
    return lacked.length === 0
      ? []
      : `${lacked.join(', ')} from ${place}, which lacks ${lacked.length === 1 ? 'it' : 'them'} here`;
  });
  if (problems.length > 0)
    throw new BadFile(
      file,
      1,
      `the tests took ${problems.join(', and ')}. Set each such variable, or ${remedy}`,
    );
  return values;
}
