/** Gives the debugger the words of failure reports for the steps of a user's machine. */

import { formOfSubject } from '../system/form-of.js';
import { hasStates, momentAt, type Timeline } from '../trace/timeline.js';
import { trafficOf } from './messages.js';
import { stepEntries } from './step-words.js';
import { stepsOf } from './steps.js';

export function withStoryWords(timeline: Timeline): Timeline {
  const { subject } = timeline;
  const { callsIn } = formOfSubject(subject);
  if (callsIn === undefined) return timeline;
  const traffic = trafficOf(timeline);
  return {
    ...timeline,
    wordsOf(n) {
      const moment = momentAt(timeline, n);
      if (!hasStates(timeline, n) || !('turn' in moment.line)) return undefined;
      const calls = callsIn(moment);
      // The calls list their own changes.
      const steps = stepsOf(timeline, n, n, 'all but timers').map((step) =>
        calls.length === 0 ? step : { ...step, changes: [] },
      );
      const [input = '', ...rest] =
        stepEntries(timeline, traffic, { injected: [], unhealed: [] }, steps, 'no fates')[0]?.parts ?? [];
      return [input, ...calls, ...rest];
    },
  };
}
