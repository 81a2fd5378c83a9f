/**
 * A `TraceSubject` adapts a machine to the tools for traces.
 *
 * The timeline, the causes, the conditions, the debugger and the exports treat states, messages and effects as opaque, and ask
 * the subject for everything that is specific to the machine. `node-subject.ts` has the subject of the store's node, and
 * `plain-subject.ts` makes one for any other machine.
 */

import type { Boot, Turn } from '../../core/machine/machine.js';
import type { Scenario } from '../scenario/scenario.js';
import type { AnyEffect, AnyEvent, AnyMachine } from './any-machine.js';
import type { Drawing } from './drawing.js';
import type { StartLine, TraceHeader, TraceLine, TurnLine } from './record.js';
import type { TraceWriter } from './recorder.js';
import type { Failure } from '../world/state.js';

/**
 * The adapter between one kind of machine and the tools for traces. Every `unknown` in it is a state, message or effect of that
 * machine.
 */
export interface TraceSubject {
  /** Only `formOfSubject` reads it. @internal */
  readonly form?: NamedForm;
  /** The machine of a node of the trace's cluster, in one of its versions. */
  machineOf(header: TraceHeader<Scenario>, node: number, version: number): AnyMachine;
  /** How a node starts in this version, if "as version N" says too little. @internal */
  describeVersion?(version: number): string | undefined;
  /** The input of a start. @throws Error when the line cannot be read. */
  bootOf(line: StartLine): Boot<unknown>;
  /** The input of a turn. @throws Error when the line cannot be read. */
  turnOf(line: TurnLine): Turn<AnyEvent>;
  /**
   * For a recording of a real node, which has different hashes than a trace: describes how the replay of a line differs from what
   * the node did.
   */
  differenceAt?(line: StartLine | TurnLine): string | undefined;
  /** For a recording: its nodes in ascending order. They need not be numbered 1, 2, 3 …. */
  readonly nodes?: readonly number[];

  /** For a system with roles: that of each node, from node 1 on. @internal */
  readonly roles?: readonly string[] | undefined;
  /** For programs: the names of their hosts, from node 1 on. */
  readonly names?: readonly string[];
  /**
   * For programs: the hosts that only serve the programs under test, such as a database. A failure report leaves out their disk
   * syncs, and their messages to each other.
   */
  readonly background?: readonly number[];
  /**
   * For programs: descriptions of what happened inside the host in the step that led to this state, such as log lines and calls
   * of `note`.
   */
  notesOf?(state: unknown, withoutSessions?: boolean): readonly string[];
  /** Builds machines that make the same run, but record more detail and are slower. They are used to make a failure report. */
  readonly tellingMachineOf?: (scenario: Scenario) => (node: number) => AnyMachine;
  /** Describes the data that a crash in this state loses. `isCutOff` says whether the disk had writes under way. */
  lossOf?(state: unknown, isCutOff: boolean): readonly string[];
  /**
   * For programs: a key that is equal for a message and its retransmissions. Undefined for a message that failure reports leave
   * out, such as an acknowledgement.
   */
  contentOf?(message: unknown): string | undefined;
  /** For programs: the properties that break only after many futile attempts. A failure report shows only the first attempt. */
  readonly retriedProperties?: readonly string[];
  /** For programs: makes their next statement stop in a debugger. The returned function undoes that, and says whether one has stopped. */
  readonly stopInProgram?: () => () => boolean;

  describeEffect(effect: unknown): string;
  describeMessage(message: unknown): string;
  /** A few lines on a node's state. */
  describeState(node: number, state: unknown): readonly string[];
  /** The author's short description of a state; absent if the author gave none. */
  stateInWords?(state: unknown, node?: number): string | undefined;
  /** The fields that the author has hidden. */
  readonly hide?: readonly string[];

  /** The type of a message, one word of `messageTypes`. */
  messageType(message: unknown): string;
  readonly messageTypes: readonly string[];
  /** The content of a message: equal for equal messages, sent or received. */
  messageKey(message: unknown): string;

  /** The named fields of a state, which breakpoint conditions, plots and `why node` can read. */
  readonly fields: readonly StateField[];
  /**
   * The numbers of the groups in a state, in ascending order. For a node of the store these are its Raft groups. A machine
   * without groups gives [1].
   */
  groupsOf(state: unknown): readonly number[];
  /** The nodes of each group, if only those can lead it. @internal */
  readonly nodesOfGroups?: (nodes: number) => readonly (readonly number[])[];
  /** Whether the node leads this group. Diagrams show that in colour. */
  leads(state: unknown, group: number, node?: number): boolean;
  /** Expands an abbreviated path into a state, such as `raft.term` to `groups[1].raft.term`. */
  wholePath(path: string): string;
  /** The contents of a collection, whatever its structure; undefined for any other value. */
  unfold(value: unknown): Contents | undefined;

  /** How the browser viewer draws one group of a state; by default it shows the top-level fields. */
  draw?(state: unknown, group: number, node?: number): Drawing;
  /** The hash with which the trace was recorded; `hashValue` when absent. */
  hashOf?(value: unknown): number;
  /** Wraps a whole replay, for instance to set up guards; absent if none are needed. */
  readonly surround?: <Result>(replay: () => Result) => Result;
  /** Derives the fields and message types from a trace; absent if all are known beforehand. */
  learn?(moments: readonly Moment[]): Pick<TraceSubject, 'fields' | 'messageTypes'>;
  /** A summary of a state as plain data, for machine-readable output; the whole state when absent. */
  summarize?(node: number, state: unknown): unknown;
  /** Rows on the whole cluster at the end of a failing run. The state of a node that is down is undefined. */
  describeCluster?(nodes: readonly number[], stateOf: (node: number) => unknown): readonly string[];
}

/** A `Form` of `system/forms.ts`, whose other members need the types of later files. */
export interface NamedForm {
  /** An exported run finds its form by this. */
  readonly name: string;
}

/** Whether the adapter lists the fields of its states, and does not learn them from a trace. */
export function declaresFields(subject: TraceSubject): boolean {
  return subject.learn === undefined && subject.fields.length > 0;
}

/** The adapter of a machine that calls the user's code for the commands of its log. */
export interface CommandSubject extends TraceSubject {
  /** Checks the user's invariants after each call. */
  checkStep?(moment: Moment): {
    readonly checks: number;
    readonly failure: Failure | undefined;
    /** With a failure: the number of the step's calls up to and including the one that fails. */
    readonly calls?: number;
    readonly wasBrokenBefore?: boolean;
  };
  /** The same state, with the fields in the order in which a diff lists them: the user's first. */
  ownFirst?(state: unknown): unknown;
}

/** The adapter that a system supplies, so that its runs can be recorded and inspected. @opaque */
export type SystemSubject = TraceSubject & TraceWriter;

export interface StateField {
  readonly name: string;
  /** A few words for the help. */
  readonly about: string;
  /** The possible values of a string field; absent for a numeric field. */
  readonly words?: readonly string[];
  /** Whether the field is plotted over time. */
  readonly counter?: boolean;
  /** Whether a change of the field is notable. `why node N` looks for such changes. */
  readonly headline?: boolean;
  /** Reads the field for one group; undefined if the state has no such group. */
  read(state: unknown, group: number): number | string | undefined;
}

/** A field that may give only the size of the collection at the path of its name. */
export interface SizeField extends StateField {
  readonly isSize: boolean;
}

/** Whether the field gives only a size. A search for changes must then read the collection itself. */
export function isSize(field: StateField | SizeField): boolean {
  return 'isSize' in field && field.isSize;
}

/** The contents of a persistent collection. */
export type Contents =
  | {
      readonly type: 'Table';
      /** In ascending order of keys. */
      readonly entries: readonly (readonly [key: number | string, value: unknown])[];
    }
  /** In order, oldest first. */
  | { readonly type: 'Queue'; readonly items: readonly unknown[] }
  /** In no order that matters; equal items may repeat. */
  | { readonly type: 'Bag'; readonly items: readonly unknown[] };

/** One replayed line of a trace: the node's state before it, its input, its state after it, and its effects. */
export interface Moment {
  readonly line: TraceLine;
  /** The state before the line; undefined while the node is down. */
  readonly before: unknown;
  readonly after: unknown;
  /** Empty for a start and a crash. */
  readonly events: readonly AnyEvent[];
  readonly effects: readonly AnyEffect[];
}
