/**
 * The cluster records the times of its backups in a reserved key of the meta partition. If all nodes go back to older copies of
 * their folders, that key goes back too. So it shows whether the data still descends from a backup. An incremental backup on any
 * other parent would mix two histories.
 */

import { mapGet } from '../collections/ordered-map.js';
import { radixGet } from '../collections/radix-array.js';
import { utf8Bytes, utf8Text } from '../data/utf8.js';
import { revision } from '../machine/units.js';
import type { NodeState } from '../node/state.js';
import { TAKEN_BACKUPS_KEY } from '../operations/hold-command.js';
import { SetFlag, type SetOperation } from '../operations/key-value-command.js';
import { META_GROUP } from '../placement/roster.js';
import { CLUSTER_VERSIONS } from '../versions/cluster-version.js';
import { isBehind, type Images } from './cut.js';
import { formatOf, type Manifest } from './manifest.js';

/** The key keeps the backups that were last taken or used as a parent. */
export const MAX_TAKEN = 256;

/** Whether the cluster's data has every write of the backup. */
export function descendsFrom(images: Images, backup: Manifest): boolean {
  if (isBehind(images, backup.timeMs)) return false;
  const taken = takenIn(images.before);
  return taken === undefined || !isRecorded(backup) || taken.timesMs.includes(backup.timeMs);
}

/**
 * The write that records a backup. It fails if `state` lacks the key's newest version, and the caller must then try again.
 *
 * @returns undefined if the cluster records no backups.
 */
export function recordOfBackup(
  state: NodeState,
  backup: Manifest,
  parent: Manifest | undefined,
): SetOperation | undefined {
  const taken = takenIn(state);
  if (taken === undefined || !isRecorded(backup)) return undefined;
  const timesMs = new Set([backup.timeMs, parent?.timeMs ?? backup.timeMs, ...taken.timesMs]);
  const condition = taken.revision === undefined ? SetFlag.ifNotExists : SetFlag.ifEqualToRevision;
  return {
    type: 'Set',
    key: TAKEN_BACKUPS_KEY,
    value: utf8Bytes(JSON.stringify([...timesMs].slice(0, MAX_TAKEN))),
    flags: SetFlag.noRevision | condition,
    compareRevision: revision(taken.revision ?? 0),
    compareValue: null,
  };
}

/** A backup of an earlier format comes from a cluster version that recorded none. */
function isRecorded(backup: Manifest): boolean {
  return formatOf(backup) >= CLUSTER_VERSIONS[9].backupFormat;
}

interface Taken {
  readonly timesMs: readonly number[];
  readonly revision: number | undefined;
}

/** Undefined for a cluster without a meta partition. */
function takenIn({ groups }: NodeState): Taken | undefined {
  const keys = radixGet(groups, META_GROUP)?.partition.keys;
  if (keys === undefined) return undefined;
  const entry = mapGet(keys, TAKEN_BACKUPS_KEY);
  const text = entry?.value instanceof Uint8Array ? utf8Text(entry.value) : undefined;
  return { timesMs: JSON.parse(text ?? '[]') as number[], revision: entry?.revision };
}
