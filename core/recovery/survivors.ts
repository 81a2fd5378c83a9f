/** The surviving data folders of a cluster: whether they belong together, and to which members they belong. */

import { recoverGroups, type RecoveredGroup } from '../actors/background-writer/journal.js';
import { progressOf } from '../actors/identity/state.js';
import { ImpossibleState } from '../machine/assert.js';
import type { StoredRecord } from '../machine/machine.js';
import { NO_NODE, nodeId, type GroupId, type NodeId } from '../machine/units.js';
import type { Stored } from '../messages/disk.js';
import type { StoredIdentity } from '../messages/identity.js';

/** The folders cannot be used; the message says why, and what to do. */
export class RecoveryRefused extends Error {
  override readonly name = 'RecoveryRefused';
}

/** The contents of a data folder, without the records of separated values and pages, which are read on demand. */
export interface Folder<Value = Stored> {
  /** For messages; usually its path. */
  readonly name: string;
  /** The name of the cluster. */
  readonly cluster: string;
  readonly node: number;
  readonly partitions: number;
  /** The voters with whom the cluster began; none on a node that joined. */
  readonly voters: readonly number[];
  readonly stored: readonly StoredRecord<Value>[];
}

export interface Survivor {
  readonly folder: Folder;
  /**
   * The member to which the folder belongs. `NO_NODE` for an older copy: its log can be used, but it may have forgotten entries
   * that the member acknowledged.
   */
  readonly member: NodeId;
  readonly founders: readonly NodeId[];
  readonly groups: ReadonlyMap<GroupId, RecoveredGroup>;
}

/** @throws RecoveryRefused */
export function survivorsOf(folders: readonly Folder[]): readonly Survivor[] {
  checkTogether(folders, (folder) => identityOf(folder)?.cluster);
  const heard = folders.flatMap((folder) => identityOf(folder)?.heard ?? []);
  return folders.map((folder): Survivor => {
    const identity = identityOf(folder);
    const groups = groupsOf(folder);
    // A folder from before identity records existed is a member under the node's own id.
    const member = identity?.member ?? nodeId(folder.node);
    const progress = [...groups.values()].reduce(
      (sum, { image, journal, replica }) => sum + progressOf(image, journal) + (replica?.progress ?? 0),
      0,
    );
    const isOlder = heard.some((mark) => mark.member === member && mark.progress > progress);
    const founders = identity?.founders.map(({ node }) => node) ?? folder.voters.map(nodeId);
    return { folder, member: isOlder ? NO_NODE : member, founders, groups };
  });
}

function identityOf({ stored }: Folder): StoredIdentity | undefined {
  return stored.map(({ value }) => value).find((value) => value.type === 'Identity');
}

function groupsOf({ name, stored }: Folder): Survivor['groups'] {
  let groups: Survivor['groups'];
  try {
    groups = recoverGroups(stored);
  } catch (error) {
    throw error instanceof ImpossibleState ? damaged(name, error.message) : error;
  }
  if (groups.size === 0) throw holdsNoData(name);
  return groups;
}

type ClusterIdOf<Value> = (folder: Folder<Value>) => string | undefined;

/** @throws RecoveryRefused unless the folders are those of different nodes of one cluster. */
export function checkTogether<Value>(folders: readonly Folder<Value>[], idOf: ClusterIdOf<Value>): void {
  if (folders.length === 0) throw new RecoveryRefused('name at least one data folder of the cluster.');
  for (const [i, folder] of folders.entries())
    for (const earlier of folders.slice(0, i)) checkPair(earlier, folder, idOf);
}

function checkPair<Value>(one: Folder<Value>, other: Folder<Value>, idOf: ClusterIdOf<Value>): void {
  if (one.cluster !== other.cluster)
    throw ofTwoClusters(one, other, `their names are "${one.cluster}" and "${other.cluster}"`);
  if (one.partitions !== other.partitions)
    throw ofTwoClusters(one, other, `they have ${one.partitions} and ${other.partitions} partitions`);
  const [id = '', otherId = ''] = [one, other].map(idOf);
  if (id !== '' && otherId !== '' && id !== otherId)
    throw ofTwoClusters(one, other, `their ids are ${id} and ${otherId}`);
  if (one.node === other.node) {
    throw new RecoveryRefused(
      `${one.name} and ${other.name} are both folders of node ${one.node}. Name only the newest folder of each node.`,
    );
  }
}

export function ofTwoClusters(
  one: Folder<unknown>,
  other: Folder<unknown>,
  evidence: string,
): RecoveryRefused {
  return new RecoveryRefused(
    `${one.name} and ${other.name} belong to different clusters: ${evidence}. Name the folders of one cluster only.`,
  );
}

export function damaged(name: string, damage: string): RecoveryRefused {
  return new RecoveryRefused(
    `the data folder ${name} is damaged: ${damage}. Leave it out, or restore a backup if no other folder is left.`,
  );
}

export function holdsNoData(name: string): RecoveryRefused {
  return new RecoveryRefused(
    `the folder ${name} holds no data of a cluster. Check the path, or leave it out.`,
  );
}
