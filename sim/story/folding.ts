/**
 * Folds the rows of a story that repeat others. The row that stays names the steps for which it stands, and `--verbose` shows
 * them all. A row with a mark or a fault is never folded.
 */

import type { TraceSubject } from '../trace/subject.js';
import type { Timeline } from '../trace/timeline.js';
import { isObject, type StateChange } from './changes.js';
import { shapeOf, withoutFates } from './repeats.js';
import type { Entry } from './rows.js';
import type { StoryStep } from './steps.js';
import { valuesIn } from './weights.js';

/** By the number of each folded step: the earlier step whose row stands for it. */
export type Folds = ReadonlyMap<number, number>;

export const MIN_ROUNDS = 4;
export const MAX_LOOP_ROWS = 12;
const PATH_PARTS = 2;

/**
 * Of a loop of rows that differ only in their numbers, the first and the last round stay.
 *
 * @param text of the failure. The first row with each of its values stays too, and so do the steps that the last or a marked row cites.
 */
export function foldLoops(entries: readonly Entry[], text: string): readonly Entry[] {
  const rows = entries.toSorted((a, b) => a.atUs - b.atUs || a.place - b.place);
  const values = rows.map(({ parts }) => valuesIn(parts.join(' ')));
  const last = rows.findLastIndex(({ step }) => step !== undefined);
  const cited = new Set(valuesIn(text).map((value) => values.findIndex((own) => own.includes(value))));
  const named = rows.flatMap((row, place) =>
    row.mark !== undefined || place === last ? (row.cites ?? []) : [],
  );
  const isFree = ({ step, mark, fault }: Entry): boolean =>
    step !== undefined && !named.includes(step) && (mark ?? fault) === undefined;
  const shapes = rows.map((row, place) => (!isFree(row) || cited.has(place) ? undefined : shapeOf(row)));
  const roundsOf = (first: number, length: number): number => {
    let end = first + length;
    while (shapes[end] !== undefined && shapes[end] === shapes[end - length]) end += 1;
    return Math.floor((end - first) / length);
  };
  const lengths = Array.from({ length: MAX_LOOP_ROWS }, (_, i) => i + 1);
  const kept: Entry[] = [];
  for (let first = 0; first < rows.length;) {
    const start = first;
    const length = lengths.find((each) => roundsOf(start, each) >= MIN_ROUNDS);
    if (length === undefined) {
      kept.push(rows[first++] as Entry);
      continue;
    }
    const loop = rows.slice(first, first + length * roundsOf(first, length));
    const middle = loop.slice(length, -length);
    const stepsLike = (place: number): readonly number[] =>
      middle.flatMap(({ step = 0, folded = [] }, i) => (i % length === place ? [step, ...folded] : []));
    kept.push(
      ...loop.slice(0, length).map((row, place) => withFolded(row, stepsLike(place))),
      ...loop.slice(-length),
    );
    first += loop.length;
  }
  return kept;
}

/**
 * The steps of a machine that change nothing, and that their node has taken before in the same state, such as heartbeats. A step
 * stays if another row gets its message.
 *
 * @param plain the entries of the steps, without the fates of messages.
 */
export function idleRepeats(
  steps: readonly StoryStep[],
  plain: readonly Entry[],
  needed: readonly number[],
): Folds {
  const folds = new Map<number, number>();
  const sinceChange = new Map<number, Map<string, number>>();
  steps.forEach(({ moment: { line, effects }, changes }, place) => {
    const isIdle =
      'turn' in line &&
      changes.length === 0 &&
      effects.every(({ type }) => type === 'Send' || type === 'SetTimer');
    const seen = (isIdle ? sinceChange.get(line.node) : undefined) ?? new Map<string, number>();
    const text = withoutFates(plain[place] as Entry).join();
    const first = seen.get(text);
    if (first === undefined) seen.set(text, line.n);
    else if (!needed.includes(line.n)) folds.set(line.n, first);
    sinceChange.set(line.node, seen);
  });
  for (const { step = 0, sentIn = [] } of plain.toReversed())
    if (!folds.has(step)) for (const sender of sentIn) folds.delete(sender);
  return folds;
}

/**
 * The steps after the faults that show nothing new: earlier rows, of any node, have had each of their inputs, and each of their
 * results for such an input. That suits only a stall, which is about what the nodes do and not about a value.
 */
export function knownKinds(
  { subject, trace }: Timeline,
  steps: readonly StoryStep[],
  needed: readonly number[],
): Folds {
  const calmUs = trace.header.scenario.calm.atMs * 1_000;
  const folds = new Map<number, number>();
  const firsts = new Map<string, number>();
  for (const step of steps) {
    const { line, before, after } = step.moment;
    const { inputs, results } = kindsIn(subject, step);
    const origins = results.map(
      (result) => inputs.map((input) => firsts.get(`${input}: ${result}`)).find(Boolean) ?? 0,
    );
    const isKnown = inputs.every((input) => firsts.has(input)) && !origins.includes(0);
    const keepsRole =
      'turn' in line &&
      subject
        .groupsOf(after)
        .every((group) => subject.leads(before, group, line.node) === subject.leads(after, group, line.node));
    if (isKnown && keepsRole && line.at >= calmUs && !needed.includes(line.n))
      folds.set(line.n, Math.max(...origins));
    else
      for (const key of inputs.flatMap((input) => [input, ...results.map((result) => `${input}: ${result}`)]))
        if (!firsts.has(key)) firsts.set(key, line.n);
  }
  return folds;
}

function kindsIn(
  subject: TraceSubject,
  { moment, synced, changes, timers }: StoryStep,
): Readonly<Record<'inputs' | 'results', readonly string[]>> {
  const inputs = moment.events.map((event) => {
    if (event.type === 'MessageReceived') return `gets ${subject.messageType(event.message)}`;
    if (event.type === 'RequestReceived') return `is asked ${typeOf(event.request)}`;
    return event.type === 'TimerFired' ? `timer ${timers.map(typeOf).join()}` : event.type;
  });
  const outputs = [...moment.effects, ...(synced?.effects ?? [])].flatMap((effect) => {
    if (effect.type === 'Send')
      return effect.messages.map((message) => `sends ${subject.messageType(message)}`);
    if (effect.type === 'Reply') return `answers ${typeOf(effect.answer)}`;
    return effect.type === 'SetTimer' ? [] : effect.type;
  });
  const results = [...changes.map(kindOfChange), ...outputs];
  return { inputs, results: results.length === 0 ? ['nothing'] : results };
}

/** A word, such as a role, counts with its old and its new value. Any other change counts by the start of its path. */
function kindOfChange(change: StateChange): string {
  const { name, how, value } = change;
  const isWord = typeof value === 'boolean' || (typeof value === 'string' && /^[A-Za-z -]+$/.test(value));
  return isWord
    ? change.text()
    : `${name
        .replaceAll(/\[.*?]/g, '')
        .split('.', PATH_PARTS)
        .join('.')} ${how}`;
}

function typeOf(value: unknown): string {
  const type = isObject(value) && 'type' in value ? value.type : value;
  return typeof type === 'string' ? type : '';
}

export function withFolded(entry: Entry, steps: readonly number[]): Entry {
  const folded = [...new Set([...(entry.folded ?? []), ...steps])].filter((step) => step !== entry.step);
  return folded.length === 0 ? entry : { ...entry, folded: folded.sort((a, b) => a - b) };
}
