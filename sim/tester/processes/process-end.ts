/** Decodes `how` of the notice `Ended`. Its few forms are part of the format of traces, and hold no text of the user. */

import type { ProcessEnd } from './story/actions.js';

export function processEndOf(how: string): ProcessEnd {
  if (how === 'exit code 0') return 'success';
  if (how === 'it has failed') return 'failure';
  return how.startsWith('SIG') ? 'signal' : 'error';
}
