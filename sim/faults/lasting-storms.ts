/**
 * Draws the lasting condition of a machine's scenario. It is added after the recovery, and changes nothing before that. So a seed
 * still finds every bug that it finds without one.
 */

import {
  LASTING_FAULTS,
  type LastingCondition,
  type LastingFault,
  type LastingSettings,
} from '../scenario/lasting.js';
import type { Scenario, WorkloadSettings } from '../scenario/scenario.js';
import { drawOne, streamOf } from '../world/chance.js';
import type { Assumptions } from './assumptions.js';
import { dispensableNodes, groupsOf } from './node-groups.js';
import { drawPaces } from './order-storms.js';

export const LASTING_PROFILE = 'lasting';
export const ABOUT_LASTING = 'One fault of a node or a link that does not end, while the clients work on.';

export type LastingTurn = readonly [
  type: Exclude<LastingCondition['type'], 'spike'>,
  aim: LastingSettings['aim'],
];

/** The conditions take turns in this order. The first ten have every fault but a slow disk, which a stuck one stands for. */
export const LASTING_TURNS: readonly LastingTurn[] = [
  ['deaf', 'leader'],
  ['stuck disk', 'leader'],
  ['slow', 'leader'],
  ['flapping', 'leader'],
  ['cut link', 'leader'],
  ['down', 'follower'],
  ['deaf', 'follower'],
  ['mute', 'leader'],
  ['slow', 'follower'],
  ['lossy link', 'leader'],
  ['slow disk', 'leader'],
  ['flapping', 'follower'],
  ['stuck disk', 'follower'],
  ['down', 'leader'],
  ['mute', 'follower'],
  ['cut link', 'follower'],
  ['slow disk', 'follower'],
  ['lossy link', 'follower'],
];

export interface LastingPlan {
  readonly assumes: Assumptions;
  /** The longest `staysForPaces` of the checks that must hold under load. Undefined if there are none. */
  readonly underLoadPaces: number | undefined;
  /** The settings of the clients that the author has fixed. */
  readonly workload?: Partial<WorkloadSettings> | undefined;
}

/** With a check that must hold under load, one turn in this many has only load. */
const LOAD_ONE_OF = 3;
/** The lengths of the phases, in multiples of `paceMs`. Leaders can change with each failure of a flapping node, so it gets five. */
const PACES = { after: 2, adapt: 6, measure: 10, flaps: 5 };
/** Values such as `1000 * client + number` must stay distinct. This leaves room for the final requests. */
const MAX_NUMBER = 940;

/** Adds the condition whose turn it is, among those that the system allows. A scenario that does not heal all nodes gets none. */
export function withLasting<Settings>(
  plan: LastingPlan,
  scenario: Scenario<Settings>,
  paceMs: number,
  turn: number,
): Scenario<Settings> {
  const { assumes, underLoadPaces } = plan;
  const { seed, nodes, calm, workload } = scenario;
  const [type, aim] = conditionOfTurn(plan, nodes, turn) ?? [];
  // A system that has asked only for a spike, or can have nothing else, gets one in each turn.
  if (type === undefined && demandsLaws(assumes)) return withSpike(plan, scenario, paceMs) ?? scenario;
  if (type === undefined || aim === undefined || calm.heal !== 'all') return scenario;
  const condition = drawCondition(type, seed, paceMs, flapsOf(assumes));
  const adaptMs = PACES.adapt * paceMs;
  const measureMs = Math.max(
    Math.ceil(Math.max(PACES.measure, 2 * (underLoadPaces ?? 0)) * paceMs),
    condition.type === 'flapping' ? PACES.flaps * (condition.downMs + condition.upMs) : 0,
  );
  // An author who has fixed the number of operations may rely on it.
  const isAsked = underLoadPaces !== undefined || demandsLaws(assumes);
  const hasLoad = workload.clients > 0 && (workload.untilCalm === true || isAsked);
  const thinkMs = Math.max(
    Math.ceil(underLoadPaces === undefined ? paceMs / 2 : Math.min(workload.thinkMs, paceMs / 8)),
    Math.ceil((adaptMs + measureMs) / Math.max(100, MAX_NUMBER - workload.operationsPerClient)),
  );
  const lasting: LastingSettings = {
    condition,
    aim,
    afterMs: PACES.after * paceMs,
    adaptMs,
    measureMs,
    ...(hasLoad && { thinkMs }),
    slackMs: Math.ceil(paceMs / 4),
    ...(type === 'load' && { restarts: true }),
  };
  return { ...scenario, calm: { ...calm, lasting } };
}

/**
 * The times of a spike, in multiples of `paceMs`. The nodes work half of the time before it, so it brings at most four times their
 * capacity, and leaves them six paces of work. They are through with that twelve paces later, and get three times as long.
 */
const SPIKE = { arrivalsInPace: 10, times: 8, lasts: 2, timeout: 2, measure: 4, adapt: 36 };

/** Adds a spike of load. Undefined if the system or the scenario takes none. */
export function withSpike<Settings>(
  { assumes, workload: fixed }: LastingPlan,
  scenario: Scenario<Settings>,
  paceMs: number,
): Scenario<Settings> | undefined {
  const { lastingFaults, linkMs } = assumes;
  const { calm, workload } = scenario;
  // An author who has fixed the number of clients or operations may rely on it.
  const isAllowed =
    lastingFaults === undefined
      ? (fixed?.clients ?? fixed?.operationsPerClient) === undefined
      : lastingFaults === true || (lastingFaults !== false && lastingFaults.includes('spike'));
  if (!isAllowed || linkMs !== undefined || workload.clients === 0 || calm.heal !== 'all') return undefined;
  const ms = (paces: number): number => Math.ceil(paces * paceMs);
  const lasting: LastingSettings = {
    condition: {
      type: 'spike',
      gapUs: ms(1_000 / SPIKE.arrivalsInPace),
      times: SPIKE.times,
      forMs: ms(SPIKE.lasts),
      timeoutMs: Math.max(ms(SPIKE.timeout), workload.clientTimeoutMs),
    },
    aim: 'leader',
    afterMs: ms(PACES.after),
    adaptMs: ms(SPIKE.adapt),
    measureMs: ms(SPIKE.measure),
    slackMs: 0,
  };
  return { ...scenario, calm: { ...calm, lasting } };
}

/** Whether the author has said that the system survives lasting faults. */
export function demandsLaws({ lastingFaults = false }: Assumptions): boolean {
  return lastingFaults !== false;
}

function conditionOfTurn(plan: LastingPlan, nodes: number, turn: number): LastingTurn | undefined {
  const faults = LASTING_TURNS.filter(([type]) =>
    allowedFaults(plan.assumes, nodes).some((one) => one === type),
  );
  if (plan.underLoadPaces === undefined) return faults[turn % faults.length];
  if (turn % LOAD_ONE_OF === 0 || faults.length === 0) return ['load', 'leader'];
  return faults[(turn - Math.ceil(turn / LOAD_ONE_OF)) % faults.length];
}

const DELAYS: readonly LastingFault[] = ['slow', 'slow disk', 'stuck disk'];
const LOSSES: readonly LastingFault[] = ['deaf', 'mute', 'lossy link', 'cut link'];
/** With the other faults, a node may never take part again, which is as bad as a node that is down. */
const MILD: readonly LastingFault[] = ['slow', 'slow disk'];

export function allowedFaults(assumes: Assumptions, nodes: number): readonly LastingFault[] {
  const { lastingFaults = true, linkMs, linksLose = true, topology } = assumes;
  if (lastingFaults === false || dispensableNodes(groupsOf(assumes, nodes)).length === 0) return [];
  // In a topology, the other nodes may need the faulty one to reach each other.
  const mayLackOne = assumes.maxDown !== 0 && topology === undefined;
  return (lastingFaults === true ? LASTING_FAULTS : lastingFaults).filter(
    (fault) =>
      fault !== 'spike' &&
      (mayLackOne || MILD.includes(fault)) &&
      (linkMs === undefined || !DELAYS.includes(fault)) &&
      (linksLose || !LOSSES.includes(fault)),
  );
}

type Flap = Extract<LastingCondition, { readonly type: 'flapping' }>['by'];

function flapsOf({ linksLose = true, linkMs }: Assumptions): readonly Flap[] {
  return ['crash', ...(linksLose ? (['cut'] as const) : []), ...(linkMs ? [] : (['pause'] as const))];
}

function drawCondition(
  type: LastingTurn[0],
  seed: number,
  paceMs: number,
  flaps: readonly Flap[],
): LastingCondition {
  const stream = streamOf(seed, 'storm', 'lasting');
  if (type === 'slow' || type === 'slow disk')
    return { type, delayMs: drawPaces(stream, [1 / 4, 2], paceMs, 0) };
  if (type === 'lossy link') return { type, lossChance: drawOne(stream, [50_000, 250_000, 500_000], 0, 1) };
  if (type !== 'flapping') return { type };
  return {
    type,
    by: drawOne(stream, flaps, 0, 2),
    downMs: drawPaces(stream, [3 / 2, 2], paceMs, 3),
    upMs: drawPaces(stream, [3 / 2, 4], paceMs, 4),
  };
}
