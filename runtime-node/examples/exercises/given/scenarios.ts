/** Parts of scenarios for the exercises on Raft. */

import type { Fault, Scenario } from 'wavetank/sim';

/** On a fast network, this is the time of more than ten elections. */
export const RECOVERY_MS = 8_000;

/** The drawn scenario, with its faults or others until `atMs`. All nodes that still exist are healed then. */
export function until(atMs: number, drawn: Scenario, faults: readonly Fault[] = drawn.faults): Scenario {
  return {
    ...drawn,
    faults: faults
      .filter((fault) => fault.atMs < atMs)
      .map((fault) => ('untilMs' in fault ? { ...fault, untilMs: Math.min(atMs, fault.untilMs) } : fault)),
    calm: { atMs, heal: 'all', limitMs: 30_000 },
    minimumMs: atMs,
    linger: { events: 0, untilMs: 0 },
  };
}

/** Messages take up to 10 ms and writes up to 5 ms, unless `network` says otherwise. */
export function fast(drawn: Scenario, network: Partial<Scenario['network']> = {}): Scenario {
  return {
    ...drawn,
    network: { ...drawn.network, minDelayUs: 1_000, maxDelayUs: 10_000, inOrder: false, ...network },
    disk: { ...drawn.disk, minSyncUs: 500, maxSyncUs: 5_000 },
  };
}

/** The leader is cut off again and again. Timers fire together, so candidates compete, and a voter restarts between their requests. */
export function contested(drawn: Scenario): Scenario {
  const cuts = Array.from({ length: 10 }, (_, i): Fault => ({
    type: 'Isolate',
    target: { leaderOf: 1 },
    atMs: 1_000 * i + 500,
    untilMs: 1_000 * (i + 1),
  }));
  const stepRule = {
    disruptions: ['crash'],
    aim: 'races',
    kindChance: 1_000_000,
    strikeChance: 1_000_000,
    maxLaterSteps: 0,
    paceMs: 100,
    minMs: 1,
    maxMs: 2,
  } as const;
  const quiet = { lossChance: 0, duplicateChance: 0, corruptChance: 0, maxDelayUs: 0 };
  const crashes: Fault = { type: 'Squall', atMs: 0, untilMs: 10_000, ...quiet, stepRule };
  const scenario = until(10_000, fast(drawn, { maxDelayUs: 50_000 }), [crashes, ...cuts]);
  return { ...scenario, host: { ...drawn.host, timerTickMs: 250 } };
}

/** The timers of these nodes stand still, so that another one wins the election. */
export function freeze(nodes: readonly number[], atMs: number, untilMs: number): readonly Fault[] {
  return nodes.map((node) => ({ type: 'ClockFreeze', target: { node }, atMs, untilMs }));
}

/** Further clients ask a node, one in each millisecond. */
export function asks(node: number, atMs: number, count = 1): NonNullable<Scenario['interventions']> {
  return Array.from({ length: count }, (_, i) => ({
    type: 'Ask',
    atUs: 1_000 * (atMs + i),
    node,
    id: atMs + i + node,
  }));
}

/** Node 1 leads a minority, loses those entries, and leads again. */
export function leadingTwice(drawn: Scenario): Scenario {
  // It hears of the new term only from node 2, whose log has been cut by then.
  const refusal: readonly Fault[] = [
    { type: 'Isolate', target: { node: 1 }, atMs: 2_590, untilMs: 2_900 },
    { type: 'Bridge', side: [1], bridge: 2, atMs: 2_890, untilMs: 3_150 },
  ];
  const faults: readonly Fault[] = [
    ...freeze([2, 3, 4, 5], 0, 900),
    { type: 'Split', side: [1, 2], atMs: 1_000, untilMs: 2_600 },
    // In even seeds, the acknowledgements of its first term reach it in the second.
    {
      type: 'SlowLink',
      from: 2,
      to: 1,
      delayMs: drawn.seed % 2 === 0 ? 3_000 : 1,
      atMs: 1_000,
      untilMs: 2_600,
    },
    ...(drawn.seed % 4 === 3 ? refusal : []),
    ...freeze([2, 3, 4, 5], 3_200, 4_100),
    { type: 'Split', side: [1, 3], atMs: 4_400, untilMs: 5_500 },
  ];
  const interventions = [
    ...asks(1, 1_050, 8),
    ...[3, 4, 5].flatMap((node) => asks(node, 2_300)),
    ...asks(1, 4_450),
  ];
  return {
    ...until(5_500, fast(drawn), faults),
    interventions,
    workload: { ...drawn.workload, beginMs: 4_500 },
  };
}

/** The drawn scenario without its faults, and with a short start. Its lasting condition follows. */
export function lasting(drawn: Scenario): Scenario {
  const scenario = until(1_500, fast(drawn), []);
  return recoveringIn(RECOVERY_MS, { ...scenario, calm: { ...drawn.calm, ...scenario.calm } });
}

/** Changes the settings of the clients. */
export function withClients(scenario: Scenario, changes: Partial<Scenario['workload']>): Scenario {
  return { ...scenario, workload: { ...scenario.workload, ...changes } };
}

/** The faults of `count` rounds, each of which begins `everyMs` after the one before. */
export function rounds(
  { fromMs, everyMs, count }: { readonly fromMs: number; readonly everyMs: number; readonly count: number },
  faultsOf: (atMs: number, round: number) => readonly Fault[],
): readonly Fault[] {
  return Array.from({ length: count }, (_, round) => faultsOf(fromMs + round * everyMs, round)).flat();
}

/** Node 1 wins the first election, and the clients begin after it. */
export function ledByNode1(
  drawn: Scenario,
  untilMs: number,
  faults: readonly Fault[],
  network: Partial<Scenario['network']> = {},
): Scenario {
  const others = Array.from({ length: drawn.nodes - 1 }, (_, i) => i + 2);
  const scenario = until(untilMs, fast(drawn, network), [...freeze(others, 0, 700), ...faults]);
  return withClients(recoveringIn(RECOVERY_MS, scenario), { beginMs: 800, thinkMs: 50 });
}

/**
 * Each message takes 2 ms, but every third one of this kind between the clients and a node takes `delayMs`, or is lost. An impatient
 * client then repeats its request.
 *
 * Decisions count messages, so they go on after the faults have ended. The final requests assume a network that loses nothing: they
 * double their timeout after each failure, and a few losses use up the time to recover. So these runs end with the final reads only.
 */
export function everyThird(scenario: Scenario, kind: 'Ask' | 'Answer', delayMs: number | 'lost'): Scenario {
  const { seed, nodes, network } = scenario;
  const list = Array.from({ length: 60 * nodes }, (_, i) => {
    const node = 1 + (i % nodes);
    const nth = 1 + (seed % 3) + 3 * Math.floor(i / nodes);
    const arriveUs = delayMs === 'lost' ? [] : [1_000 * delayMs];
    return { kind, nth, arriveUs, ...(kind === 'Ask' ? { from: 0, to: node } : { from: node, to: 0 }) };
  });
  const changed = { ...scenario, network: { ...network, decisions: { delayUs: 2_000, list } } };
  return withClients(changed, { thinkMs: 10, clientTimeoutMs: 50, giveUpChance: 0, finalRequests: 'reads' });
}

/** Shortens the time to recover, because clients that repeat their requests make a stalled run slow. */
export function recoveringIn(limitMs: number, scenario: Scenario): Scenario {
  return { ...scenario, calm: { ...scenario.calm, limitMs } };
}
