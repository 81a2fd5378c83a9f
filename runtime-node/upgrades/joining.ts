/** A node with an empty folder asks the other nodes which formats their cluster uses. */

import { randomUUID } from 'node:crypto';

import {
  CLUSTER_VERSION,
  FIRST_CLUSTER_VERSION,
  type ClusterVersion,
} from '../../core/versions/cluster-version.js';
import type { Address } from '../support/address.js';
import { clusterVersionIn, protocolsAt } from '../transport/hello.js';
import { handshakeOf, type NodeAuth } from '../transport/node-auth.js';
import { greetOnce } from '../transport/previous-protocol.js';

export interface Joiner {
  readonly cluster: string;
  readonly node: number;
  readonly partitions: number;
  readonly peers: ReadonlyMap<number, Address>;
  readonly seeds?: readonly Address[];
  readonly nodeAuth?: NodeAuth | undefined;
}

/** The earliest cluster version among the seeds and peers that answer; the current one when none does. */
export async function versionToJoin(joiner: Joiner): Promise<ClusterVersion> {
  const { cluster, node, partitions, peers, seeds = [], nodeAuth } = joiner;
  const protocols = protocolsAt(FIRST_CLUSTER_VERSION);
  const hello = { ...protocols, cluster, node, partitions, address: '', client: '', run: randomUUID() };
  const others = [...peers].filter(([id]) => id !== node).map(([, address]) => address);
  const versions = await Promise.all(
    [...seeds, ...others].map(async (address) => {
      const theirs = await greetOnce(address, hello, nodeAuth && handshakeOf(nodeAuth));
      const version =
        theirs?.cluster === cluster && theirs.node !== node ? clusterVersionIn(theirs) : undefined;
      // A node from `peers` with an empty folder may be a voter that has lost its votes and log, and a cluster at the first
      // version cannot detect that. So that version is adopted only from a seed, when the node joins as a new member.
      const isUnsafe = version === FIRST_CLUSTER_VERSION && !seeds.includes(address);
      return version === undefined || isUnsafe ? CLUSTER_VERSION : version;
    }),
  );
  return Math.min(CLUSTER_VERSION, ...versions) as ClusterVersion;
}
