/**
 * Rebuilds a cluster from the data folders of its surviving nodes. It reads the old folders, has `core` plan the recovery, and
 * writes the new folders on request.
 */

import { join } from 'node:path';

import { nodeId } from '../../../core/machine/units.js';
import type { Stored } from '../../../core/messages/disk.js';
import {
  planRecovery,
  statesOf,
  type RecoveryOptions,
  type RecoveryReport,
} from '../../../core/recovery/plan.js';
import { readReference, type Reading } from '../../../core/recovery/replay.js';
import { RecoveryRefused } from '../../../core/recovery/survivors.js';
import { REPLICATED } from '../../service/machines/cluster-name.js';
import { STORE_LAYOUT, verifyState, writeNewCluster } from '../backups/new-cluster.js';
import { openOldFolder, type LayoutOf, type OldFolder, type RebuiltFolder } from './old-folder.js';

export interface Recovery {
  readonly report: RecoveryReport;
  /** The name of the old cluster. */
  readonly cluster: string;
  readonly partitions: number;
  /** The old folders whose lock could not be taken, so that a node could be running on them unnoticed. */
  readonly unlocked: readonly string[];
  /** The folders whose database was rebuilt. If there is one, all records of the result have been verified. */
  readonly rebuilt: readonly RebuiltFolder[];
  /** Writes a data folder `target/node-ID` for each voter, either all of them or none. @returns their paths. */
  write(target: string, cluster: string, voters: readonly number[]): Promise<readonly string[]>;
  /** Closes and unlocks the old folders. */
  close(): Promise<void>;
}

/**
 * @param work an empty folder for temporary files. The caller removes it.
 * @throws RecoveryRefused
 */
export function openRecovery(
  paths: readonly string[],
  work: string,
  options: RecoveryOptions,
): Promise<Recovery> {
  let hint = '';
  const layoutOf: LayoutOf<Stored> = (path, { cluster }) => {
    // A store may have such a name too, so it only explains a failure.
    if (cluster.endsWith(`/${REPLICATED}`))
      hint = `${path} is a folder of a replicated service: add --system with the file that its nodes ran.`;
    return STORE_LAYOUT;
  };
  return withOldFolders({ paths, work, layoutOf }, async (folders) => {
    const plan = await perform(planRecovery(folders, options));
    const { cluster: oldName, partitions } = folders[0] as OldFolder<Stored>;
    const rebuilt = folders.flatMap((folder) => folder.rebuilt ?? []);
    if (rebuilt.length > 0) {
      for (const partition of statesOf(plan, [nodeId(1)]))
        await verifyState(partition.group, partition.state, (reference) =>
          perform(readReference(partition, reference)),
        );
    }
    return {
      report: plan.report,
      cluster: oldName,
      partitions,
      async write(target, cluster, voters) {
        const made = await writeNewCluster({ target, cluster, partitions, voters }, async (writer) => {
          for (const partition of statesOf(plan, voters.toSorted((a, b) => a - b).map(nodeId))) {
            await writer.copyState(partition.group, partition.state, (reference) =>
              perform(readReference(partition, reference)),
            );
          }
        });
        return made.folders;
      },
    };
  }).catch((error: unknown) => {
    throw hint !== '' && error instanceof RecoveryRefused
      ? new RecoveryRefused(hint, { cause: error })
      : error;
  });
}

/** Opens and locks the folders, until the recovery is closed or its planning fails. @throws RecoveryRefused */
export async function withOldFolders<Value>(
  {
    paths,
    work,
    layoutOf,
  }: { readonly paths: readonly string[]; readonly work: string; readonly layoutOf: LayoutOf<Value> },
  plan: (folders: readonly OldFolder<Value>[]) => Promise<Omit<Recovery, 'unlocked' | 'rebuilt' | 'close'>>,
): Promise<Recovery> {
  const folders: OldFolder<Value>[] = [];
  const close = async (): Promise<void> => {
    for (const folder of folders) await folder.close();
  };
  try {
    for (const [i, path] of paths.entries())
      folders.push(await openOldFolder(path, join(work, String(i)), layoutOf));
    return {
      ...(await plan(folders)),
      rebuilt: folders.flatMap((folder) => folder.rebuilt ?? []),
      unlocked: folders.filter(({ isLocked }) => !isLocked).map(({ name }) => name),
      close,
    };
  } catch (error) {
    await close();
    throw error;
  }
}

/** Runs the generator, and reads each record that it requests from the old folder's disk. */
async function perform<Result>(work: Reading<Result>): Promise<Result> {
  let step = work.next();
  while (step.done !== true)
    step = work.next(await (step.value.folder as OldFolder<Stored>).read(step.value.key));
  return step.value;
}
