/**
 * Crashes every node between every two steps of a commit, one at a time, which random crashes only approximate. A fault-free run
 * with transactions over several partitions gives the times of the nodes' turns. The run is then repeated with a crash of each
 * node, including the coordinator and the leaders, at each of these times. No partial commit may be seen, no answer contradicted,
 * and no intent left behind.
 */

import { describe, expect, it } from 'vitest';
import type { NodeAnswer, NodeRequest } from '../../../core/index.js';
import type { Stored } from '../../../core/messages/disk.js';
import type { NodeMessage } from '../../../core/messages/node-message.js';
import type { NodeState } from '../../../core/node/state.js';
import { run, scenarioOf, type KeyValueScenario } from '../../../sim/index.js';
import type { Observer } from '../../../sim/world/state.js';

const DOWN_MS = 1_500;
/** The time after the last commit request by which every decided transaction is settled. */
const SETTLED_AFTER_MS = 150;

/** A few transactions, one after another, and no faults. */
function commits(seed: number, oneRoundParts: number, operationsPerClient: number): KeyValueScenario {
  const scenario = scenarioOf('line', seed) as KeyValueScenario;
  const { settings, workload, calm } = scenario;
  return {
    ...scenario,
    nodes: 3,
    settings: {
      ...settings,
      internalLimits: { oneRoundParts },
      partitions: 3,
      readPercent: 0,
      services: 0,
      transactions: { percent: 100, kind: 'bank', keys: 6, insists: false },
    },
    workload: { ...workload, clients: 1, operationsPerClient, thinkMs: 1 },
    faults: [],
    calm: { ...calm, heal: 'all', atMs: 6_000, limitMs: 60_000 },
    minimumMs: 6_500,
  };
}

/**
 * The milliseconds in which something other than heartbeats happens, from the first commit request until all is settled. A crash
 * at the start of one falls between two steps.
 */
function timesOfSteps(scenario: KeyValueScenario): readonly number[] {
  const times = new Set<number>();
  let lastWish: number | undefined;
  const observer = (
    nowUs: () => number,
  ): Observer<NodeState, NodeMessage, NodeRequest, NodeAnswer, Stored> => ({
    started: () => undefined,
    synced: () => undefined,
    crashed: () => undefined,
    stepped(_node, _before, { events }) {
      const ms = Math.floor(nowUs() / 1_000);
      for (const event of events) {
        if (event.type !== 'RequestReceived' || !('transaction' in event.request)) continue;
        if (event.request.transaction.type === 'CommitTransaction') lastWish = ms;
      }
      if (lastWish === undefined || ms > lastWish + SETTLED_AFTER_MS) return;
      const isStep = events.some(
        (event) =>
          event.type !== 'TimerFired' &&
          !(event.type === 'MessageReceived' && /^Heartbeat/.test(event.message.type)),
      );
      if (isStep) times.add(ms);
    },
  });
  expect(run(scenario, { observer }).verdict).toBe('valid');
  return [...times].sort((a, b) => a - b);
}

describe('commits over several partitions', () => {
  it.each([
    [8, 1, 4, ['a transaction without a coordinator was aborted']],
    [14, 1, 4, ['a transaction without a coordinator was aborted']],
    // In a commit of one round, the votes decide.
    [5, 16, 10, ['a resolver counted the votes: Abort', 'a resolver counted the votes: Commit']],
  ])('outlive each node at every step (seed %i)', (seed, oneRoundParts, operations, decisions) => {
    const scenario = commits(seed, oneRoundParts, operations);
    const times = timesOfSteps(scenario);
    const reached = new Set<string>();
    const failures: string[] = [];
    for (const atMs of times) {
      for (let node = 1; node <= scenario.nodes; node += 1) {
        const crash = { type: 'Crash', atMs, untilMs: atMs + DOWN_MS, target: { node } } as const;
        const report = run({ ...scenario, faults: [crash] });
        for (const feature of Object.keys(report.reached)) reached.add(feature);
        if (report.verdict === 'valid') continue;
        failures.push(`node ${node} at ${atMs} ms: ${report.failure?.property}: ${report.failure?.detail}`);
      }
    }

    expect(failures).toEqual([]);
    expect(times.length).toBeGreaterThan(40);
    // Some nodes crashed before there was a decision, and some after it.
    expect([...reached]).toEqual(
      expect.arrayContaining([
        ...decisions,
        'a transaction without a coordinator was committed',
        'a transaction without a coordinator was settled',
      ]),
    );
  });
});
