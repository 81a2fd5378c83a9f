/** The message about damage in the data folder, for the log and for `wavetank status`. */

import type { DamageStatus } from '../node-host.js';

type Damage = Pick<DamageStatus, 'damagedRecords' | 'damagedFiles' | 'damagedPartitions'>;

/** Says what is damaged, and what the operator must do. Returns an empty string if there is no damage. */
export function describeDamage(damage: Damage): string {
  const list = listOf(damage);
  if (list === '') return '';
  return [
    `damaged in the data folder: ${list}`,
    damage.damagedRecords + damage.damagedPartitions.length > 0 &&
      'The node repairs what other replicas have. Until then, requests that need it fail',
    isDatabaseDamaged(damage) &&
      "A running node corrects only single bits in LevelDB's files, so restart it if the damage stays. " +
        'If it is the only node, take a backup first, because it may not start again without `wavetank recover`',
    'Check the disk',
  ]
    .filter((part) => part !== false)
    .join('. ');
}

/** Whether a file of LevelDB is damaged that the node cannot write again from memory. */
export function isDatabaseDamaged({ damagedFiles }: Pick<Damage, 'damagedFiles'>): boolean {
  return damagedFiles.some((name) => /^MANIFEST|\.ldb$/.test(name));
}

function listOf({ damagedRecords, damagedFiles, damagedPartitions }: Damage): string {
  const some = (names: readonly unknown[]): string =>
    names.slice(0, 5).join(', ') + (names.length > 5 ? ` and ${names.length - 5} more` : '');
  return [
    damagedRecords > 0 && `${damagedRecords} ${damagedRecords === 1 ? 'record' : 'records'}`,
    damagedFiles.length > 0 && some(damagedFiles.toSorted()),
    damagedPartitions.length > 0 &&
      `${damagedPartitions.length === 1 ? 'partition' : 'partitions'} ${some(damagedPartitions)}`,
  ]
    .filter((part) => part !== false)
    .join('; ');
}
