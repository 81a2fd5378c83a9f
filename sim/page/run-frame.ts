/** Puts the frame of a run together. */

import type { Wording } from '../scenario/wording.js';
import { byHandOf } from '../system/by-hand.js';
import { formOfSubject, wordingOf } from '../system/form-of.js';
import { describeInput } from '../trace/line-text.js';
import { stateAt } from '../trace/timeline.js';
import { activeFaults, lastingFaults } from './active-faults.js';
import { canUndo, type Branch, type Branches } from './branches.js';
import { askRow, asksOf, checksOf } from './checks.js';
import { describePlace, lineNoun, timeAt } from './clock.js';
import { clusterPicture } from './cluster-picture.js';
import { changesBetween, clip, stateDetails, stepDetails } from './details.js';
import { diagramAround } from './diagram.js';
import { evidenceOf } from './evidence.js';
import type { Origin } from './open-file.js';
import { participantsAt } from './participants.js';
import type { Comparison, Controls, Frame, LessonFrame, Mark, Position, View } from './protocol.js';
import { countWhile, locate, type RunRecord } from './run.js';
import { scheduledStepAt } from './scheduled-step.js';
import { selectedStep } from './selected-step.js';
import { hasStepsWithoutLines, select } from './selection.js';
import type { SourceReader } from './source.js';
import { accountOfRun } from './story.js';
import { wordsOf } from './words.js';

const MAX_CALLS = 6;
const MARK_PLACES = 100;

export type Picture = Omit<Frame, 'isReached' | 'progress'>;

export function placeIn({ timeline, endUs }: RunRecord, position: Position): Required<Position> {
  return locate(timeline.trace.lines, endUs, position);
}

export function runFrame(
  branches: Branches,
  view: View,
  lesson: LessonFrame | undefined,
  isOfGallery: boolean,
  reader: SourceReader | undefined,
): Picture {
  const {
    shown,
    compared,
    all,
    opened: { title, origin },
  } = branches;
  const { record, hand } = shown.run;
  const { timeline, endUs, isOver, verdict, failure, calls } = record;
  const account = shown.run.account ?? accountOfRun(shown.run, origin?.system, isOfGallery);
  const chosen = select(record, account, view.position);
  const { n, request } = chosen;
  const at = { n, atUs: chosen.atUs };
  const groups = groupsAt(record, n);
  const group = groups.includes(view.group) ? view.group : 1;
  const called = countWhile(calls, (call) => call.n <= n);
  const cluster = clusterPicture(record, at, group);
  const evidence = shown.run.evidence ?? evidenceOf(record, account, reader);
  const requested = evidence?.requestAt(chosen, request);
  const form = formOfSubject(timeline.subject);
  const say = wordingOf(timeline.subject, account?.timeScale);
  return {
    title,
    ...at,
    place: describePlace(record, account, chosen),
    words: wordsOf(say, timeline.nodes, lineNoun(account)),
    endUs,
    isOver,
    groups,
    group,
    notes: record.notes.map(clip),
    count: timeline.trace.lines.length,
    marks: thinned(record.marks, endUs),
    cluster,
    run: {
      verdict,
      checks: origin && checksOf(record, origin.system),
      failure,
      doubt: record.doubt,
      report: account?.report,
      selected: failure && selectedStep(timeline, account, chosen, cluster.nodes),
      participants: account && participantsAt(form, account, chosen),
      choice: {
        ...(account && hasStepsWithoutLines(account) && { taken: chosen.taken }),
        request: request ?? requested?.label,
      },
      request: requested,
      sources: evidence?.sourcesAt(chosen, request),
      failureSource: evidence?.failureSource(),
      times: Object.fromEntries(
        namedTimes(shown).map((atUs) => [atUs, timeAt(record, account, { n: Infinity, atUs })]),
      ),
      lesson,
      probability: shown.probability,
      diagram: diagramAround(record, n, group),
      step: stepDetails(record, n),
      state: stateDetails(record, n, view),
      calls: calls.slice(Math.max(0, called - MAX_CALLS), called).map(({ answer, ...call }) => ({
        ...call,
        text: clip(call.text),
        answer: answer !== undefined && answer.n <= n ? { n: answer.n, text: clip(answer.text) } : undefined,
      })),
      controls: origin && controlsAt(shown, origin, at, branches.isOpenEnded, say),
      hand: hand && { menu: hand.menu, rows: hand.rows },
      branch: shown.name,
      branches: all.map(({ name }) => name),
      actions: shown.actions,
      others: all.filter((other) => other !== shown).map(({ name, actions }) => ({ name, actions })),
      comparison: compared && compare(record, compared, at, { ...view, group }),
    },
  };
}

function namedTimes({ run, probability }: Branch): readonly number[] {
  const { failure } = run.record;
  if (failure === undefined) return [];
  return [
    failure.atUs,
    ...(failure.operations ?? []).flatMap(({ invokedAt, answeredAt }) => [
      invokedAt,
      answeredAt ?? invokedAt,
    ]),
    ...(probability?.points ?? []).map(({ atUs }) => atUs),
  ];
}

/** Thins out the marks on the timeline, to at most one of each type in each hundredth of the run. */
export function thinned(marks: readonly Mark[], endUs: number): readonly Mark[] {
  return [
    ...new Map(
      marks.map((mark) => [`${mark.type} ${Math.floor((MARK_PLACES * mark.atUs) / endUs)}`, mark]),
    ).values(),
  ];
}

function groupsAt({ timeline }: RunRecord, n: number): readonly number[] {
  const states = timeline.nodes
    .map((node) => stateAt(timeline, node, n))
    .filter((state) => state !== undefined);
  return [...new Set([1, ...states.flatMap((state) => timeline.subject.groupsOf(state))])].sort(
    (a, b) => a - b,
  );
}

function controlsAt(
  branch: Branch,
  { system }: Origin,
  { n, atUs }: Required<Position>,
  isOpenEnded: boolean,
  say: Wording,
): Controls {
  const { record } = branch.run;
  const { timeline, failure, endUs } = record;
  const { calm, settings, schedule, workload } = timeline.trace.header.scenario;
  const asks = asksOf(record);
  const byHand = byHandOf(system);
  const isCalm = atUs + 1_000 >= calm.atMs * 1_000;
  return {
    isCalm,
    schedule: schedule && { step: scheduledStepAt(timeline, n) },
    canFinish: schedule === undefined ? isOpenEnded && !isCalm : branch.run.hand !== undefined,
    canStepByHand: system.rules?.hasSchedules === true,
    canUndo: canUndo(branch),
    // A user's checks may expect that the final reads show every write, so a later request could break them.
    canAsk: (!isCalm || byHand !== undefined) && (failure === undefined || atUs < endUs),
    canResume: isOpenEnded && schedule === undefined && branch.actions.some(({ type }) => type === 'Finish'),
    clients: workload.clients,
    requests: byHand?.requests ?? ((system.ask ?? system.entities) === undefined ? 'none' : 'drawn'),
    canChangeMembers: system.rules?.orders?.(settings) === 'members',
    faults: [...activeFaults(timeline, atUs, say), ...lastingFaults(record, atUs, say)],
    nextId: Math.max(0, ...asks.map(({ id }) => id)) + 1,
    asks: asks
      .filter((ask) => ask.atUs <= atUs)
      .slice(-MAX_CALLS)
      .map((ask) => askRow(record, ask, atUs)),
  };
}

function compare(
  record: RunRecord,
  { name, run: { record: other } }: Branch,
  at: Required<Position>,
  { node, group }: View,
): Comparison {
  const first = firstDifference(record, other);
  const there = placeIn(
    other,
    at.n < (first ?? Infinity) && record.timeline.trace.lines[at.n]?.at === at.atUs ? at : { atUs: at.atUs },
  );
  return {
    branch: name,
    verdict: other.failure === undefined ? other.verdict : `invalid (${other.failure.property})`,
    cluster: clusterPicture(other, there, group),
    firstDifference: first,
    changes: changesBetween(
      stateAt(other.timeline, node, there.n),
      stateAt(record.timeline, node, at.n),
      record.timeline.subject.unfold,
    ),
  };
}

/** Caches the length of the common prefix of events between a run and the run with which it was last compared. */
const agreed = new WeakMap<RunRecord, { readonly other: RunRecord; readonly count: number }>();

function firstDifference(record: RunRecord, other: RunRecord): number | undefined {
  const known = agreed.get(record);
  for (let count = known?.other === other ? known.count : 0; ; count += 1) {
    const mine = record.timeline.trace.lines[count];
    const theirs = other.timeline.trace.lines[count];
    const hasBoth = mine !== undefined && theirs !== undefined;
    if (
      hasBoth &&
      mine.at === theirs.at &&
      mine.node === theirs.node &&
      describeInput(mine) === describeInput(theirs)
    )
      continue;
    agreed.set(record, { other, count });
    return hasBoth ? count + 1 : undefined;
  }
}
