/** The form of a replicated service. Its nodes only host the user's code, so reports show the commands that the code gets. */

import type { ReplicatedState } from '../../core/replicated/state.js';
import type { Form } from '../system/forms.js';
import { linesOfCheck } from '../system/message-lines.js';

/** The adapter of a service adds `callsIn`, which needs its code. */
export const REPLICATED_FORM: Form = {
  name: 'replicated',
  messageLines: linesOfCheck,
  isFromClient: (event) =>
    event.type === 'RequestReceived' &&
    ['command', 'commands', 'read'].some((field) => field in Object(event.request)),
  drawnValues({ unfold }, state) {
    const contents = unfold((state as ReplicatedState | undefined)?.replica?.contents);
    return contents?.type === 'Table'
      ? contents.entries.map(([name, value]) => [`state.${name}`, value])
      : [];
  },
  // The rows have the numbers of the nodes' steps, so a count of "steps" would not match them.
  narrationOf: (heard) => ({ ...heard, noun: 'command' }),
};
