/** Reads from the folder of a stopped node what has happened to it. Nothing in the folder changes. */

import { readdirSync } from 'node:fs';

import { groupOfSegment, recoverGroups } from '../../../core/actors/background-writer/journal.js';
import { indexInKey } from '../../../core/actors/background-writer/value-records.js';
import type { StoredRecord } from '../../../core/machine/machine.js';
import { storedRoster } from '../../../core/node/restore.js';
import { FIRST_LEAF_PAGE, FIRST_PAGE } from '../../../core/partition/mvcc/archived-revisions.js';
import { nodeOfMember } from '../../../core/placement/member-id.js';
import type { RecoveredLog } from '../../../core/wal/recovery.js';
import { readIdentity } from '../../../runtime-node/adapter/storage/identity.js';
import { readLogIdentity } from '../../../runtime-node/adapter/storage/log-folder.js';
import { readNewLog } from '../../../runtime-node/adapter/storage/new-log.js';
import { peek } from '../../../runtime-node/adapter/storage/peek.js';
import { IDENTITY_KEY, unsealRecord } from '../../../runtime-node/adapter/storage/record.js';
import { STORE_LAYOUT, type RecordLayout } from '../../../runtime-node/store/backups/new-cluster.js';
import { openOldFolder } from '../../../runtime-node/store/recovery/old-folder.js';
import { temporaryFolder } from '../../runtime-node/adapter/support/temporary-folder.js';
import { defined } from '../../support/defined.js';

export interface TracesOfUse {
  readonly hasRetiredLogFile: boolean;
  /** The log has copied entries of a partition that stood still behind later ones of that partition. */
  readonly hasLogOutOfOrder: boolean;
  readonly hasCheckpoints: boolean;
  readonly hasSeparatedValues: boolean;
  readonly hasArchivedRevisions: boolean;
  readonly hasColdPages: boolean;
  /** Without the meta partition. */
  readonly partitions: number;
  readonly members: readonly number[] | undefined;
}

export async function tracesOfUse(folder: string): Promise<TracesOfUse> {
  const stored = await recordsOf(folder, STORE_LAYOUT);
  const groups = [...recoverGroups(stored).values()];
  const rows = await peek(folder, (database) => database.keys().all());
  const cold = rows.filter((key) => /^(place\/)?data\/cold\//.test(key)).map(indexInKey);
  const log = await logOf(folder);
  return {
    hasRetiredLogFile: await hasRetiredLogFile(folder),
    hasLogOutOfOrder: log !== undefined && isOutOfOrder(log),
    hasCheckpoints: groups.some(
      ({ image, journal }) => image.snapshot !== undefined && journal.firstSegment > 0,
    ),
    hasSeparatedValues: cold.some((index) => index < FIRST_PAGE),
    hasArchivedRevisions: cold.some((index) => index >= FIRST_PAGE && index < FIRST_LEAF_PAGE),
    hasColdPages: cold.some((index) => index >= FIRST_LEAF_PAGE),
    partitions: groups.length - 1,
    members: storedRoster(stored)?.members.map(({ node }) => nodeOfMember(node)),
  };
}

export async function recordsOf<Stored>(
  folder: string,
  layout: RecordLayout<Stored>,
): Promise<readonly StoredRecord<Stored>[]> {
  const opened = await openOldFolder(folder, await temporaryFolder(), () => layout);
  await opened.close();
  return opened.stored;
}

/** Whether LevelDB has moved rows from its journal into tables. */
export function hasTables(folder: string): boolean {
  return readdirSync(folder).some((name) => name.endsWith('.ldb'));
}

export async function hasRetiredLogFile(folder: string): Promise<boolean> {
  return (await logOf(folder))?.segments.includes(1) === false;
}

/** Undefined for the first release, whose log is in LevelDB. */
async function logOf(folder: string): Promise<RecoveredLog | undefined> {
  const sealed = await readLogIdentity(folder);
  if (sealed === undefined) return undefined;
  return readNewLog(folder, readIdentity(folder, defined(unsealRecord(IDENTITY_KEY, sealed))).folder);
}

function isOutOfOrder({ live }: RecoveredLog): boolean {
  const keys: string[] = [];
  live.forEach((key) => keys.push(key));
  return keys.some((key, at) => {
    const [group, next = ''] = [groupOfSegment(key), keys[at + 1]];
    return group !== undefined && group === groupOfSegment(next) && next < key;
  });
}
