/** Report rows for the clock changes and disk swaps in a scenario's schedule. The trace has no lines for those steps. */

import type { ClockChange } from '../scenario/schedule.js';
import type { Wording } from '../scenario/wording.js';
import type { RunFacts } from './facts.js';
import { describeJump, describeRate } from '../scenario/fault-phrases.js';
import { entryAt, FAULT, many, type Entry } from './rows.js';

export function scheduledFaults({ taken = [] }: RunFacts, say: Wording): readonly Entry[] {
  return taken.flatMap(({ step, afterLine = 0 }) => {
    const entry = (text: string): Entry => entryAt(step.atUs, afterLine + 0.5, FAULT, [text]);
    if (step.type === 'Clock') return entry(`on ${say.member(step.node)} the ${describeClock(step, say)}`);
    if (step.type !== 'SwapDisk') return [];
    const { node, undone } = step;
    const disk =
      undone === undefined ? 'an empty disk' : `a copy of its disk from ${many(undone, 'change')} ago`;
    return entry(`${say.member(node)} gets ${disk}`);
  });
}

function describeClock(
  { addWallMs = 0, addMonotonicMs = 0, driftPpm, frozen }: ClockChange,
  say: Wording,
): string {
  const changes = [
    ...describeJump('wall', addWallMs, say),
    ...describeJump('monotonic', addMonotonicMs, say),
    ...(driftPpm === undefined
      ? []
      : [`clocks now run ${driftPpm === 0 ? 'at the right rate' : describeRate(driftPpm)}`]),
    ...(frozen === undefined ? [] : [frozen ? 'clocks stand still' : 'clocks go on']),
  ];
  return changes.join(' and the ') || 'clocks jump by 0 ms';
}
