/** Connects the checks of one run of programs to the simulator. Each step of a host and each request of a client passes here. */

import type { Scenario } from '../../scenario/scenario.js';
import type { RunContext, RunHooks } from '../../system/system.js';
import { countEffect } from '../../world/fault-effects.js';
import { receiveRequest } from '../../world/turns.js';
import { callAt, nodeOf, PropertyBroken } from '../../world/state.js';
import type { HostWorld } from './clients.js';
import { FailedStarts } from './failed-starts.js';
import { brokenBy } from './host-failure.js';
import { KEEPS_RUNNING } from './lives.js';
import {
  isHostFault,
  isRunNotice,
  type Environment,
  type HostRequest,
  type HostState,
  type HostStep,
  type Segment,
} from './protocol.js';
import {
  answered,
  noticeEndOfFaults,
  openRun,
  wholeHistory,
  type ProcessChecks,
  type ProcessRun,
} from './run-state.js';
import { areProgramsDone, explainStall, judgeRun, outcomeOf, unfinished } from './run-verdict.js';

export function createProcessHooks(
  checks: ProcessChecks,
  scenario: Scenario<Environment>,
  context: RunContext,
): RunHooks<HostState, Segment, HostRequest, never, string> {
  const run = openRun(checks, scenario, context);
  const { observations, databases, deployments } = run;
  let askForLastLook: ((node: number) => void) | undefined;
  return {
    observer: {
      started: (node, _boot, step) => look(run, node, step),
      stepped: (node, _before, _turn, step) => look(run, node, step),
      synced: () => undefined,
      crashed(node) {
        databases.crashed(node);
        observations.ended(checks.names[node - 1] ?? '');
      },
    },
    passFault(fault, isOver) {
      deployments.sent(fault);
      return isHostFault(fault) ? { type: isOver ? 'FaultEnds' : 'FaultBegins', fault } : undefined;
    },
    startClients(world) {
      askForLastLook = (node) =>
        callAt(world, 0, () =>
          receiveRequest(world, nodeOf(world, node), { type: 'LastLook' }, () => undefined),
        );
      startClients(run, world);
    },
    unfinished: () => 0,
    settled: () => deployments.mayRunEnd && areProgramsDone(run) && databases.unmet() === undefined,
    mayEnd: () => databases.haveLookedLast((node) => askForLastLook?.(node)),
    describe: () => unfinished(run) ?? '',
    explainStall: () => explainStall(run),
    judge: () => judgeRun(run),
    gap: () => observations.gap,
    history: () => wholeHistory(run),
    outcome: () => outcomeOf(run),
    checked: () =>
      databases.orDefaults({
        ...observations.checked(),
        ...databases.checked(),
        ...(checks.judge !== undefined && { judge: answered(run) > 0 }),
      }),
    operations: () => ({ asked: wholeHistory(run).length, answered: answered(run) }),
    finalHash: () => observations.hash,
  };
}

function look(run: ProcessRun, node: number, step: HostStep): void {
  const { checks, context, observations, deployments, wire, databases, lives, isCalm } = run;
  noticeEndOfFaults(run);
  if (step.probes !== undefined)
    for (const probe of step.probes) {
      if (node === checks.clients?.node || step.database !== undefined) run.clients?.hear(probe);
      else run.monitoring.get(checks.monitors[node - 1])?.(probe);
    }
  observations.sent(step);
  hearNotices(run, node, step);
  if (step.felt !== undefined) for (const name of step.felt) countEffect(observations.faultEffects, name);
  deployments.see(node, step);
  wire.see(node, step, context.nowUs() / 1_000);
  databases.see(node, step);
  const own = lives[node - 1];
  own?.see(step, context.nowUs());
  if (isCalm && own?.isHopeless === true) throw new PropertyBroken(KEEPS_RUNNING, own.describe());
}

function hearNotices(
  { failedStarts, breadth, observations, goingOn }: ProcessRun,
  node: number,
  step: HostStep,
): void {
  const { state } = step;
  const isForgiven = failedStarts?.forgives(node, step) === true;
  for (const notice of state.notices) {
    if (!isRunNotice(notice)) continue;
    if (notice.type !== 'Failed') {
      breadth.hear(state.name, notice);
      observations.hear(state.name, notice);
    } else if (!isForgiven)
      goingOn.hear(
        brokenBy(state.name, notice),
        state.notices.some(({ type }) => type === 'Ended') ? node : undefined,
      );
  }
}

function startClients(run: ProcessRun, world: HostWorld): void {
  const { scenario, observations, goingOn, deployments, isCalm, wire, breadth, tally, refusals, report } =
    run;
  const { clients: plan, paceMs } = run.checks;
  observations.faultEffects = world.felt;
  goingOn.world = world;
  deployments.begin(world);
  if (plan?.waitsForStart === true)
    run.failedStarts = new FailedStarts(
      world,
      paceMs,
      isCalm,
      (node) => plan.targets.includes(node) || wire.isAsked(node),
    );
  run.clients = plan?.start(world, scenario, {
    attempted(attempt) {
      breadth.attempted(attempt);
      tally?.attempted(attempt, observations.gap !== undefined);
    },
    skipped: (name) => tally?.skipped(name),
    report,
    isDeploying: () => deployments.isAnyUnderWay,
    exchanged(exchange) {
      breadth.exchanged(exchange);
      refusals.exchanged(exchange);
      observations.exchanged(exchange);
    },
  });
}
