/** The threads of a node tell each other their newest timestamps, so that one which follows from another is later. */

import { compareTimestamps, type Timestamp } from '../../clock/hybrid-clock.js';
import type { Turn } from '../../actors/turn.js';

export function hearClock({ clock, now, options }: Turn, heard: Timestamp): void {
  // The other thread may not know yet that the wall clock was wrong.
  if (heard.wall > now.wall + options.maxClockErrorMs) return;
  if (compareTimestamps(heard, clock.newest) > 0) clock.newest = heard;
}
