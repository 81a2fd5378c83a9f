/** Messages to the ranges actor, which registers key spaces, and splits and merges their ranges. */

import type { AskerAnswer } from './asking.js';
import type { RangeCommand } from './range-admin.js';

export type ToRanges =
  | {
      readonly to: 'ranges';
      readonly type: 'RangesRequested';
      readonly token: number;
      readonly command: RangeCommand;
    }
  | ({ readonly to: 'ranges'; readonly type: 'Answered' } & AskerAnswer)
  /** The meta partition, which has a partition map, has applied what was committed. */
  | { readonly to: 'ranges'; readonly type: 'MetaSettled' }
  | { readonly to: 'ranges'; readonly type: 'TimerDue' };
