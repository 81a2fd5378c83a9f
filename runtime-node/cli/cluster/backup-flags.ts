/** The flags of the backup store: for `serve` and `up`, and for the commands that read a store without a node. */

import { InvalidArgumentError, Option, type Command } from 'commander';

import {
  s3LocationOf,
  type BackupOptions,
  type S3Settings,
  type StoreOptions,
} from '../../store/backups/options.js';
import { reasonOf } from '../../support/reason.js';
import { readTextFile } from '../../support/text-file.js';
import { wholeNumber } from '../shared/arguments.js';
import { refuseArguments } from '../shared/refuse.js';

export interface StoreFlags {
  readonly backupStore?: string;
  readonly backupS3Endpoint?: string;
  readonly backupS3Region?: string;
  readonly backupS3AddressStyle?: 'path' | 'virtual';
  readonly backupKeyFile?: string;
  readonly backupEncryptionKeyFile?: string;
  readonly backupTimeout?: number;
  readonly backupRate?: number;
}

export interface BackupFlags extends StoreFlags {
  readonly backupCompression?: 'gzip' | 'none';
  readonly backupKeepChains?: number;
  readonly backupKeepDays?: number;
  readonly backupKeepMegabytes?: number;
  readonly restoreRoot?: string;
}

const MEGABYTE = 1_000_000;
const DAY_SECONDS = 86_400;
const MIN_KEY_LENGTH = 32;

function storeOptions(): readonly Option[] {
  return [
    option('--backup-store <store>', 'where backups are kept: a folder, or s3://BUCKET/PREFIX'),
    option('--backup-s3-endpoint <url>', 'an S3-compatible server (default: AWS_ENDPOINT_URL, or AWS)'),
    option('--backup-s3-region <name>', 'the region of the bucket (default: AWS_REGION, or us-east-1)'),
    option(
      '--backup-s3-address-style <style>',
      'where the bucket goes (default: path with an endpoint, else virtual)',
    ).choices(['path', 'virtual']),
    option(
      '--backup-encryption-key-file <file>',
      'encrypt backups with the secret in its first line; all lines decrypt',
    ),
    option('--backup-key-file <file>', 'sign backups with the secret in this file, and accept no others'),
    option('--backup-timeout <seconds>', 'for one attempt of a request to the store (default: 60)').argParser(
      timeout,
    ),
    counted('--backup-rate <megabytes>', 'write and read at most so much a second'),
  ];
}

function nodeOptions(): readonly Option[] {
  return [
    ...storeOptions(),
    option('--backup-compression <kind>', 'compress new backups (default: none)').choices(['gzip', 'none']),
    counted('--backup-keep-chains <number>', 'keep so many full backups, each with its incremental ones'),
    counted('--backup-keep-days <days>', 'delete chains that ended longer ago'),
    counted('--backup-keep-megabytes <size>', 'delete the oldest chains beyond this size'),
    option('--restore-root <folder>', 'let clients restore backups into folders below this one'),
  ];
}

/** With the variable that is named after it. */
function option(flags: string, description: string): Option {
  const made = new Option(flags, description);
  return made.env(`WAVETANK_${made.name().toUpperCase().replaceAll('-', '_')}`);
}

function counted(flags: string, description: string): Option {
  const made = option(flags, description);
  return made.argParser(wholeNumber(`--${made.name()}`, 1));
}

function timeout(text: string): number {
  const seconds = wholeNumber('--backup-timeout', 1)(text);
  if (seconds > DAY_SECONDS)
    throw new InvalidArgumentError(`--backup-timeout is at most ${DAY_SECONDS} seconds.`);
  return seconds;
}

export function addStoreOptions(command: Command): Command {
  return storeOptions().reduce((own, each) => own.addOption(each), command);
}

export function addBackupOptions(command: Command): Command {
  return nodeOptions().reduce((own, each) => own.addOption(each), command);
}

/** The same flags for a child process. */
export function backupArguments(flags: BackupFlags): readonly string[] {
  return nodeOptions().flatMap((each) => {
    const value = flags[each.attributeName() as keyof BackupFlags];
    return value === undefined ? [] : [`--${each.name()}`, `${value}`];
  });
}

/** Undefined without `--backup-store`; its other flags alone end the command. */
export function backupOptionsOf(flags: BackupFlags, command: Command): BackupOptions | undefined {
  const store = storeOptionsOf(flags, command);
  if (store === undefined) {
    const [stray] = backupArguments(flags);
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

/** Undefined without `--backup-store`. Flags that make no sense end the command. */
export function storeOptionsOf(flags: StoreFlags, command: Command): StoreOptions | undefined {
  const { backupStore: store, backupKeyFile, backupEncryptionKeyFile, backupTimeout, backupRate } = flags;
  if (store === undefined) return undefined;
  try {
    return {
      store,
      s3: s3LocationOf(store) && s3OptionsOf(flags, process.env),
      key: backupKeyFile === undefined ? undefined : readKey(backupKeyFile),
      encryptionKeys: backupEncryptionKeyFile === undefined ? undefined : readKeys(backupEncryptionKeyFile),
      timeoutMs: backupTimeout && backupTimeout * 1_000,
      bytesPerSecond: backupRate && backupRate * MEGABYTE,
    };
  } catch (error) {
    return refuseArguments(command, `${reasonOf(error)}.`);
  }
}

/** Without keys in the variables, the store looks for other credentials. */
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

function readKey(file: string): Uint8Array {
  return checkedKey(textOfKeyFile(file), file);
}

/** One in each line. */
function readKeys(file: string): readonly Uint8Array[] {
  return textOfKeyFile(file)
    .split(/\s*[\r\n]\s*/)
    .map((line) => checkedKey(line, file));
}

function textOfKeyFile(file: string): string {
  try {
    return readTextFile(file).trim();
  } catch (error) {
    throw new Error(`the backup key file cannot be read: ${reasonOf(error)}`, { cause: error });
  }
}

function checkedKey(text: string, file: string): Uint8Array {
  if (text.length >= MIN_KEY_LENGTH) return new TextEncoder().encode(text);
  throw new Error(
    `a backup key needs ${MIN_KEY_LENGTH} characters, but ${file} has ${text.length}: make one with \`openssl rand -hex 32\``,
  );
}
