/** Reads the files with the keys that sign and encrypt backups. */

import { randomBytes } from 'node:crypto';
import type { StoreOptions } from '../../store/backups/options.js';
import { reasonOf } from '../../adapter/support/reason.js';
import { secretsIn, warningOfSkipped, wholeSecret, whyAmbiguous } from '../../adapter/support/secret-file.js';
import { readTextFile } from '../../adapter/support/text-file.js';
import type { StoreFlags } from './node-flags.js';

const MIN_KEY_LENGTH = 32;

/**
 * @param writes whether backups are taken with these keys. A file that only opens old backups needs no real key.
 * @throws Error
 */
export function backupKeysOf(
  { backupKeyFile, backupEncryptionKeyFile }: StoreFlags,
  writes: boolean,
): Pick<StoreOptions, 'key' | 'encryptionKeys' | 'formerKeys'> {
  const signing = backupKeyFile === undefined ? undefined : readSigningKey(backupKeyFile, writes);
  const encryption =
    backupEncryptionKeyFile === undefined ? undefined : readEncryptionKeys(backupEncryptionKeyFile, writes);
  const warnings = new Set<string>();
  const warn = (text: string): void => {
    if (!warnings.has(text)) console.error(`warning: ${text}`);
    warnings.add(text);
  };
  if (encryption?.warning !== undefined) warn(encryption.warning);
  return {
    key: signing?.key,
    encryptionKeys: encryption?.keys,
    formerKeys: { key: signing?.former, encryptionKeys: encryption?.former ?? [], warn },
  };
}

function readSigningKey(file: string, writes: boolean): { key: Uint8Array; former: Uint8Array } {
  const text = textOf(file);
  const secret = wholeSecret(secretsIn(text));
  // If the file has no real key and is only used for reading, a random key stands in, so that no signature matches it.
  const key =
    secret === '' && !writes && text.trim() !== '' ? randomBytes(MIN_KEY_LENGTH) : checked(secret, file);
  return { key, former: bytesOf(text.trim()) };
}

/** Reads one key from each line. */
function readEncryptionKeys(
  file: string,
  writes: boolean,
): { keys: readonly Uint8Array[]; former: readonly Uint8Array[]; warning: string | undefined } {
  const text = textOf(file);
  const found = secretsIn(text);
  const lines = text.split(/[\r\n]/).map((line) => line.trim());
  // A title that an earlier release used as a key may have been commented out with # since.
  const former = lines
    .flatMap((line) => [line, line.replace(/^#\s*/, '')])
    .filter(({ length }) => length >= MIN_KEY_LENGTH);
  if (found.isAmbiguous && writes) throw new Error(whyAmbiguous(file));
  if (found.secrets.length === 0 && (writes || former.length === 0)) throw tooShort('', file);
  const keys = found.isAmbiguous ? [] : found.secrets.map((secret) => checked(secret.text, file));
  return { keys, former: former.map(bytesOf), warning: warningOfSkipped(file, found) };
}

function textOf(file: string): string {
  try {
    return readTextFile(file);
  } catch (error) {
    throw new Error(`the backup key file cannot be read: ${reasonOf(error)}`, { cause: error });
  }
}

function checked(text: string, file: string): Uint8Array {
  if (text.length < MIN_KEY_LENGTH) throw tooShort(text, file);
  return bytesOf(text);
}

function tooShort({ length }: string, file: string): Error {
  return new Error(
    `a backup key needs ${MIN_KEY_LENGTH} characters, but ${file} has ${length}: make one with \`openssl rand -hex 32\`. Lines that begin with # do not count`,
  );
}

function bytesOf(text: string): Uint8Array {
  return new TextEncoder().encode(text);
}
