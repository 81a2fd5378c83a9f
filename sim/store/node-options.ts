/** The options of the store's nodes in a scenario, and the limits that the rules derive from them. */

import { nodeId, type NodeId } from '../../core/machine/units.js';
import { DEFAULT_NODE_OPTIONS, type FullNodeOptions, type NodeOptions } from '../../core/settings/options.js';
import type { ClusterVersion } from '../../core/versions/cluster-version.js';
import type { Reclaims } from './check/histories.js';
import type { RuleSettings } from './check/node-rule-state.js';
import { clockSlackOf, keepsToDrift } from './leases.js';
import { ALARM } from './months/churn.js';
import type { KeyValueScenario, KeyValueSettings } from './settings.js';

/** The options of one node in a run. */
export function nodeOptionsOf({ nodes, settings }: KeyValueScenario, node: NodeId): FullNodeOptions {
  // A spare node knows no peers. It learns of them when it is added to the cluster.
  const voters = node > nodes ? [] : foundersOf(nodes);
  return {
    ...DEFAULT_NODE_OPTIONS,
    node,
    voters,
    partitions: settings.partitions,
    ...settings.node,
    ...(settings.internalLimits && { limits: settings.internalLimits }),
    ...(settings.upgrade && { clusterVersion: settings.upgrade.from as ClusterVersion }),
    ...(settings.months === true && { entities: { types: [ALARM] } }),
  };
}

export function reclaimsOf(options: FullNodeOptions): Reclaims {
  if (options.removeDeadEntriesAfterMs > 0) return 'entries';
  const { persistentRevisionRetentionCount: count, persistentRevisionRetentionAgeMs: ageMs } = options;
  return count > 0 || ageMs > 0 ? 'histories' : 'nothing';
}

export function foundersOf(nodes: number): readonly NodeId[] {
  return Array.from({ length: nodes }, (_, i) => nodeId(i + 1));
}

export function limitOnHolds({
  maxHolds,
  maxHoldsPerHolder,
}: Record<'maxHolds' | 'maxHoldsPerHolder', number>): number {
  return Math.min(maxHolds, maxHoldsPerHolder || maxHolds);
}

export function ruleSettingsOf(scenario: KeyValueScenario): RuleSettings {
  const { settings } = scenario;
  return {
    partitions: settings.partitions,
    retryWindow: settings.node.retryWindow,
    snapshots: settings.node,
    maxValueReads: settings.node.maxValueReads,
    maxHolds: limitOnHolds(nodeOptionsOf(scenario, nodeId(1))),
    maxClockDriftPercent: settings.node.maxClockDriftPercent,
    clocks: settings.node.meta
      ? undefined
      : {
          voters: scenario.nodes,
          maxClockErrorMs: settings.node.maxClockErrorMs,
          slackMs: clockSlackOf(scenario),
        },
    leases: keepsToDrift(scenario) ? settings.node : undefined,
    versions: [0, 1].map((version) => ({
      ...settings.node,
      ...changesOf(settings, version),
      partitions: settings.partitions,
      limits: settings.internalLimits ?? {},
    })),
  };
}

/**
 * The options that differ in a node's `version`. Version 1 simulates a reconfigured node: it has other timeouts and sizes than
 * version 0, and must give the same guarantees.
 */
export function changesOf({ node }: KeyValueSettings, version: number): Partial<NodeOptions> {
  if (version === 0) return {};
  return {
    electionTimeoutMs: node.electionTimeoutMs * 2,
    maxInflightAppends: node.maxInflightAppends + 1,
    maxAppendBytes: 300,
    snapshotEveryEntries: 11,
    keepEntries: 5,
  };
}
