/**
 * The messages between the page and its session. The page holds no state of a machine: it names a moment, and gets a frame with
 * everything that it draws. The size of a frame does not depend on the length of the run.
 */

import type { CostPoint } from '../costs/table.js';
import type { LiveReport } from '../live/report.js';
import type { RecordingOptions } from '../recording/open.js';
import type { ManualRequest } from '../scenario/intervention.js';
import type { Wording } from '../scenario/wording.js';
import type { BugNotes } from '../story/bug-notes.js';
import type { FailureReport } from '../story/report.js';
import type { RequestStory } from '../story/request.js';
import type { StoryRow } from '../story/rows.js';
import type { Drawing } from '../trace/drawing.js';
import type { PathStep } from '../trace/show.js';
import type { ProbabilityPoint } from '../why/probability.js';
import type { Failure } from '../world/state.js';
import type { Action } from './actions.js';

export interface GivenFile {
  readonly name: string;
  readonly bytes: Uint8Array;
}

/** The part of a recording that is shown. */
export type RecordingWindow = Pick<RecordingOptions, 'untilUs' | 'maxEvents'>;

export type Source =
  | { readonly type: 'Playground'; readonly nodes?: number; readonly seed?: number }
  | { readonly type: 'Lesson'; readonly id: string }
  | { readonly type: 'Bug'; readonly id: string }
  | { readonly type: 'Files'; readonly files: readonly GivenFile[]; readonly window?: RecordingWindow }
  /** The data that `wavetank view --export` has put into the page. */
  | { readonly type: 'Exported'; readonly text: string }
  | { readonly type: 'Live' };

export type Command =
  /** Opens a source. The user's earlier `actions` and other `branches` come from a shared link, and are not validated yet. */
  | {
      readonly type: 'Open';
      readonly source: Source;
      readonly actions?: unknown;
      readonly branches?: unknown;
    }
  | { readonly type: 'Act'; readonly action: Action }
  | { readonly type: 'Branch'; readonly atUs: number }
  | { readonly type: 'Switch' | 'Compare' | 'Remove'; readonly branch: string }
  /** The user has pressed a button of manual stepping. */
  | { readonly type: 'Press'; readonly key: string }
  | ({ readonly type: 'Measure' } & CostPlan)
  | { readonly type: 'Solve' | 'Estimate' | 'Undo' }
  /** Continues a checked run from the end of its faults, so that it takes new ones. */
  | { readonly type: 'Resume' }
  | { readonly type: 'Report'; readonly reports: readonly unknown[] };

/**
 * A position in a run: after event `n`, or at the time `atUs`. With both, the time lies between event `n` and the next. With
 * neither, it is the end of the run.
 */
export interface Position {
  readonly n?: number;
  readonly atUs?: number;
}

/** A position with the choice among the steps that share it. Without a choice, the last of them is selected. */
export interface Selection extends Position, RowChoice {
  /** The selection lies this many steps further. The session knows which steps there are. */
  readonly by?: number;
}

export interface View {
  readonly position: Selection;
  readonly group: number;
  /** The node whose state is listed. The next field selects a part of that state. */
  readonly node: number;
  readonly path: readonly PathStep[];
}

/** The ids that tell a row from the other rows of the same moment. */
export interface RowChoice {
  /** The label of a program's request. It is empty for the actions outside requests. */
  readonly request?: string | undefined;
  /** As in `StoryRow`. */
  readonly taken?: number | undefined;
}

export interface Frame {
  readonly title: string;
  readonly notes: readonly string[];
  readonly n: number;
  readonly atUs: number;
  /** The shown moment in words, with the step number and the time that a report would print. */
  readonly place: string;
  readonly words: Words;
  /** The number of events of the run that are known so far. */
  readonly count: number;
  readonly endUs: number;
  readonly isOver: boolean;
  /** False while the session is still simulating or replaying up to the requested position. */
  readonly isReached: boolean;
  /** A description of the session's current work. */
  readonly progress: string | undefined;
  readonly marks: readonly Mark[];
  readonly groups: readonly number[];
  readonly group: number;
  readonly cluster: ClusterPicture;
  /** A frame shows either a run, or the reports of a real node. */
  readonly run?: RunFrame;
  readonly live?: LiveReport;
  /** Present if the run shows a bug of the gallery. */
  readonly bug?: BugNotes;
  /** Present if the system's costs can be measured. `sizes` are the numbers of nodes that the system is made for. */
  readonly costs?: { readonly sizes: readonly number[]; readonly plot: CostPlot | undefined };
}

/** The `Wording` of the run's form, as data. */
export interface Words extends Pick<Wording, 'noun' | 'members' | 'crash'> {
  readonly names: Readonly<Record<number, { readonly member: string; readonly label: string }>>;
  /** Whether members have roles, such as leader. */
  readonly hasRoles: boolean;
  /** The noun for a line of the trace. It is `line` only where the story counts steps of its own. */
  readonly line: 'step' | 'line';
}

export interface CostPlan {
  readonly sizes: readonly number[];
  readonly seeds: number;
}

export interface CostPlot {
  readonly figures: readonly { readonly label: string; readonly points: readonly CostPoint[] }[];
  /** A message about the runs that did not pass. */
  readonly problem: string | undefined;
  /** The measurements as CSV, once all runs are done. */
  readonly csv: string | undefined;
}

export interface RunFrame {
  readonly verdict: string | undefined;
  /** Present if the page has simulated the run to its end, and found no failure. */
  readonly checks?: Checks | undefined;
  readonly failure: Failure | undefined;
  readonly doubt?: Doubt | undefined;
  /** The report of the failure. Undefined if there is no failure, or if the states of the run are not known. */
  readonly report: PageReport | undefined;
  /** Present with a failure. */
  readonly selected?: SelectedStep | undefined;
  /** Which step of the line is selected. It has `taken` only if some steps of the run have no line of their own. */
  readonly choice?: RowChoice;
  readonly participants?: Participants | undefined;
  readonly request?: RequestStory | undefined;
  /** The source of the selected step. Undefined if the page has no source. */
  readonly sources?: readonly Excerpt[] | undefined;
  readonly failureSource?: FailureSource | undefined;
  /** The times of the failure, its operations and its probability on the story's clock, by their microseconds. */
  readonly times: Readonly<Record<number, string>>;
  readonly probability: Probability | undefined;
  readonly diagram: Diagram;
  readonly step: StepDetails | undefined;
  readonly state: StateDetails;
  readonly calls: readonly CallRow[];
  /** Undefined for a run that the simulator cannot repeat. */
  readonly controls: Controls | undefined;
  readonly branch: string;
  readonly branches: readonly string[];
  readonly actions: readonly Action[];
  /** The branches that are not shown, for the address. */
  readonly others: readonly { readonly name: string; readonly actions: readonly Action[] }[];
  readonly comparison: Comparison | undefined;
  readonly lesson: LessonFrame | undefined;
  /** Present while the run waits for the user's next step. */
  readonly hand?: HandFrame | undefined;
}

/** Why the failure of a file may not be one of the current code. */
export interface Doubt {
  /** Stands in place of "Broken". */
  readonly label: 'No longer broken' | 'Recorded as broken';
  readonly text: string;
}

/** What the verdict of a run rests on. */
export interface Checks {
  readonly checked: readonly string[];
  /** The checks to which the run gave nothing to check. */
  readonly idle: readonly string[];
  readonly operations: number;
  readonly answered: number;
  /** The user's last requests at the end of the run. The next field counts the earlier ones. */
  readonly asks: readonly AskRow[];
  readonly earlier: number;
}

export interface AskRow extends ManualRequest {
  readonly answer: string | undefined;
  /** For a write, at the end of a run: whether the nodes have applied it. Undefined if that is not known. */
  readonly tookEffect?: boolean | undefined;
}

export interface PageReport extends FailureReport {
  readonly rows: readonly PageRow[];
  /** The hint of an exercise for the broken property. */
  readonly advice?: string | undefined;
  /** Whether rows have statements of a database, whose notation needs a legend. */
  readonly hasStatements?: boolean;
}

export interface PageRow extends StoryRow {
  /** The simulator's time, for a step that may lie between two lines of the trace. */
  readonly atUs?: number | undefined;
  /** The fields that the broken property reads, and that no later step of this node changes. */
  readonly lastChange?: string;
}

/** Those who have acted last in a story that is not about nodes. */
export interface Participants {
  readonly type: 'entities' | 'last actions';
  readonly rows: readonly { readonly who: string; readonly step: number; readonly text: string }[];
  readonly more: number;
}

export interface SelectedStep {
  readonly title: string;
  /** As in its row. */
  readonly taken?: number;
  readonly input: string;
  readonly outputs: readonly string[];
  readonly changes: readonly string[];
  /** The state after the step. A program has none. */
  readonly fields: readonly { readonly name: string; readonly text: string; readonly isChanged: boolean }[];
}

/** A part of a source file of the user, around its main line. */
export interface Excerpt {
  readonly file: string;
  readonly line: number;
  readonly lines: readonly { readonly n: number; readonly text: string; readonly hasRun: boolean }[];
  /** Why there are no lines, or that the file has changed. */
  readonly note?: string;
}

export interface FailureSource {
  readonly type: 'check' | 'thrown';
  readonly excerpt: Excerpt;
}

export interface HandFrame {
  readonly menu: HandMenu;
  /** The last steps of the run, as rows of a report. */
  readonly rows: readonly StoryRow[];
}

export interface HandMenu {
  readonly nodes: readonly HandNode[];
  readonly requests: readonly {
    readonly client: number;
    readonly text: string;
    /** Whether the client has sent this request before, and has no final answer yet. */
    readonly isOpen: boolean;
    /** One button for each node to which the client may send the request. */
    readonly targets: readonly HandButton[];
  }[];
  readonly wait: HandButton | undefined;
}

export interface HandNode {
  readonly node: number;
  readonly isDown: boolean;
  /** Whether the node's timer must fire before the node handles anything else. */
  readonly isOverdue: boolean;
  readonly buttons: readonly HandButton[];
  /** Some of the messages to the node. Those that can be delivered come first, the newest at the top. The next field counts the rest. */
  readonly messages: readonly WaitingMessage[];
  readonly more: number;
  /** Messages that have arrived, and that the network may repeat. */
  readonly copies: readonly WaitingMessage[];
}

export interface WaitingMessage {
  readonly from: number;
  readonly ageMs: number;
  readonly deliver: HandButton;
  readonly lose: HandButton | undefined;
}

export interface HandButton {
  readonly key: string;
  readonly text: string;
  /** The reason why the button is disabled. */
  readonly obstacle?: string;
}

export interface Mark {
  readonly n: number;
  readonly atUs: number;
  readonly type: 'crash' | 'start' | 'leader';
  readonly text: string;
}

export interface ClusterPicture {
  readonly nodes: readonly NodePicture[];
  readonly flights: readonly Flight[];
  readonly cuts: readonly Cut[];
}

/** Two nodes, the lower first, with the index of a fault that cuts their link in one direction or both. */
export interface Cut {
  readonly from: number;
  readonly to: number;
  readonly fault: number;
  /** Whether the fault is about this link alone. */
  readonly isOfLink?: boolean;
}

export interface NodePicture extends Required<Drawing> {
  readonly node: number;
  /** The names of the `facts` whose values the shown event has changed. */
  readonly changed?: readonly string[];
  readonly timers?: readonly RunningTimer[];
  /** Stands in the node's circle, in place of its first fact. */
  readonly caption?: string | undefined;
  readonly hasWarning?: boolean;
  /** With a failure: the parts of long fields in which the nodes differ. They stand for the fact that is named by `of`. */
  readonly parts?: readonly { readonly of: string; readonly path: string; readonly text: string }[];
}

export interface RunningTimer {
  readonly name: string;
  readonly leftMs: number;
}

/** A message in flight. Node 0 stands for the clients. */
export interface Flight {
  readonly from: number;
  readonly to: number;
  readonly type: string;
  readonly text: string;
  readonly sentUs: number;
  /** The position of the message among those with the same link and time, from 1. */
  readonly nth: number;
  /** The part of its way that the message has covered, from 0 to 1. */
  readonly progress: number;
  readonly arrives: boolean;
  /** Whether it has not arrived where the run stops, but still could. */
  readonly isWaiting?: boolean;
  /** Whether the run does not show if it arrives. */
  readonly isUnknown?: boolean;
}

export interface Diagram {
  readonly events: readonly {
    readonly n: number;
    readonly node: number;
    readonly text: string;
    readonly type: 'start' | 'crash' | 'turn' | 'lead';
  }[];
  /** `received` is undefined for a message that is lost, or still on its way. */
  readonly arrows: readonly {
    readonly from: number;
    readonly to: number;
    readonly sent: number;
    readonly received: number | undefined;
    readonly isLost: boolean;
  }[];
}

export interface StepDetails {
  readonly node: number;
  readonly input: string;
  readonly effects: readonly string[];
  readonly changes: readonly string[];
  /** The chain of events that caused this one, the newest first. */
  readonly chain: readonly { readonly n: number; readonly text: string }[];
  /** Whether the chain lacks the step that sent one of its messages. */
  readonly hasUnknownSender: boolean;
}

export interface StateDetails {
  /** The state as `wavetank replay --state` prints it. */
  readonly summary: readonly string[];
  readonly fields: readonly { readonly name: PathStep; readonly text: string; readonly hasParts: boolean }[];
  readonly more: number;
}

export interface CallRow {
  readonly n: number;
  readonly node: number;
  readonly text: string;
  readonly answer: { readonly n: number; readonly text: string } | undefined;
}

export interface Controls {
  /** Whether the fault phase is over, so that no fault can begin. */
  readonly isCalm: boolean;
  /** Present if the run follows a schedule. Such a run accepts no faults or requests, but the `step` of the shown event can be left out. */
  readonly schedule: { readonly step: number | undefined } | undefined;
  readonly canFinish: boolean;
  readonly canStepByHand: boolean;
  readonly canUndo: boolean;
  readonly requests: 'keys' | 'drawn' | 'none';
  readonly canChangeMembers: boolean;
  readonly faults: readonly ActiveFault[];
  /** Whether a request can still be sent at this moment. */
  readonly canAsk: boolean;
  /** Whether the user has ended the faults, and can go on from there. */
  readonly canResume: boolean;
  /** The number of simulated clients. */
  readonly clients: number;
  readonly asks: readonly AskRow[];
  readonly nextId: number;
}

export interface ActiveFault {
  /** The index of the fault in the scenario. */
  readonly fault: number;
  readonly type: string;
  readonly node: number | undefined;
  readonly text: string;
}

export interface Probability {
  readonly runs: number;
  readonly points: readonly ProbabilityPoint[];
}

export interface Comparison {
  readonly branch: string;
  readonly verdict: string | undefined;
  readonly cluster: ClusterPicture;
  readonly firstDifference: number | undefined;
  /** The differences in the selected node's state, from the other branch to the shown one. */
  readonly changes: readonly string[];
}

export interface LessonFrame {
  readonly text: readonly string[];
  readonly paper: string;
  readonly startUs: number;
  readonly goals: readonly { readonly text: string; readonly isMet: boolean }[];
  /** Why the next goal can no longer be met in this run. */
  readonly missed: string | undefined;
  /** The closing text of the lesson, once all goals are met. */
  readonly conclusion: string | undefined;
}
