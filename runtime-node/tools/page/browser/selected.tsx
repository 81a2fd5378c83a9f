/** The panels beside the story: the selected step with the state after it, and the participants. */

import type { VNode } from 'preact';
import type { Participants, SelectedStep } from '../../../../sim/page/protocol.js';
import { Panel, Scrolls, Table } from './parts.js';

export function SelectedPanel({
  step: { title, input, outputs, changes, fields },
}: {
  readonly step: SelectedStep;
}): VNode {
  return (
    <Panel title={title} kind="selected">
      <Scrolls title="What happens">
        <b>{input}</b>
        {changes.map((change) => (
          <div>
            <mark>{change}</mark>
          </div>
        ))}
        {outputs.map((output) => (
          <div>{output}</div>
        ))}
      </Scrolls>
      {fields.length > 0 && <h3>The state after it</h3>}
      {fields.length > 0 && (
        <Scrolls title="The state after it" kind="fields">
          {fields.map(({ name, text, isChanged }) => (
            <span>
              <span class="faint">{name}</span> {isChanged ? <mark>{text}</mark> : text}
            </span>
          ))}
        </Scrolls>
      )}
    </Panel>
  );
}

const HEADINGS: Readonly<Record<Participants['type'], readonly [title: string, ...head: string[]]>> = {
  entities: ['The entities', 'entity', 'step', 'state'],
  'last actions': ['What each did last', 'who', 'step', 'action'],
};

export function ParticipantsPanel({ type, rows, more }: Participants): VNode {
  const [title, ...head] = HEADINGS[type];
  return (
    <Panel title={title} kind="participants wraps">
      <Table title="Participants" head={head} rows={rows.map(({ who, step, text }) => [who, step, text])} />
      {more > 0 && <p class="faint">{more} more have acted earlier.</p>}
    </Panel>
  );
}
