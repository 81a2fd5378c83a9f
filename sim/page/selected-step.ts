/** The selected step as it is shown beside the story of a failure: its event, and the state of its node. */

import { formOfSubject } from '../system/form-of.js';
import { actorsOf } from '../system/plain-subject.js';
import { atMost, oneLine } from '../story/rows.js';
import { describeTimers, shortened } from '../story/step-words.js';
import { stepsOf } from '../story/steps.js';
import { describeInput } from '../trace/line-text.js';
import { stateBefore, type Timeline } from '../trace/timeline.js';
import { fieldTexts } from './cluster-picture.js';
import type { NodePicture, SelectedStep } from './protocol.js';

const [MAX_OUTPUTS, MAX_CHANGES] = [4, 12];

/** Undefined for a step of a program, and while the state is not known. */
export function selectedStep(
  timeline: Timeline,
  n: number,
  nodes: readonly NodePicture[],
): SelectedStep | undefined {
  const { subject } = timeline;
  const [step] =
    n < 1 || formOfSubject(subject).shows === 'actions' ? [] : stepsOf(timeline, n, n, 'every field');
  if (step === undefined) return undefined;
  const { line, after, events, effects } = step.moment;
  const before = stateBefore(timeline, line.node, n);
  const inShort = (text: string): string => oneLine(shortened(text, after));
  const inputs = events.map(({ type }, i) =>
    type === 'TimerFired' && step.timers.length > 0
      ? describeTimers(step.timers)
      : 'saw' in line
        ? line.saw[i]
        : '',
  );
  const outputs = 'did' in line ? line.did.filter((_, i) => effects[i]?.type !== 'SetTimer') : [];
  // The fields of actors are shown even if `describe.draw` has chosen other columns for the table.
  const drawn = actorsOf(after) === undefined ? nodes.find(({ node }) => node === line.node) : undefined;
  const changes = step.changes.map((change) => inShort(change.text()));
  const old = new Map(drawn === undefined ? fieldTexts(subject, before ?? after) : []);
  return {
    node: line.node,
    input: inShort(inputs.join('; ') || describeInput(line)),
    outputs: atMost(outputs.map(inShort), MAX_OUTPUTS, 'effects'),
    changes: atMost(changes, MAX_CHANGES, 'changes'),
    fields: (drawn === undefined ? fieldTexts(subject, after) : Object.entries(drawn.facts)).map(
      ([name, text]) => ({
        name,
        text: String(text),
        isChanged:
          drawn?.changed?.includes(name) ??
          (old.get(name) !== text || step.changes.some((change) => change.name === name)),
      }),
    ),
  };
}
