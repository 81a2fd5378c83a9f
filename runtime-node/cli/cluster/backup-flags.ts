/** Turns the flags of the backup store into its options. */

import type { Command } from 'commander';

import {
  s3LocationOf,
  type BackupOptions,
  type S3Settings,
  type StoreOptions,
} from '../../store/backups/options.js';
import { reasonOf } from '../../adapter/support/reason.js';
import { argumentsOf, type FlagValues } from '../shared/flag-table.js';
import { refuseArguments } from '../shared/refuse.js';
import { backupKeysOf } from './backup-keys.js';
import { BACKUP_FLAGS, DAY_SECONDS, type StoreFlags } from './node-flags.js';

const MEGABYTE = 1_000_000;

/**
 * The backup options of a node; undefined without `--backup-store`. Another backup flag without `--backup-store` ends the command
 * with an error.
 */
export function backupOptionsOf(
  flags: FlagValues<typeof BACKUP_FLAGS>,
  command: Command,
): BackupOptions | undefined {
  const store = storeOptionsOf(flags, command, true);
  if (store === undefined) {
    const [stray] = argumentsOf(BACKUP_FLAGS, flags);
    return stray === undefined
      ? undefined
      : refuseArguments(command, `${stray} has no effect alone: add --backup-store.`);
  }
  const {
    backupKeepChains: maxChains,
    backupKeepDays: days,
    backupKeepMegabytes: megabytes,
    restoreRoot,
  } = flags;
  if (restoreRoot?.trim() === '')
    refuseArguments(command, '--restore-root is blank: give a folder, or leave it out.');
  const retention = {
    maxChains,
    maxAgeMs: days && days * DAY_SECONDS * 1_000,
    maxBytes: megabytes && megabytes * MEGABYTE,
  };
  return {
    ...store,
    retention,
    restoreRoot,
    compression: flags.backupCompression === 'gzip' ? 'gzip' : undefined,
  };
}

/** Undefined without `--backup-store`. Invalid flags end the command with an error. */
export function storeOptionsOf(
  flags: StoreFlags,
  command: Command,
  writes: boolean = false,
): StoreOptions | undefined {
  const { backupStore: store, backupTimeout, backupRate } = flags;
  if (store === undefined) return undefined;
  try {
    return {
      store,
      s3: s3LocationOf(store) && s3OptionsOf(flags, process.env),
      ...backupKeysOf(flags, writes),
      timeoutMs: backupTimeout && backupTimeout * 1_000,
      bytesPerSecond: backupRate && backupRate * MEGABYTE,
    };
  } catch (error) {
    return refuseArguments(command, `${reasonOf(error)}.`);
  }
}

/**
 * The S3 settings from the flags and the AWS environment variables. If those have no access keys, the store later looks for other
 * credentials.
 */
export function s3OptionsOf(flags: StoreFlags, environment: NodeJS.ProcessEnv): S3Settings {
  // A secret that was saved with a line break must still work.
  const first = (...names: readonly string[]): string | undefined =>
    names.map((name) => environment[name]?.trim()).find((value) => value !== undefined && value !== '');
  const [accessKeyId, secretAccessKey] = [first('AWS_ACCESS_KEY_ID'), first('AWS_SECRET_ACCESS_KEY')];
  if ((accessKeyId === undefined) !== (secretAccessKey === undefined))
    throw new Error('an S3 store needs both parts of a key: set AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY');
  const sessionToken = first('AWS_SESSION_TOKEN');
  if (!/^[!-~]*$/.test((accessKeyId ?? '') + (sessionToken ?? '')))
    throw new Error(
      'AWS_ACCESS_KEY_ID or AWS_SESSION_TOKEN has a blank or a character that is not ASCII: set it again',
    );
  const endpoint = flags.backupS3Endpoint ?? first('AWS_ENDPOINT_URL_S3', 'AWS_ENDPOINT_URL');
  if (endpoint !== undefined && !(/^https?:\/\/[^@?#]+$/i.test(endpoint) && URL.canParse(endpoint)))
    throw new Error(
      'the S3 endpoint must be a URL without a password or a query, such as https://s3.example.com:9000',
    );
  const region = (flags.backupS3Region ?? first('AWS_REGION', 'AWS_DEFAULT_REGION'))?.toLowerCase();
  if (region !== undefined && !/^[\w-]+$/.test(region))
    throw new Error(`${JSON.stringify(region)} is no name of an S3 region, such as eu-west-1`);
  return {
    endpoint,
    region,
    addressStyle: flags.backupS3AddressStyle,
    accessKeyId,
    secretAccessKey,
    sessionToken,
  };
}
