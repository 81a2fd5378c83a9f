/** Tells the story which requests of the built-in clients have got no answer. */

import type { StoryNotice } from '../../../../sim/tester/processes/protocol.js';
import type { Result } from './sender.js';

export function unansweredIn(probes: readonly unknown[]): readonly StoryNotice[] {
  return (probes as readonly Partial<Result>[]).flatMap(({ client, tab = 1, error }) =>
    client === undefined || error === undefined
      ? []
      : { type: 'Unanswered', trigger: { client, tab }, error },
  );
}
