/** The backup of a replicated service. Each file has one part of a snapshot as JSON, so no code of the user is needed. */

import { utf8Bytes, utf8Text } from '../data/utf8.js';
import { present } from '../machine/assert.js';
import { entriesOf } from '../replicated/contents.js';
import { allParts, joinPart, type Part } from '../replicated/parts.js';
import type { ReplicaAt } from '../replicated/refounding.js';
import type { Replica } from '../replicated/replica.js';
import { CLUSTER_VERSION, CLUSTER_VERSIONS, type ClusterVersion } from '../versions/cluster-version.js';
import { joined } from '../wire/fields.js';
import { partName, withChecksum, type Manifest, type ManifestBody } from './manifest.js';
import { BackupError } from './outcome.js';
import { getPart, putPart, REPLICA_MARK, startParts } from './parts.js';
import type { Task } from './task.js';

/** The node serves no request while it encodes a part. */
const PART_BYTES = 1 << 20;

type Plan = Omit<
  ManifestBody,
  'format' | 'parent' | 'partitions' | 'keySpaces' | 'keys' | 'parts' | 'service'
>;

/** While an upgrade is pending, the backup has the format of the earlier release, which can then restore it. */
export function* captureReplica(
  name: string,
  { replica, index }: ReplicaAt,
  plan: Plan,
  clusterVersion: ClusterVersion = CLUSTER_VERSION,
): Task<Manifest> {
  const writer = startParts(plan.id, PART_BYTES, plan.isPacked);
  for (const part of allParts(replica, PART_BYTES))
    yield* putPart(writer, joined([REPLICA_MARK, utf8Bytes(JSON.stringify(part))]));
  return withChecksum({
    ...plan,
    format: CLUSTER_VERSIONS[clusterVersion].backupFormat,
    parent: null,
    partitions: 1,
    keySpaces: [],
    keys: entriesOf(replica.contents),
    parts: writer.parts,
    service: { name, version: replica.version, index },
  });
}

/** @throws BackupError */
export function* readReplica(manifest: Manifest): Task<Replica> {
  let replica: Replica | undefined;
  for (const number of manifest.parts.keys()) replica = joinPart(replica, yield* readPart(manifest, number));
  return present(replica, () => `the backup ${manifest.id} has no part`);
}

/** Keeps only one part in memory. @throws BackupError */
export function* verifyReplica(manifest: Manifest): Task<void> {
  for (const number of manifest.parts.keys()) yield* readPart(manifest, number);
}

function* readPart(manifest: Manifest, number: number): Task<Part> {
  const bytes = yield* getPart(manifest, number);
  try {
    return JSON.parse(utf8Text(bytes.subarray(REPLICA_MARK.length)) ?? '') as Part;
  } catch {
    throw new BackupError(
      'CorruptArtifact',
      `${partName(manifest.id, number)} is no part of a replicated service`,
    );
  }
}
