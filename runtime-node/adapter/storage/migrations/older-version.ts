/**
 * Releases before 0.8.0: a node finalizes the upgrade of its folder to `PREVIOUS_VERSION` by itself. No entry, snapshot or record
 * is rewritten. Each write leaves a state that a finalization by 0.8.0 leaves too, so after a crash the next start repeats it.
 */

import type { StoredRecord } from '../../../../core/machine/machine.js';
import {
  CLUSTER_VERSION_RECORD,
  CLUSTER_VERSIONS,
  PREVIOUS_VERSION,
  type StoredClusterVersion,
} from '../../../../core/versions/cluster-version.js';
import { convertedVersion } from '../../../../core/versions/migrations/converted-version.js';
import type { FormatFile } from '../format-file.js';
import { clusterVersionOfFolder, type FolderIdentity } from '../identity.js';
import type { VersionOptions } from '../versions.js';

export const CONVERTED_FORMAT: number = CLUSTER_VERSIONS[PREVIOUS_VERSION].dataFormat;

type Records<Stored> = readonly StoredRecord<Stored>[];

/** The version that the folder gets, once `beforeConversion` has agreed. Undefined if the folder needs no conversion. */
export async function agreedVersion<Stored>(
  identity: FolderIdentity,
  stored: Records<Stored>,
  { storesVersion, beforeConversion }: VersionOptions<Stored>,
): Promise<StoredClusterVersion | undefined> {
  const record =
    storesVersion === true ? stored.find(({ key }) => key === CLUSTER_VERSION_RECORD) : undefined;
  const earlier = record?.value as StoredClusterVersion | undefined;
  const version = convertedVersion(clusterVersionOfFolder(identity), earlier);
  if (version !== undefined) await beforeConversion?.(stored, identity);
  return version;
}

/**
 * Converts a folder that has its log in files.
 *
 * @param append makes a record durable in the log.
 * @returns the records after the conversion.
 */
export async function convertFolder<Stored>(
  formatFile: FormatFile,
  stored: Records<Stored>,
  append: (record: StoredRecord<Stored>) => Promise<void>,
  options: VersionOptions<Stored>,
): Promise<Records<Stored>> {
  const version = await agreedVersion(formatFile.identity(), stored, options);
  if (version === undefined) return stored;
  if (options.storesVersion !== true) {
    await formatFile.raise(CONVERTED_FORMAT, { isFinalized: true });
    return stored;
  }
  const record = { key: CLUSTER_VERSION_RECORD, value: version as Stored };
  await formatFile.raiseBeforeRecord(CONVERTED_FORMAT);
  await append(record);
  return [...stored.filter(({ key }) => key !== record.key), record];
}
