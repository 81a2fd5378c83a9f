/** The selected step as it is shown beside the story of a failure: what happens in it, and the state after it. */

import { allRowsOf } from '../story/all-rows.js';
import { formOfSubject, wordingOf } from '../system/form-of.js';
import { briefFor } from '../system/plain-subject.js';
import { atMost, oneLine } from '../story/rows.js';
import { describeTimers } from '../story/step-words.js';
import { stepsOf } from '../story/steps.js';
import { actorsOf } from '../system/timers.js';
import { briefEffect, briefInput } from '../trace/brief-words.js';
import { describeInput } from '../trace/line-text.js';
import { stateBefore, type Timeline } from '../trace/timeline.js';
import type { Account } from './account.js';
import { lineNoun, stepsTaken } from './clock.js';
import { fieldText, orderedFields } from './cluster-picture.js';
import type { NodePicture, Position, SelectedStep } from './protocol.js';
import { thrownAt } from './selection.js';
import { OTHER_FIELDS, shownFields } from './shown-fields.js';
import { capitalized } from './words.js';

const MAX_OUTPUTS = 4;
const MAX_CHANGES = 12;

type Untitled = Omit<SelectedStep, 'title'>;

/** Describes the step as the story does. A line that the story knows nothing of has the words of the trace. */
export function selectedStep(
  timeline: Timeline,
  account: Account | undefined,
  at: Required<Position>,
  nodes: readonly NodePicture[],
): SelectedStep | undefined {
  const { subject, trace } = timeline;
  const thrown = account && thrownAt(account, at);
  if (thrown !== undefined)
    return {
      ...inWords(thrown.parts),
      title: `The step that fails, on ${thrown.who}`,
      taken: thrown.taken ?? 0,
    };
  const own = account && userStep(account, at);
  if (own !== undefined) return own;
  const line = trace.lines[at.n - 1];
  if (line === undefined) return undefined;
  const title = `${capitalized(lineNoun(account))} ${at.n}, on ${wordingOf(subject).member(line.node)}`;
  const texts = account && formOfSubject(subject).textsOfLine?.(allRowsOf(account.report), at.n);
  const told = texts === undefined ? account && nodeStep(timeline, at.n, nodes) : stepOfTexts(texts);
  return { title, ...(told ?? inWords([describeInput(line), ...('did' in line ? line.did : [])])) };
}

export function stepOfTexts(texts: readonly string[]): Untitled | undefined {
  return texts.length === 0 ? undefined : inWords(texts);
}

/** One line can hold several steps of the user's code. The last one has the state after that line. */
function userStep({ steps }: Account, at: Required<Position>): SelectedStep | undefined {
  const taken = stepsTaken(steps, at);
  const step = steps[taken - 1];
  if (step?.line !== at.n) return undefined;
  const { parts, fields } = step.content();
  return { ...inWords(parts), title: `Step ${step.step}, on ${step.who}`, taken, fields };
}

function inWords(texts: readonly string[]): Untitled {
  const [input = '', ...outputs] = atMost(texts, MAX_CHANGES, 'parts').map((text) => oneLine(text));
  return { input, outputs, changes: [], fields: [] };
}

function nodeStep(timeline: Timeline, n: number, nodes: readonly NodePicture[]): Untitled | undefined {
  const { subject } = timeline;
  const [step] = stepsOf(timeline, n, n, 'every field');
  if (step === undefined) return undefined;
  const { line, after, events, effects } = step.moment;
  const before = stateBefore(timeline, line.node, n);
  const brief = briefFor(after, false);
  const inputs = events.map(({ type }, i) =>
    type === 'TimerFired' && step.timers.length > 0
      ? describeTimers(step.timers, brief)
      : briefInput(subject, step.moment, i, brief),
  );
  const outputs = effects.flatMap((effect, i) =>
    effect.type === 'SetTimer' || !('did' in line)
      ? []
      : oneLine(briefEffect(subject, effect, brief, line.did[i])),
  );
  // The fields of actors are shown even if `describe.draw` has chosen other columns for the table.
  const drawn = actorsOf(after) === undefined ? nodes.find(({ node }) => node === line.node) : undefined;
  const changes = step.changes.map((change) => oneLine(change.text()));
  const old = new Map(orderedFields(subject, before ?? after));
  const isChanged = (name: string, value: unknown): boolean =>
    step.changes.some((change) => change.name === name) ||
    (old.get(name) !== value && fieldText(subject, old.get(name)) !== fieldText(subject, value));
  return {
    input: oneLine(inputs.join('; ') || describeInput(line)),
    outputs: atMost(outputs, MAX_OUTPUTS, 'effects'),
    changes: atMost(changes, MAX_CHANGES, 'changes'),
    // A table that is cut may lack the field that has changed.
    fields:
      drawn === undefined || OTHER_FIELDS in drawn.facts
        ? shownFields(orderedFields(subject, after), isChanged, (value) => fieldText(subject, value))
        : shownFields(Object.entries(drawn.facts), (name) => drawn.changed?.includes(name) === true, String),
  };
}
