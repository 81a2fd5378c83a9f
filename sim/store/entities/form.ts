/** The form of entities. The nodes only host them, so reports and the page show the steps of their handlers. */

import type { Form, Listing, StoryPlace } from '../../system/forms.js';
import { linesOfCheck } from '../../system/message-lines.js';

/** On the cluster, the debugger shows the steps of the store's nodes in their own words. */
export const ENTITIES_FORM: Form = {
  name: 'entities',
  messageLines: linesOfCheck,
  narrationOf: (heard) => heard,
  listAt: statesOfEntities,
};

/** Without the cluster, the step itself is the user's code. */
export const HANDLERS_FORM: Form = { ...ENTITIES_FORM, callsIn: () => [] };

function statesOfEntities({ steps, taken }: StoryPlace): Listing | undefined {
  if (steps.length === 0) return undefined;
  const entries = steps
    .slice(0, taken)
    .filter(({ hasState }) => hasState)
    .map((each) => ({ who: each.who, step: each.step, text: () => describeFields(each.content().fields) }));
  return { type: 'entities', entries };
}

function describeFields(fields: readonly { readonly name: string; readonly text: string }[]): string {
  return fields.map(({ name, text }) => `${name}: ${text}`).join(', ') || 'has no state';
}
