/** Adds side clients to any scenario. Each is drawn alone, so the rest of the scenario stays as it is. */

import { sizesOf } from '../../faults/storm.js';
import type { Problem } from '../../scenario/shape.js';
import { drawBelow, drawBetween, streamOf } from '../../world/chance.js';
import type { OperatorCommand, RangeSettings } from '../ranges/settings.js';
import {
  SIDE_CLIENT_NAMES,
  type KeyValueScenario,
  type KeyValueSettings,
  type NodeSettings,
  type SideClientName,
} from '../settings.js';
import { BULK_KEYS, BULK_SPACE, bulkKey } from './buckets.js';
import { DIVIDED_BUCKET } from './observers.js';
import type { Bucket } from './recorded-calls.js';
import { SIDE_CLIENTS } from './side-clients.js';

/** A scenario has each side client with a chance of 1 in this number. */
const ONE_IN = 6;
/** The few scenarios with key ranges get each more often. */
const WITH_RANGES_ONE_IN = 3;
/** A session that a side client has left is removed within this time. */
const REAPING_MS = 40_000;

export function withSideClients(scenario: KeyValueScenario): KeyValueScenario {
  const { seed, settings } = scenario;
  const oneIn = settings.ranges === undefined ? ONE_IN : WITH_RANGES_ONE_IN;
  const mayHaveDiaries = settings.threads === undefined && settings.entities !== true;
  const isChosen = (name: SideClientName): boolean =>
    name !== 'bursts' &&
    name !== 'splits' &&
    (name !== 'diaries' || mayHaveDiaries) &&
    drawBelow(streamOf(seed, 'size', `side client ${name}`), oneIn, 0) === 0;
  // Only observers can tell whether a read lacks a commit of several partitions.
  const isNeeded = (name: SideClientName): boolean => settings.partitions > 1 && name === 'observers';
  return withBursts(
    addSideClients(
      scenario,
      SIDE_CLIENT_NAMES.filter((name) => isNeeded(name) || isChosen(name)),
    ),
  );
}

/** Only in bursts do many transactions share a commit. They take much time, so only scenarios with transactions get them. */
export function withBursts(scenario: KeyValueScenario): KeyValueScenario {
  const { transactions, partitions, node, sideClients = [] } = scenario.settings;
  const mayShare = partitions > 1 && node.maxJoinedWrites > 1;
  const isNeeded = transactions !== undefined && mayShare && !sideClients.includes('bursts');
  return isNeeded ? addSideClients(scenario, ['bursts']) : scenario;
}

/**
 * Lets an operator split a range under the bursts of a scenario. Backups must know of ranges beforehand, and a cluster that may lose
 * its data need not finish a split.
 */
export function withSplits(scenario: KeyValueScenario): KeyValueScenario {
  const { node, sideClients = [], backups, ranges } = scenario.settings;
  const maySplit = node.meta && scenario.expect === 'service' && (backups !== true || ranges !== undefined);
  return maySplit && sideClients.includes('bursts') ? addSideClients(scenario, ['splits']) : scenario;
}

/** Most storms draw one of these limits so small that it would refuse a burst. */
const ROOM_FOR_BURSTS: Partial<NodeSettings> = {
  maxConcurrentScripts: 0,
  maxScripts: 10_000,
  maxUnsettledTransactions: 16_384,
};

export function addSideClients(
  scenario: KeyValueScenario,
  sideClients: readonly SideClientName[],
): KeyValueScenario {
  const { seed, settings, calm } = scenario;
  const { node, ranges } = settings;
  const { sideClients: known = [] } = settings;
  const added = sideClients.filter((name) => !known.includes(name));
  if (sideClients.length === 0) return scenario;
  const roomy = sideClients.some((name) => SIDE_CLIENTS[name].isBulky) && {
    ...roomFor(node),
    ...(ranges && { rangeMoveBatchKeys: sizesOf(seed)('bulky batches', [16, 256]) }),
  };
  const joining = sideClients.includes('pairs') && {
    maxJoinedWrites: Math.max(node.maxJoinedWrites ?? 1, 4),
  };
  const bursting = sideClients.includes('bursts') && {
    transactionOriginTags: 1,
    ...(sizesOf(seed)('room for bursts', [true, true, false]) && ROOM_FOR_BURSTS),
  };
  return {
    ...scenario,
    settings: {
      ...settings,
      sideClients: [...known, ...added],
      node: { ...node, ...roomy, ...joining, ...bursting },
      ...(joining && { partitions: Math.max(settings.partitions, 2) }),
      ...(ranges && { ranges: added.reduce((all, name) => withSplitBucket(scenario, all, name), ranges) }),
    },
    calm: { ...calm, limitMs: calm.limitMs + REAPING_MS },
  };
}

/** Lets the nodes of some scenarios host entities. Such a node has one thread. */
export function hostingEntities(scenario: KeyValueScenario): KeyValueScenario {
  const { seed, settings } = scenario;
  const isRare = settings.ranges !== undefined || settings.backups === true;
  if (drawBelow(streamOf(seed, 'size', 'entities'), isRare ? WITH_RANGES_ONE_IN : ONE_IN, 0) > 0)
    return scenario;
  // The rules of entities expect revisions without gaps, which the removal of dead keys would cause.
  if (settings.threads !== undefined || (settings.node.removeDeadEntriesAfterMs ?? 0) > 0) return scenario;
  return addEntities(scenario);
}

export function checkHosted({ entities, sideClients = [], threads }: KeyValueSettings): readonly Problem[] {
  const given = [
    entities === true && '`entities`',
    sideClients.includes('diaries') && 'the side client `diaries`',
    threads && '`threads`',
  ].filter(Boolean);
  if (given.length < 2) return [];
  const advice = 'A node hosts one application, and then has one thread.';
  return [{ path: 'settings', seen: given.join(' and '), expected: 'only one of them', advice }];
}

export function addEntities(scenario: KeyValueScenario): KeyValueScenario {
  const { settings, calm } = scenario;
  return {
    ...scenario,
    settings: {
      ...settings,
      entities: true,
      node: { ...settings.node, ...roomFor(settings.node) },
    },
    calm: { ...calm, limitMs: calm.limitMs + REAPING_MS },
  };
}

/** Much data would make each run slow if every few entries were followed by a checkpoint in the smallest chunks. */
function roomFor(node: NodeSettings): Partial<NodeSettings> {
  return {
    snapshotChunkBytes: Math.max(node.snapshotChunkBytes, 2_000),
    snapshotEveryEntries: Math.max(node.snapshotEveryEntries, 20),
    maxUncommittedBytes: Math.max(node.maxUncommittedBytes, 10_000),
  };
}

/** The buckets that an operator divides into ranges, in scenarios that have one. */
const DIVIDED: Readonly<Partial<Record<SideClientName, Bucket>>> = {
  buckets: { name: BULK_SPACE, keys: Array.from({ length: BULK_KEYS }, (_, number) => bulkKey(number)) },
  observers: DIVIDED_BUCKET,
};

function withSplitBucket(
  { seed, calm }: KeyValueScenario,
  ranges: RangeSettings,
  client: SideClientName,
): RangeSettings {
  if (DIVIDED[client] === undefined) return ranges;
  const { name: keySpace, keys } = DIVIDED[client];
  const stream = streamOf(
    seed,
    'fault',
    `splits of the ${client === 'buckets' ? 'bulky' : 'observed'} bucket`,
  );
  const splits = [1, 2].map((nth): OperatorCommand => ({
    type: 'SplitRange',
    atMs: drawBetween(stream, calm.atMs >>> 2, calm.atMs - 1, nth, 1),
    keySpace,
    splitKey: keys[drawBetween(stream, 1, keys.length - 1, nth, 2)] as string,
  }));
  const commands: OperatorCommand[] = [
    ...ranges.commands,
    { type: 'RegisterKeySpace', atMs: 600, keySpace },
    ...splits,
  ];
  return { ...ranges, commands: commands.sort((a, b) => a.atMs - b.atMs) };
}
