/** Restores a chain of backups (a full backup and its incremental ones) into the data folders of a new cluster. */

import { randomBytes } from 'node:crypto';

import { leafOf, verifyChain, type Catalog, type Chain } from '../../../core/backup/catalog.js';
import { foundedClusterId } from '../../../core/backup/founding.js';
import { formatOf } from '../../../core/backup/manifest.js';
import type { RestoredPolicies } from '../../../core/backup/policy-history.js';
import {
  checkCoverage,
  restoreChain,
  type RestoreCounts,
  type UnknownKeys,
} from '../../../core/backup/restore.js';
import { planRestore } from '../../../core/backup/restore-plan.js';
import { nodeId } from '../../../core/machine/units.js';
import { readLater } from './later-sequences.js';
import { checkTarget, writeNewCluster, type WrittenCluster } from './new-cluster.js';
import { addNote, readNotes } from './restore-log.js';
import { runTask } from './run-task.js';
import type { BackupStore } from './store.js';

export interface RestoreRequest {
  /** All backups in the store. Those after the restored time show how far the sequences have advanced since. */
  readonly catalog: Catalog;
  readonly chain: Chain;
  /** The time to restore to. Default: the end of the chain. */
  readonly timeMs?: number | undefined;
  readonly target: string;
  /** The node ids of the new cluster's voters, in ascending order. */
  readonly voters: readonly number[];
  /** Write only the folder of this node. The other computers must restore with the same request and token. */
  readonly only?: { readonly node: number; readonly token: string } | undefined;
  /**
   * The name of the new cluster. By default a new name is generated. Nodes refuse peers with another cluster name, so old and
   * restored nodes cannot overwrite each other.
   */
  readonly cluster?: string | undefined;
  readonly fencingGap?: number | undefined;
  /** See `RestoreChoices.skip`. */
  readonly skip?: number | undefined;
  readonly lockWaitMs?: number | undefined;
  readonly unknownKeys?: UnknownKeys | undefined;
}

export interface Restored extends WrittenCluster, Readonly<RestoreCounts>, RestoredPolicies {
  readonly cluster: string;
  readonly partitions: number;
  readonly timeMs: number;
  /** How many values each sequence has skipped, and whether it skips more for its age. */
  readonly skipped: number;
  readonly skipsByTime: boolean;
  readonly warnings: readonly string[];
}

export function isoTime(ms: number): string {
  const date = new Date(ms);
  return Number.isNaN(date.getTime()) ? `${ms} ms` : date.toISOString();
}

/** @throws BackupError. The target folder is then unchanged. */
export async function restore(
  given: BackupStore,
  request: RestoreRequest,
  signal: AbortSignal,
): Promise<Restored> {
  const ofKeys = new Set<string>();
  const { packing } = given;
  const formerKeys = packing.formerKeys && {
    ...packing.formerKeys,
    warn: (text: string) => void ofKeys.add(text),
  };
  const store = { ...given, packing: { ...packing, formerKeys } };
  const { chain, target, only, unknownKeys, lockWaitMs, fencingGap, skip } = request;
  const { partitions, cluster: oldName, timeMs: end } = leafOf(chain);
  const { timeMs = end } = request;
  checkCoverage(chain, timeMs, isoTime);
  await checkTarget(target);
  await runTask(verifyChain(chain), { store, signal });
  const later = await readLater(request.catalog, chain[0], timeMs, { store, signal });
  const voters = request.voters.map(nodeId);
  const token = only?.token ?? randomBytes(16).toString('hex');
  const choices = {
    chain,
    timeMs,
    voters,
    token,
    node: only?.node,
    fencingGap,
    skip,
    lockWaitMs,
    unknownKeys,
  };
  const { plan, seed, note } = planRestore(choices, later, await readNotes(store, signal));
  let ofNotes: readonly string[] = [];
  const { cluster = restoredName(oldName, seed) } = request;
  let counts: (RestoreCounts & RestoredPolicies) | undefined;
  const folders = { target, cluster, partitions, voters, only: only?.node, seed };
  const written = await writeNewCluster(folders, async ({ write }) => {
    counts = await runTask(restoreChain(plan), { store, signal, write });
    ofNotes = await addNote(store, note, signal);
  });
  const found = counts as RestoreCounts & RestoredPolicies;
  const warnings = [...ofKeys, ...later.warnings, ...ofNotes, ...policyWarnings(chain, timeMs, found)];
  const { skip: skipped = 0, skipsByTime = false } = plan;
  return { ...written, ...found, cluster, partitions, timeMs, skipped, skipsByTime, warnings };
}

export function restoredName(oldName: string, seed: string): string {
  return `${oldName.replace(/-restored-[\da-f]{6}$/, '')}-restored-${foundedClusterId(seed).slice(0, 6)}`;
}

/** The backup format that omitted retention policies, although its clusters had them. */
const FORMAT_WITHOUT_POLICIES = 3;

function policyWarnings(
  chain: Chain,
  timeMs: number,
  { mayLackPolicies }: RestoredPolicies,
): readonly string[] {
  const remedy =
    'Start the nodes without retention settings until `wavetank retention` shows the policies that you want';
  if (formatOf(chain.find((link) => link.timeMs >= timeMs) ?? chain[0]) === FORMAT_WITHOUT_POLICIES)
    return [`a backup of format ${FORMAT_WITHOUT_POLICIES} has no retention policies. ${remedy}`];
  return mayLackPolicies
    ? [`the retention policies of that time are not known, so older ones were taken. ${remedy}`]
    : [];
}
