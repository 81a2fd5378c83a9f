/**
 * The flags with which the operator starts a node. A trace records only the version of the machine at each start, so the versions
 * after the store's own two stand for the flags: one bit for each node in `--peers`, and none for `--join`.
 */

import { nodeId, type NodeId } from '../../../core/machine/units.js';
import { FOUNDING_WAIT_MS } from '../../../core/raft/founders.js';

const JOIN = 2;

export const MAX_MACHINES = 30;

/** @param peers empty for `--join`. */
export function versionWith(peers: readonly NodeId[]): number {
  return peers.reduce((version: number, node) => version + (1 << (node - 1)), JOIN);
}

/** The options that the flags of this version set; undefined for the store's own versions. */
export function flagsOf(
  version: number,
): { readonly voters: readonly NodeId[]; readonly foundingWaitMs: number } | undefined {
  if (version < JOIN) return undefined;
  const all = Array.from({ length: MAX_MACHINES }, (_, i) => nodeId(i + 1));
  return {
    voters: all.filter((node) => ((version - JOIN) & (1 << (node - 1))) !== 0),
    foundingWaitMs: FOUNDING_WAIT_MS,
  };
}

export function describeFlags(version: number): string | undefined {
  const voters = flagsOf(version)?.voters;
  return voters && (voters.length === 0 ? '(--join)' : `(--peers ${voters.join()})`);
}
