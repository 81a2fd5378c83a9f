/**
 * Measures when the service of a scenario begins to answer, so that the scenario's faults and requests can be given absolute
 * times after that. The measurement is an extra run without faults. It ends as soon as each kind of request has an answer, and
 * does not call the user's `watch` or `judge`.
 */

import type { Scenario } from '../../scenario/scenario.js';
import { runSystem } from '../../system/run.js';
import type { System } from '../../system/system.js';
import type { Attempt, ClientsPlan, RunningClients } from './clients.js';
import type { Environment, HostRequest, HostState, Segment } from './protocol.js';
import { createProcessHooks } from './run-hooks.js';
import type { ProcessChecks } from './run-state.js';

type Hosts = System<Environment, HostState, Segment, HostRequest, never, string>;
type Plan = ProcessChecks & { readonly clients: ClientsPlan; readonly prepare: () => void };

/**
 * If the service starts within this many times `paceMs` even on the slowest network and disk, that one measurement is used for
 * all scenarios.
 */
const QUICK_PACES = 8;
/** The slowest network and disk that a scenario has apart from its faults. */
const SLOWEST = { delayUs: 20_000, syncUs: 60_000 };

/**
 * Returns a function that gives the time at which the service of a scenario begins to answer.
 *
 * @param calm returns a scenario without faults, and always the same one.
 */
export function createStartTimes(
  hosts: Hosts,
  plan: Plan,
  calm: () => Scenario<Environment>,
): (scenario: Scenario<Environment>) => number {
  const { paceMs } = plan;
  let quick: Start | undefined;
  return (scenario) => {
    quick ??= measure(hosts, plan, slowest(calm(), paceMs), QUICK_PACES * paceMs);
    const { atMs } = quick.isReady ? quick : measure(hosts, plan, scenario, scenario.calm.limitMs);
    // Add a margin, because the requests of the measurement may have changed the timing a little.
    return atMs === 0 ? 0 : Math.ceil(atMs + atMs / 8 + paceMs / 4);
  };
}

function slowest(scenario: Scenario<Environment>, paceMs: number): Scenario<Environment> {
  const { network, disk } = scenario;
  const delayUs = Math.max(network.maxDelayUs, Math.min(SLOWEST.delayUs, 20 * paceMs));
  return {
    ...scenario,
    network: { ...network, minDelayUs: delayUs, maxDelayUs: delayUs },
    disk: { ...disk, minSyncUs: SLOWEST.syncUs, maxSyncUs: SLOWEST.syncUs },
  };
}

interface Start {
  /** Whether each kind of request has got an answer. */
  readonly isReady: boolean;
  /** The sending time of the last answered request that followed an unanswered one. */
  readonly atMs: number;
}

function measure(hosts: Hosts, plan: Plan, scenario: Scenario<Environment>, limitMs: number): Start {
  let clients: RunningClients | undefined;
  let [atMs, wasAnswered] = [0, true];
  const attempted = ({ isAnswered, sentAtMs }: Attempt): void => {
    if (isAnswered && !wasAnswered) atMs = sentAtMs;
    wasAnswered = isAnswered;
  };
  const start: ClientsPlan['start'] = (world, run, listener) =>
    (clients = plan.clients.poll(world, run, { ...listener, attempted }));
  const checks = {
    ...plan,
    named: undefined,
    watch: undefined,
    judge: undefined,
    clients: { ...plan.clients, start },
  };
  const isReady = (): boolean => clients?.isDone() === true;
  const begin: Hosts['begin'] = (run, context) => {
    plan.prepare();
    return {
      ...createProcessHooks(checks, run, context),
      settled: isReady,
      mayEnd: isReady,
      judge: () => ({ verdict: 'valid', failure: undefined }),
      operations: () => ({ asked: 0, answered: 0 }),
    };
  };
  // A failure of this run is not reported, because the run of the scenario will find it too.
  runSystem(
    { ...hosts, begin },
    { ...scenario, faults: [], calm: { atMs: limitMs, heal: 'all', limitMs: 1 }, minimumMs: 0 },
  );
  return { isReady: isReady(), atMs };
}
