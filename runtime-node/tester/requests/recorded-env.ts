/** `recordedEnv`: the settings that the tests ran with, for the program of the service. */

import { fileURLToPath } from 'node:url';
import type { Settings } from './format.js';
import { readOrigins } from './origins.js';
import { readRequestFile } from './read.js';
import { KNOWN_VALUES } from '../../adapter/support/private/known-values.js';

/**
 * The variables in the first line of a request file, such as the secret that signs its tokens. Put them into `env` of the service.
 *
 * @throws TypeError with the line and the cause, if the file is bad or a variable of `envFrom` has no value.
 */
export function recordedEnv(file: string | URL): Record<string, string> {
  const path = typeof file === 'string' ? file : fileURLToPath(file);
  return variablesOf(readRequestFile(path), path);
}

/**
 * The environment variables of a request file. @param file the path of the request file. The paths in `envFrom` are relative to
 * its folder.
 */
export function variablesOf({ env, envFrom = {} }: Settings, file: string): Record<string, string> {
  const values = readOrigins(envFrom, file, 'remove it from "envFrom"');
  KNOWN_VALUES.add(values, 'private');
  return { ...env, ...Object.fromEntries(values) };
}
