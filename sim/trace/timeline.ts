/**
 * A timeline has the state of every node at every line of a trace.
 *
 * States are immutable and share their structure, so keeping all of them costs little more than the last. A timeline is built
 * once by replaying the trace, and never changes. It ends where the replay diverges from the trace.
 */

import { present } from '../../core/machine/assert.js';
import type { InternalMessage } from '../../core/machine/machine.js';
import { machinesOf, type Scenario } from '../scenario/scenario.js';
import type { AnyMachine } from './any-machine.js';
import { walkTrace, type Parting, type Trace } from './replay.js';
import type { Moment, TraceSubject } from './subject.js';

export interface Timeline {
  readonly trace: Trace;
  readonly subject: TraceSubject;
  /** The nodes of the cluster, in ascending order. */
  readonly nodes: readonly number[];
  /** By line: `moments[n - 1]` is line n. Shorter than the trace if the replay diverges. */
  readonly moments: readonly Moment[];
  readonly parted: Parting | undefined;
  /** The lines of each node, in ascending order. */
  readonly linesOf: ReadonlyMap<number, readonly number[]>;
  /** Describes a line as a failure report does: first its input, and then what followed. @internal */
  readonly wordsOf?: (n: number) => readonly string[] | undefined;
}

/** Replays a trace and keeps everything. @throws Error when a line cannot be read. */
export function buildTimeline(trace: Trace<Scenario>, subject: TraceSubject): Timeline {
  const nodes = subject.nodes ?? Array.from({ length: machinesOf(trace.header.scenario) }, (_, i) => i + 1);
  const linesOf = new Map<number, number[]>(nodes.map((node) => [node, []]));
  const moments: Moment[] = [];
  const { parted } = walkTrace(subject, trace, Number.MAX_SAFE_INTEGER, (moment) => {
    moments.push(moment);
    linesOf.get(moment.line.node)?.push(moment.line.n);
  });
  const learnt = subject.learn === undefined ? subject : { ...subject, ...subject.learn(moments) };
  return { trace: trace as Trace, subject: learnt, nodes, moments, parted, linesOf };
}

/** The last line of the timeline; 0 when it has none. */
export function lastLine(timeline: Timeline): number {
  return timeline.moments.length;
}

/** False for a line that the replay has not reached: only its record is known. */
export function hasStates({ parted, moments }: Timeline, n: number): boolean {
  return parted === undefined || n < parted.n || (n === parted.n && moments[n - 1]?.after !== undefined);
}

/** The state of a node after line `n`, as text. A recording may lack nodes that were running. */
export function describeStateAt(timeline: Timeline, node: number, n: number): readonly string[] {
  const state = stateAt(timeline, node, n);
  if (state !== undefined) return timeline.subject.describeState(node, state);
  const isTraced = timeline.trace.lines.some((line) => line.node === node);
  return [`node ${node} ${isTraced ? 'is down' : 'is not in this trace'}`];
}

/** The replayed step of trace line `n`. It throws if the timeline has no such line. */
export function momentAt(timeline: Timeline, n: number): Moment {
  return present(
    timeline.moments[n - 1],
    () => `line ${n} was asked for, but the timeline has ${timeline.moments.length}`,
  );
}

/**
 * The messages between the actors of a machine in trace line `n`. A trace does not store them, so the step is taken again.
 * Undefined for a line that is no turn, and for a machine that does not report such messages.
 */
export function internalMessages(timeline: Timeline, n: number): readonly InternalMessage[] | undefined {
  const { subject, moments } = timeline;
  const moment = moments[n - 1];
  if (moment?.before === undefined || !('turn' in moment.line)) return undefined;
  const { line, before } = moment;
  const again = (): readonly InternalMessage[] | undefined =>
    machineAt(timeline, n).step(before, { ...subject.turnOf(line), isTraced: true }).messages;
  return subject.surround === undefined ? again() : subject.surround(again);
}

/** A new machine of the node and the version that took the step of line `n`. */
export function machineAt(timeline: Timeline, n: number): AnyMachine {
  const { node } = momentAt(timeline, n).line;
  const start = (timeline.linesOf.get(node) ?? [])
    .map((each) => momentAt(timeline, each).line)
    .findLast((line) => line.n <= n && 'start' in line);
  const version = start !== undefined && 'start' in start ? (start.start.version ?? 0) : 0;
  return timeline.subject.machineOf(timeline.trace.header, node, version);
}

/** The last line of a node at or before line `n`; undefined when it had none yet. */
export function lastOfNode(timeline: Timeline, node: number, n: number): Moment | undefined {
  const lines = timeline.linesOf.get(node) ?? [];
  const at = countUpTo(lines, n);
  return at === 0 ? undefined : momentAt(timeline, lines[at - 1] as number);
}

/** The state of a node after line `n`; undefined while it is down. */
export function stateAt(timeline: Timeline, node: number, n: number): unknown {
  return lastOfNode(timeline, node, n)?.after;
}

/**
 * The last state that a node had before line `n`, even if it has crashed since. Comparing a restart with it shows what the crash
 * lost. Undefined before its first start.
 */
export function stateBefore(timeline: Timeline, node: number, n: number): unknown {
  for (let last = lastOfNode(timeline, node, n - 1); last !== undefined;) {
    if (last.after !== undefined) return last.after;
    if (last.before !== undefined) return last.before;
    last = lastOfNode(timeline, node, last.line.n - 1);
  }
  return undefined;
}

/** How many of the ascending `lines` are at or below `n`. */
function countUpTo(lines: readonly number[], n: number): number {
  let low = 0;
  let high = lines.length;
  while (low < high) {
    const middle = (low + high) >>> 1;
    if ((lines[middle] as number) <= n) low = middle + 1;
    else high = middle;
  }
  return low;
}
