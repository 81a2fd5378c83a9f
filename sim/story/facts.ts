/** What a story needs and a trace does not hold: when the faults were really injected, who was healed, and when a final property last held. */

import type { Fault, Scenario } from '../scenario/scenario.js';
import { runSystem } from '../system/run.js';
import type { System } from '../system/system.js';
import type { Failure, World } from '../world/world.js';

export interface InjectedFault {
  /** With the times that it really had. */
  readonly fault: Fault;
  readonly atUs: number;
  /** The node that its target was at that moment. */
  readonly node?: number | undefined;
  /** How many lines the trace had by then. */
  readonly afterLine?: number;
}

export interface RunFacts {
  /** In the order of time. */
  readonly strikes: readonly InjectedFault[];
  /** The nodes that the calm did not heal. */
  readonly unhealed: readonly number[];
  /** Of a run that did not end as it must: clients still wait, or the nodes are not level. */
  readonly stall?: 'clients' | 'nodes';
  /** Of nodes that are not level: the line since which they never were. Undefined if they never were at all. */
  readonly unlevelSince?: number | undefined;
}

/** As far as the scenario alone tells. */
export function factsOfScenario({ faults, calm }: Scenario): RunFacts {
  const timed = faults.filter(({ atStep, atMs }) => atStep === undefined && atMs < calm.atMs);
  const strikes = timed.map((fault) => ({ fault, atUs: fault.atMs * 1_000 }));
  return { strikes: strikes.toSorted((a, b) => a.atUs - b.atUs), unhealed: [] };
}

/** Runs the scenario again, and twice if the nodes do not get level. */
export function factsOfRun<Settings, S, M, Q, A, D>(
  system: System<Settings, S, M, Q, A, D>,
  scenario: Scenario<Settings>,
): RunFacts {
  const { failure, strikes, unhealed, isWaiting } = watchRun(system, scenario);
  const isStall =
    failure?.property === 'liveness' ||
    system.properties?.some(({ type, name }) => type === 'eventually' && name === failure?.property) === true;
  if (!isStall) return { strikes, unhealed };
  if (isWaiting) return { strikes, unhealed, stall: 'clients' };
  return {
    strikes,
    unhealed,
    stall: 'nodes',
    unlevelSince: watchRun(system, scenario, unhealed).unlevelSince,
  };
}

/** Runs the scenario again. */
export function faultsOfRun<Settings, S, M, Q, A, D>(
  system: System<Settings, S, M, Q, A, D>,
  scenario: Scenario<Settings>,
): readonly InjectedFault[] {
  return watchRun(system, scenario).strikes;
}

interface Watched extends RunFacts {
  readonly failure: Failure | undefined;
  readonly isWaiting: boolean;
}

/** @param unhealed if given, the other nodes are checked for being level after every step. */
function watchRun<Settings, S, M, Q, A, D>(
  system: System<Settings, S, M, Q, A, D>,
  scenario: Scenario<Settings>,
  unhealed?: readonly number[],
): Watched {
  const strikes: InjectedFault[] = [];
  let world: World<S, M, Q, A, D> | undefined;
  let unfinished = (): number => 0;
  let lines = 0;
  let unlevelSince: number | undefined;
  const begin: typeof system.begin = (...given) => {
    const trial = system.begin(...given);
    const { observer } = trial;
    unfinished = () => trial.unfinished();
    let wasLevel = false;
    const count = (): void => {
      lines += 1;
      if (unhealed === undefined || world === undefined) return;
      const healed = world.nodes.filter(({ id, idle }) => !idle && !unhealed.includes(id));
      // A node that is down hides a difference.
      if (healed.some(({ state }) => state === undefined)) return;
      const isLevel = trial.settled(healed.map(({ id }) => id));
      if (wasLevel && !isLevel) unlevelSince = lines;
      wasLevel = isLevel;
    };
    return {
      ...trial,
      observer: {
        started: (...seen) => (observer.started(...seen), count()),
        stepped: (...seen) => (observer.stepped(...seen), count()),
        synced: (...seen) => observer.synced(...seen),
        crashed: (node) => (observer.crashed(node), count()),
      },
      startClients(opened) {
        world = opened;
        opened.onInjected = (fault, node) =>
          strikes.push({ fault, node, atUs: opened.nowUs, afterLine: lines });
        trial.startClients(opened);
      },
    };
  };
  // The hooks count what they see, so the run must not begin again.
  const { failure } = runSystem({ ...system, begin, timeLimit: undefined }, scenario);
  const faulty = world?.calm === true ? world.nodes.filter(({ calm, idle }) => !calm && !idle) : [];
  return {
    failure,
    strikes,
    unhealed: faulty.map(({ id }) => id),
    isWaiting: unfinished() > 0,
    unlevelSince,
  };
}
