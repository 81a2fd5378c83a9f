/** Variations of the store's default scenario that stress transactions. */

import type { Fault } from '../../scenario/fault.js';
import { smooth } from '../../faults/generic-profiles.js';
import { drawBelow, drawBetween, drawOne, streamOf } from '../../world/chance.js';
import type { KeyValueScenario } from '../settings.js';
import { ofKinds, UNSEATING } from '../profiles/variations.js';

const CRASHES = 'crashes among transactions';

/** Only transactions, with additional crashes so frequent that they fall between any two steps of a commit. */
export function transact(storm: KeyValueScenario): KeyValueScenario {
  const { seed, settings, workload, calm } = storm;
  const partitions = Math.max(3, settings.partitions);
  const busy = {
    ...storm,
    settings: { ...settings, partitions, transactions: { percent: 100, keys: 6, insists: false } },
    workload: { ...workload, clients: 8, operationsPerClient: 30, thinkMs: 300 },
    calm: withReaping(calm),
  };
  return withCrashes(busy, drawOne(streamOf(seed, 'fault', CRASHES), [700, 1_500, 4_000], 0));
}

/** Adds a short crash about every `everyMs`. */
export function withCrashes(scenario: KeyValueScenario, everyMs: number): KeyValueScenario {
  const { seed, settings, calm, nodes, faults } = scenario;
  const { partitions } = settings;
  const stream = streamOf(seed, 'fault', CRASHES);
  const crashes: Fault[] = [];
  for (let nth = 1, atMs = everyMs; atMs < calm.atMs; nth += 1) {
    const downMs = drawBetween(stream, 20, 500, nth, 1);
    const target =
      drawBelow(stream, 2, nth, 2) === 0
        ? { leaderOf: drawBetween(stream, 1, partitions, nth, 3) }
        : { node: drawBetween(stream, 1, nodes, nth, 4) };
    const untilMs = Math.min(calm.atMs, atMs + downMs);
    crashes.push(
      drawBelow(stream, 2, nth, 5) === 0
        ? { type: 'CrashAtWrite', atMs, downMs: untilMs - atMs, target }
        : { type: 'Crash', atMs, untilMs, target },
    );
    atMs += drawBetween(stream, everyMs >>> 2, 2 * everyMs, nth, 6);
  }
  return { ...scenario, faults: [...faults, ...crashes].sort((a, b) => a.atMs - b.atMs) };
}

/** Extends the time limit for recovery. An abandoned session is removed 15 seconds after its timeout, which may be 20 seconds. */
export function withReaping(calm: KeyValueScenario['calm']): KeyValueScenario['calm'] {
  return { ...calm, limitMs: calm.limitMs + 40_000 };
}

/** High contention on few keys. No transaction may starve. */
export function contend(storm: KeyValueScenario): KeyValueScenario {
  const { settings, workload, calm } = storm;
  return {
    ...storm,
    settings: {
      ...settings,
      partitions: Math.max(2, settings.partitions),
      transactions: { percent: 100, keys: 2, insists: true },
    },
    workload: { ...workload, clients: 10, operationsPerClient: 15, thinkMs: 120 },
    calm: withReaping(calm),
  };
}

/** Very short runs whose faults all come during transactions. A thousand of them cost as much as a few ordinary runs. */
export function faultsAtCommits(storm: KeyValueScenario): KeyValueScenario {
  const fair = smooth(storm);
  const { seed, settings, workload, calm } = fair;
  const [nodes, partitions] = [3, 3];
  const stream = streamOf(seed, 'fault', 'blows at commits');
  const faults = Array.from({ length: drawBetween(stream, 2, 6, 0) }, (_, i): Fault => {
    const atMs = drawBetween(stream, 300, 2_200, i, 1);
    const downMs = drawBetween(stream, 20, 800, i, 2);
    const untilMs = atMs + downMs;
    const target =
      drawBelow(stream, 2, i, 3) === 0
        ? { leaderOf: drawBetween(stream, 1, partitions, i, 4) }
        : { node: drawBetween(stream, 1, nodes, i, 5) };
    const type = drawOne(stream, ['Crash', 'CrashAtWrite', 'Pause', 'Isolate', 'Mute'] as const, i, 6);
    return type === 'CrashAtWrite' ? { type, atMs, downMs, target } : { type, atMs, untilMs, target };
  });
  return {
    ...fair,
    nodes,
    spares: 0,
    settings: {
      ...settings,
      partitions,
      transactions: { percent: 100, keys: drawOne(stream, [2, 4, 6], 7), insists: false },
    },
    workload: {
      ...workload,
      clients: drawBetween(stream, 1, 4, 8),
      operationsPerClient: 8,
      thinkMs: drawOne(stream, [1, 20, 100], 9),
    },
    faults: faults.sort((a, b) => a.atMs - b.atMs),
    calm: withReaping({ ...calm, atMs: 6_000 }),
    minimumMs: 6_500,
  };
}

/** Delays and duplicates messages, so that a request which was given up may arrive after later transactions. */
export function delay(storm: KeyValueScenario): KeyValueScenario {
  const late = { inOrder: false, slowChance: 100_000, slowMaxDelayUs: 1_500_000, duplicateChance: 200_000 };
  return { ...storm, network: { ...storm.network, ...late } };
}

/**
 * A run in which all clients wait for the locks of `keys` lists. It has no faults, because a change of leader would drop the
 * locks and their queues.
 */
export function tangle(storm: KeyValueScenario, keys: number): KeyValueScenario {
  const calm = smooth(storm);
  const { settings, workload } = calm;
  return {
    ...calm,
    settings: {
      ...settings,
      transactions: { percent: 100, kind: 'knots', keys, insists: true, orderly: true },
      node: {
        ...settings.node,
        meta: false,
        checksIdentity: false,
        maxConcurrentSessions: 0,
        diskStallMs: 10_000,
      },
    },
    workload: { ...workload, clients: 8, operationsPerClient: 4, thinkMs: 20 },
  };
}

/** A run without faults in which clients send more scripts than can be served in time, over several partitions. */
export function hurry(storm: KeyValueScenario): KeyValueScenario {
  const { settings, workload, ...fair } = tangle(storm, 6);
  // With fewer partitions, all lists of these clients would be in one.
  const partitions = Math.max(3, settings.partitions);
  return {
    ...fair,
    settings: {
      ...settings,
      partitions,
      transactions: { percent: 100, kind: 'scripts', keys: 6, insists: false, orderly: true },
    },
    workload: { ...workload, clients: 24, operationsPerClient: 20, thinkMs: 20 },
  };
}

/** Every commit that can be short is, and none takes one round. */
export function shortenCommits(scenario: KeyValueScenario): KeyValueScenario {
  const { settings } = scenario;
  const internalLimits = { ...settings.internalLimits, oneRoundParts: 1 };
  return { ...scenario, settings: { ...settings, internalLimits } };
}

/** If the scenario has transactions, makes some of them yield their locks to other writers. */
export function addYielding(scenario: KeyValueScenario): KeyValueScenario {
  const { settings } = scenario;
  if (settings.transactions === undefined) return scenario;
  const transactions = { ...settings.transactions, yielding: true };
  return {
    ...scenario,
    settings: { ...settings, transactions },
  };
}

/**
 * The scenario on which the `yielding` profile builds: high contention, with faults that rotate by seed. They are crashes during
 * commits, changes of leader, or crashes with late copies of messages.
 */
export function yieldingBase(storm: KeyValueScenario): KeyValueScenario {
  const { seed } = storm;
  const contended = contend(seed % 3 === 1 ? ofKinds(storm, UNSEATING) : faultsAtCommits(ofKinds(storm, [])));
  const { settings, network } = contended;
  // Half of the seeds use registers. These are written without being read, so only the locks protect them.
  const transactions = {
    percent: 100,
    keys: 3,
    insists: false,
    ...(seed % 4 < 2 && { kind: 'registers' as const }),
  };
  // Delay some messages by about the time that a transaction takes.
  const late = { inOrder: false, slowChance: 300_000, slowMaxDelayUs: 150_000, duplicateChance: 500_000 };
  return {
    ...contended,
    network: seed % 3 === 2 ? { ...network, ...late } : network,
    settings: { ...settings, transactions },
  };
}
