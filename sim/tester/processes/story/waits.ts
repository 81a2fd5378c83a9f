/** Lists what the hosts of a stalled run still wait for, and the steps that they keep repeating. */

import { repeatsIn } from '../../../story/repeats.js';
import { describeRepeats } from '../../../story/waits.js';
import type { WatchedRun } from '../../../story/watch.js';
import { openCallsOf } from '../../../system/hosts-form.js';
import type { ProgramRun } from './actions.js';

export function waitsOfHosts(run: WatchedRun, { actions, clients }: ProgramRun): readonly string[] {
  const { names = [], background = [] } = run.timeline.subject;
  const steps = actions
    .filter(({ cause, kind }) => kind !== 'handshake' && (clients === undefined || cause === undefined))
    .map(({ entry, host }) => ({ ...entry, who: host }));
  const repeats = repeatsIn(run.timeline, steps);
  const hasMessages = actions.some(({ kind }) => kind === 'messages');
  return names.flatMap((name, place) => {
    // Skip these hosts: the report's rows already show the requests of the built-in clients, and those that a server received.
    if (name === clients || (background.includes(place + 1) && !hasMessages)) return [];
    const repeated = describeRepeats(name, repeats, clients === undefined ? undefined : 1);
    const last = steps.findLast(({ who }) => who === name);
    return [
      ...openCallsOf(name, run),
      ...(repeated.length > 0 || last === undefined || clients !== undefined
        ? repeated
        : [`${name} does nothing after step ${last.step}: ${last.parts.join('; ')}`]),
    ];
  });
}
