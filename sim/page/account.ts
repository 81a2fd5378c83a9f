/**
 * What a session knows about a failure: its report, and the steps of the user's code that the report was chosen from. A frame
 * gets only the report and the steps at its moment.
 */

import { isObject } from '../story/changes.js';
import type { RequestStory } from '../story/request.js';
import { oneLine } from '../story/rows.js';
import type { WatchedRun } from '../story/watch.js';
import type { NarratedStep } from '../system/narration.js';
import { briefData, unfold } from '../system/plain-subject.js';
import { diffStates } from '../trace/state-diff.js';
import type { Excerpt, FailureSource, PageReport, PageRow, Position, SelectedStep } from './protocol.js';
import { positionOf } from './row-position.js';

export const MAX_FIELDS = 24;
const MAX_FIELD_CHARS = 200;

export interface Account {
  readonly report: PageReport;
  /** Where the page opens. */
  readonly start: Position;
  /** As in `Narration`. */
  readonly timeScale: number;
  /** Empty unless the system narrates its steps. */
  readonly steps: readonly UserStep[];
  /** The run that the report was made from. An exported account has none. */
  readonly run?: WatchedRun;
}

/** What a session finds only for the moment that is shown (`evidence.ts`). */
export interface Evidence {
  failureSource(): FailureSource | undefined;
  /** Undefined if the page has no source. Empty for a step in which no line of the user's is known to run. */
  sourcesAt(at: Required<Position>, request?: string): readonly Excerpt[] | undefined;
  requestAt(at: Required<Position>, request?: string): RequestStory | undefined;
}

export interface UserStep extends Pick<NarratedStep, 'line' | 'atUs' | 'atMs' | 'who' | 'again'> {
  readonly step: number;
  readonly hasState: boolean;
  /** Decodes states, so it is called only for the steps that are shown. */
  content(): StepContent;
}

export interface StepContent {
  readonly parts: readonly string[];
  readonly fields: SelectedStep['fields'];
}

export function accountOf(report: PageReport, run: WatchedRun): Account {
  const { facts, timeline } = run;
  const { timeScale = 1, steps: narrated = [] } = facts.narration ?? {};
  const steps = narrated.flatMap((each): UserStep | [] => {
    const { step, line, atUs, atMs, who, states, again } = each;
    if (step === undefined) return [];
    return {
      step,
      line,
      atUs,
      atMs,
      who: oneLine(who),
      hasState: states !== undefined,
      again,
      content: () => contentOf(each),
    };
  });
  const rows = report.rows.map((row) => {
    // The commands that one line applies have the same number.
    const alike = steps.filter(({ step }) => step === row.step);
    const own =
      alike.findLast((each) => alike.length === 1 || each.content().parts[0] === row.parts[0]) ??
      alike.at(-1);
    return own === undefined ? row : { ...row, atUs: own.atUs, taken: steps.indexOf(own) + 1 };
  });
  const start = startOf(rows, timeline.trace.lines.length, facts.divergence);
  return { report: { ...report, rows }, start, timeScale, steps, run };
}

/** The step at which a planted bug first matters, or else the first marked step, or else the story's last. */
export function startOf(rows: readonly PageRow[], lastLine: number, divergence: number = -1): Position {
  const steps = rows.filter(({ step }) => step !== undefined);
  const marked =
    steps.find(({ step, syncStep }) => step === divergence || syncStep === divergence) ??
    steps.find(({ mark }) => mark !== undefined);
  const row = marked ?? steps.at(-1);
  if (row === undefined) return {};
  const isEnd = marked === undefined && row.atUs === undefined && (row.syncStep ?? row.step) === lastLine;
  return isEnd ? {} : positionOf(row);
}

function contentOf(step: NarratedStep): StepContent {
  const { before, after } = step.states?.() ?? {};
  const old = new Map(fieldsOf(before));
  return {
    parts: step.parts().map((part) => oneLine(part)),
    fields: fieldsOf(after)
      .slice(0, MAX_FIELDS)
      .map(([name, value]) => ({
        name: oneLine(name),
        text: briefData(value, MAX_FIELD_CHARS),
        isChanged: diffStates(old.get(name), value, unfold, { maxChanges: 1 }).changes.length > 0,
      })),
  };
}

function fieldsOf(state: unknown): readonly (readonly [name: string, value: unknown])[] {
  if (state === undefined) return [];
  const isRecord = isObject(state) && Object.getPrototypeOf(state) === Object.prototype;
  return isRecord && Object.keys(state).length > 0 ? Object.entries(state) : [['state', state]];
}
