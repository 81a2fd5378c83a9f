/** Draws the faults that kill one child process. Each waits for a child's activity, so it does nothing to a program without children. */

import type { Fault } from '../../scenario/fault.js';
import { drawBelow, drawLogarithmic, drawOne, streamOf } from '../../world/chance.js';
import type { ChildActivity } from './protocol.js';

/** The fault phase is divided into this many equal parts, and one kill is drawn for each part. */
const PARTS = 3;
const MAX_STEPS = 6;
const MAX_RANK = 3;
const MOMENTS: readonly ChildActivity[] = ['gets a message', 'gets a message', 'works', 'works', 'starts'];

export function drawChildKills(seed: number, node: number, calmAtMs: number): readonly Fault[] {
  const stream = streamOf(seed, 'child kills', node);
  const partMs = Math.floor(calmAtMs / PARTS);
  return Array.from({ length: PARTS }, (_, part): Fault => {
    const moment = drawOne(stream, MOMENTS, part, 0);
    return {
      type: 'KillChild',
      // The first kill is armed at time 0, because many programs start their children at once.
      atMs: part === 0 ? 0 : part * partMs + drawBelow(stream, partMs >>> 1, part, 1),
      target: { node },
      rank: drawBelow(stream, 4, part, 2) === 0 ? 1 + drawBelow(stream, MAX_RANK, part, 3) : 0,
      atStep: {
        node,
        kind: `sets child to ${moment}`,
        nth: moment === 'starts' ? 1 : drawLogarithmic(stream, 1, MAX_STEPS, part, 4),
      },
    };
  });
}
