/** The form of a state machine that the user has written. Its states, settings, timers and checks are all the user's. */

import { ofRoles } from '../scenario/wording.js';
import { lastLine, stateAt, type Timeline } from '../trace/timeline.js';
import { inWords } from '../world/authored.js';
import type { Form } from './forms.js';
import { linesOfCheck } from './message-lines.js';
import { timersAfter } from './timers.js';

const LONGEST_STATE = 300;

export const MACHINE_FORM: Form = {
  name: 'machine',
  wording: ({ roles }) => ofRoles(roles),
  messageIn: withoutQuotedStates,
  messageLines: linesOfCheck,
  conditionsOf: () => ['settings', 'clocks'],
  // The step itself is the user's code.
  callsIn: () => [],
  timersAfter,
};

/** The states of the nodes, with which the detail of a broken property ends. */
export function quoteStates(
  nodes: readonly { readonly id: number; readonly state: unknown }[],
  roles: readonly string[] | undefined,
): string {
  const { member } = ofRoles(roles);
  return nodes
    .map(({ id, state }) => `${member(id)}: ${state === undefined ? 'down' : inWords(state, LONGEST_STATE)}`)
    .join('; ');
}

/** A saved trace has only the detail. So this builds the quote of the states again, and takes it off. */
function withoutQuotedStates(detail: string, timeline: Timeline): string {
  const last = lastLine(timeline);
  const quote = quoteStates(
    timeline.nodes.map((id) => ({ id, state: stateAt(timeline, id, last) })),
    timeline.subject.roles,
  );
  const end = [`. ${quote}`, quote].find((each) => detail.endsWith(each)) ?? '';
  return detail.slice(0, detail.length - end.length);
}
