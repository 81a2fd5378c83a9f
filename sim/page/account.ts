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
import type {
  Excerpt,
  FailureSource,
  PageReport,
  PageRow,
  Position,
  SelectedStep,
  Selection,
} from './protocol.js';
import { isStep, positionOf } from './row-position.js';
import { shownFields } from './shown-fields.js';

const MAX_FIELD_CHARS = 200;

export interface Account {
  readonly report: PageReport;
  /** Where the page opens. */
  readonly start: Selection;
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
  const { lines, header } = timeline.trace;
  const placed = (row: PageRow): PageRow => {
    if (row.taken === undefined) return row;
    const { line = lines.length, atUs = header.failure?.atUs } = steps[row.taken - 1] ?? {};
    return { ...row, line, atUs };
  };
  const { verbose } = report;
  const rows = report.rows.map(placed);
  return {
    report: {
      ...report,
      rows,
      verbose: { ...verbose, ...(verbose.rows && { rows: verbose.rows.map(placed) }) },
    },
    start: startOf(rows, lines.length, facts.divergence?.n),
    timeScale,
    steps,
    run,
  };
}

/** The row of a machine's step that has thrown. It follows the last line of the trace. */
export function thrownRow({ report, steps }: Pick<Account, 'report' | 'steps'>): PageRow | undefined {
  return report.rows.findLast(({ taken = 0 }) => taken > steps.length);
}

/** The step at which a planted bug matters, or else the first marked step, or else the story's last. */
export function startOf(rows: readonly PageRow[], lastLine: number, divergence: number = -1): Selection {
  const steps = rows.filter(isStep);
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
  const isChanged = (name: string, value: unknown): boolean =>
    diffStates(old.get(name), value, unfold, { maxChanges: 1 }).changes.length > 0;
  return {
    parts: step.parts().map((part) => oneLine(part)),
    fields: shownFields(fieldsOf(after), isChanged, (value) => briefData(value, MAX_FIELD_CHARS)),
  };
}

function fieldsOf(state: unknown): readonly (readonly [name: string, value: unknown])[] {
  if (state === undefined) return [];
  const isRecord = isObject(state) && Object.getPrototypeOf(state) === Object.prototype;
  return isRecord && Object.keys(state).length > 0 ? Object.entries(state) : [['state', state]];
}
