/** Describes one event and one state as text. */

import { isDate } from '../../core/data/date.js';
import { formOfSubject, wordingOf } from '../system/form-of.js';
import type { TraceLine } from '../trace/record.js';
import { show, valueAt, type PathStep, type Unfold } from '../trace/show.js';
import { diffStates, tellDiff } from '../trace/state-diff.js';
import { describeInput } from '../trace/line-text.js';
import type { TraceSubject } from '../trace/subject.js';
import { stateAt, stateBefore } from '../trace/timeline.js';
import { chainTo } from '../trace/why.js';
import { isUnrecorded, NOT_RECORDED } from './not-known.js';
import type { StateDetails, StepDetails, View } from './protocol.js';
import type { RunRecord } from './run.js';

const MAX_ROWS = 40;
const MAX_LINKS = 12;
const MAX_CHARACTERS = 700;

export function stepDetails({ timeline, causes }: RunRecord, n: number): StepDetails | undefined {
  const {
    trace: { lines },
    moments,
    subject,
  } = timeline;
  const line = lines[n - 1];
  if (line === undefined) return undefined;
  const after = moments[n - 1]?.after;
  const { links } = chainTo(causes, n, MAX_LINKS);
  return {
    node: line.node,
    input: clip(describeInput(line)),
    effects: 'crash' in line ? [] : line.did.slice(0, MAX_ROWS).map(clip),
    changes:
      after === undefined ? [] : changesBetween(stateBefore(timeline, line.node, n), after, subject.unfold),
    chain: links.map((link) => ({
      n: link.n,
      text: describeLine(subject, lines[link.n - 1] as TraceLine),
    })),
    hasUnknownSender: links.some((link) =>
      link.causes.some(
        ({ type }, i) => type !== 'Sent' && moments[link.n - 1]?.events[i]?.type === 'MessageReceived',
      ),
    ),
  };
}

export function stateDetails({ timeline }: RunRecord, n: number, { node, path }: View): StateDetails {
  const { subject, moments } = timeline;
  if (n > moments.length) return { summary: ['The state at this step is not known.'], fields: [], more: 0 };
  const state = stateAt(timeline, node, n);
  if (state === undefined) {
    const how = isUnrecorded(timeline, node, n) ? NOT_RECORDED : 'down';
    return { summary: [`${wordingOf(subject).member(node)} is ${how}`], fields: [], more: 0 };
  }
  const parts = partsOf(valueAt(state, path, subject.unfold), subject.unfold);
  return {
    summary: summaryOf(subject, node, state).slice(0, MAX_ROWS).map(clip),
    fields: parts.slice(0, MAX_ROWS).map(([name, value]) => ({
      name,
      text: isCompound(value) ? '' : show(value, subject.unfold),
      hasParts: isCompound(value),
    })),
    more: Math.max(0, parts.length - MAX_ROWS),
  };
}

export function summaryOf(subject: TraceSubject, node: number, state: unknown): readonly string[] {
  return formOfSubject(subject).summaryOf?.(subject, state) ?? subject.describeState(node, state);
}

export function changesBetween(before: unknown, after: unknown, unfold: Unfold): readonly string[] {
  return tellDiff(diffStates(before, after, unfold, { maxChanges: MAX_ROWS })).map(clip);
}

/** The fields of a record, or the items of a collection. */
export function partsOf(value: unknown, unfold: Unfold): readonly (readonly [PathStep, unknown])[] {
  if (!isCompound(value)) return [];
  const contents = unfold(value);
  if (contents?.type === 'Table') return contents.entries;
  const items = contents?.items ?? value;
  return Array.isArray(items) ? [...items.entries()] : Object.entries(value);
}

function isCompound(value: unknown): value is object {
  return typeof value === 'object' && value !== null && !(value instanceof Uint8Array) && !isDate(value);
}

export function describeLine(subject: TraceSubject, line: TraceLine): string {
  return clip(`${wordingOf(subject).member(line.node)}: ${describeInput(line)}`);
}

export function clip(text: string): string {
  return text.length <= MAX_CHARACTERS ? text : `${text.slice(0, MAX_CHARACTERS - 1)}…`;
}
