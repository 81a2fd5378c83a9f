/** What the checks know about one run of programs. `run-hooks.ts` updates it, and `run-verdict.ts` judges it. */

import type { Operation } from '../../check/linearizability/history.js';
import type { Scenario } from '../../scenario/scenario.js';
import { addFindings, type Finding } from '../../system/findings/finding.js';
import type { RequestCount } from '../../system/outcome.js';
import type { ToolContext } from '../../system/run-listener.js';
import type { RunContext } from '../../system/system.js';
import type { Judgement } from '../../workload/workload.js';
import type { Failure, PropertyBroken } from '../../world/state.js';
import { ProcessBreadth, type BreadthPlan } from './breadth.js';
import type { ClientsPlan, RunningClients } from './clients.js';
import { DatabaseChecks } from './database-checks.js';
import { Deployments } from './deployments.js';
import type { FailedStarts } from './failed-starts.js';
import { GoingOn } from './going-on.js';
import { Lives } from './lives.js';
import { DueChecks, type ChecksByKind } from './due-checks.js';
import { Observations } from './observations.js';
import type { Environment, HostFaultKind } from './protocol.js';
import { Refusals, type Detach } from './refusals.js';
import { RequestTally } from './request-tally.js';
import { Watching, type Watcher } from './watcher.js';
import { Wire } from './wire.js';

/**
 * The checks that come with a program, such as the store's invariants. A monitor is called once for each run. It returns the
 * function that receives the probes (data that the program reports) from all hosts with that program.
 */
export type Monitor = (context: RunContext) => (probe: unknown) => void;

export interface ProcessChecks extends BreadthPlan {
  /** For each host, the faults that it may get. */
  readonly faults: readonly (readonly HostFaultKind[])[];
  /** The monitor of each host, if it has one. */
  readonly monitors: readonly (Monitor | undefined)[];
  readonly notes: readonly string[];
  readonly clients?: ClientsPlan | undefined;
  readonly named?: ChecksByKind | undefined;
  readonly watch: ((env: Environment) => Watcher) | undefined;
  readonly detach: Detach;
  readonly judge: ((history: readonly Operation<unknown, unknown>[]) => Judgement) | undefined;
}

export interface ProcessRun {
  readonly checks: ProcessChecks;
  readonly scenario: Scenario<Environment>;
  readonly context: ToolContext;
  /** The scenario has no fault at all. */
  readonly isCalm: boolean;
  readonly findings: () => readonly Finding[];
  readonly report: (finding: Finding) => void;
  /** Tells the listener that a failure's detail has the user's own words. */
  readonly noteOfUser: (detail: string) => void;
  readonly describeHost: (node: number) => string;
  readonly goingOn: GoingOn;
  readonly refusals: Refusals;
  readonly watcher: Watching;
  readonly observations: Observations;
  readonly deployments: Deployments;
  readonly monitoring: ReadonlyMap<Monitor | undefined, ReturnType<Monitor> | undefined>;
  readonly lives: readonly Lives[];
  readonly wire: Wire;
  readonly tally: RequestTally | undefined;
  readonly databases: DatabaseChecks;
  readonly breadth: ProcessBreadth;
  clients?: RunningClients | undefined;
  failedStarts?: FailedStarts;
  /** The first exception of `watch.unfinished`. */
  mistake?: Failure | undefined;
  /** The requests of the user's own clients at the end of the faults. Absent before that. */
  ownUnderFaults?: RequestCount;
}

/** How long programs continue after the faults, in multiples of `paceMs`, so that they can notice the effects of the last fault. */
const PACES_AFTER_FAULTS = 3;

export function openRun(
  checks: ProcessChecks,
  scenario: Scenario<Environment>,
  context: ToolContext,
): ProcessRun {
  const { names, paceMs, watch, judge, monitors, clients: plan } = checks;
  const { inspector, accept, listener } = context;
  let findings: readonly Finding[] = [];
  const report = (each: Finding): void => {
    if (!findings.some(({ text }) => text === each.text)) findings = addFindings([...findings, each]);
  };
  const goingOn = new GoingOn(accept, scenario, (node) => checks.faults[node - 1]?.includes('kill') === true);
  const fail = (broken: PropertyBroken): void => goingOn.hear(broken);
  const noteOfUser = (detail: string): void => listener?.explain({ detail, isOfUser: true });
  const failByUser = (broken: PropertyBroken): void => {
    noteOfUser(broken.message);
    fail(broken);
  };
  const createWatcher = watch ?? ((): Watcher => ({}));
  const made = createWatcher(scenario.settings);
  const refusals = new Refusals(made, createWatcher, scenario.settings, checks.detach);
  const named = checks.named && new DueChecks(checks.named, scenario.settings, context, report);
  const watcher = new Watching(made, failByUser, inspector, named);
  const lives = names.map((name) => new Lives(name, paceMs));
  const describeHost = (node: number, sentAtMs?: number): string => lives[node - 1]?.describe(sentAtMs) ?? '';
  const clientsHost = plan && names[plan.node - 1];
  return {
    checks,
    scenario,
    context,
    isCalm: scenario.faults.length === 0 && scenario.disk.failChance === 0,
    findings: () => findings,
    report,
    noteOfUser,
    describeHost,
    goingOn,
    refusals,
    watcher,
    observations: new Observations(watcher, context, report, clientsHost),
    deployments: new Deployments(scenario.calm.atMs, PACES_AFTER_FAULTS * paceMs),
    monitoring: new Map([...new Set(monitors)].map((monitor) => [monitor, monitor?.(context)])),
    lives,
    wire: new Wire(names, describeHost),
    tally: plan && new RequestTally(plan, scenario, describeHost, fail),
    databases: new DatabaseChecks(names, (watch ?? judge ?? named) !== undefined),
    breadth: new ProcessBreadth(checks, clientsHost),
  };
}

export function noticeEndOfFaults(run: ProcessRun): void {
  if (run.ownUnderFaults !== undefined) return;
  if (run.context.nowUs() < run.scenario.calm.atMs * 1_000 || run.deployments.isAnyUnderWay) return;
  run.ownUnderFaults = ownRequests(run);
  run.watcher.tell('faultsEnded');
}

/** Counts the requests of a user's own clients: their HTTP requests if there are any, and otherwise the calls of `record`. */
export function ownRequests(run: ProcessRun): RequestCount {
  const { wire, observations } = run;
  const calls = { sent: observations.calls.history.length, succeeded: answered(run) };
  // Also count the calls of `record` if all HTTP requests have failed, because the real work may use another protocol.
  const isByCalls = wire.requests.sent === 0 || (wire.requests.succeeded === 0 && calls.succeeded > 0);
  return isByCalls ? calls : { ...wire.requests };
}

export function wholeHistory({ observations, clients }: ProcessRun): readonly Operation<unknown, unknown>[] {
  const { history } = observations.calls;
  return clients === undefined
    ? history
    : [...history, ...clients.history()].map((each, id) => ({ ...each, id }));
}

export function answered(run: ProcessRun): number {
  return wholeHistory(run).filter(({ answeredAt }) => answeredAt !== undefined).length;
}
