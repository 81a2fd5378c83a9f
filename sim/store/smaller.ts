/** Simpler settings of the store, for shrinking: fewer groups and keys, and nodes that do fewer things at once. */

import { withDefaultLimits } from './limits/tiny-limits.js';
import { plainerThreads } from './threads/scenarios.js';
import {
  TRANSACTION_KINDS,
  type KeyValueScenario,
  type KeyValueSettings,
  type NodeSettings,
  type TransactionSettings,
} from './settings.js';

/** Scenarios that each have one simpler setting, the most promising first. */
export function smallerKeyValue(scenario: KeyValueScenario): readonly KeyValueScenario[] {
  const { settings } = scenario;
  // The `months` profile keeps its settings: with other bounds, sizes could grow without a leak.
  if (settings.months === true) return [];
  const {
    partitions,
    keys,
    readPercent,
    specialReadPercent,
    services = 0,
    node,
    sideClients = [],
    commitStrikes = [],
  } = settings;
  const { threads, ...oneThread } = settings;
  const { upgrade, ...finalized } = settings;
  const change = (changed: Partial<KeyValueSettings>): KeyValueScenario => ({
    ...scenario,
    settings: { ...settings, ...changed },
  });
  const told = (changed: Partial<NodeSettings>): KeyValueScenario =>
    change({ node: { ...node, ...changed } });
  return [
    ...(threads === undefined ? [] : [{ ...scenario, settings: oneThread }]),
    ...(threads === undefined ? [] : plainerThreads(threads).map((plainer) => change({ threads: plainer }))),
    ...fewerTinyLimits(scenario),
    ...(settings.entities === true ? [change({ entities: false })] : []),
    ...(upgrade === undefined ? [] : [{ ...scenario, settings: finalized }]),
    ...sideClients.map((_, i) => change({ sideClients: sideClients.toSpliced(i, 1) })),
    ...commitStrikes.map((_, i) => change({ commitStrikes: commitStrikes.toSpliced(i, 1) })),
    ...fewerFlips(settings).map(change),
    ...plainerRanges(settings).map(change),
    ...(partitions > 1 ? [onePartition(scenario)] : []),
    ...(keys > 1 ? [change({ keys: 1 })] : []),
    ...(readPercent > 0 && readPercent < 100 ? [change({ readPercent: 0 })] : []),
    ...(services > 0 ? [change({ services: 0 })] : []),
    ...plainerTransactions(settings).map(change),
    ...(specialReadPercent > 0 ? [change({ specialReadPercent: 0 })] : []),
    // Try turning off snapshots, leases and pipelining, and raising size limits until they are never reached.
    ...(node.snapshotEveryEntries < 10_000 ? [told({ snapshotEveryEntries: 10_000 })] : []),
    ...(node.snapshotPercentOfRecords > 0 ? [told({ snapshotPercentOfRecords: 0 })] : []),
    ...(node.leaseMs > 0 ? [told({ leaseMs: 0 })] : []),
    ...(node.maxInflightAppends > 1 ? [told({ maxInflightAppends: 1 })] : []),
    ...(node.maxAppendBytes < 65_536 ? [told({ maxAppendBytes: 65_536 })] : []),
    ...(node.maxInflightBytes < 1_000_000 ? [told({ maxInflightBytes: 1_000_000 })] : []),
    ...(node.snapshotChunkBytes < 65_536 ? [told({ snapshotChunkBytes: 65_536 })] : []),
    ...(node.maxInflightChunks > 1 ? [told({ maxInflightChunks: 1 })] : []),
    ...(node.maxUncommittedBytes < 1_000_000 ? [told({ maxUncommittedBytes: 1_000_000 })] : []),
  ];
}

/** Scenarios in which all tiny limits have their defaults, half of them, a quarter, and so on. */
function fewerTinyLimits(scenario: KeyValueScenario): readonly KeyValueScenario[] {
  const { tinyLimits = [] } = scenario.settings;
  const fewer: KeyValueScenario[] = [];
  for (let count = tinyLimits.length; count > 0; count >>>= 1)
    for (let at = 0; at < tinyLimits.length; at += count)
      fewer.push(withDefaultLimits(scenario, tinyLimits.slice(at, at + count)));
  return fewer;
}

/** Settings without half of the bit flips, without a quarter, and so on. */
function fewerFlips({ bitFlips = [] }: KeyValueSettings): readonly Partial<KeyValueSettings>[] {
  const fewer: Partial<KeyValueSettings>[] = [];
  for (let count = bitFlips.length; count > 0; count >>>= 1)
    for (let at = 0; at < bitFlips.length; at += count)
      fewer.push({ bitFlips: bitFlips.toSpliced(at, count) });
  return fewer;
}

/**
 * Simpler settings for key ranges. Each drops one thing: all faults that hit steps of range moves, the automatic moves, one
 * operator command, or one such fault.
 */
function plainerRanges({ ranges, node }: KeyValueSettings): readonly Partial<KeyValueSettings>[] {
  if (ranges === undefined) return [];
  const { commands, strikes } = ranges;
  const isAutomatic = node.rangeCollectionIntervalMs !== 0;
  return [
    ...(strikes.length > 1 ? [{ ranges: { commands, strikes: [] } }] : []),
    ...(isAutomatic
      ? [{ node: { ...node, rangeCollectionIntervalMs: 0, rangeSplitLoadPollIntervalMs: 60_000 } }]
      : []),
    ...commands.map((_, i) => ({ ranges: { strikes, commands: commands.toSpliced(-1 - i, 1) } })),
    ...strikes.map((_, i) => ({ ranges: { commands, strikes: strikes.toSpliced(i, 1) } })),
  ];
}

/** Settings with no transactions, with only one kind, or with fewer keys. */
function plainerTransactions({
  transactions,
}: KeyValueSettings): readonly Pick<KeyValueSettings, 'transactions'>[] {
  if (transactions === undefined) return [];
  const { percent, keys, kind, insists } = transactions;
  const told = (changed: Partial<TransactionSettings>): Pick<KeyValueSettings, 'transactions'> => ({
    transactions: { ...transactions, ...changed },
  });
  return [
    ...(percent > 0 ? [told({ percent: 0 })] : []),
    ...(kind === undefined ? TRANSACTION_KINDS.map((only) => told({ kind: only })) : []),
    ...(keys > 1 ? [told({ keys: 1 })] : []),
    ...(insists ? [told({ insists: false })] : []),
  ];
}

/** Reduces the scenario to one partition. Every fault that targeted any partition's leader now targets the leader of that partition. */
function onePartition(scenario: KeyValueScenario): KeyValueScenario {
  const faults = scenario.faults.map((fault) =>
    'target' in fault && 'leaderOf' in fault.target ? { ...fault, target: { leaderOf: 1 } } : fault,
  );
  return { ...scenario, settings: { ...scenario.settings, partitions: 1 }, faults };
}
