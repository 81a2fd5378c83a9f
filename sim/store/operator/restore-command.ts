/** `wavetank restore` on a backup store in memory. */

import { chainOf, leafOf } from '../../../core/backup/catalog.js';
import { foundingIdentity } from '../../../core/backup/founding.js';
import { revisionOfSeed, revisionOfTime } from '../../../core/backup/least-revision.js';
import { laterBackups, readSequences, type LaterSequences } from '../../../core/backup/newest-sequences.js';
import { DEFAULT_FENCING_GAP, restoreChain } from '../../../core/backup/restore.js';
import { DEFAULT_SKIP } from '../../../core/backup/sequence-skip.js';
import type { NodeId } from '../../../core/machine/units.js';
import { applyWrite } from '../../world/disk.js';
import { catalogOf, finishTask, memoryHost, type MemoryHost } from '../backups/memory-host.js';
import { asProperty } from '../backups/rules.js';
import type { Folder } from './computers.js';

export interface RestoreFlags {
  readonly backup: string;
  readonly voters: readonly NodeId[];
  /** Which restore of the run this is, from 1. */
  readonly number: number;
  /** Whether each computer writes its own folder, with `--id`. */
  readonly isApart: boolean;
  readonly lockWaitMs: number | undefined;
}

/** Writes the folder of one node, at this time of its computer. */
export function restoreFolder(
  files: MemoryHost['files'],
  { backup, voters, number, isApart, lockWaitMs }: RestoreFlags,
  node: NodeId,
  nowMs: number,
): Folder {
  return asProperty(() => {
    const host = memoryHost(files);
    const catalog = catalogOf(files);
    const chain = chainOf(catalog, backup);
    const { timeMs } = leafOf(chain);
    const laterSequences: LaterSequences = new Map();
    for (const [newest] of laterBackups(catalog, chain[0], timeMs))
      if (newest !== undefined) finishTask(host, readSequences(newest, timeMs, laterSequences));
    const seed = `restore ${number}`;
    const leastRevision =
      isApart && voters.length > 1 ? revisionOfSeed(seed, timeMs) : revisionOfTime(Math.max(nowMs, timeMs));
    const counters = { fencingGap: DEFAULT_FENCING_GAP, skip: number * DEFAULT_SKIP, leastRevision };
    finishTask(host, restoreChain({ chain, timeMs, voters, laterSequences, lockWaitMs, ...counters }));
    applyWrite(host.disk, [foundingIdentity(seed, voters, node)]);
    return host.disk.durable;
  });
}
