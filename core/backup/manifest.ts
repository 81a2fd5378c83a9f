/**
 * The manifest of a backup: JSON that says what the backup is, and has the SHA-256 of each part. It is written last, so a backup exists
 * exactly if its manifest does. It has a checksum of its own and that of its parent, so the newest manifest covers the whole chain.
 */

import { hmac } from '@noble/hashes/hmac.js';
import { sha256 as hash } from '@noble/hashes/sha2.js';
import { bytesToHex } from '@noble/hashes/utils.js';

import { sha256 } from '../collections/sha256.js';
import { utf8Bytes } from '../data/utf8.js';
import { CLUSTER_VERSION, CLUSTER_VERSIONS } from '../versions/cluster-version.js';
import type { SplitSpace } from './layout.js';
import { BackupError } from './outcome.js';

/** The newest format. */
export const BACKUP_FORMAT: number = CLUSTER_VERSIONS[CLUSTER_VERSION].backupFormat;
/** Format 2 only adds `keySpaces`, so its release wrote a backup without registered key spaces as format 1. */
const FORMAT_WITH_KEY_SPACES = 2;
const FORMAT_WITH_PACKING = 3;

export type BackupKind = 'Full' | 'Coordinated' | 'Incremental';

export interface ManifestBody {
  /** The format, which follows the cluster version. Read it with `formatOf`. */
  readonly format?: number;
  /** A GUID in lower case. */
  readonly id: string;
  readonly parent: { readonly id: string; readonly checksum: string } | null;
  readonly requested: BackupKind;
  /** Why a full backup was made in place of an incremental one. */
  readonly substitution: string | null;
  /** The name and the random id of the cluster; the id is empty where nodes do not check their identity. */
  readonly cluster: string;
  readonly clusterId: string;
  readonly node: number;
  /** The number of partitions over which keys are spread by their hash. */
  readonly partitions: number;
  /** The registered key spaces, in ascending order. */
  readonly keySpaces: readonly SplitSpace[];
  /** By the node's clock, when the backup began. */
  readonly createdMs: number;
  /** The backup has every commit up to the end of this millisecond. */
  readonly timeMs: number;
  readonly keys: number;
  /** The size and SHA-256 of each data file, as it is stored (after any compression and encryption). */
  readonly parts: readonly Part[];
  /** Set if the backup's files are compressed, encrypted or both. The header of each file says which. */
  readonly isPacked?: true;
  /** Only in the backup of a replicated service (`replica-parts.ts`), from format 7 on. */
  readonly service?: ServiceInBackup;
}

export interface ServiceInBackup {
  readonly name: string;
  /** The version of the code that the state needs. */
  readonly version: number;
  /** The last entry of the log that the state has. */
  readonly index: number;
}

export interface Manifest extends ManifestBody {
  readonly checksum: string;
}

export interface Part {
  readonly bytes: number;
  readonly sha256: string;
}

const GUID = /^[0-9a-f]{8}-([0-9a-f]{4}-){3}[0-9a-f]{12}$/;
const DIGEST = /^[0-9a-f]{64}$/;

/** Normalizes a GUID to lower case with hyphens, as the backup store names it; undefined for a text that is no GUID. */
export function backupIdOf(text: string): string | undefined {
  const id = text.toLowerCase().replace(/^(\w{8})(\w{4})(\w{4})(\w{4})(\w{12})$/, '$1-$2-$3-$4-$5');
  return GUID.test(id) ? id : undefined;
}

export function manifestName(id: string): string {
  return `${id}/manifest.json`;
}

/**
 * The name of a backup's data file in the store.
 *
 * @param number counts from 0, while the names count from 1.
 */
export function partName(id: string, number: number): string {
  return `${id}/part-${String(number + 1).padStart(6, '0')}`;
}

export function bytesOfBackup({ parts }: ManifestBody): number {
  return parts.reduce((sum, { bytes }) => sum + bytes, 0);
}

export function formatOf({ format = 1, keySpaces, isPacked }: ManifestBody): number {
  if (isPacked) return Math.max(format, FORMAT_WITH_PACKING);
  if (format > FORMAT_WITH_KEY_SPACES) return format;
  return keySpaces.length === 0 ? 1 : FORMAT_WITH_KEY_SPACES;
}

/** The number of partitions: the hashed partitions, plus one for each split. */
export function partitionCountOf({ partitions, keySpaces }: ManifestBody): number {
  return keySpaces.reduce((sum, { splitKeys }) => sum + splitKeys.length, partitions);
}

/** The fields of the file in a fixed order: the checksum does not depend on how the file is laid out. */
function canonical(body: ManifestBody): Omit<ManifestBody, 'keySpaces'> & { readonly format: number } {
  const keySpaces = body.keySpaces.map(({ name, splitKeys }) => ({ name, splitKeys }));
  const { id, parent, requested, substitution, cluster, clusterId, node, partitions, service } = body;
  return {
    format: formatOf(body),
    id,
    parent: parent && { id: parent.id, checksum: parent.checksum },
    requested,
    substitution,
    cluster,
    clusterId,
    node,
    partitions,
    ...(keySpaces.length === 0 ? {} : { keySpaces }),
    createdMs: body.createdMs,
    timeMs: body.timeMs,
    keys: body.keys,
    parts: body.parts.map((part) => ({ bytes: part.bytes, sha256: part.sha256 })),
    ...(body.isPacked && { isPacked: body.isPacked }),
    ...(service && { service: { name: service.name, version: service.version, index: service.index } }),
  };
}

export function withChecksum(body: ManifestBody): Manifest {
  const fields = canonical(body);
  return { ...fields, keySpaces: body.keySpaces, checksum: sha256(utf8Bytes(JSON.stringify(fields))) };
}

/** The bytes of a manifest's file. If `key` is given, the manifest is signed with it. */
export function encodeManifest(manifest: Manifest, key: Uint8Array | undefined): Uint8Array {
  const { checksum } = manifest;
  const signature = key && signatureOf(checksum, key);
  return utf8Bytes(`${JSON.stringify({ ...canonical(manifest), checksum, signature }, null, 2)}\n`);
}

/**
 * Parses and verifies a manifest's file. If `key` is given, the manifest must have been signed with it.
 *
 * @throws BackupError
 */
export function parseManifest(id: string, text: string, key: Uint8Array | undefined): Manifest {
  const corrupt = (what: string): BackupError =>
    new BackupError('CorruptArtifact', `${manifestName(id)} ${what}`);
  const fields = objectIn(text);
  if (fields === undefined) throw corrupt('is cut short, or is no JSON');
  const { format, checksum, signature } = fields;
  if (!isWhole(format) || format < 1 || format > BACKUP_FORMAT) {
    const message = isWhole(format)
      ? `the backup ${id} has format ${format}, but this program reads formats 1 to ${BACKUP_FORMAT}: use the version that wrote it`
      : `${manifestName(id)} is no manifest of a Wavetank backup`;
    throw new BackupError('UnsupportedFormat', message);
  }
  const found: Fields = { keySpaces: [], ...fields };
  const wrong = Object.entries(FIELDS).find(([name, isValid]) => !isValid(found[name]));
  if (wrong !== undefined) throw corrupt(`has no valid "${wrong[0]}"`);
  const manifest = withChecksum(found as unknown as ManifestBody);
  if (manifest.checksum !== checksum || formatOf(manifest) !== format)
    throw corrupt('was changed: its checksum does not match');
  if (manifest.id !== id) throw corrupt(`is that of the backup ${manifest.id}: give its folder that name`);
  if (key === undefined) return manifest;
  if (typeof signature !== 'string') throw corrupt('is not signed, but a backup key is set');
  // Digests are compared, so that the time of the comparison tells nothing about the signature.
  if (sha256(utf8Bytes(signature)) !== sha256(utf8Bytes(signatureOf(manifest.checksum, key))))
    throw corrupt('was not signed with this backup key');
  return manifest;
}

function signatureOf(checksum: string, key: Uint8Array): string {
  return bytesToHex(hmac(hash, key, utf8Bytes(checksum)));
}

type Fields = Readonly<Record<string, unknown>>;

function objectIn(text: string): Fields | undefined {
  try {
    const value: unknown = JSON.parse(text);
    return isObject(value) ? value : undefined;
  } catch {
    return undefined;
  }
}

const isObject = (value: unknown): value is Fields => typeof value === 'object' && value !== null;
const isText = (value: unknown): value is string => typeof value === 'string';
const isWhole = (value: unknown): value is number => Number.isSafeInteger(value) && (value as number) >= 0;
const isId = (value: unknown): boolean => isText(value) && GUID.test(value);
const isDigest = (value: unknown): boolean => isText(value) && DIGEST.test(value);
/** Whether the value is a time in milliseconds that a `Date` can hold. */
const isTime = (value: unknown): boolean => isWhole(value) && value <= 8.64e15;

const isAscending = (value: unknown): boolean =>
  Array.isArray(value) && value.every((text, i) => isText(text) && text > (i === 0 ? '' : value[i - 1]));

const FIELDS: Readonly<Record<Exclude<keyof ManifestBody, 'format'>, (value: unknown) => boolean>> = {
  id: isId,
  parent: (value) => value === null || (isObject(value) && isId(value['id']) && isDigest(value['checksum'])),
  requested: (value) => value === 'Full' || value === 'Coordinated' || value === 'Incremental',
  substitution: (value) => value === null || isText(value),
  cluster: isText,
  clusterId: isText,
  node: isWhole,
  partitions: (value) => isWhole(value) && value > 0,
  keySpaces: (value) =>
    Array.isArray(value) &&
    value.every((space) => isObject(space) && isAscending(space['splitKeys'])) &&
    isAscending(value.map((space: Fields) => space['name'])),
  createdMs: isTime,
  timeMs: isTime,
  keys: isWhole,
  isPacked: (value) => value === undefined || value === true,
  service: (value) =>
    value === undefined ||
    (isObject(value) && isText(value['name']) && isWhole(value['version']) && isWhole(value['index'])),
  parts: (value) =>
    Array.isArray(value) &&
    value.every((part) => isObject(part) && isWhole(part['bytes']) && isDigest(part['sha256'])),
};
