/**
 * A form is one kind of system, as the tools show it: machines, replicated services, entities or programs. The trace adapter
 * carries it, so a copy of a system and a saved trace keep it. Each member replaces one step of a tool, and a form has only those
 * that it does in its own way. The tools' own steps assume no more than nodes with states, which is all that the store needs.
 *
 * A tool calls a member, and never asks which form it has. For a new difference, add a member here and write it in the form's
 * folder. `ReportForm` in `story/form.ts` has the members that need a watched run.
 */

import type { Operation } from '../check/linearizability/history.js';
import type { Scenario } from '../scenario/scenario.js';
import type { Wording } from '../scenario/wording.js';
import type { StoryRow } from '../story/rows.js';
import type { AnyEvent } from '../trace/any-machine.js';
import type { Moment, NamedForm, TraceSubject } from '../trace/subject.js';
import type { Timeline } from '../trace/timeline.js';
import type { NarratedCall, Narration } from './narration.js';
import type { Timer } from './timers.js';

/** The name by which scenarios, traces and reports refer to the store. */
export const STORE_SYSTEM = 'key-value';

export interface Form extends NamedForm, ReportSteps, PageSteps, SweepSteps {
  /** By default the members are nodes with numbers. */
  readonly wording?: (subject: TraceSubject) => Wording;
}

interface ReportSteps {
  /** Takes off a saved failure's detail what the report shows anyway. */
  readonly messageIn?: (detail: string, timeline: Timeline) => string;
  /** The lines of a failure's message. `isOfUser` is undefined if its writer has not said whose text it is. */
  readonly messageLines?: (text: string, isOfUser: boolean | undefined) => readonly string[];
  /** The labels of the conditions that a report shows without `--verbose`. */
  readonly conditionsOf?: (timeline: Timeline) => readonly string[];
  /** The narration that explains a failure. By default there is one only if the failure's writer asks for it. */
  readonly narrationOf?: (heard: Narration) => Narration;
  /** The calls of the user's code in a step. With this, the debugger describes steps in the words of reports. */
  readonly callsIn?: (moment: Moment) => readonly string[];
  /** The delay beyond which a message is late, whatever the others take. */
  readonly lateAfterUs?: (maxDelayUs: number) => number;
  /** For a stall: the trace line since which the states have differed. */
  readonly differSince?: (scenario: Scenario) => number | undefined;
  /** For a stall: what the members still wait for. */
  waitsOf?(run: StalledRun): readonly string[];
}

export interface StalledRun {
  readonly timeline: Timeline;
  readonly facts: { readonly history?: readonly Operation<unknown, unknown>[] | undefined };
}

interface PageSteps {
  /** A few lines on a state. Undefined leaves it to the adapter. */
  readonly summaryOf?: (subject: TraceSubject, state: unknown) => readonly string[] | undefined;
  /** The values behind the drawn facts, by the names of those facts. By default they are the fields of the state. */
  readonly drawnValues?: (subject: TraceSubject, state: unknown) => readonly (readonly [string, unknown])[];
  /** What an exported run keeps of the state after line `n`; by default all. */
  readonly exportedState?: (n: number) => unknown;
  /** The timers that a node has set, after its step `last`. By default the page shows none. */
  readonly timersAfter?: (timeline: Timeline, last: Moment) => readonly Timer[];
  /** The calls of the user's code in a replayed step, for the story of a run that the simulator does not repeat. */
  readonly narrate?: (moment: Moment) => readonly NarratedCall[];
  /** The user's function that checks a property, if the system's `properties` do not have it. */
  readonly checkOf?: (property: string) => object | undefined;
  /** Whether a request comes from a client. By default each does. */
  readonly isFromClient?: (request: AnyEvent) => boolean;
  /** The texts of line `n`, from all rows of the report. By default the page shows how the line changes a state. */
  readonly textsOfLine?: (rows: readonly StoryRow[], n: number) => readonly string[];
  /** What the page lists beside a story. Undefined for the nodes. */
  readonly listAt?: (place: StoryPlace) => Listing | undefined;
}

/** A moment in the story of a failure. */
export interface StoryPlace {
  /** All rows of the report, and the trace line. */
  readonly rows: readonly StoryRow[];
  readonly n: number;
  /** All narrated steps, and the number of those that are taken. */
  readonly steps: readonly {
    readonly who: string;
    readonly step: number;
    readonly hasState: boolean;
    content(): { readonly fields: readonly { readonly name: string; readonly text: string }[] };
  }[];
  readonly taken: number;
}

/** The page shows the last entry of each `who`. */
export interface Listing {
  readonly type: 'entities' | 'last actions';
  readonly entries: readonly { readonly who: string; readonly step: number; text(): string }[];
}

interface SweepSteps {
  /** The percentage with which the first seed of a sweep is run twice, given that of the others. */
  readonly firstRecheckPercent?: (percent: number) => number;
  /** The number of seeds that a worker gets at once, given the usual number. */
  readonly seedsPerTask?: (usual: number) => number;
  /** What a report says of the shrinking, given what has happened. */
  readonly shrinkingOf?: (done: Shrinking) => Shrinking;
  /** What to tell the user before an exported run is shared; by default nothing. */
  readonly cautionOfExport?: () => string;
}

export interface Shrinking {
  /** A description of the size before shrinking. */
  readonly from: string;
  /** Whether the budget for shrinking ran out, so that the rows may have steps that play no part. */
  readonly unfinished: boolean;
}
