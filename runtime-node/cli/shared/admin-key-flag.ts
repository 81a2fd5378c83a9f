/** `--admin-api-key-file`, of the commands that start nodes and of those that change a cluster. */

import { InvalidArgumentError, Option } from 'commander';

import { readAdminKeys } from '../../security/admin-keys.js';
import { reasonOf } from '../../support/reason.js';

export interface AdminKeyFlags {
  readonly adminApiKeyFile?: { readonly path: string; readonly keys: readonly [string, ...string[]] };
}

const DESCRIPTIONS = {
  node: 'changes of the cluster need one of the keys in this file (one on each line)',
  client: 'send the first key of this file with changes of the cluster',
} as const;

export function adminKeyOption(side: keyof typeof DESCRIPTIONS): Option {
  return new Option('--admin-api-key-file <file>', DESCRIPTIONS[side])
    .env('WAVETANK_ADMIN_API_KEY_FILE')
    .argParser((path: string): AdminKeyFlags['adminApiKeyFile'] => {
      try {
        return { path, keys: readAdminKeys(path) };
      } catch (error) {
        throw new InvalidArgumentError(`${reasonOf(error)}.`);
      }
    });
}
