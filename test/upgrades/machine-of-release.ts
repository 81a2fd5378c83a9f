/** The replicated machine of a packed release, for a cluster that a test drives by hand. It writes the old data of the readers' tests. */

import type { Code } from '../../core/replicated/code.js';
import type { createReplicatedMachine } from '../../core/replicated/machine.js';
import type { Tuning } from '../../core/replicated/state.js';
import type { ClusterVersion } from '../../core/versions/cluster-version.js';
import {
  ALL,
  handCluster,
  hostAt,
  restart,
  type Cluster,
  type NodeOptions,
} from '../core/replicated/cluster.js';
import { importRelease, type ReleaseNumber } from './release.js';

export interface OldCluster extends Cluster {
  /** Kills all nodes, and starts these with today's machine, as after the conversion of their folders. */
  convert(system?: unknown, nodes?: readonly number[]): void;
}

/** Release 0.5.0 expects a `migrateCommand` in every version. */
function withConverters(code: Code): Code {
  const { migrateCommand = (old: unknown) => old, previous } = code;
  return { ...code, migrateCommand, previous: previous && withConverters(previous) };
}

/** @param clusterVersion an earlier one than that of the release stands for a pending upgrade. */
export async function clustersOfRelease(
  release: ReleaseNumber,
  clusterVersion: ReleaseNumber = release,
): Promise<(system: unknown, tuning?: Partial<Tuning>) => OldCluster> {
  const old = await importRelease<{ createReplicatedMachine: typeof createReplicatedMachine }>(
    release,
    'core/replicated/machine.js',
  );
  return (system, tuning = {}) => {
    const options: NodeOptions = {
      host: hostAt(clusterVersion as ClusterVersion),
      create: (node) =>
        old.createReplicatedMachine(release === 6 ? { ...node, code: withConverters(node.code) } : node),
    };
    const cluster = handCluster(system, tuning, ALL.length, options);
    return Object.assign(cluster, {
      convert(next: unknown = system, nodes: readonly number[] = ALL) {
        for (const node of ALL) cluster.stop(node);
        Object.assign(options, { host: hostAt(9), create: undefined });
        cluster.delays = () => [0];
        restart(cluster, nodes, next);
      },
    });
  };
}
