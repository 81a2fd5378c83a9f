/** The steps of a schedule that no line of a trace shows: changes of clocks and disks. */

import type { ClockChange } from '../scenario/schedule.js';
import { nextOfNode, type Timeline } from '../trace/timeline.js';
import type { RunFacts } from './facts.js';
import { tellJump, tellRate } from './fault-words.js';
import { entryAt, FAULT, many, type Entry } from './rows.js';

export function scheduledFaults(timeline: Timeline, { clockChanges = [] }: RunFacts): readonly Entry[] {
  const clocks = clockChanges.map(({ atUs, afterLine = 0, node, change }) =>
    entryAt(atUs, afterLine + 0.5, FAULT, [`on node ${node} the ${tellClock(change)}`]),
  );
  const disks = (timeline.trace.header.scenario.schedule?.steps ?? []).flatMap((step) => {
    if (step.type !== 'SwapDisk') return [];
    const { atUs, node, undone } = step;
    const crash = timeline.moments.findLast(
      ({ line }) => 'crash' in line && line.node === node && line.at <= atUs,
    )?.line.n;
    // The step is left out if the node is up.
    if (crash === undefined || (nextOfNode(timeline, node, crash)?.line.at ?? atUs) < atUs) return [];
    const disk =
      undone === undefined ? 'an empty disk' : `a copy of its disk from ${many(undone, 'change')} ago`;
    return entryAt(atUs, crash + 0.5, FAULT, [`node ${node} gets ${disk}`]);
  });
  return [...clocks, ...disks];
}

function tellClock({ addWallMs = 0, addMonotonicMs = 0, driftPpm, frozen }: ClockChange): string {
  const changes = [
    ...tellJump('wall', addWallMs),
    ...tellJump('monotonic', addMonotonicMs),
    ...(driftPpm === undefined
      ? []
      : [`clocks now run ${driftPpm === 0 ? 'at the right rate' : tellRate(driftPpm)}`]),
    ...(frozen === undefined ? [] : [frozen ? 'clocks stand still' : 'clocks go on']),
  ];
  return changes.join(' and the ') || 'clocks jump by 0 ms';
}
