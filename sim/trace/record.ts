/**
 * The format of a trace: every input of every node in order, with a running hash of the results, as lines of JSON.
 *
 * The first line is the header. Each further line is one start, turn or crash of one node. Messages and stored records are in
 * their wire encoding, so a replay also covers the codecs. A production node can write the same format, because no line holds
 * anything that only the simulator knows.
 */

import type { Scenario } from '../scenario/scenario.js';
import type { Failure } from '../world/state.js';

/**
 * The version of the trace format. The additions of each version are:
 *
 * - 4: the scenario may name a variant. A reader that ignored it would replay the lines on the wrong machine.
 * - 5: the scenario may have a schedule. Up to here, the lines are as in format 3.
 * - 6: a turn may have the answers of a real database.
 * - 7: the scenario and the requests of a turn may have a `ProgramFault`. A request to the host of a program has a `type`, may be
 *   a `Restart`, `Steer`, `Inspect` or `LastLook`, and may name a client's tab. The scenario may have `comparison` and `epochMs`,
 *   its workload `beginMs`, `logins` and `burstsAtMs`, and its network `neverLoses` and `linkUs`. The simulator sends a database
 *   different queries than in format 6, so the recorded answers differ too.
 * - 8: a session fault at a commit also hits a write whose command tag is `SELECT`. The `comparison` of a scenario
 *   may name statements of jobs, a second hold and more start states. The lines are as in format 7.
 * - 9: a scenario of the store may have tiny limits, side clients and entities. A `comparison` may have a warning, a
 *   sibling row, its wrong tables and stale reads, and the faults `error`, `stall` and `failed write`.
 *   A `Squall` may have a `chain`. The lines are as in format 8.
 * - 10: the scenario may have a `MessageFault`. The lines are as in format 9.
 * - 11: in a file, any text may have marks in place of private values. The reader fills them in before a replay.
 *   The header has `lineCount`, and may have `origin`. The scenario's network may have `cutsLoseInFlight`.
 * - 12: the scenario may have an `OperatorStep`. The `version` of a start of the store may stand for the node's flags.
 *
 * `scenario/migrations` and `stored-requests.ts` read the earlier forms of faults and requests.
 */
export const TRACE_FORMAT = 12;
/** The hashes of this format depend on the order of a record's fields, so a replay ignores them and compares the effects. */
export const FORMAT_WITHOUT_HASHES = 2;

/** The first line of a trace. */
export interface TraceHeader<Tried extends Scenario = Scenario> {
  readonly wavetank: 'trace';
  readonly format: number;
  /** The version of the program that recorded it. */
  readonly version: string;
  /** A line on what the trace shows, for people. */
  readonly about: string;
  readonly scenario: Tried;
  readonly failure: Failure | null;
  /** The user's file that exports the system of the scenario; absent for the systems that come with Wavetank. */
  readonly source?: SystemSource;
  /** The number of lines that follow in the file. Absent before format 11. */
  readonly lineCount?: number;
  /** Absent for a run of the simulator. Otherwise the scenario gives only the system, its settings and its nodes. */
  readonly origin?: 'exploration' | 'recording';
}

/** @opaque */
export interface SystemSource {
  /** The path, relative to the folder of the trace. */
  readonly file: string;
  /** The SHA-256 of the file when the trace was recorded, in hexadecimal. */
  readonly sha256: string;
  /** One SHA-256 over all the user's own files that `file` imports; absent if there are none. */
  readonly importsSha256?: string;
}

/** A header without the fields that identify the format. */
export type TraceAbout<Tried extends Scenario = Scenario> = Omit<
  TraceHeader<Tried>,
  'wavetank' | 'format' | 'lineCount'
>;

/** @opaque */
export type TraceLine = StartLine | TurnLine | CrashLine;

interface LineBase {
  /** Counts lines, from 1. */
  readonly n: number;
  /** Virtual microseconds. */
  readonly at: number;
  readonly node: number;
  /** The name of the host, if hosts have names. */
  readonly name?: string;
  /** In a recording of real nodes: a description that is shown for a start or crash line, instead of "starts" or "crashes". */
  readonly says?: string;
}

export interface StartLine extends LineBase {
  readonly start: {
    readonly monotonic: number;
    readonly wall: number;
    readonly entropy: number;
    readonly incarnation: string;
    /** The version of the machine that starts, where there are several; absent for the first. */
    readonly version?: number;
    readonly stored: readonly (readonly [key: string, value: string])[];
  };
  readonly did: readonly string[];
  readonly hash: number;
}

export interface TurnLine extends LineBase {
  readonly turn: {
    readonly monotonic: number;
    readonly wall: number;
    readonly entropy: number;
    /** The buggify points (rare paths that the simulator may choose) that were taken in this turn; absent for none. */
    readonly bent?: readonly string[];
    readonly events: readonly TraceEvent[];
  };
  /** For a real database: its version, in the turn in which it starts. `answers` has its answers, so that a replay needs no server. */
  readonly server?: string;
  readonly answers?: readonly unknown[];
  readonly saw: readonly string[];
  readonly did: readonly string[];
  readonly hash: number;
}

export interface CrashLine extends LineBase {
  readonly crash: true;
  /** In a recording: the node's files end here, and it may have run on. @internal */
  readonly isUnrecorded?: true;
}

/** The forms of a client's request in a trace. A system with a form of its own adds it by declaration merging. */
export interface RequestEvents {
  readonly text: { readonly token: number; readonly request: string };
}

export type TraceEvent =
  /** A received message. `sent` is the trace line that sent it, if the recorder could tell. */
  | { readonly message: string; readonly from: number; readonly sent?: number }
  | RequestEvents[keyof RequestEvents]
  | { readonly timer: true }
  | { readonly written: number; readonly background?: number }
  | { readonly failed: number; readonly reason: string }
  /** The result of a read from the disk. `value` is null if there was no record. */
  | { readonly read: number; readonly value: string | null }
  | { readonly unread: number; readonly reason: string };

/** A whole trace as text: one JSON value a line, the header first. */
export function formatTrace(about: TraceAbout<Scenario>, lines: readonly TraceLine[]): string {
  const header: TraceHeader<Scenario> = {
    wavetank: 'trace',
    format: TRACE_FORMAT,
    ...about,
    lineCount: lines.length,
  };
  return [header, ...lines].map((line) => JSON.stringify(line)).join('\n') + '\n';
}
