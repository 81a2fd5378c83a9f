/** Where backups are kept, and for how long. */

import type { RetentionPolicy } from '../../../core/backup/retention.js';
import { ANY, type Known } from '../../../core/machine/known-options.js';

/** Where backups are stored, and the keys that sign and encrypt them. */
export interface StoreOptions {
  /** A folder, or `s3://BUCKET/PREFIX`. */
  readonly store: string;
  readonly s3?: S3Options | S3Settings | undefined;
  /** The key that signs the manifests of backups. If it is given, only backups that were signed with it are accepted. */
  readonly key?: Uint8Array | undefined;
  /** The first key encrypts new backups. Any of the keys can decrypt. */
  readonly encryptionKeys?: readonly Uint8Array[] | undefined;
  readonly formerKeys?: FormerKeys | undefined;
  /** The compression of new backups. */
  readonly compression?: 'gzip' | undefined;
  /** The timeout of one attempt of a request to the store. */
  readonly timeoutMs?: number | undefined;
  /** The maximum rate at which backup files are written and read. Without it there is no limit. */
  readonly bytesPerSecond?: number | undefined;
}

/** Releases before 0.3.0 treated the comments and labels of a key file as keys. Such keys only open old backups. */
export interface FormerKeys {
  readonly key: Uint8Array | undefined;
  readonly encryptionKeys: readonly Uint8Array[];
  /** Called whenever one of these old keys is used to open a backup. */
  readonly warn: (text: string) => void;
}

/** The settings of an S3 store. Without access keys, the credentials come from an AWS profile, a web identity or the container. */
export interface S3Settings {
  /** Default: the AWS endpoint of the region. */
  readonly endpoint?: string | undefined;
  readonly region?: string | undefined;
  /** Whether the bucket is in the path or in the host name. By default in the path if there is an endpoint. */
  readonly addressStyle?: 'path' | 'virtual' | undefined;
  readonly accessKeyId?: string | undefined;
  readonly secretAccessKey?: string | undefined;
  readonly sessionToken?: string | undefined;
}

/** The settings of an S3 store, with fixed credentials. */
export interface S3Options extends S3Settings {
  readonly accessKeyId: string;
  readonly secretAccessKey: string;
}

/** Where a node stores backups, and for how long. */
export interface BackupOptions extends StoreOptions {
  readonly retention?: RetentionPolicy | undefined;
  /** Clients may have backups restored into folders below this one. */
  readonly restoreRoot?: string | undefined;
  /** How long a backup waits for leaders and prepared transactions. */
  readonly cutTimeoutMs?: number | undefined;
}

export const DEFAULT_STORE_TIMEOUT_MS = 60_000;
export const DEFAULT_CUT_TIMEOUT_MS = 30_000;

export interface S3Location {
  readonly bucket: string;
  /** The prefix of the object names. It is empty, or ends with a slash. */
  readonly prefix: string;
}

/**
 * Parses `s3://BUCKET/PREFIX`. Returns undefined if the store is a folder path.
 *
 * @throws Error for any other URL.
 */
export function s3LocationOf(store: string): S3Location | undefined {
  if (store.trim() === '') throw new Error('the backup store is blank: give a folder, or s3://BUCKET/PREFIX');
  if (!/^[a-z][a-z\d+.-]+:\/\//i.test(store)) return undefined;
  const [, bucket, path = ''] = /^s3:\/\/([\w.-]+)((?:\/[\w.=-]*)*)$/i.exec(store) ?? [];
  const names = path.split('/').filter((name) => name !== '');
  if (bucket === undefined || [bucket, ...names].some((name) => /^\.+$/.test(name))) {
    throw new Error(
      'a backup store is a folder, or s3://BUCKET/PREFIX with names of letters, digits and . _ = -; ' +
        'the address of an S3 server goes into --backup-s3-endpoint',
    );
  }
  return { bucket, prefix: names.map((name) => `${name}/`).join('') };
}

export const BACKUPS: Known<BackupOptions> = {
  store: ANY,
  s3: {
    endpoint: ANY,
    region: ANY,
    addressStyle: ANY,
    accessKeyId: ANY,
    secretAccessKey: ANY,
    sessionToken: ANY,
  },
  key: ANY,
  encryptionKeys: ANY,
  formerKeys: { key: ANY, encryptionKeys: ANY, warn: ANY },
  compression: ANY,
  timeoutMs: ANY,
  bytesPerSecond: ANY,
  retention: { maxChains: ANY, maxAgeMs: ANY, maxBytes: ANY },
  restoreRoot: ANY,
  cutTimeoutMs: ANY,
};
