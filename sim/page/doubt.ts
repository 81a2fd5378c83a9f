/** Says whether the current code still has the failure of a trace. A replay cannot, because it runs no checks. */

import { doubtAboutEnd, type Trace } from '../trace/replay.js';
import type { Failure } from '../world/state.js';
import type { Doubt } from './protocol.js';

/** For changed code, until the scenario has run again. */
export const NOT_CHECKED_AGAIN: Doubt = {
  label: 'Recorded as broken',
  text: 'Your code has changed since, and the check has not run again. Repeat the command that found this failure.',
};

/** Undefined if the new run of the trace's scenario has the same steps, and breaks the same property. */
export function doubtAfter(again: Trace, { header, lines }: Trace, recorded: Failure): Doubt | undefined {
  const { failure } = again.header;
  const beginsAlike = lines.every(
    ({ at, node }, i) => at === again.lines[i]?.at && node === again.lines[i].node,
  );
  const isSameFailure = beginsAlike && failure?.property === recorded.property;
  if (isSameFailure && again.lines.length === lines.length) return undefined;
  if (isSameFailure && header.lineCount === undefined && failure.atUs === recorded.atUs)
    return {
      label: 'Recorded as broken',
      text: `The file ends before the failure, after ${lines.length} of ${again.lines.length} steps. It was cut off.`,
    };
  const outcome =
    failure === null ? 'passes' : `breaks "${failure.property}" after ${again.lines.length} steps`;
  if (beginsAlike && failure === null)
    return {
      label: 'No longer broken',
      text: 'With the current code, the same steps pass the check. The rest is the recorded failure.',
    };
  return {
    label: 'Recorded as broken',
    text: [
      `This is the recorded run. With the current code, its scenario ${outcome}.`,
      doubtAboutEnd({ header, lines }) ?? [],
    ]
      .flat()
      .join(' '),
  };
}
