/**
 * The identity of a data folder: its cluster, node id and number of partitions. It is written once, when the folder is new, and
 * compared at every start. A node that ran on another node's log could vote twice, and a node with another number of partitions
 * would look for keys in the wrong partition.
 */

import {
  CLUSTER_VERSION,
  CLUSTER_VERSIONS,
  FIRST_CLUSTER_VERSION,
  KNOWN_VERSIONS,
} from '../../../core/versions/cluster-version.js';
import type { FolderId } from '../../../core/wal/segment.js';
import { StartRefused } from '../support/start-refused.js';
import { damagedFolder } from './damage.js';

/** Increases when older programs could not read the data that this one writes. */
export const FORMAT_VERSION: number = CLUSTER_VERSIONS[CLUSTER_VERSION].dataFormat;
/** The first format whose release can repair damaged state from its peers. */
export const FORMAT_WITH_REPAIR = 11;
/** The first format that has the log in its own files. */
const FORMAT_WITH_LOG = 3;
/** The oldest format that this program reads. Format 1 held a snapshot in a single record. */
const OLDEST_FORMAT: number = CLUSTER_VERSIONS[FIRST_CLUSTER_VERSION].dataFormat;

/** The cluster and the node to which a data folder belongs. */
export interface DataIdentity {
  readonly cluster: string;
  readonly node: number;
  readonly partitions: number;
  /**
   * The initial voters of the cluster, in ascending order, as given at this node's first start; none for a node that joined
   * later. The log builds on them, so a later command line does not change them.
   */
  readonly voters: readonly number[];
}

/** The identity that is stored in a folder. */
export interface FolderIdentity extends DataIdentity {
  readonly format: number;
  /**
   * A random id that the folder's log files and its database share, so that files from different folders are detected. Empty
   * while the log is stored in LevelDB: in format 2, and until the first start after the upgrade from it.
   */
  readonly folder: FolderId;
  /**
   * The folder's format before a running node raised it during an upgrade. The state machine stores its new cluster version just
   * afterwards. If the node crashes between the two, it starts at the earlier version again.
   */
  readonly raisedFrom?: number;
  /** The folder has its format from a finalized upgrade. The store has a record for that, and a user's machine cannot. */
  readonly isFinalized?: true;
}

/**
 * The cluster version of a folder, unless the machine has stored a later one. A format between two releases counts as that of the
 * later release.
 */
export function clusterVersionOfFolder({ format, raisedFrom = format }: FolderIdentity): number {
  return (
    KNOWN_VERSIONS.find((version) => CLUSTER_VERSIONS[version].dataFormat >= raisedFrom) ?? CLUSTER_VERSION
  );
}

export function encodeIdentity(
  identity: DataIdentity,
  folder: FolderId,
  format: number = FORMAT_VERSION,
  { raisedFrom, isFinalized }: Pick<FolderIdentity, 'raisedFrom' | 'isFinalized'> = {},
): Uint8Array {
  const { cluster, node, partitions, voters } = identity;
  return new TextEncoder().encode(
    JSON.stringify({ format, cluster, node, partitions, voters, folder, raisedFrom, isFinalized }),
  );
}

/** The identity of a folder whose log is in the database. */
export function encodeIdentityWithoutLog(identity: DataIdentity, format: number): Uint8Array {
  const { cluster, node, partitions, voters } = identity;
  return new TextEncoder().encode(
    JSON.stringify({ format, cluster, node, partitions, voters, log: 'database' }),
  );
}

export function hasLogFiles({ folder }: FolderIdentity): boolean {
  return folder !== '';
}

/**
 * Checks that the folder's identity equals `expected`, ignoring the voters.
 *
 * @returns the identity from the folder's first start.
 * @throws StartRefused with all differences and the remedy.
 */
export function checkIdentity(path: string, bytes: Uint8Array, expected: DataIdentity): FolderIdentity {
  const found = readIdentity(path, bytes);
  checkFormat(path, found, StartRefused);
  const differences = [
    difference('cluster', found.cluster, expected.cluster),
    difference('node id', found.node, expected.node),
    difference('number of partitions', found.partitions, expected.partitions),
  ].filter((text) => text !== undefined);
  if (differences.length === 0) return found;
  throw new StartRefused(
    `the data folder ${path} belongs to another node or cluster: ${differences.join('; ')}. ` +
      'Start it with the --cluster, --id, --partitions and --system it was made with, or give this node a folder of its own (--data).',
  );
}

/** @throws FolderDamaged */
export function readIdentity(path: string, bytes: Uint8Array): FolderIdentity {
  const text = new TextDecoder().decode(bytes);
  try {
    const found = JSON.parse(text) as Partial<FolderIdentity> & { readonly log?: unknown };
    const { format, cluster = '', node = 0, partitions = 0, voters = [], folder = '', raisedFrom } = found;
    const hasId =
      typeof format !== 'number' ||
      format < FORMAT_WITH_LOG ||
      format > FORMAT_VERSION ||
      found.log === 'database' ||
      /^[0-9a-f]{32}$/.test(folder);
    if (typeof format === 'number' && Array.isArray(voters) && hasId)
      return {
        format,
        cluster,
        node,
        partitions,
        voters,
        folder,
        ...(typeof raisedFrom === 'number' && { raisedFrom }),
        ...(found.isFinalized === true && { isFinalized: true }),
      };
  } catch {
    // Invalid JSON is reported below, with the text that was found.
  }
  throw damagedFolder(path, `its identity cannot be read (${JSON.stringify(text.slice(0, 100))})`);
}

function difference(what: string, found: string | number, expected: string | number): string | undefined {
  return found === expected
    ? undefined
    : `its ${what} is ${found}, but this node was started with ${expected}`;
}

/** @throws Refusal for a format that this program does not read. */
export function checkFormat(
  path: string,
  { format }: FolderIdentity,
  Refusal: new (message: string) => Error,
): void {
  if (format > FORMAT_VERSION) {
    throw new Refusal(
      `the data folder ${path} has format version ${format}, but this program reads versions up to ` +
        `${FORMAT_VERSION}: a newer Wavetank wrote it. Start that version, or give another folder (--data).`,
    );
  }
  if (format < OLDEST_FORMAT) {
    throw new Refusal(
      `the data folder ${path} has format version ${format}, but this program reads versions from ${OLDEST_FORMAT} on: ` +
        'an older Wavetank wrote it. Start that version, or give another folder (--data).',
    );
  }
}
