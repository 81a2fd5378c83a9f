/**
 * Replays a trace: its inputs are fed to the machines again, and the results are compared with the recorded ones.
 *
 * No clock, network or randomness is simulated here, because everything is in the trace. So a replay either matches bit for bit,
 * or names the first line at which it diverges.
 */

import { ImpossibleState } from '../../core/machine/assert.js';
import type { Step } from '../../core/machine/machine.js';
import type { Scenario } from '../scenario/scenario.js';
import { PropertyBroken } from '../world/state.js';
import type { AnyEffect, AnyEvent, AnyMachine } from './any-machine.js';
import {
  FORMAT_WITHOUT_HASHES,
  TRACE_FORMAT,
  type StartLine,
  type TraceHeader,
  type TraceLine,
  type TurnLine,
} from './record.js';
import { foldStep } from './recorder.js';
import type { Moment, TraceSubject } from './subject.js';

/** The record of a run: a header, and one line for each start, turn and crash of a node. */
export interface Trace<Tried extends Scenario = Scenario> {
  readonly header: TraceHeader<Tried>;
  readonly lines: readonly TraceLine[];
}

/** Reads a trace from its text. @throws Error that says which line is wrong, and how. */
export function parseTrace(text: string): Trace {
  const rows = text.split(/\r?\n/).flatMap((row, i) => (/\S/.test(row) ? [{ row, line: i + 1 }] : []));
  const values = rows.map(({ row, line }, i): unknown => {
    try {
      return JSON.parse(row);
    } catch {
      throw new Error(
        i === 0 && !row.startsWith('{"wavetank":"trace"')
          ? whatInstead(text)
          : `line ${line} of the trace is not JSON; was the file cut off?`,
      );
    }
  });
  const header = values[0] as Partial<TraceHeader> | undefined;
  if (header?.wavetank !== 'trace' || header.scenario === undefined) throw new Error(whatInstead(text));
  const { format = 0 } = header;
  if (!Number.isInteger(format) || format < FORMAT_WITHOUT_HASHES || format > TRACE_FORMAT) {
    throw new Error(
      `the trace has format ${format}; this version reads formats ${FORMAT_WITHOUT_HASHES} to ${TRACE_FORMAT}`,
    );
  }
  const lines = values.slice(1) as (TraceLine | null)[];
  lines.forEach((line, i) => {
    if (
      typeof line !== 'object' ||
      line?.n !== i + 1 ||
      !('start' in line || 'turn' in line || 'crash' in line)
    ) {
      throw new Error(`line ${rows[i + 1]?.line} of the trace is not event ${i + 1}; was the file changed?`);
    }
  });
  requireAllLines(header, lines.length);
  // The header of a released trace names an exploration only in its `about`.
  const isExplored = header.lineCount === undefined && String(header.about).startsWith('exploration:');
  return {
    header: { failure: null, ...header, ...(isExplored && { origin: 'exploration' }) } as TraceHeader,
    lines: lines as TraceLine[],
  };
}

function requireAllLines({ lineCount, failure }: Partial<TraceHeader>, found: number): void {
  if (lineCount === undefined || lineCount === found) return;
  if (!(found < lineCount))
    throw new Error(`the trace has ${found} steps, but its first line says otherwise; was the file changed?`);
  throw new Error(
    `the file ends ${failure ? 'before the failure' : 'early'}, after ${found} of ${lineCount} steps. It was cut off. ` +
      'Copy it again, or run its scenario: wavetank sim --scenario FILE --trace NEW.jsonl',
  );
}

/**
 * For a trace without `lineCount` whose failure comes after its last line: says that it may be cut off. That proves nothing,
 * because some checks run when the nodes are idle.
 */
export function doubtAboutEnd({ header, lines }: Trace<Scenario>): string | undefined {
  const { lineCount, origin, failure, format } = header;
  const lastUs = lines.at(-1)?.at ?? 0;
  if (lineCount !== undefined || origin !== undefined || (failure?.atUs ?? 0) <= lastUs) return undefined;
  return `The last step is at ${lastUs / 1_000} ms, before the failure. The file may be cut off: format ${format} does not record its end.`;
}

/** For a file that is not a trace: says what it holds instead, and what can be done with it. */
function whatInstead(text: string): string {
  const expected =
    'a trace begins with a line {"wavetank":"trace", …}, as `wavetank sim --trace FILE` writes it';
  let value: unknown;
  try {
    value = JSON.parse(text);
  } catch {
    return `this is no trace: ${expected}`;
  }
  const isScenario = typeof value === 'object' && value !== null && 'seed' in value && 'settings' in value;
  return isScenario
    ? 'this is a scenario, not a trace: run it with `wavetank sim --scenario FILE`, and record a trace with `--trace FILE`'
    : `this is JSON, but no trace: ${expected}`;
}

/** The first event at which a replay differs from its trace. */
export interface Parting {
  readonly n: number;
  readonly node: number;
  readonly how: string;
}

export interface Walk {
  readonly replayed: number;
  readonly parted: Parting | undefined;
}

/**
 * Replays a trace of any machine up to and including line `to`, and passes each line's moment to the callback. It stops where the
 * replay diverges from the trace, after passing that moment too.
 *
 * @throws Error when a line cannot be read.
 */
export function walkTrace(
  subject: TraceSubject,
  trace: Trace<Scenario>,
  to: number,
  visit: (moment: Moment) => void,
): Walk {
  const walk = (): Walk => walkLines(subject, trace, to, visit);
  return subject.surround === undefined ? walk() : subject.surround(walk);
}

function walkLines(
  subject: TraceSubject,
  trace: Trace<Scenario>,
  to: number,
  visit: (moment: Moment) => void,
): Walk {
  const replay = createReplayer(subject, trace.header);
  const verify = createVerifier(subject, trace.header);
  let replayed = 0;
  for (const line of trace.lines) {
    if (line.n > to) break;
    const moment = replay(line);
    if ('how' in moment) return { replayed, parted: moment };
    replayed = line.n;
    visit(moment);
    const parted = verify(moment);
    if (parted !== undefined) return { replayed, parted };
  }
  return { replayed, parted: undefined };
}

/** Takes the lines of a trace in their order, and gives each to its machine. It throws when a line cannot be read. */
export function createReplayer(
  subject: TraceSubject,
  header: TraceHeader<Scenario>,
): (line: TraceLine) => Moment | Parting {
  const machines = new Map<number, AnyMachine>();
  const states = new Map<number, unknown>();
  return (line) => {
    const { n, node } = line;
    if ('start' in line) machines.set(node, subject.machineOf(header, node, line.start.version ?? 0));
    const machine = machines.get(node);
    if (machine === undefined) throw new Error(`event ${n} is of node ${node}, which was never started`);
    const before = states.get(node);
    if ('crash' in line) {
      states.delete(node);
      return { line, before, after: undefined, events: [], effects: [] };
    }
    const outcome = replayLine(subject, machine, before, line);
    if ('how' in outcome) return { n, node, how: outcome.how };
    const { step, events } = outcome;
    states.set(node, step.state);
    return { line, before, after: step.state, events, effects: step.effects };
  };
}

/**
 * Returns a function that takes the replayed lines in order, and compares the result of each with the recorded one. Its hashing
 * takes longer than the replay itself.
 */
export function createVerifier(
  subject: TraceSubject,
  { format }: TraceHeader<Scenario>,
): (moment: Moment) => Parting | undefined {
  const hashOf = subject.hashOf?.bind(subject);
  const hashes = new Map<number, number>();
  return ({ line, after, effects }) => {
    if ('crash' in line) return undefined;
    const { n, node } = line;
    if (subject.differenceAt !== undefined) {
      const how = subject.differenceAt(line);
      return how === undefined ? undefined : { n, node, how };
    }
    const hash = foldStep('start' in line ? 0 : (hashes.get(node) ?? 0), { state: after, effects }, hashOf);
    hashes.set(node, hash);
    if (hash === line.hash) return undefined;
    const now = [
      ...effects.map((effect) => subject.describeEffect(effect)),
      ...(subject.notesOf?.(after) ?? []),
    ];
    const how =
      format === FORMAT_WITHOUT_HASHES
        ? differenceIn(line.did.map(withoutDetails), now.map(withoutDetails))
        : (differenceIn(line.did, now) ?? SAME_WORDS);
    return how === undefined ? undefined : { n, node, how };
  };
}

type Outcome =
  | { readonly step: Step<unknown, AnyEffect>; readonly events: readonly AnyEvent[] }
  | { readonly how: string };

function replayLine(
  subject: TraceSubject,
  machine: AnyMachine,
  state: unknown,
  line: StartLine | TurnLine,
): Outcome {
  try {
    if ('start' in line) return { step: machine.start(subject.bootOf(line)), events: [] };
    if (state === undefined) return { how: 'the node takes a turn while it is down' };
    const turn = subject.turnOf(line);
    return { step: machine.step(state, turn), events: turn.events };
  } catch (error) {
    if (error instanceof ImpossibleState || error instanceof PropertyBroken)
      return { how: `the machine stopped: ${error.message}` };
    throw error;
  }
}

/** Later versions word an effect differently, but the part before the colon is stable: its type and its receiver. */
function withoutDetails(effect: string): string {
  return effect.split(':', 1)[0] ?? '';
}

const SAME_WORDS = 'the effects read the same, but the state (or a detail of an effect) is another';

/** The first effect whose text differs; undefined if all are equal. */
function differenceIn(recorded: readonly string[], now: readonly string[]): string | undefined {
  const count = Math.max(recorded.length, now.length);
  for (let i = 0; i < count; i += 1) {
    if (recorded[i] !== now[i]) {
      return `effect ${i + 1} was recorded as "${recorded[i] ?? 'none'}" and is now "${now[i] ?? 'none'}"`;
    }
  }
  return undefined;
}
