/**
 * The format of a trace: every input of every node in order, with a running hash of what came of it, as lines of JSON.
 *
 * The first line says what the trace is of; each further line is one start, turn or crash of one node. Messages and
 * stored records stand in their wire encoding, so a trace also replays what a codec would do to them. A production
 * node can write the same format: nothing in a line is known only to the simulator.
 */

import type { AdminRequest } from '../../core/messages/admin.js';
import type { RangeRequest } from '../../core/messages/range-admin.js';
import type { Operation } from '../../core/operations/command.js';
import type { NodeObserver } from '../store/check/node-rules.js';
import type { Scenario } from '../faults/scenario.js';
import type { KeyValueScenario } from '../store/settings.js';
import type { ThreadOrder } from '../store/threads/orders.js';
import type { Failure } from '../world/world.js';
import { nodeNotation } from '../store/trace/node-notation.js';
import { createObserver } from './recorder.js';

export { foldStep } from './recorder.js';

/** Since format 4 the scenario may name a variant, without which the lines replay on the wrong machine. The lines are as in format 3. */
export const TRACE_FORMAT = 4;
/** Its hashes depend on the order in which the fields of a record were written. A replay compares what effects there are. */
export const FORMAT_WITHOUT_HASHES = 2;

/** `Tried` is the scenario of the system that the trace is of; our own when nothing is said. */
export interface TraceHeader<Tried extends Scenario = KeyValueScenario> {
  readonly wavetank: 'trace';
  readonly format: number;
  /** The version of the program that recorded it. */
  readonly version: string;
  /** A line on what the trace shows, for people. */
  readonly about: string;
  readonly scenario: Tried;
  readonly failure: Failure | null;
  /** The file that exports the system of the scenario; absent for ours. */
  readonly source?: SystemSource;
}

export interface SystemSource {
  /** As seen from the folder of the trace. */
  readonly file: string;
  /** Of the text of the file when the trace was recorded: SHA-256 in hexadecimal. */
  readonly sha256: string;
  /** The same of the user's own files that it imports, together; absent where there are none. */
  readonly importsSha256?: string;
}

/** A header but for what makes it one. */
export type TraceAbout<Tried extends Scenario = KeyValueScenario> = Omit<
  TraceHeader<Tried>,
  'wavetank' | 'format'
>;

export type TraceLine = StartLine | TurnLine | CrashLine;

interface LineBase {
  /** Counts lines, from 1. */
  readonly n: number;
  /** Virtual microseconds. */
  readonly at: number;
  readonly node: number;
  /** In a recording of real nodes: what a start or crash line stands for. */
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
    /** The rare points of the code that were bent; absent for none. */
    readonly bent?: readonly string[];
    readonly events: readonly TraceEvent[];
  };
  readonly saw: readonly string[];
  readonly did: readonly string[];
  readonly hash: number;
}

export interface CrashLine extends LineBase {
  readonly crash: true;
}

export type TraceEvent =
  /** `sent` is the line in which the message left, where the recorder could tell. */
  | { readonly message: string; readonly from: number; readonly sent?: number }
  | { readonly token: number; readonly admin: AdminRequest['admin'] }
  | { readonly token: number; readonly ranges: RangeRequest['ranges'] }
  /** A call about a transaction, as its bytes in base64. */
  | { readonly token: number; readonly transaction: string }
  | {
      readonly token: number;
      readonly requestId: string | null;
      readonly operation: TraceOperation;
      /** From the node's own host, not from a client. */
      readonly isInternal?: true;
      /** The request goes directly to a worker thread, for this group. */
      readonly group?: number;
    }
  /** Which thread of a simulated node takes the turn, a post that arrives, or a move. */
  | { readonly token: number; readonly order: ThreadOrder }
  /** What a client asks of another system than ours, as text. */
  | { readonly token: number; readonly request: string }
  | { readonly timer: true }
  | { readonly written: number }
  | { readonly failed: number; readonly reason: string }
  /** What the disk gave: null for nothing. */
  | { readonly read: number; readonly value: string | null }
  | { readonly unread: number; readonly reason: string };

/** An operation as JSON has it: bytes in base64. */
export type TraceOperation = Written<Operation>;

type Written<O> = O extends unknown
  ? {
      readonly [Field in keyof O]: Uint8Array extends O[Field]
        ? Exclude<O[Field], Uint8Array> | string
        : O[Field];
    }
  : never;

/** An observer of our nodes that writes down all it sees into `lines`. */
export function createRecorder(lines: TraceLine[], nowUs: () => number): NodeObserver {
  return createObserver(lines, nowUs, nodeNotation);
}

/** A whole trace as text: one JSON value a line, the header first. */
export function formatTrace(about: TraceAbout<Scenario>, lines: readonly TraceLine[]): string {
  const header: TraceHeader<Scenario> = { wavetank: 'trace', format: TRACE_FORMAT, ...about };
  return [header, ...lines].map((line) => JSON.stringify(line)).join('\n') + '\n';
}
