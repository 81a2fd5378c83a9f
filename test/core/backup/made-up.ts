/** Backups that are written record by record, without a node. */

import {
  encodeManifest,
  manifestName,
  withChecksum,
  type Manifest,
  type ManifestBody,
} from '../../../core/backup/manifest.js';
import { endPart, startParts, writeRecord } from '../../../core/backup/parts.js';
import type { BackupRecord } from '../../../core/backup/records.js';
import { nodeId, revision, wallMs, ZERO_TIMESTAMP, type Timestamp } from '../../../core/index.js';
import { utf8Bytes } from '../../../core/data/utf8.js';
import type { KeyVersion, Removed } from '../../../core/operations/entries.js';
import { finishTask, memoryHost } from '../../../sim/store/backups/memory-host.js';

export const OWN = { cluster: 'test', clusterId: 'c1' };

export const idOf = (number: number): string => `00000000-0000-4000-8000-${String(number).padStart(12, '0')}`;

export const stamp = (ms: number): Timestamp => ({ node: nodeId(1), wall: wallMs(ms), counter: 0 });

export function version(number: number, ms: number, rest: Partial<KeyVersion> = {}): KeyVersion {
  const times = { lastModified: stamp(ms), expires: ZERO_TIMESTAMP, lapsedAt: ZERO_TIMESTAMP };
  return { value: utf8Bytes(`v${number}`), revision: revision(number), deleted: false, ...times, ...rest };
}

export function keyRecords(
  name: string,
  versions: readonly KeyVersion[],
  previous?: KeyVersion,
): readonly BackupRecord[] {
  const key: BackupRecord = {
    type: 'Key',
    name,
    ...(previous && { previous: { ...previous, value: null } }),
  };
  return [key, ...versions.map((each): BackupRecord => ({ type: 'Version', version: each }))];
}

/** Adds a backup of one partition. Its id and its times follow from `timeMs`. */
export function addBackup(
  files: Map<string, Uint8Array>,
  timeMs: number,
  parent: Manifest | null = null,
  records: readonly BackupRecord[] = keyRecords(`key-${timeMs}`, [version(0, timeMs)]),
  rest: Partial<ManifestBody> = {},
  removed?: Removed,
): Manifest {
  const id = idOf(timeMs);
  const [host, writer] = [memoryHost(files), startParts(id, 70)];
  for (const record of [{ type: 'Partition', number: 1, ...(removed && { removed }) } as const, ...records])
    finishTask(host, writeRecord(writer, record));
  finishTask(host, endPart(writer));
  const plain = {
    requested: 'Full',
    substitution: null,
    node: 1,
    partitions: 1,
    keySpaces: [],
    keys: 1,
  } as const;
  const manifest = withChecksum({
    ...plain,
    ...OWN,
    id,
    parent,
    createdMs: timeMs,
    timeMs,
    parts: writer.parts,
    ...rest,
  });
  files.set(manifestName(id), encodeManifest(manifest, undefined));
  return manifest;
}

/** The outcome and the message of the error that the work throws. */
export function refusalOf(work: () => unknown): string {
  try {
    work();
  } catch (error) {
    return `${(error as { outcome?: string }).outcome ?? 'no BackupError'}: ${(error as Error).message}`;
  }
  return 'nothing was refused';
}
