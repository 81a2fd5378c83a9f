/** `--admin-api-key-file`, of the commands that start nodes and of those that change a cluster. */

import { InvalidArgumentError, type Option } from 'commander';

import { readAdminKeys } from '../../service/security/admin-keys.js';
import { reasonOf } from '../../adapter/support/reason.js';
import { optionOf, type Flag } from './flag-table.js';

export interface AdminKeyFile {
  readonly path: string;
  readonly keys: readonly [string, ...string[]];
}

export interface AdminKeyFlags {
  readonly adminApiKeyFile?: AdminKeyFile | undefined;
}

export const ADMIN_KEY_FLAG = {
  about: 'send the first key of this file with changes of the cluster',
  parser: () => readKeyFile,
  texts: ({ path }: AdminKeyFile) => [path],
} as const satisfies Flag;

/** For the commands that change a cluster. */
export function adminKeyOption(): Option {
  return optionOf('--admin-api-key-file <file>', ADMIN_KEY_FLAG);
}

function readKeyFile(path: string): AdminKeyFile {
  try {
    return { path, keys: readAdminKeys(path) };
  } catch (error) {
    throw new InvalidArgumentError(`${reasonOf(error)}.`);
  }
}
