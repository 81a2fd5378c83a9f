/**
 * Restores each backup that a simulation of entities took, to its own time and to a time since the previous backup.
 * `restore-rules.ts` checks the restored entities.
 */

import { chainOf } from '../../../core/backup/catalog.js';
import { BackupError } from '../../../core/backup/outcome.js';
import type { RestorePlan } from '../../../core/backup/restore.js';
import { rowsOf } from '../../../core/keys/row-keys.js';
import type { RowWrite } from '../../../core/operations/command.js';
import { nodeId } from '../../../core/machine/units.js';
import { isEntityKey } from '../../../core/operations/entity-command.js';
import { PropertyBroken } from '../../world/state.js';
import { catalogOf } from '../backups/memory-host.js';
import { restoreAndStart } from '../backups/restored.js';
import { asProperty, type BackupRun } from '../backups/rules.js';
import type { Histories } from './histories.js';
import { createRestoreRules, type RestoredEntities, type RestoreSettings } from './restore-rules.js';

/** @param atAnyTime whether a time between two backups must be consistent too. @throws PropertyBroken */
export function checkRestores(
  run: BackupRun,
  histories: Histories,
  settings: RestoreSettings,
  atAnyTime: boolean,
): void {
  const catalog = catalogOf(run.files);
  const rules = createRestoreRules(histories, settings, (feature) => run.reach(feature));
  const times = [...histories.all.values()].flat().map(({ entry }) => entry?.timeMs ?? 0);
  for (const { manifest, committed } of run.taken) {
    const { id, timeMs: end } = manifest;
    const chain = asProperty(() => chainOf(catalog, id));
    const start = chain.at(-2)?.timeMs ?? end;
    const between = atAnyTime ? times.filter((ms) => ms > start && ms < end) : [];
    for (const timeMs of between.length === 0 ? [end] : [end, between[run.below(between.length)] as number]) {
      const plan = { chain, timeMs, voters: [nodeId(1)], fencingGap: 0 };
      const restored = asProperty(() => restoreEntities(run, plan, timeMs < end));
      if (restored === undefined) continue;
      if (timeMs < end) run.reach('restore to a time');
      try {
        rules.check(restored, timeMs < end ? [] : committed);
      } catch (error) {
        if (!(error instanceof PropertyBroken)) throw error;
        const which = `the backup ${id} of node ${manifest.node}, restored at ${timeMs} ms`;
        throw new PropertyBroken(error.property, `${which}: ${error.message}`);
      }
    }
  }
}

/**
 * Restores a backup and returns its entities; undefined if the backup lacks the history for that time. The store's own
 * simulations check whether it may lack it.
 */
function restoreEntities(
  { files }: BackupRun,
  plan: RestorePlan,
  isBetween: boolean,
): RestoredEntities | undefined {
  try {
    const keys = [...restoreAndStart(files, plan).partitions.values()].flatMap((partition) => [
      ...partition.keys,
    ]);
    const rowsOfEntity = (entity: string): readonly RowWrite[] =>
      keys
        .filter(([key]) => key.startsWith(rowsOf(entity)))
        .map(([key, { versions }]) => ({ key, value: versions[0]?.value ?? null }));
    return new Map(
      keys
        .filter(([key]) => isEntityKey(key))
        .map(([key, { entry, versions }]) => [
          key,
          { revision: entry.revision, value: versions[0]?.value ?? null, rows: rowsOfEntity(key) },
        ]),
    );
  } catch (error) {
    if (isBetween && error instanceof BackupError && error.outcome === 'ExactCheckpointUnavailable')
      return undefined;
    throw error;
  }
}
