/** Removes what must not reach the new cluster: the old roster and partition map, and references to lost entries of the meta partition. */

import { mapDelete, mapForEach } from '../collections/ordered-map.js';
import { logIndex } from '../machine/units.js';
import { ROSTER_KEY } from '../placement/roster.js';
import { TAKEN_BACKUPS_KEY } from '../operations/hold-command.js';
import { MAP_PREFIX } from '../operations/range-command.js';
import type { PartitionState } from '../partition/partition.js';
import { EMPTY_RETRY_TABLE } from '../partition/retry-table.js';
import { BACKUP_LEARNER_KEY_PREFIX } from '../placement/backup-learners.js';

/** The state of the meta partition without the roster, the partition map, the keys for backups and the retry records. Holds stay. */
export function withoutMembers(meta: PartitionState): PartitionState {
  const retries = { ...EMPTY_RETRY_TABLE, forgotten: meta.retries.forgotten };
  let keys = mapDelete(mapDelete(meta.keys, ROSTER_KEY), TAKEN_BACKUPS_KEY);
  mapForEach(meta.keys, (key) => {
    if (key.startsWith(MAP_PREFIX) || key.startsWith(BACKUP_LEARNER_KEY_PREFIX)) keys = mapDelete(keys, key);
  });
  return { ...meta, keys, retries };
}

/**
 * Corrects a partition's hold floor (the earliest held time) if it came from entries that the meta partition has lost. Its log
 * position would outrank the floors that the new cluster sends, so the position is reset to 0. Without any holds, the floor is
 * removed.
 */
export function withFloorOf(meta: PartitionState, state: PartitionState): PartitionState {
  const { retention: floor, ...rest } = state;
  const changedAt = meta.retention?.type === 'Holds' ? meta.retention.changedAt : 0;
  if (floor?.type !== 'Floor' || floor.position <= changedAt) return state;
  return changedAt === 0 ? rest : { ...rest, retention: { ...floor, position: logIndex(0) } };
}
