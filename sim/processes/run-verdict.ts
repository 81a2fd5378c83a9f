/** The result of a run of programs: whether it is done, why it has stalled, its verdict, and the evidence for that. */

import { addOutcomes, type Outcome, type RequestCounts } from '../system/outcome.js';
import { askJudge, warningOfSilence } from '../workload/judgement.js';
import type { Judgement } from '../workload/workload.js';
import { failureBy, type Failure } from '../world/world.js';
import { ANSWERS } from './clients.js';
import { KEEPS_RUNNING } from './lives.js';
import { answered, noticeEndOfFaults, ownRequests, wholeHistory, type ProcessRun } from './run-state.js';

const NO_DATA =
  'no request succeeded: without any fault, no host sent data to another. Hosts reach each other by their keys in `processes`, not by localhost';
const VALID: Judgement = { verdict: 'valid', failure: undefined };

export function judgeRun(run: ProcessRun): Judgement {
  const { context, mistake, watcher, isCalm, warnings, warn, noteOfUser } = run;
  const { judge } = run.checks;
  let judgement = VALID;
  const failure =
    mistake ??
    failureToStart(run) ??
    failureBy(() => {
      noticeEndOfFaults(run);
      watcher.tell('atEnd');
      if (judge !== undefined)
        context.inspector?.see({ name: 'judge', parameters: ['history'] }, judge, [wholeHistory(run)]);
      const given = judge && askJudge('judge', () => judge(wholeHistory(run)));
      if (given?.failure !== undefined) noteOfUser(given.failure.detail);
      if (given !== undefined) judgement = given;
      else if (judge !== undefined) warn(warningOfSilence('judge'));
    }, context.nowUs());
  if (isCalm && failure === undefined) for (const text of oddities(run)) warnings.add(text);
  return failure === undefined ? judgement : { verdict: 'invalid', failure };
}

export function explainStall(run: ProcessRun): Failure {
  return run.mistake ?? failureToStart(run) ?? stall(run);
}

export function areProgramsDone(run: ProcessRun): boolean {
  return run.clients?.isDone() !== false && unfinished(run) === undefined;
}

/**
 * Asks the user's `watch.unfinished` what work remains. This is called between steps, where nothing would catch an exception,
 * so an exception is stored and reported in the verdict.
 */
export function unfinished(run: ProcessRun): string | undefined {
  let text: string | undefined;
  run.mistake ??= failureBy(() => {
    text = run.watcher.unfinished();
  }, run.context.nowUs());
  return text;
}

export function outcomeOf(run: ProcessRun): Outcome {
  const { refusals, warnings, failedStarts, tally, watcher, databases, breadth, goingOn } = run;
  const { notes, judge } = run.checks;
  return refusals.marked(
    addOutcomes(
      {
        requests: requests(run),
        warnings: [...warnings, ...(failedStarts?.warnings() ?? []), ...(tally?.warnings() ?? [])],
        notes,
      },
      { judged: { ...watcher.judged(), ...(judge !== undefined && { judge: answered(run) }) } },
      databases.outcome(),
      breadth.outcome(),
      goingOn.outcome(),
    ),
  );
}

function failureToStart({
  checks,
  context,
  lives,
  isCalm,
  wire,
  failedStarts,
}: ProcessRun): Failure | undefined {
  const atUs = context.nowUs();
  const exiting = lives.find(
    (each, place) => isCalm && (each.hasNeverRun(atUs) || (each.exitsOften && wire.isUnreachable(place + 1))),
  );
  return (
    failedStarts?.unforgiven() ??
    (exiting && {
      property: KEEPS_RUNNING,
      detail: [exiting.describe(), ...(checks.clients ? [] : wire.closedPorts())].join('\n'),
      atUs,
    })
  );
}

function stall(run: ProcessRun): Failure {
  const { context, scenario, clients, databases, isCalm, wire, noteOfUser, describeHost } = run;
  const atUs = context.nowUs();
  const since = `${Math.floor(atUs / 1_000) - scenario.calm.atMs} ms after the faults ended`;
  const awaited = clients?.waitsFor();
  const unmet = areProgramsDone(run) ? databases.unmet() : undefined;
  if (unmet !== undefined) return { ...unmet, detail: `${since}, ${unmet.detail}`, atUs };
  if (awaited === undefined) {
    const detail = `the programs have not finished ${since}: ${unfinished(run) ?? 'the clients still send'}`;
    noteOfUser(detail);
    return { property: 'liveness', detail, atUs };
  }
  const lines = isCalm
    ? [`without any fault, ${awaited.text}`, ...wire.closedPorts()]
    : [`${since}, ${awaited.text}`];
  return { property: ANSWERS, detail: [...lines, describeHost(awaited.node)].join('\n'), atUs };
}

function requests(run: ProcessRun): RequestCounts {
  const { tally, wire, ownUnderFaults } = run;
  if (tally !== undefined) return tally.counts();
  const own = ownRequests(run);
  const misses = Object.keys(wire.misses).length > 0 && { misses: wire.misses };
  return own.sent === 0 ? {} : { '': { ...own, underFaults: ownUnderFaults ?? own, ...misses } };
}

/** Warnings for a run without faults. In other runs, the faults could explain these observations. */
function oddities({ checks, lives, wire, databases }: ProcessRun): readonly string[] {
  return [
    ...lives.flatMap((each) => each.warnings()),
    ...wire.closedPorts(),
    ...databases.warnings(checks.clients !== undefined),
    ...(checks.names.length > 1 && !wire.hasData ? [NO_DATA] : []),
  ];
}
