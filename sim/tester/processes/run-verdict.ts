/** The result of a run of programs: whether it is done, why it has stalled, its verdict, and the evidence for that. */

import { acceptedAs, firstUnaccepted } from '../../system/accept.js';
import { finding, type Finding } from '../../system/findings/finding.js';
import { addOutcomes, type Outcome, type RequestCounts } from '../../system/outcome.js';
import { LIVENESS, stalledBy } from '../../system/stall.js';
import { askJudge } from '../../workload/judgement.js';
import type { Judgement } from '../../workload/workload.js';
import { failureBy, type Failure } from '../../world/state.js';
import { ANSWERS } from './clients.js';
import { KEEPS_RUNNING } from './lives.js';
import { answered, noticeEndOfFaults, ownRequests, wholeHistory, type ProcessRun } from './run-state.js';

const NO_DATA =
  'no request succeeded: without any fault, no host sent data to another. Hosts reach each other by their keys in `processes`, not by localhost';
const VALID: Judgement = { verdict: 'valid', failure: undefined };

export function judgeRun(run: ProcessRun): Judgement {
  const { context, mistake, watcher, isCalm, report, noteOfUser } = run;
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
    }, context.nowUs());
  if (isCalm && failure === undefined) for (const each of oddities(run)) report(each);
  return failure === undefined ? judgement : { verdict: 'invalid', failure };
}

export function explainStall(run: ProcessRun): Failure {
  return run.mistake ?? failureToStart(run) ?? stall(run);
}

export function areProgramsDone(run: ProcessRun): boolean {
  return run.clients?.isDone() !== false && unfinished(run) === undefined;
}

/** Describes the first work that remains. */
export function unfinished(run: ProcessRun): string | undefined {
  return remainingWork(run, false)[0]?.text;
}

/**
 * What the user's `watch.unfinished` says, or else each `eventually` that does not hold, with its name. This is called between
 * steps, where nothing would catch an exception, so an exception is stored and reported in the verdict.
 *
 * @param isWhole as for `DueChecks.unmet`.
 */
function remainingWork(
  run: ProcessRun,
  isWhole: boolean,
): readonly { readonly name?: string; readonly text: string }[] {
  let work: ReturnType<typeof remainingWork> = [];
  run.mistake ??= failureBy(() => {
    const text = run.watcher.unfinished();
    work =
      text === undefined
        ? (run.watcher.named?.unmet(isWhole) ?? []).map(({ name, words }) => ({
            name,
            text: `"${name}" does not hold${words === undefined ? '' : `: ${words}`}`,
          }))
        : [{ text }];
  }, run.context.nowUs());
  return work;
}

export function outcomeOf(run: ProcessRun): Outcome {
  const { refusals, findings, failedStarts, watcher, databases, breadth, goingOn } = run;
  const { notes, judge } = run.checks;
  return refusals.marked(
    addOutcomes(
      {
        requests: requests(run),
        findings: [...findings(), ...(failedStarts?.findings() ?? [])],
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
  const { context, clients, isCalm, wire, describeHost } = run;
  const awaited = clients?.waitsFor();
  const ofDatabase = areProgramsDone(run) ? stallOfDatabase(run) : undefined;
  if (ofDatabase !== undefined) return ofDatabase;
  if (awaited === undefined) return stallOfPrograms(run);
  const lines = isCalm
    ? [`without any fault, ${awaited.text}`, ...wire.closedPorts()]
    : [`${sinceFaults(run)}, ${awaited.text}`];
  return {
    property: ANSWERS,
    detail: [...lines, describeHost(awaited.node)].join('\n'),
    atUs: context.nowUs(),
  };
}

function stallOfDatabase(run: ProcessRun): Failure | undefined {
  const unmet = run.databases.unmet();
  return unmet && { ...unmet, detail: `${sinceFaults(run)}, ${unmet.detail}`, atUs: run.context.nowUs() };
}

function stallOfPrograms(run: ProcessRun): Failure {
  const { accept } = run.context;
  const atUs = run.context.nowUs();
  const failureOf = ({ name, text }: { readonly name?: string; readonly text: string }): Failure => {
    const detail = `the programs have not finished ${sinceFaults(run)}: ${text}`;
    return name === undefined ? { property: LIVENESS, detail, atUs } : stalledBy(name, detail, atUs);
  };
  const failure =
    firstUnaccepted(accept, remainingWork(run, true).map(failureOf), (each) => each) ??
    failureOf({ text: 'the clients still send' });
  run.noteOfUser(failure.detail);
  // An `eventually` that is accepted by its name hides nothing else, so the other checks of the end still run.
  if (failure.isStall !== true || acceptedAs(accept, failure) !== failure.property) return failure;
  if (run.clients?.isDone() === false) return failure;
  const others = [stallOfDatabase(run), judgeRun(run).failure].flatMap((each) => each ?? []);
  return firstUnaccepted(accept, [failure, ...others], (each) => each) ?? failure;
}

function sinceFaults({ context, scenario }: ProcessRun): string {
  return `${Math.floor(context.nowUs() / 1_000) - scenario.calm.atMs} ms after the faults ended`;
}

function requests(run: ProcessRun): RequestCounts {
  const { tally, wire, ownUnderFaults } = run;
  if (tally !== undefined) return tally.counts();
  const own = ownRequests(run);
  const misses = Object.keys(wire.misses).length > 0 && { misses: wire.misses };
  return own.sent === 0 ? {} : { '': { ...own, underFaults: ownUnderFaults ?? own, ...misses } };
}

/** The findings of a run without faults. In other runs, the faults could explain them. */
function oddities({ checks, lives, wire, databases }: ProcessRun): readonly Finding[] {
  return [
    ...lives.flatMap((each) => each.findings()),
    ...wire.closedPorts().map((text) => finding('a port is closed', text)),
    ...databases.findings(checks.clients !== undefined),
    ...(checks.names.length > 1 && !wire.hasData ? [finding('no data is sent', NO_DATA)] : []),
  ];
}
