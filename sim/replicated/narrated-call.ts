/** A call of the user's code as a step of a story. */

import { codeAt, runMigration } from '../../core/replicated/code.js';
import { openContents } from '../../core/replicated/contents.js';
import type { Applied } from '../../core/replicated/replica.js';
import type { NarratedCall } from '../system/narration.js';
import type { TestedCode } from './definition.js';
import { thrownBy } from './model.js';
import { describeCall } from './words.js';

export function narratedCall(code: TestedCode, call: Applied): NarratedCall {
  return {
    who: 'cluster',
    parts: () => describeCall(call),
    states: () => ({ before: openContents(call.before), after: openContents(call.after) }),
    again() {
      const own = codeAt(code, call.version);
      return call.type === 'Command' ? thrownBy(own, call) : runMigration(own, call.before, call.from);
    },
  };
}
