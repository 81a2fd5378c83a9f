/** The page's record of a run: a timeline that grows in small steps, and indexes that are built from it afterwards. */

import type { ManualRequest } from '../scenario/intervention.js';
import type { LastingRecord } from '../scenario/lasting.js';
import { machinesOf, type Scenario } from '../scenario/scenario.js';
import type { Waiting } from '../schedule/mail.js';
import { formOfSubject, wordingOf } from '../system/form-of.js';
import type { Report } from '../system/run-report.js';
import { BARE, briefEffect, briefEvent } from '../trace/brief-words.js';
import { followCauses, type Causes } from '../trace/causes.js';
import { TRACE_FORMAT, type TraceLine } from '../trace/record.js';
import { createObserver } from '../trace/recorder.js';
import type { Trace } from '../trace/replay.js';
import type { Moment, SystemSubject, TraceSubject } from '../trace/subject.js';
import { stateAt, type Timeline } from '../trace/timeline.js';
import type { Failure, Observer } from '../world/state.js';
import type { Account, Evidence } from './account.js';
import type { Action } from './actions.js';
import type { CallRow, Doubt, HandFrame, Mark, Position } from './protocol.js';

/** The maximum number of events of a run. The page keeps every state, and more would not fit into a browser's memory. */
export const MAX_EVENTS = 300_000;

export interface Run {
  readonly record: RunRecord;
  /** The stored account of an exported run, which cannot be repeated to produce one. */
  readonly account?: Account | undefined;
  readonly evidence?: Evidence | undefined;
  /** Present while the run waits for the user's next step. `actions` maps the key of each button to its action. */
  readonly hand?: HandFrame & { readonly actions: ReadonlyMap<string, Action> };
  /** Does a small part of the work that is needed to show a position. Returns false if none was left. */
  approach(position: Position): boolean;
  /** Does a small part of the remaining work, and returns its description. Returns undefined if none was left. */
  work(): string | undefined;
}

export interface RunRecord {
  /** The run's timeline. Its trace may have more lines than have been replayed into `moments` so far. */
  readonly timeline: Timeline;
  readonly causes: Causes;
  readonly marks: readonly Mark[];
  readonly calls: readonly CallRow[];
  /** The answers to the requests that the user has sent as interventions. */
  readonly answers: ManualAnswer[];
  readonly notes: string[];
  endUs: number;
  isOver: boolean;
  verdict: string | undefined;
  failure: Failure | undefined;
  doubt?: Doubt | undefined;
  /** Names the user's files that have changed since the trace was written. */
  changed?: string | undefined;
  /** For an exploration and a recording: the function of the broken check. */
  check?: object | undefined;
  /** For a recording: the line that breaks an invariant, and the number of its calls up to the one that does. */
  breach?: { readonly n: number; readonly calls: number };
  /** The report of a simulated run that has ended. */
  report?: Report;
  /** The lasting condition, as far as the run has come. A replayed run has it only in its failure. */
  lasting?: LastingRecord | undefined;
  /** While the user chooses the steps: the messages that can still be delivered. */
  waiting?: readonly Waiting[];
  add(moment: Moment): void;
  /** Forgets the moments after this event. */
  cutAfter(n: number): void;
  /** Indexes the causes, marks and calls of up to `most` further moments. Returns whether there were any. */
  index(most: number): boolean;
}

export interface ManualAnswer {
  readonly ask: ManualRequest;
  readonly atUs: number;
  readonly answer: unknown;
}

export function createRecord(trace: Trace<Scenario>, subject: TraceSubject): RunRecord {
  const nodes = subject.nodes ?? Array.from({ length: machinesOf(trace.header.scenario) }, (_, i) => i + 1);
  const linesOf = new Map<number, number[]>(nodes.map((node) => [node, []]));
  const moments: Moment[] = [];
  const timeline: Timeline = { trace: trace as Trace, subject, nodes, moments, linesOf, parted: undefined };
  const { causes, add: addCauses } = followCauses(timeline);
  const marks: Mark[] = [];
  const calls: CallRow[] = [];
  const addCalls = followCalls(subject, calls);
  return {
    timeline,
    causes,
    marks,
    calls,
    answers: [],
    notes: [],
    endUs: 0,
    isOver: false,
    verdict: undefined,
    failure: undefined,
    add(moment) {
      moments.push(moment);
      linesOf.get(moment.line.node)?.push(moment.line.n);
    },
    cutAfter(n) {
      moments.splice(n);
      marks.splice(countWhile(marks, (mark) => mark.n <= n));
      for (const lines of linesOf.values()) lines.splice(countWhile(lines, (line) => line <= n));
    },
    index(most) {
      const next = moments.slice(causes.ofEvents.length, causes.ofEvents.length + most);
      for (const moment of next) {
        addCauses(moment);
        addCalls(moment);
        marks.push(...marksOf(subject, moment));
      }
      return next.length > 0;
    },
  };
}

/** An empty record, and an observer that fills it. */
export function observeRecord(
  scenario: Scenario,
  subject: SystemSubject,
  origin?: 'exploration',
): {
  readonly record: RunRecord;
  readonly observer: (nowUs: () => number) => Observer<unknown, unknown, unknown, unknown, unknown>;
} {
  const lines: TraceLine[] = [];
  const record = createRecord(
    {
      header: {
        wavetank: 'trace',
        format: TRACE_FORMAT,
        version: '',
        about: '',
        scenario,
        failure: null,
        ...(origin && { origin }),
      },
      lines,
    },
    subject,
  );
  const add = (after: unknown, events: Moment['events'], effects: Moment['effects']): void => {
    const line = lines.at(-1) as TraceLine;
    record.add({ line, before: stateAt(record.timeline, line.node, line.n), after, events, effects });
  };
  return {
    record,
    observer(nowUs) {
      // Skip the hashes of states: these trace lines are never replayed, and hashing would take most of the time.
      const writer = createObserver(lines, nowUs, { ...subject, hashOf: () => 0 });
      return {
        ...writer,
        started(node, boot, step, version) {
          writer.started(node, boot, step, version);
          add(step.state, [], step.effects);
        },
        stepped(node, before, turn, step, bent) {
          writer.stepped(node, before, turn, step, bent);
          add(step.state, turn.events, step.effects);
        },
        crashed(node) {
          writer.crashed(node);
          add(undefined, [], []);
        },
      };
    },
  };
}

function marksOf(subject: TraceSubject, { line, before, after }: Moment): readonly Mark[] {
  const { n, at: atUs, node } = line;
  const say = wordingOf(subject);
  if ('crash' in line)
    return [{ n, atUs, type: 'crash', text: `${say.member(node)} ${line.says ?? say.crashes}` }];
  if ('start' in line)
    return [{ n, atUs, type: 'start', text: `${say.member(node)} ${line.says ?? 'starts'}` }];
  return subject
    .groupsOf(after)
    .filter((group) => subject.leads(after, group, node) && !subject.leads(before, group, node))
    .map((group) => ({ n, atUs, type: 'leader', text: `${say.member(node)} leads group ${group}` }));
}

function followCalls(subject: TraceSubject, calls: CallRow[]): (moment: Moment) => void {
  const places = new Map<string, number>();
  const { isFromClient } = formOfSubject(subject);
  return ({ line, events, effects }) => {
    if (!('turn' in line)) return;
    const { n, node } = line;
    events.forEach((event, i) => {
      if (event.type !== 'RequestReceived' || isFromClient?.(event) === false) return;
      places.set(`${node} ${event.token}`, calls.length);
      calls.push({ n, node, text: briefEvent(subject, event, BARE, line.saw[i]), answer: undefined });
    });
    effects.forEach((effect, i) => {
      if (effect.type !== 'Reply') return;
      const place = places.get(`${node} ${effect.token}`);
      if (place !== undefined)
        calls[place] = {
          ...(calls[place] as CallRow),
          answer: { n, text: briefEffect(subject, effect, BARE, line.did[i]) },
        };
    });
  };
}

/** The length of the prefix of `items` for which `holds` is true. It must be false for all later items. */
export function countWhile<Item>(items: readonly Item[], holds: (item: Item) => boolean): number {
  let low = 0;
  let high = items.length;
  while (low < high) {
    const middle = (low + high) >>> 1;
    if (holds(items[middle] as Item)) low = middle + 1;
    else high = middle;
  }
  return low;
}

/** Completes a position with both its event number and its time, and clamps it to these events. */
export function locate(
  events: readonly { readonly at: number }[],
  endUs: number,
  { n, atUs }: Position,
): Required<Position> {
  if (n === undefined) {
    const time = Math.min(atUs ?? endUs, endUs);
    return { n: countWhile(events, ({ at }) => at <= time), atUs: time };
  }
  const known = Math.min(n, events.length);
  return {
    n: known,
    atUs: Math.max(events[known - 1]?.at ?? 0, Math.min(atUs ?? 0, events[known]?.at ?? endUs)),
  };
}
